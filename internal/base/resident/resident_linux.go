// Package resident lowers the resident memory of the agent and the probe pod.
package resident

import (
	"debug/elf"
	"syscall"
)

// ReleaseProgram unmaps the code and constants of this program: much of them is needed only
// at the start. The rest is mapped again from the page cache when it is used. Only segments
// that are never written to may be dropped, so not those that the dynamic linker changes and
// then protects.
func ReleaseProgram() error {
	program, err := elf.Open("/proc/self/exe")
	if err != nil {
		return err
	}
	defer program.Close()
	if program.Type != elf.ET_EXEC {
		return nil // its addresses are not those in memory
	}
	for _, s := range program.Progs {
		if s.Type != elf.PT_LOAD || s.Flags&elf.PF_W != 0 {
			continue
		}
		_, _, errno := syscall.Syscall(syscall.SYS_MADVISE, uintptr(s.Vaddr), uintptr(s.Filesz), syscall.MADV_DONTNEED)
		if errno != 0 {
			return errno
		}
	}
	return nil
}
