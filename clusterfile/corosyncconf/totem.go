package corosyncconf

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
)

// cluster writes [cluster].
func (c *converter) cluster() string {
	t := c.all("totem")
	name := "cluster"
	if k := t.find("cluster_name"); k != nil && k.Value != "" {
		name = k.Value
		if !clusterfile.PlainName(name) {
			c.problem(t, k, "invalid cluster name %q: use only letters, digits, dots, dashes and underscores", name)
		}
	}
	switch {
	case t.find("cluster_name") != nil:
	case clusterfile.PlainName(c.src.Cluster):
		name = c.src.Cluster
		c.added(t, "cluster_name", name, "the name in the CIB")
	default:
		c.added(t, "cluster_name", name, "the file has no cluster name; [cluster] name cannot be changed later")
	}
	text := "[cluster]\nname = " + export.Quote(name) + "\n"
	if port := c.port(t); port != 0 {
		text += fmt.Sprintf("port = %d\n", port)
	}
	return text
}

// port is the mcastport of the first link, or 0 when the file does not contain it.
func (c *converter) port(t *Section) int {
	for i, s := range links(t) {
		if k := s.find("mcastport"); k != nil && c.place(s, i) == 0 {
			n, _ := strconv.Atoi(k.Value)
			return n
		}
	}
	return 0
}

// links are the sections interface of totem, by their place.
func links(t *Section) []*Section {
	var list []*Section
	at := map[*Section]int{}
	for _, s := range t.Sections {
		if s.Name == "interface" {
			at[s] = place(s, len(list))
			list = append(list, s)
		}
	}
	slices.SortStableFunc(list, func(a, b *Section) int { return at[a] - at[b] })
	return list
}

// place is the number of a link. Corosync 1 and 2 called links rings.
func place(s *Section, i int) int { return number(s, "linknumber", number(s, "ringnumber", i)) }

// place is the place of a link in [[node]] links. Numbers may be left out in corosync.conf. It is -1 for a link on which no node is.
func (c *converter) place(s *Section, i int) int {
	if c.order == nil {
		return place(s, i)
	}
	return slices.Index(c.order, place(s, i))
}

func number(s *Section, key string, fallback int) int {
	if k := s.find(key); k != nil {
		if n, err := strconv.Atoi(k.Value); err == nil {
			return n
		}
	}
	return fallback
}

// numeric are the numeric options of totem, with the ranges that Corosync allows. Options that a cluster file does not have
// are checked too, so that an error is found here and not later.
var numeric = map[string][2]uint64{
	"version": {2, 2}, "config_version": {0, 1<<64 - 1}, "netmtu": {0, 1<<32 - 1}, "nodeid": {0, 1<<32 - 1}, "threads": {0, 1<<32 - 1},
	"token": {0, 1<<32 - 1}, "token_warning": {0, 100}, "token_coefficient": {0, 1<<32 - 1}, "token_retransmit": {0, 1<<32 - 1},
	"token_retransmits_before_loss_const": {0, 1<<32 - 1}, "hold": {0, 1<<32 - 1}, "join": {0, 1<<32 - 1}, "send_join": {0, 1<<32 - 1},
	"consensus": {0, 1<<32 - 1}, "merge": {0, 1<<32 - 1}, "downcheck": {0, 1<<32 - 1}, "fail_recv_const": {0, 1<<32 - 1},
	"seqno_unchanged_const": {0, 1<<32 - 1}, "heartbeat_failures_allowed": {0, 1<<32 - 1}, "max_network_delay": {0, 1<<32 - 1},
	"window_size": {0, 1<<32 - 1}, "max_messages": {0, 1<<32 - 1}, "miss_count_const": {0, 1<<32 - 1}, "knet_pmtud_interval": {0, 1<<32 - 1},
	"knet_mtu": {0, 1<<32 - 1}, "knet_compression_threshold": {0, 1<<32 - 1},
}

func wanted[N int | uint64](r [2]N) string {
	if r[0] == r[1] {
		return fmt.Sprint(r[0])
	}
	return fmt.Sprintf("a whole number from %d to %d", r[0], r[1])
}

