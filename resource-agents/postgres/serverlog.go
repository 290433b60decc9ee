package postgres

import (
	"cmp"
	"encoding/json"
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

// collectorLogList is the file in which logging_collector names its logs.
const collectorLogList = "current_logfiles"

// collectorLog is the file to which logging_collector writes, "" without one.
func (x process) collectorLog() string {
	raw, _ := os.ReadFile(x.file(collectorLogList))
	first, _, _ := strings.Cut(string(raw), "\n")
	_, path, _ := strings.Cut(first, " ")
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return x.file(path)
}

// translatedFatal has the other words for FATAL and PANIC that lc_messages can select.
const translatedFatal = `FATALE|FATALT|KATASTROFALNY|ÖLÜMCÜL \(FATAL\)|PANIKA?|PANICO|PÂNICO|KRİTİK|` +
	`ВАЖНО|ФАТАЛЬНО|ПАНИКА|ПАНІКА|ფატალური|პანიკა|` +
	`치명적오류|손상|致命错误|致命錯誤|灾难性错误|嚴重錯誤|比致命错误还过分的错误`

var (
	severity = regexp.MustCompile(`(?:\b(?:LOG|FATAL|PANIC|DETAIL)|(` + translatedFatal + `))(?::  |,[0-9A-Z]{5},)`)
	// refusedClient matches errors that only tell a client to come back later.
	refusedClient = regexp.MustCompile(`the database system is|terminating \w+ (process )?due to`)
)

// parseMessage returns a line of a log from its severity on, "" if it has none.
func parseMessage(line string) string {
	var entry struct {
		Severity string `json:"error_severity"`
		Message  string `json:"message"`
	}
	if strings.HasPrefix(line, "{") && json.Unmarshal([]byte(line), &entry) == nil { // jsonlog
		line = entry.Severity + ":  " + entry.Message
	}
	switch at := severity.FindStringSubmatchIndex(line); {
	case at == nil:
		return ""
	case at[2] >= 0:
		return "FATAL" + line[at[3]:]
	default:
		return line[at[0]:]
	}
}

// lastFatal returns the last FATAL or PANIC message of a log with its detail, "" if there is none.
func lastFatal(log string) string {
	var messages []string
	for line := range strings.Lines(log) {
		if text := parseMessage(line); text != "" {
			messages = append(messages, strings.Join(strings.Fields(text), " "))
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

// childExit matches the postmaster's report that a child process has ended, in every translation.
var childExit = regexp.MustCompile(`[(（]PID (\d+)`)

// findStartFailure returns why a server has exited. The messages of a child that has failed go first, because
// refusedClient knows only English.
func findStartFailure(log string) string {
	var ofChild strings.Builder
	if match := childExit.FindStringSubmatch(log); match != nil {
		for line := range strings.Lines(log) {
			if strings.Contains(line, "["+match[1]+"]") { // as in the default log_line_prefix
				ofChild.WriteString(line)
			}
		}
	}
	return cmp.Or(lastFatal(ofChild.String()), lastFatal(log), last(log))
}

// readStartLog returns the messages of a failed start that began at an offset of the log, and the file that has them.
func (x process) readStartLog(path string, offset int64) (log, file string) {
	log = readTail(path, offset)
	if lastFatal(log) != "" {
		return log, path
	}
	if left := x.left(); len(left) > 0 { // the collector outlives the postmaster
		ended(left[0].PID, 5*time.Second)
	}
	file = x.collectorLog()
	collected := readTail(file, 0)
	const version = ", compiled by " // in the first message of each start, and never translated
	if collected = collected[max(0, strings.LastIndex(collected, version)):]; lastFatal(collected) != "" {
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
