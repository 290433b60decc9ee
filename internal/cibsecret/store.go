package cibsecret

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// Secret is the value of a resource's parameter.
type Secret struct{ Resource, Name, Value string }

// Check refuses what cannot be stored and read again.
func (s Secret) Check() error {
	for _, id := range []string{s.Resource, s.Name} {
		if id == "" || id[0] == '.' || strings.ContainsAny(id, "/\x00") || strings.HasSuffix(id, signed) {
			return fmt.Errorf("%q is not a valid file name, so its value cannot be kept out of the CIB", id)
		}
	}
	switch {
	case len(s.Value) > maxSecret:
		return fmt.Errorf("the value of %s has %d bytes; a secret has at most %d", s.Name, len(s.Value), maxSecret)
	case s.Value != firstOf(s.Value) || strings.Contains(s.Value, "\x00"):
		return fmt.Errorf("the value of %s has several lines or trailing whitespace, which a secret cannot have",
			s.Name)
	case s.Value == Mark:
		return fmt.Errorf("%s is the CIB's placeholder for a secret, not the value of %s", Mark, s.Name)
	}
	return nil
}

// signed is how the name of the file ends that has the checksum.
const signed = ".sign"

// Write stores a value. Until both of its files are there it does not count.
func Write(dir string, s Secret) error {
	if err := s.Check(); err != nil {
		return err
	}
	at := filepath.Join(dir, s.Resource)
	if err := os.MkdirAll(at, 0o700); err != nil {
		return err
	}
	path := filepath.Join(at, s.Name)
	if err := atomicfile.Write(path, []byte(s.Value+"\n"), 0o600); err != nil {
		return err
	}
	return atomicfile.Write(path+signed, []byte(checksum(s.Value)+"\n"), 0o600)
}

// Remove deletes a value, if there is one.
func Remove(dir, resource, name string) error {
	if err := (Secret{Resource: resource, Name: name}).Check(); err != nil {
		return err
	}
	for _, dir := range places(dir) {
		path := filepath.Join(dir, resource, name)
		for _, file := range []string{path, path + signed} {
			if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		_ = os.Remove(filepath.Dir(path)) // works for the last one
	}
	return nil
}

// List reads all values. One that does not match its checksum is an error: it must not be copied to other nodes.
func List(dir string) (all []Secret, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*", "*"+signed))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		s := Secret{Resource: filepath.Base(filepath.Dir(file)), Name: strings.TrimSuffix(filepath.Base(file), signed)}
		if s.Value, err = Read(dir, s.Resource, s.Name); err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}
