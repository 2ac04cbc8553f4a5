package nodefiles

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/addon"
)

// searchedPrograms are those that runningCommands finds. One search finds all of them, because many checks ask for
// programs, and a node may have thousands of processes.
var searchedPrograms = []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"}

const (
	// searchInterval is how long a search is not repeated for a program that it has not found.
	searchInterval = 20 * time.Second
	// refreshInterval is how long a second process of a program may stay unnoticed.
	refreshInterval = time.Minute
)

// search is the result of the last search for all programs.
type search struct {
	processes map[string][]foundProcess // by program
	ended     time.Time                 // so that the result of a slow search is not outdated at once
}

// foundProcess has what does not change while a process runs, and takes long to read.
type foundProcess struct {
	command         // with its volumes
	identity string // as readIdentity has returned it before the command was read
}

// sharedSearch lets checks that start together use one search.
type sharedSearch struct {
	searching sync.Mutex
	last      atomic.Pointer[search] // nil before the first search has ended
}

// searches has a *sharedSearch by procfs.
var searches sync.Map

// runningCommands returns how the processes of a program were started, if findOwner trusts them. Callers share the
// maps in the commands, and must not change them.
func (f Files) runningCommands(program string) []command {
	if f.Proc == "" {
		return nil
	}
	value, _ := searches.LoadOrStore(f.Proc, &sharedSearch{})
	shared := value.(*sharedSearch)
	last := shared.last.Load()
	commands := last.readCommands(program)
	if last.isCurrent(program, len(commands)) {
		return commands
	}
	return shared.renew(last, f.searchPrograms).readCommands(program)
}

// renew returns a search that is newer than the outdated one. It waits for one that is under way.
func (s *sharedSearch) renew(outdated *search, searchAgain func(last *search) *search) *search {
	s.searching.Lock()
	defer s.searching.Unlock()
	if s.last.Load() == outdated {
		s.last.Store(searchAgain(outdated))
	}
	return s.last.Load()
}

// isCurrent reports whether the search needs no repetition for a program, given how many of its processes still run.
func (s *search) isCurrent(program string, running int) bool {
	if s == nil || running != len(s.processes[program]) {
		return false
	}
	if running == 0 {
		return time.Since(s.ended) < searchInterval
	}
	return time.Since(s.ended) < refreshInterval
}

// processesOf may be called on nil.
func (s *search) processesOf(program string) []foundProcess {
	if s == nil {
		return nil
	}
	return s.processes[program]
}

// readCommands returns the commands of the processes that still run.
func (s *search) readCommands(program string) []command {
	var commands []command
	for _, found := range s.processesOf(program) {
		if c, ok := found.currentCommand(program); ok {
			commands = append(commands, c)
		}
	}
	return commands
}

// currentCommand is like readCommand, but reads little of a process that is still the same.
func (p foundProcess) currentCommand(program string) (command, bool) {
	if p.identity != "" && readIdentity(p.process) == p.identity {
		p.directory, _ = os.Readlink(p.process + "/cwd")
		return p.command, true
	}
	c, ok := readCommand(p.process, program)
	c.volumes = p.volumes
	return c, ok
}

// readIdentity returns a text that differs after a process has ended or has executed a program, and for another process
// with the same ID. It is empty if that cannot be told.
func readIdentity(process string) string {
	// The numbers of the fields in proc_pid_stat(5). Those from arg_start to env_end are addresses in its memory.
	const state, startTime, argumentsStart, environmentEnd = 3, 22, 48, 51
	stat, _ := ReadKernelFile(process + "/stat") // it may have ended
	nameEnd := bytes.LastIndexByte(stat, ')') + 1
	fields := bytes.Fields(stat[nameEnd:])
	if len(fields) <= environmentEnd-state {
		return ""
	}
	arguments, _ := ReadKernelFile(process + "/cmdline")
	addresses := bytes.Join(fields[argumentsStart-state:environmentEnd-state+1], []byte(" "))
	return string(bytes.Join([][]byte{stat[:nameEnd], fields[startTime-state], addresses, arguments}, []byte(" ")))
}

// searchPrograms looks at all processes for searchedPrograms.
func (f Files) searchPrograms(last *search) *search {
	found := make(map[string][]foundProcess)
	directory, err := os.Open(f.Proc)
	if err != nil {
		return &search{ended: time.Now()} // without processes there is nothing to find
	}
	defer directory.Close()
	names, _ := directory.Readdirnames(-1)
	for _, name := range names {
		if !isProcessID(name) {
			continue
		}
		process := f.Proc + "/" + name
		running := readName(process)
		for _, program := range searchedPrograms {
			if running != addon.CutByKernel(program) {
				continue
			}
			identity := readIdentity(process)
			if c, ok := readCommand(process, program); ok {
				c.volumes = f.findVolumes(&c, last.processesOf(program))
				found[program] = append(found[program], foundProcess{command: c, identity: identity})
			}
		}
	}
	return &search{processes: found, ended: time.Now()}
}

// findVolumes returns those in known if an earlier search has found the process.
func (f Files) findVolumes(c *command, known []foundProcess) Volumes {
	if i := slices.IndexFunc(known, func(p foundProcess) bool { return p.process == c.process }); i >= 0 {
		return known[i].volumes
	}
	if c.service != "" && f.seesNodeFiles(c.process) {
		return nil
	}
	return f.readVolumes(c.process)
}

// seesNodeFiles reports whether a process has the same mounts and root directory as the first process of the node.
func (f Files) seesNodeFiles(process string) bool {
	isSame := func(link string) bool {
		own, _ := os.Readlink(filepath.Join(process, link))
		first, _ := os.Readlink(filepath.Join(f.Proc, "1", link))
		return own == first
	}
	return isSame("ns/mnt") && isSame("root")
}

// isProcessID reports whether an entry of /proc is a process.
func isProcessID(name string) bool { return name[0] >= '1' && name[0] <= '9' }

// readCommand returns how a process was started. It returns false if the process is not a trusted one of the program.
func readCommand(process, program string) (command, bool) {
	if readName(process) != addon.CutByKernel(program) {
		return command{}, false
	}
	startedBy, trusted := findOwner(process, program)
	if !trusted {
		return command{}, false
	}
	args := readStrings(filepath.Join(process, "cmdline"))
	if len(args) == 0 || path.Base(args[0]) != program || isEtcdProxy(args[1:]) {
		return command{}, false
	}
	environment, err := ReadKernelFile(filepath.Join(process, "environ"))
	if err != nil {
		return command{}, false // without its environment, which only root may read, its settings are not known
	}
	directory, _ := os.Readlink(filepath.Join(process, "cwd"))
	return command{
		service:     startedBy.service,
		inStaticPod: startedBy.inStaticPod,
		process:     process,
		flags:       Flags(args[1:]),
		variables:   parseVariables(strings.Split(string(environment), "\x00")),
		directory:   directory,
	}, true
}

// readStrings returns the strings of a file that ends each with a zero byte.
func readStrings(file string) []string {
	content, err := ReadKernelFile(file)
	if err != nil || len(content) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(content), "\x00"), "\x00")
}