// inFile reports whether a cluster file has a key, by asking the reader of its section.
func inFile(section, key string) bool {
	_, err := clusterfile.Parse("", []byte("["+section+"]\n"+export.Quote(key)+" = 1\n"))
	var list clusterfile.Problems
	return !errors.As(err, &list) || !slices.ContainsFunc(list, func(p clusterfile.Problem) bool { return strings.HasPrefix(p.Message, "unknown key") })
}

// former are options of Corosync 1 and 2.
var former = map[string]string{
	"rrp_problem_count_timeout":         "links are monitored with heartbeats",
	"rrp_problem_count_threshold":       "links are monitored with heartbeats",
	"rrp_problem_count_mcast_threshold": "links are monitored with heartbeats",
	"rrp_token_expired_timeout":         "links are monitored with heartbeats",
	"rrp_autorecovery_check_timeout":    "a link is used again as soon as its heartbeats arrive",
	"vsftype":                           "Holdfast has only one membership protocol",
	"crypto_type":                       "every packet is encrypted with AES-256-GCM",
	"crypto_accept":                     "every packet is encrypted with AES-256-GCM",
}

// NoUse says why an option that Corosync has or had in totem has no meaning here. ok is false when it has one.
func NoUse(option string) (why string, ok bool) {
	if why, ok = former[option]; ok {
		return why, ok
	}
	return clusterfile.NoUse(option)
}

// rings converts rrp_mode, which is what Corosync 1 and 2 called link_mode.
func (c *converter) rings(t *Section, k *Key) string {
	switch {
	case t.find("link_mode") != nil:
		c.fate(t, k, NoMeaning, "replaced by link_mode")
	case k.Value == "active" || k.Value == "passive":
		c.fate(t, k, Mapped, "link_mode")
		return "link_mode = " + export.Quote(k.Value) + "\n"
	case k.Value == "none":
		c.fate(t, k, Mapped, "a link mode needs more than one link")
	default:
		c.fate(t, k, NoMeaning, "it is not none, active or passive; Corosync 3 ignores it")
	}
	return ""
}

// zeroIsDefault are the options for which Corosync treats 0 as "not set".
var zeroIsDefault = []string{"token_retransmits_before_loss_const", "join", "consensus"}

// patience contains Corosync's defaults for how long a node may be silent. They are longer than those of a cluster file. An
// administrator who converts a cluster does not expect that it now loses nodes sooner.
var patience = []struct{ key, value string }{{"token", "3000"}, {"token_coefficient", "650"}}

// totem writes [totem] and reports what happens to its options. Options that the cluster file has keep their names. Those
// that it ignores have no meaning, for the reason that it gives.
func (c *converter) totem() string {
	t := c.all("totem")
	var b strings.Builder
	for _, k := range t.Keys {
		why, ignored := NoUse(k.Name)
		switch {
		case !c.inRange(t, k):
		case k.Name == "cluster_name":
			c.fate(t, k, Mapped, "[cluster] name")
		case k.Name == "rrp_mode":
			b.WriteString(c.rings(t, k))
		case ignored:
			c.fate(t, k, NoMeaning, why)
		case !inFile("totem", k.Name):
			c.fate(t, k, Unknown, "")
		case k.Value == "0" && k.Name == "token":
			c.fate(t, k, Mapped, "0 means the default, 3000")
			b.WriteString("token = 3000\n")
		case k.Value == "0" && slices.Contains(zeroIsDefault, k.Name):
			c.fate(t, k, Mapped, "0 means the default, so it is left out")
		default:
			c.fate(t, k, Used, "")
			fmt.Fprintf(&b, "%s = %s\n", k.Name, literal(k.Value))
		}
	}
	for _, x := range patience {
		if t.find(x.key) == nil {
			c.added(t, x.key, x.value, "Corosync's default; Holdfast's is shorter")
			fmt.Fprintf(&b, "%s = %s\n", x.key, x.value)
		}
	}
	var interfaces strings.Builder
	for i, s := range links(t) {
		if text := c.link(s, i, b.String()); text != "" {
			fmt.Fprintf(&interfaces, "\n[[totem.interface]]\nlinknumber = %d\n%s", c.place(s, i), text)
		}
	}
	for _, s := range t.Sections {
		if s.Name != "interface" {
			c.below(s, Unknown, "Corosync does not know this section")
		}
	}
	if b.Len()+interfaces.Len() == 0 {
		return ""
	}
	return "\n[totem]\n" + b.String() + interfaces.String()
}

