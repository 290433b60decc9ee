package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

const allowlistFile = "tests/skips.toml"

// allowedSkip permits skips with one message in some packages.
type allowedSkip struct {
	// Message is the beginning of what the test passes to Skip.
	Message  string
	Packages []string
	Reason   string
}

type allowlist []allowedSkip

func readAllowlist(path string) (allowlist, error) {
	var file struct{ Skip allowlist }
	meta, err := toml.DecodeFile(path, &file)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", path, err)
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		return nil, fmt.Errorf("%s: invalid key %s", path, unknown[0])
	}
	for i, s := range file.Skip {
		if s.Message == "" || len(s.Packages) == 0 || s.Reason == "" {
			return nil, fmt.Errorf("%s: invalid [[skip]] number %d: it needs message, packages and reason", path, i+1)
		}
	}
	return file.Skip, nil
}

func (l allowlist) permits(s skip) bool {
	return slices.ContainsFunc(l, func(a allowedSkip) bool {
		return slices.Contains(a.Packages, s.test.pkg) && strings.HasPrefix(s.message, a.Message)
	})
}
