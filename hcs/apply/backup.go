package apply

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/dsnet/compress/bzip2"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/redact"
	"github.com/holdfast-ha/holdfast/internal/textfile"
)

// The members of a backup. A backup of pcs has its CIB under the same name.
const (
	backupCIB     = "cib.xml"
	backupApplied = "applied.toml" // the cluster file as it was applied last
	backupExport  = "cluster.toml" // an export, from which a new cluster can be made
	backupSuffix  = ".tar.bz2"
)

func backupCommand(s *session.Session) *cobra.Command {
	force := false
	return verb.New(verb.Verb{
		Use: "backup [FILE]", Short: "Save the CIB and the cluster file in an archive", Max: 1,
		Long: `The archive is FILE.tar.bz2, or standard output without FILE. It contains passwords, but no keys and no
certificates. hcs config restore reads it. For a new cluster, unpack it and run hcs cluster init -f cluster.toml.`,
		Flags: func(f *pflag.FlagSet) { f.BoolVar(&force, "force", false, "replace FILE when it exists") },
		Run: func(ctx context.Context, args []string) error {
			if len(args) == 0 && s.Terminal {
				return session.Fail(api.CodeUsage,
					"cannot write an archive to a terminal: specify a file, or redirect the output")
			}
			archive, err := makeBackup(ctx, s)
			if err != nil {
				return err
			}
			if len(args) == 0 {
				_, err := s.Out.Write(archive)
				return err
			}
			name := strings.TrimSuffix(args[0], backupSuffix) + backupSuffix
			if _, err := os.Lstat(name); err == nil && !force {
				return session.Fail(api.CodeCantCreate, "%s exists; --force replaces it", name)
			}
			if err := atomicfile.Write(name, archive, 0o600); err != nil {
				return session.Fail(api.CodeCantCreate, "%v", err)
			}
			s.Say("Wrote %s.", name)
			if s.JSON {
				return s.PrintJSON(map[string]string{"file": name})
			}
			return nil
		},
	})
}

func makeBackup(ctx context.Context, s *session.Session) ([]byte, error) {
	doc, partial, err := s.View(ctx)
	if err != nil {
		return nil, err
	}
	if partial {
		return nil, session.Fail(api.CodePermission, "Permission denied: a backup needs read access to the whole CIB")
	}
	file, err := agreed(ctx, s)
	if err != nil {
		return nil, err
	}
	members := [][2]string{{backupCIB, cib.WithStatus(doc, cibxml.New("status")).String()}, {backupApplied, file.Text}}
	if text, err := exported(ctx, s); err != nil {
		s.Warn("the backup has no %s: %v", backupExport, err)
	} else {
		members = append(members, [2]string{backupExport, text})
	}
	if findValue(doc, func(v string) bool { return v == cibsecret.Mark }) != nil {
		s.Warn("values stored with cibsecret are not in the backup: save %s too", cibsecret.Dir)
	}
	var out bytes.Buffer
	z, err := bzip2.NewWriter(&out, nil)
	if err != nil {
		return nil, err
	}
	t := tar.NewWriter(z)
	for _, m := range members {
		if err := t.WriteHeader(&tar.Header{Name: m[0], Mode: 0o600, Size: int64(len(m[1])),
			ModTime: s.Now()}); err != nil {
			return nil, err
		}
		if _, err := io.WriteString(t, m[1]); err != nil {
			return nil, err
		}
	}
	err = errors.Join(t.Close(), z.Close())
	return out.Bytes(), err
}

// findValue returns the first name-value pair of a CIB's configuration whose value matches.
func findValue(doc *cibxml.Element, matches func(value string) bool) (found *cibxml.Element) {
	doc.Child("configuration").Walk(func(e *cibxml.Element) bool {
		if found == nil && e.IsTag("nvpair") && matches(e.Get("value")) {
			found = e
		}
		return found == nil
	})
	return found
}

