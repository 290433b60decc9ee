package postgres

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// logTail is how much of the end of a log is searched for an error.
const logTail = 64 << 10

// readTail returns the end of a file, from an offset on.
func readTail(path string, from int64) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	raw, _ := io.ReadAll(io.NewSectionReader(f, max(from, fileSize(path)-logTail), logTail))
	return string(raw)
}

func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// collectorLog is the file to which logging_collector writes, "" without one.
func (x process) collectorLog() string {
	raw, _ := os.ReadFile(x.file("current_logfiles"))
	first, _, _ := strings.Cut(string(raw), "\n")
	_, path, _ := strings.Cut(first, " ")
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return x.file(path)
}

var (
	severity = regexp.MustCompile(`\b(LOG|FATAL|PANIC|DETAIL)(:  |,[0-9A-Z]{5},)`)
	// refusedClient matches errors that only tell a client to come back later.
	refusedClient = regexp.MustCompile(`the database system is|terminating \w+ (process )?due to`)
)

// lastFatal returns the last FATAL or PANIC message of a log with its detail, "" if there is none.
func lastFatal(log string) string {
	var messages []string
	for line := range strings.Lines(log) {
		if at := severity.FindStringIndex(line); at != nil {
			messages = append(messages, strings.Join(strings.Fields(line[at[0]:]), " "))
		}
	}
	for i, text := range slices.Backward(messages) {
		if !strings.HasPrefix(text, "FATAL") && !strings.HasPrefix(text, "PANIC") || refusedClient.MatchString(text) {
			continue
		}
		if i > 0 && (strings.HasSuffix(text, "contains errors") || strings.Contains(text, "could not load") ||
			strings.Contains(text, "could not create any")) { // the cause is logged before
			text += " (" + strings.TrimPrefix(messages[i-1], "LOG: ") + ")"
		}
		if i+1 < len(messages) && strings.HasPrefix(messages[i+1], "DETAIL") {
			text += " " + messages[i+1]
		}
		return text
	}
	return ""
}

// readStartLog returns the messages of a failed start that began at an offset of the log, and the file that has them.
func (x process) readStartLog(path string, offset int64) (log, file string) {
	log = readTail(path, offset)
	if lastFatal(log) != "" || !strings.Contains(log, "redirecting log output") {
		return log, path
	}
	if left := x.left(); len(left) > 0 { // the collector outlives the postmaster
		ended(left[0].PID, 5*time.Second)
	}
	file = x.collectorLog()
	collected := readTail(file, 0)
	if collected = collected[max(0, strings.LastIndex(collected, "starting PostgreSQL")):]; lastFatal(collected) != "" {
		return collected, file
	}
	return log, path
}

// recentFatal returns the last FATAL message of the running server.
func (x process) recentFatal() string {
	if file := x.collectorLog(); file != "" {
		return lastFatal(readTail(file, 0))
	}
	return lastFatal(readTail(x.logFile(), 0))
}
