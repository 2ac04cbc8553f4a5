package fault

// The blanks by which a finding says which shortage can explain it. No step has them.
const (
	ResourceBlank Blank = "RESOURCE" // that is short
	DevicesBlank  Blank = "DEVICES"  // below a file system that is slow, separated by spaces
)

// DiskIOOn is DiskIO of one device: "disk sda".
func DiskIOOn(device string) Resource { return Resource("disk " + device) }
