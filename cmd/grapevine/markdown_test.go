package main

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/agent/screen"
)

func TestLayoutMarkdown(t *testing.T) {
	const text = `# disk: it is full

Two lines are one
paragraph here.

1. An item is
   indented.

   ` + "```sh\n   du -xh --max-depth=3 /var | sort -h\n   ```" + `
2. Another.

| program | where it is |
|---|---|
| etcd | on nodes of the control plane |
`
	const want = `# disk: it is full

Two lines are one paragraph
here.

1. An item is indented.

       du -xh --max-depth=3 \
         /var | sort -h
2. Another.

program  where it is
etcd     on nodes of the
         control plane
`
	if diff := cmp.Diff(want, layoutMarkdown(text, screen.Screen{Width: 29})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if got := layoutMarkdown(text, screen.Screen{}); got != text {
		t.Errorf("for a pipe: %s", got)
	}
}
