package report

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// patience is how long one command may take: the machine may be the problem.
const patience = 20 * time.Second

// source is a file of the report and the commands whose output it has. Those without a path are links to this program.
type source struct {
	file     string
	commands [][]string
}

var sources = []source{
	{"crm_mon.txt", [][]string{{"crm_mon", "-1", "-r", "-n", "-f", "-A"}}},
	{"members.txt", [][]string{{"corosync-quorumtool", "-s"}, {"corosync-cfgtool", "-s"}}},
	{"fencing.txt", [][]string{{"stonith_admin", "--history", "*", "--verbose"}}},
	{"status.txt", [][]string{{"/hcs", "status"}}},
	{"sysinfo.txt", [][]string{{"/uname", "-a"}, {"/hcs", "version"}, {"/uptime"}, {"/free", "-m"}, {"/df", "-h"}, {"/ip", "-s", "address"}}},
}

// here collects what this node knows. What cannot be had is named in report.out.
func (c *call) here(ctx context.Context, dir string) error {
	missing := &bytes.Buffer{}
	doc, err := c.output(ctx, "cibadmin", "-Q")
	if err != nil {
		fmt.Fprintf(missing, "cib.xml: %v\n", err)
	} else if cib, err := cibxml.Parse(doc); err != nil {
		fmt.Fprintf(missing, "cib.xml: %v\n", err)
	} else if err := c.put(dir, "cib.xml", strings.NewReader(c.hide.cib(cib))); err != nil {
		return err
	}
	if text, err := os.ReadFile(c.env.Dirs.ClusterFile()); err != nil {
		fmt.Fprintf(missing, "cluster.toml: %v\n", err)
	} else {
		c.hide.clusterFile(string(text))
		if err := c.put(dir, "cluster.toml", bytes.NewReader(text)); err != nil {
			return err
		}
	}
	for _, s := range sources {
		var all strings.Builder
		for _, words := range s.commands {
			out, err := c.output(ctx, words...)
			if err != nil {
				fmt.Fprintf(missing, "%s: %s: %v\n", s.file, strings.Join(words, " "), err)
			}
			if all.WriteString(out); len(s.commands) > 1 {
				all.WriteByte('\n')
			}
		}
		if err := c.put(dir, s.file, strings.NewReader(all.String())); err != nil {
			return err
		}
	}
	if packed, err := c.output(ctx, "/hcs", "incidents", "bundle", "--no-logs", "--to", "-"); err != nil { // it is masked
		fmt.Fprintf(missing, "incidents.tar.gz: %v\n", err)
	} else if err := os.WriteFile(filepath.Join(dir, "incidents.tar.gz"), []byte(packed), 0o600); err != nil {
		return err
	}
	files := append([]string{c.env.Dirs.CorosyncConf()}, c.logs...)
	nodeLog := filepath.Join(c.env.Dirs.Var, "node.log") // without systemd
	if _, err := os.Stat(nodeLog); err == nil && !c.noLogs && !slices.Contains(files, nodeLog) {
		files = append(files, nodeLog)
	}
	for _, path := range files {
		if err := c.file(dir, path); err != nil {
			fmt.Fprintln(missing, err)
		}
	}
	if err := c.journal(ctx, dir); err != nil {
		fmt.Fprintf(missing, "journal.log: %v\n", err)
	}
	if err := c.analyse(dir); err != nil {
		return err
	}
	return c.put(dir, "report.out", missing)
}

// output runs a command and returns what it prints. An error has the end of what it says.
func (c *call) output(ctx context.Context, words ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	path, external := strings.CutPrefix(words[0], "/")
	if !external {
		self, err := os.Executable()
		if err != nil {
			return "", err
		}
		path = self
	}
	cmd := exec.CommandContext(ctx, path, words[1:]...)
	cmd.Args[0] = strings.TrimPrefix(words[0], "/")
	cmd.WaitDelay = time.Second
	var out, said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("%w %s", err, bytes.TrimSpace(said.Bytes()))
	}
	return out.String(), nil
}

// put writes a file of the report, masked.
func (c *call) put(dir, name string, text io.Reader) error {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := c.hide.copy(f, text); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return f.Close()
}

// file takes a file of this node, under its own name.
func (c *call) file(dir, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return c.put(dir, filepath.Base(path), f)
}

// journal writes what the machine has logged in the time of the problem.
func (c *call) journal(ctx context.Context, dir string) error {
	if c.noLogs {
		return nil
	}
	cmd := exec.CommandContext(ctx, "journalctl", "--no-pager", "--output=short-iso-precise",
		fmt.Sprintf("--since=@%d", c.since.Unix()), fmt.Sprintf("--until=@%d", c.until.Unix()))
	cmd.WaitDelay = time.Second
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = c.put(dir, "journal.log", out)
	if ended := cmd.Wait(); ended != nil && err == nil {
		err = fmt.Errorf("journalctl: %w %s", ended, bytes.TrimSpace(said.Bytes()))
	}
	return err
}

// analyse puts the lines of the logs that tell of errors into one file.
func (c *call) analyse(dir string) error {
	wanted := regexp.MustCompile(strings.Join(append([]string{`\b(CRIT|ERROR|error|crit)\b`}, c.errors...), "|"))
	var found strings.Builder
	for _, path := range append([]string{"journal.log"}, c.logs...) {
		f, err := os.Open(filepath.Join(dir, filepath.Base(path)))
		if err != nil {
			continue // report.out says why it is missing
		}
		lines := bufio.NewScanner(f)
		for lines.Buffer(nil, maxLine); lines.Scan(); {
			if wanted.Match(lines.Bytes()) {
				fmt.Fprintf(&found, "%s: %s\n", filepath.Base(path), lines.Text())
			}
		}
		f.Close()
	}
	return os.WriteFile(filepath.Join(dir, "analysis.txt"), []byte(found.String()), 0o600)
}
