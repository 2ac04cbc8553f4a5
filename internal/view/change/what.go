package change

// The values of Change.What that say that a file is gone or new. All others describe an edit.
const (
	Removed = "removed"
	NewFile = "new file"
)
