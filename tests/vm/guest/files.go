package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// indexName is the file in which all writers of a directory list their files.
	indexName = "index"
	// createPause leaves an emulated processor time for the cluster.
	createPause = 300 * time.Millisecond
)

// fileContent spans two blocks, so that it is not stored in the inode.
func fileContent(name string) []byte { return bytes.Repeat([]byte(name+"\n"), 2*block/(len(name)+1)) }

// createFiles creates the files WRITER-1, WRITER-2 and so on in a directory that other machines write to as well. It
// prints a file's name once that is synced and listed in the index.
func createFiles(args []string) error {
	if len(args) != 2 {
		return errors.New("create DIRECTORY WRITER")
	}
	// The working directory keeps the mount busy, so the agent kills the writer before it unmounts. With absolute paths
	// the writer could outlive the mount and write to the local disk below the mount point.
	if err := os.Chdir(args[0]); err != nil {
		return err
	}
	for n := 1; ; n++ {
		name := fmt.Sprintf("%s-%d", args[1], n)
		if err := createFile(name); err != nil {
			return err
		}
		fmt.Printf("synced %s.\n", name)
		time.Sleep(createPause)
	}
}

// createFile holds an fcntl lock on the index, which dlm_controld grants through a process group. The index is not
// opened with O_APPEND: if two machines held the lock, they would overwrite each other's lines.
func createFile(name string) error {
	index, err := os.OpenFile(indexName, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer index.Close()
	for err = unix.EINTR; err == unix.EINTR; {
		err = unix.FcntlFlock(index.Fd(), unix.F_SETLKW, &unix.Flock_t{Type: unix.F_WRLCK})
	}
	if err != nil {
		return fmt.Errorf("cannot lock %s: %w", index.Name(), err)
	}
	info, err := index.Stat()
	if err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(fileContent(name))
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	_, err = index.WriteAt([]byte(name+"\n"), info.Size())
	return errors.Join(err, index.Sync())
}

// verifyFiles checks the content and the index entry of a writer's first COUNT files.
func verifyFiles(args []string) error {
	if len(args) != 3 {
		return errors.New("verify DIRECTORY WRITER COUNT")
	}
	count, err := strconv.Atoi(args[2])
	if err != nil {
		return err
	}
	index, err := os.ReadFile(filepath.Join(args[0], indexName))
	if err != nil {
		return err
	}
	listed := map[string]bool{}
	for _, name := range strings.Fields(string(index)) {
		listed[name] = true
	}
	for n := 1; n <= count; n++ {
		name := fmt.Sprintf("%s-%d", args[1], n)
		content, err := os.ReadFile(filepath.Join(args[0], name))
		switch {
		case err != nil:
			return err
		case !bytes.Equal(content, fileContent(name)):
			return fmt.Errorf("%s is damaged: it has %d bytes", name, len(content))
		case !listed[name]:
			return fmt.Errorf("%s is missing from the index", name)
		}
	}
	return nil
}
