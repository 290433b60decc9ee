package boothconf

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
)

// DefaultName is the name of booth's default configuration.
const DefaultName = "booth"

// Dir is the directory with the configurations and keys.
type Dir string

// FindDir returns booth's directory. HOLDFAST_BOOTH_DIR overrides it for tests.
func FindDir(getenv func(string) string) Dir {
	return Dir(cmp.Or(getenv("HOLDFAST_BOOTH_DIR"), "/etc/booth"))
}

// CheckName returns an error unless a configuration's name is a plain file name.
func CheckName(name string) error {
	if !namePattern().MatchString(name) {
		return fmt.Errorf("invalid booth configuration name %q: use up to 63 letters, digits and _ . -", name)
	}
	return nil
}

// ConfigPath is the file of the configuration with that name.
func (d Dir) ConfigPath(name string) string { return filepath.Join(string(d), name+".conf") }

// KeyPath is where a new configuration has its key.
func (d Dir) KeyPath(name string) string { return filepath.Join(string(d), name+".key") }

// Resolve returns the file for boothd's option -c, which takes a path or a name.
func (d Dir) Resolve(config string) string {
	if filepath.Base(config) != config {
		return config
	}
	if filepath.Ext(config) == ".conf" {
		return filepath.Join(string(d), config)
	}
	return d.ConfigPath(config)
}

// Load reads a configuration file.
func Load(path string) (*Config, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c, err := Parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s, %w", path, err)
	}
	return c, nil
}

// FindTicket returns the readable configurations that have a ticket.
func (d Dir) FindTicket(name string) (found []*Config) {
	entries, _ := os.ReadDir(string(d)) // most nodes have no booth
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".conf" {
			continue
		}
		if c, err := Load(filepath.Join(string(d), e.Name())); err == nil && c.Ticket(name) != nil {
			found = append(found, c)
		}
	}
	return found
}

// A key has at most 64 bytes, but its file may have white space around them.
const minKeySize, maxKeyFileSize = 8, 4096

// ReadKey reads an authfile, and returns an error for one that boothd refuses.
func ReadKey(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() < minKeySize || info.Size() > maxKeyFileSize:
		return nil, fmt.Errorf("invalid key %s: it must be a file with 8 to 64 bytes", path)
	case info.Mode()&0o066 != 0:
		return nil, fmt.Errorf("invalid key %s: only its owner may read and write it (chmod 600)", path)
	}
	return os.ReadFile(path)
}
