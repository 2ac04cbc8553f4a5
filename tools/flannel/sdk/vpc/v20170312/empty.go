// Package v20170312 is empty: it only lets the go command resolve the imports of flannel.
package v20170312
