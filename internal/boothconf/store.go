package boothconf

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"strconv"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// Files are the text of a configuration and its key. Key is nil unless the authfile is NAME.key in booth's directory:
// a configuration cannot make a node read or write any other file.
type Files struct {
	Name   string
	Config string
	Key    []byte
}

// Read returns the files of a configuration.
func (d Dir) Read(name string) (Files, error) {
	if err := CheckName(name); err != nil {
		return Files{}, err
	}
	c, err := Load(d.ConfigPath(name))
	if err != nil {
		return Files{}, err
	}
	f := Files{Name: name, Config: c.String()}
	if c.AuthFile == d.KeyPath(name) {
		f.Key, err = ReadKey(c.AuthFile)
	}
	return f, err
}

// Write replaces the files of a configuration. It writes nothing unless both are valid.
func (d Dir) Write(f Files) error {
	if err := CheckName(f.Name); err != nil {
		return err
	}
	if _, err := Parse(f.Config); err != nil {
		return fmt.Errorf("invalid booth configuration %s, %w", f.Name, err)
	}
	if n := len(f.Key); n > 0 && (n < minKeySize || n > maxKeyFileSize) {
		return fmt.Errorf("invalid key of booth configuration %s: it has %d bytes", f.Name, n)
	}
	if err := os.MkdirAll(string(d), 0o755); err != nil {
		return err
	}
	if len(f.Key) > 0 {
		if err := WriteKey(d.KeyPath(f.Name), f.Key); err != nil {
			return err
		}
	}
	return WriteConfig(d.ConfigPath(f.Name), f.Config)
}

// WriteConfig replaces a configuration file. Everybody may read it, because crm_ticket runs as boothd's user.
func WriteConfig(path, text string) error { return atomicfile.Write(path, []byte(text), 0o644) }

// WriteKey replaces a key. It belongs to hacluster if there is that user, because boothd reloads it as that user.
func WriteKey(path string, key []byte) error {
	if err := atomicfile.Write(path, key, 0o600); err != nil {
		return err
	}
	u, err := user.Lookup("hacluster")
	if errors.As(err, new(user.UnknownUserError)) || os.Geteuid() != 0 {
		return nil
	} else if err != nil {
		return fmt.Errorf("cannot set the owner of %s: %w", path, err)
	}
	uid, _ := strconv.Atoi(u.Uid) // numbers on Linux
	gid, _ := strconv.Atoi(u.Gid)
	// This fails in a user namespace without that user. boothd reads the key as root when it starts.
	_ = os.Chown(path, uid, gid)
	return nil
}
