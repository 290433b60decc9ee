package ipc

import (
	"os"
	"os/user"
	"strconv"
	"strings"
)

// noLogin is the audit login uid of a process that no login has started.
const noLogin = "4294967295"

// LoginUser returns who logged in to start a process, "" if nobody did. sudo and su do not change that.
func LoginUser(pid int) string {
	raw, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/loginuid")
	uid := strings.TrimSpace(string(raw))
	if err != nil || uid == noLogin {
		return ""
	}
	if uid == "0" {
		return "root"
	}
	if u, err := user.LookupId(uid); err == nil {
		return u.Username
	}
	return uid
}