// inRange checks a number.
func (c *converter) inRange(s *Section, k *Key) bool {
	r, ok := numeric[k.Name]
	if !ok {
		return true
	}
	n, err := strconv.ParseUint(k.Value, 0, 64)
	if err != nil || n < r[0] || n > r[1] {
		c.problem(s, k, "is %q, must be %s", k.Value, wanted(r))
		return false
	}
	return true
}

// link reports what happens to the options of one link. It returns those that a cluster file has for a link in which the
// rest of [totem] is this.
func (c *converter) link(s *Section, i int, totem string) string {
	var b strings.Builder
	for _, k := range s.Keys {
		switch k.Name {
		case "linknumber", "ringnumber":
			if n, err := strconv.Atoi(k.Value); err != nil || n < 0 || n > 7 {
				c.problem(s, k, "is %q, must be from 0 to 7", k.Value)
				continue
			}
			c.fate(s, k, Mapped, "the position in [[node]] links")
		case "mcastport":
			if n, err := strconv.Atoi(k.Value); err != nil || n < 1 || n > 65535 {
				c.problem(s, k, "is %q, must be from 1 to 65535", k.Value)
			} else if c.place(s, i) == 0 {
				c.fate(s, k, Mapped, "[cluster] port")
			} else {
				c.fate(s, k, NoMeaning, "one port serves every link")
			}
		case "bindnetaddr", "mcastaddr", "broadcast", "ttl":
			c.fate(s, k, NoMeaning, "links are the addresses in [[node]] links")
		case "knet_transport":
			c.fate(s, k, NoMeaning, "the only transport is encrypted UDP")
		case "knet_link_priority", "knet_ping_timeout", "knet_pong_count":
			if c.place(s, i) < 0 {
				c.fate(s, k, NoMeaning, "no node has an address on this link")
			} else if c.linkNumber(s, k, totem) {
				fmt.Fprintf(&b, "%s = %s\n", k.Name, literal(k.Value))
			}
		case "knet_ping_interval", "knet_ping_precision":
			c.fate(s, k, NoMeaning, "heartbeats serve as pings on each link")
		default:
			c.fate(s, k, Unknown, "")
		}
	}
	for _, sub := range s.Sections {
		switch {
		case !c.listed:
			c.below(sub, NoMeaning, "members are listed in [[node]] sections")
		case place(s, i) == 0:
			c.below(sub, Mapped, "[[node]] links, position 1")
		default:
			c.below(sub, Mapped, fmt.Sprintf(
				"[[node]] links, position %d; members are matched to nodes by their order", place(s, i)+1))
		}
	}
	return b.String()
}

// linkRanges are the ranges that a cluster file allows. Corosync allows more, and treats 0 as its default.
var linkRanges = map[string][2]int{"knet_link_priority": {0, 255}, "knet_ping_timeout": {0, 3_600_000}, "knet_pong_count": {0, 100}}

// linkNumber reports what happens to a numeric option of a link, and whether the cluster file has it.
func (c *converter) linkNumber(s *Section, k *Key, totem string) bool {
	r := linkRanges[k.Name]
	n, err := strconv.Atoi(k.Value)
	switch {
	case err != nil || n < r[0] || n > r[1]:
		c.problem(s, k, "is %q, must be %s", k.Value, wanted(r))
		return false
	case n == 0:
		c.fate(s, k, Mapped, "0 means the default, so it is left out")
		return false
	case k.Name == "knet_ping_timeout" && !inInterface(totem, k.Name, n):
		c.fate(s, k, NoMeaning, "it is shorter than two heartbeats")
		return false
	}
	c.fate(s, k, Used, "")
	return true
}

// inInterface reports whether a cluster file with that section [totem] accepts a value, by asking its reader.
func inInterface(totem, key string, value int) bool {
	_, err := clusterfile.Parse("", fmt.Appendf(nil, "[totem]\n%s[[totem.interface]]\n%s = %d\n", totem, key, value))
	var list clusterfile.Problems
	return !errors.As(err, &list) || !slices.ContainsFunc(list, func(p clusterfile.Problem) bool { return strings.Contains(p.Message, key) })
}

// literal writes a value as TOML: as a number or a text.
func literal(v string) string {
	if n, err := strconv.ParseInt(v, 0, 64); err == nil {
		return strconv.FormatInt(n, 10)
	}
	return export.Quote(v)
}
