package executor

import (
	"slices"
	"strconv"
	"strings"
)

// exitReasonPrefix marks the line of stderr in which an agent says why it failed.
const exitReasonPrefix = "ocf-exit-reason:"

// timeoutMarker is the line of stderr by which an agent says that it failed because the service did not answer in time.
const timeoutMarker = "ocf-timed-out"

func reportsTimeout(stderr string) bool {
	return slices.Contains(strings.Split(stderr, "\n"), timeoutMarker)
}

// StateDir is the directory in which agents keep their state (HA_RSCTMP).
func (e *Executor) StateDir() string { return e.cfg.RscTmp }

// ocfEnvironment is the environment of an OCF agent for one operation.
func (e *Executor) ocfEnvironment(op Op) []string {
	instance := op.Instance
	if instance == "" {
		instance = op.Rsc
	}
	env := append(slices.Clone(e.env),
		"OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1", "OCF_ROOT="+e.cfg.OCFRoot,
		"OCF_EXIT_REASON_PREFIX="+exitReasonPrefix,
		"OCF_RESOURCE_INSTANCE="+instance, "OCF_RESOURCE_TYPE="+op.Type, "OCF_RESOURCE_PROVIDER="+op.Provider)
	if _, has := op.Params["crm_feature_set"]; !has {
		env = append(env, "OCF_RESKEY_crm_feature_set="+e.cfg.FeatureSet)
	}
	for _, name := range sortedKeys(op.Params) {
		if name == "OCF_CHECK_LEVEL" {
			env = append(env, name+"="+op.Params[name])
			continue
		}
		env = append(env, "OCF_RESKEY_"+name+"="+op.Params[name])
	}
	meta := metaAttributes(op)
	for _, name := range sortedKeys(meta) {
		env = append(env, "OCF_RESKEY_CRM_meta_"+name+"="+meta[name])
	}
	return env
}

// metaAttributes returns the operation's meta attributes under all names by which agents know them, with underscores.
func metaAttributes(op Op) map[string]string {
	meta := make(map[string]string, len(op.Meta)+3)
	for name, value := range op.Meta {
		meta[strings.ReplaceAll(name, "-", "_")] = value
	}
	// The name stays as configured, such as monitor for an operation that runs as status.
	if meta["name"] == "" {
		meta["name"] = op.Task
	}
	meta["interval"] = strconv.FormatInt(op.IntervalMs, 10)
	meta["timeout"] = strconv.FormatInt(op.TimeoutMs, 10)
	for _, pair := range renamed {
		old, hasOld := meta[pair[0]]
		now, hasNow := meta[pair[1]]
		switch {
		case hasOld && !hasNow:
			meta[pair[1]] = old
		case hasNow && !hasOld:
			meta[pair[0]] = now
		}
	}
	return meta
}

// renamed are meta attributes that agents still read under an old name. Agents get both names.
var renamed = [][2]string{
	{"master_max", "promoted_max"}, {"master_node_max", "promoted_node_max"},
	{"notify_master_resource", "notify_promoted_resource"}, {"notify_master_uname", "notify_promoted_uname"},
	{"notify_slave_resource", "notify_unpromoted_resource"}, {"notify_slave_uname", "notify_unpromoted_uname"},
}

func sortedKeys(m map[string]string) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

// exitReason is the last reason that an agent gave on stderr, cut to 128 bytes.
func exitReason(stderr string) string {
	at := strings.LastIndex(stderr, exitReasonPrefix)
	if at < 0 {
		return ""
	}
	reason, _, _ := strings.Cut(stderr[at+len(exitReasonPrefix):], "\n")
	return strings.TrimSpace(bounded(reason, 128))
}

// bounded cuts a text to a number of bytes, but never inside a character.
func bounded(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "")
}
