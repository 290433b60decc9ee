package postgres

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// systemPath is the PATH that systemd gives a service.
const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// debianConfig is where Debian keeps the configuration of each database. Tests change it.
var debianConfig = "/etc/postgresql"

// configFile is postgresql.conf where it is outside the data directory, else "".
func (x programs) configFile() string {
	if file := x.call.Text("config_file"); file != "" || exists(x.file("postgresql.conf")) {
		return file
	}
	files, _ := filepath.Glob(debianConfig + "/*/*/postgresql.conf")
	for _, file := range files {
		if dir := lookupEnv(readAssignments(file), "data_directory"); dir != "" && resolve(dir) == resolve(x.data) {
			return file
		}
	}
	rest, ok := strings.CutPrefix(x.data, "/var/lib/postgresql/")
	if file := debianConfig + "/" + rest + "/postgresql.conf"; ok && exists(file) {
		return file
	}
	return ""
}

// mainConfigFile is postgresql.conf, wherever it is.
func (x programs) mainConfigFile() string { return cmp.Or(x.configFile(), x.file("postgresql.conf")) }

func resolve(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return filepath.Clean(path)
}

// readAssignments reads a file with lines of the form NAME = VALUE, and returns them as NAME=VALUE.
func readAssignments(path string) (list []string) {
	raw, _ := os.ReadFile(path)
	for line := range strings.Lines(string(raw)) {
		name, value, found := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "export "), "=")
		if name = strings.TrimSpace(name); found && name != "" && !strings.ContainsAny(name, "#; \t") {
			list = append(list, name+"="+unquote(strings.TrimSpace(value)))
		}
	}
	return list
}

// unquote returns a value without its quotes and without the comment after it.
func unquote(text string) string {
	if text == "" || text[0] != '\'' && text[0] != '"' {
		text, _, _ = strings.Cut(text, "#")
		return strings.TrimSpace(text)
	}
	var value strings.Builder
	for i, mark := 1, text[0]; i < len(text); i++ {
		if escapes := text[i] == '\\' || text[i] == mark; escapes && i+1 < len(text) && text[i+1] == mark {
			i++
		} else if text[i] == mark {
			break
		}
		value.WriteByte(text[i])
	}
	return value.String()
}

// lookupEnv returns the last value of a name in a list of NAME=VALUE.
func lookupEnv(list []string, name string) string {
	for _, entry := range slices.Backward(list) {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value
		}
	}
	return ""
}

// distributionEnv are the variables that the server gets from pg_ctlcluster or from its systemd unit.
func (x programs) distributionEnv() []string {
	list := slices.Concat(readAssignments("/etc/default/locale"), readAssignments("/etc/locale.conf"))
	if file := x.configFile(); file != "" {
		list = append(list, readAssignments(filepath.Dir(file)+"/environment")...)
	}
	if file := x.call.Text("environment_file"); file != "" {
		list = append(list, readAssignments(file)...)
	}
	return list
}

// serverEnv is the environment of the server, and of the commands that the agent runs on its behalf.
func (x programs) serverEnv(bindir string) []string {
	return slices.Concat([]string{"PATH=" + bindir + ":" + systemPath, "LC_ALL=", "PGDATA=" + x.data},
		x.distributionEnv(), []string{"PGSERVICEFILE=" + x.serviceFile()})
}

// environment gives a client program the agent's session settings, and the server's variables for authentication.
func (x postgreSQL) environment(program string) []string {
	if filepath.Base(program) == "postgres" {
		return x.programs().serverEnv(filepath.Dir(program))
	}
	options := "PGOPTIONS="
	for name, value := range x.programs().clientSettings() {
		options += " -c " + name + "=" + strings.ReplaceAll(value, " ", `\ `)
	}
	prefixes := []string{"PGPASS", "PGSSL", "PGSERVICEFILE=", "PGSYSCONFDIR=", "PGGSS", "PGKRB", "KRB5",
		"LD_LIBRARY_PATH="}
	return append(slices.DeleteFunc(x.programs().distributionEnv(), func(entry string) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(entry, prefix) })
	}), options)
}

// createStatsDirectory creates stats_temp_directory, which Debian puts under /run for PostgreSQL 13 and 14.
func (x programs) createStatsDirectory() error {
	dir := lookupEnv(readAssignments(x.mainConfigFile()), "stats_temp_directory")
	if x.dir().major() >= 15 || !filepath.IsAbs(dir) || exists(dir) {
		return nil
	}
	return x.dir().createOwnedDirectory(dir)
}
