package apply

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
)

// An export ends with a checksum of its text. A file that still matches it describes a configuration that a cluster
// has had, so what the agents of this machine object to is a warning, and a restore never needs --no-agents.

var sealLine = regexp.MustCompile(`(?m)^# Exported by hcs, checksum ([0-9a-f]+)[ \t\r]*(\n|\z)`)

// checksum ignores line endings and other white space, which editors and mail change.
func checksum(text string) string {
	sum := sha256.Sum256([]byte(strings.Join(strings.Fields(unseal(text)), " ")))
	return fmt.Sprintf("%x", sum[:6])
}

// splitAtSeal splits a text before the first line that may be a seal, because sealLine is slow on a large file.
func splitAtSeal(text string) (head, tail string) {
	i := strings.Index(text, "# Exported by hcs")
	if i < 0 {
		return text, ""
	}
	i = strings.LastIndexByte(text[:i], '\n') + 1
	return text[:i], text[i:]
}

func unseal(text string) string {
	head, tail := splitAtSeal(text)
	return head + sealLine.ReplaceAllString(tail, "")
}

func seal(text string) string {
	return strings.TrimRight(unseal(text), "\n") + "\n\n# Exported by hcs, checksum " + checksum(text) + "\n"
}

// isSealed reports whether a text is an export that nobody has edited.
func isSealed(text string) bool {
	_, tail := splitAtSeal(text)
	m := sealLine.FindStringSubmatch(tail)
	return m != nil && m[1] == checksum(text)
}
