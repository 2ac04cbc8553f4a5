// Package common is empty: it only lets the go command resolve the imports of flannel.
package common
