package kernel

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
)

const (
	damageVersion = 1
	maxDamageFile = 1 << 20 // bytes
)

// damageFile keeps the messages about lasting damage for the next agent, because the kernel overwrites its log.
// Its errors are ignored: the disk may be what is damaged, and the log usually still has the messages.
type damageFile struct {
	path     string // empty if the agent stores nothing
	bootID   string
	isLoaded bool
	messages []string // as in the file
	disk     blocking.Caller[[]string]
}

type savedDamage struct {
	Version  int      `json:"version"`
	BootID   string   `json:"boot_id"`
	Messages []string `json:"messages"`
}

func newDamageFile(env *check.Env) *damageFile {
	f := &damageFile{bootID: readWord(filepath.Join(env.Files.Proc, "sys/kernel/random/boot_id"))}
	if env.Storage != "" && f.bootID != "" {
		f.path = filepath.Join(env.Storage, "damage.json")
	}
	return f
}

// loadOnce returns the messages since the node has booted, at its first call.
func (f *damageFile) loadOnce(ctx context.Context) []string {
	if f.isLoaded {
		return nil
	}
	f.isLoaded = true
	f.access(ctx, func() ([]string, error) {
		file, err := os.Open(f.path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		var saved savedDamage
		err = json.NewDecoder(limited.NewReader(file, maxDamageFile)).Decode(&saved)
		if saved.Version != damageVersion || saved.BootID != f.bootID {
			return nil, err
		}
		return saved.Messages, err
	})
	return f.messages
}

// save writes the file if the messages have changed.
func (f *damageFile) save(ctx context.Context, messages []string) {
	if slices.Equal(messages, f.messages) {
		return
	}
	f.access(ctx, func() ([]string, error) {
		return messages, savedfile.Save(f.path, savedDamage{damageVersion, f.bootID, messages})
	})
}

// access calls a function that may hang, and that returns the messages which the file then has.
func (f *damageFile) access(ctx context.Context, call func() ([]string, error)) {
	if f.path == "" {
		return
	}
	ctx, cancel := check.Part(ctx, 1./3)
	defer cancel()
	if messages, err := f.disk.Do(ctx, func(func(string)) ([]string, error) { return call() }); err == nil {
		f.messages = messages
	}
}