func restoreCommand(s *session.Session) *cobra.Command {
	var o restoreOptions
	return verb.New(verb.Verb{
		Use: "restore [FILE]", Short: "Restore a backup in the running cluster", Max: 1,
		Long: `FILE is an archive of hcs config backup or pcs config backup, or a CIB in XML. Without FILE it is
read from standard input, which needs --yes.

` + restoreHelp,
		Flags: func(f *pflag.FlagSet) { o.flags(s, f) },
		Run: func(ctx context.Context, args []string) error {
			name, in := "standard input", s.In
			if len(args) == 1 && args[0] != "-" {
				f, err := os.Open(args[0])
				if err != nil {
					return session.Fail(api.CodeNoInput, "%v", err)
				}
				defer f.Close()
				name, in = args[0], f
			} else if s.AnswerFrom {
				return session.Fail(api.CodeUsage, "FILE is missing; usage: hcs config restore FILE")
			}
			backup, err := readBackup(name, in)
			if err != nil {
				return session.Fail(api.CodeBadData, "cannot restore %s: %v\nNothing was changed.", name, err)
			}
			err = restore(ctx, s, backup, o)
			if session.NotRunning(err) {
				return session.Fail(api.CodeNotConnected,
					"%v\nA backup is restored in a running cluster. For a new one: "+
						"hcs cluster init -f with the backup's %s, or hcs cluster import for a backup of pcs.", err,
					backupExport)
			}
			return err
		},
	})
}

// tarMagicAt is the offset of "ustar" in a tar archive.
const tarMagicAt = 257

func readBackup(name string, f io.Reader) (*saved, error) {
	content, _, err := textfile.Unpacked(f)
	if err != nil {
		return nil, err
	}
	in, members := bufio.NewReader(content), map[string]string{}
	if head, _ := in.Peek(tarMagicAt + 5); bytes.HasSuffix(head, []byte("ustar")) { // a read error shows again below
		members, err = readMembers(in)
	} else {
		members[backupCIB], err = textfile.ReadFrom(in, name, cibxml.MaxSize)
	}
	text := strings.TrimSpace(members[backupCIB])
	switch {
	case err != nil:
		return nil, fmt.Errorf("it is damaged or incomplete: %w", err)
	case text == "":
		return nil, fmt.Errorf("it is empty, or an archive without %s", backupCIB)
	case !strings.HasPrefix(text, "<"):
		return nil, errors.New("it is neither a backup nor a CIB; a cluster file is restored with hcs apply")
	}
	doc, err := cibxml.Parse(members[backupCIB])
	if err != nil {
		return nil, err
	}
	if !doc.IsTag("cib") {
		return nil, fmt.Errorf("the document is <%s>, not <cib>; a part of a CIB is restored with hcs cib push",
			doc.Name)
	}
	if nv := findValue(doc, redact.IsMasked); nv != nil {
		return nil, fmt.Errorf("the value of %s is masked, as in a support bundle; fill in the secrets first", nv.ID())
	}
	return &saved{name: name, doc: doc, file: members[backupApplied]}, nil
}

// readMembers reads the members that a restore needs, in whichever directory the archive has them.
func readMembers(in io.Reader) (map[string]string, error) {
	members := map[string]string{}
	for t := tar.NewReader(in); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			_, err := io.Copy(io.Discard, io.LimitReader(in, MaxFile)) // the checksum comes last
			return members, err
		} else if err != nil {
			return nil, err
		}
		name := filepath.Base(h.Name)
		if h.Typeflag != tar.TypeReg || name != backupCIB && name != backupApplied {
			continue
		}
		text, err := textfile.ReadFrom(t, h.Name, cibxml.MaxSize)
		if err != nil {
			return nil, err
		}
		if other, twice := members[name]; twice && other != text {
			return nil, fmt.Errorf("it contains several different %s; unpack it and specify one", name)
		}
		members[name] = text
	}
}
