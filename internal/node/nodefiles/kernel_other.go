//go:build !linux

package nodefiles

const onlyDirectory = 0

func (Files) findInCache(string) (bool, error) { return false, nil }

func readName(string) string { return "" }
