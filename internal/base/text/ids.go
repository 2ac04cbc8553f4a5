package text

import "github.com/grapevine-mesh/grapevine/internal/base/lazy"

var longID = lazy.MustCompile(`\b([0-9a-f]{13})[0-9a-f]{51}\b`)

// ShortenIDs abbreviates the IDs of containers and images as crictl does, which leaves more room for the rest of an error.
func ShortenIDs(message string) string { return longID.ReplaceAllString(message, "$1") }
