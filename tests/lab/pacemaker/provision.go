package pacemaker

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// firstCIB is the first configuration of a new cluster. It shortens the time in which a node waits for an existing DC.
const firstCIB = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="3s"/></cluster_property_set></crm_config>
<nodes/><resources/><constraints/></configuration><status/></cib>
`

// stackCommand starts and stops a node's daemons in order, as their units do under systemd.
const stackCommand = `#!/bin/sh
ended() { while pgrep -x "$1" >/dev/null; do sleep 0.1; done; }
case $1 in
start)
	setsid corosync -f </dev/null >/dev/null 2>&1 &
	until corosync-cpgtool >/dev/null 2>&1; do sleep 0.1; done
	setsid pacemakerd -f </dev/null >/dev/null 2>&1 &
	;;
stop)
	pkill -TERM -x pacemakerd
	ended pacemakerd
	pkill -TERM -x corosync
	ended corosync
	;;
*) exit 64 ;;
esac
`

// boot is the script that process 1 of a node starts. It adds the users that the packages would add.
const boot = `getent group haclient >/dev/null || echo 'haclient:x:989:' >>/etc/group
getent passwd hacluster >/dev/null || echo "hacluster:x:989:$(getent group haclient | cut -d: -f3)::/var/lib/pacemaker:/usr/sbin/nologin" >>/etc/passwd
for d in cib pengine cores blackbox; do mkdir -p /var/lib/pacemaker/$d; done
mkdir -p /var/log/pacemaker /var/log/corosync /var/log/cluster /var/lib/corosync /run/crm
chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker /run/crm
[ -e /etc/lab-member ] || { [ -x /etc/lab-boot ] && exec /etc/lab-boot; exec sleep infinity; }
eval "$1"
[ -e /run/lab-halted ] || lab-stack start
exec sleep infinity`

func (o *Options) fill() error {
	software, err := software()
	if err != nil {
		return err
	}
	o.Software = software.Text("/usr/sbin/lab-stack", stackCommand, 0o755)
	if o.Beside != nil {
		if err := o.Beside(o.Software); err != nil {
			return err
		}
	}
	o.Command = []string{"sh", "-c", boot, "boot", o.Before}
	o.Env = append([]string{"PCMK_logfacility=none", "PCMK_logfile=/var/log/pacemaker/pacemaker.log"}, o.Env...)
	o.Nodes += o.Bare
	if o.Token == 0 {
		o.Token = 1000
	}
	if o.CIB == "" {
		o.CIB = firstCIB
	}
	return nil
}

// provision writes the files that the nodes need before they are switched on for the first time.
func (c *Cluster) provision(o Options) error {
	conf := c.corosyncConf(o)
	for _, n := range c.Nodes() {
		for path, text := range map[string]string{"etc/corosync/corosync.conf": conf,
			"var/lib/pacemaker/cib/cib.xml": o.CIB, "etc/lab-member": ""} {
			at := n.Disk(path)
			if err := os.MkdirAll(filepath.Dir(at), 0o755); err != nil {
				return fmt.Errorf("provision %s: %w", n.Name, err)
			}
			if err := os.WriteFile(at, []byte(text), 0o644); err != nil {
				return fmt.Errorf("provision %s: %w", n.Name, err)
			}
		}
	}
	return nil
}

func (c *Cluster) corosyncConf(o Options) string {
	var b strings.Builder
	fmt.Fprintf(&b, "totem {\n version: 2\n cluster_name: lab\n transport: knet\n crypto_cipher: none\n crypto_hash: none\n token: %d\n token_coefficient: 0\n}\n", o.Token)
	b.WriteString("quorum {\n provider: corosync_votequorum\n")
	if len(c.Nodes()) == 2 {
		b.WriteString(" two_node: 1\n")
	}
	b.WriteString("}\nlogging {\n to_logfile: yes\n logfile: /var/log/corosync/corosync.log\n to_syslog: no\n to_stderr: no\n timestamp: hires\n}\nsystem {\n move_to_root_cgroup: no\n}\nnodelist {\n")
	for _, n := range c.Nodes() {
		fmt.Fprintf(&b, " node {\n  name: %s\n  nodeid: %d\n", n.Name, n.ID)
		for link := range max(1, o.Links) {
			fmt.Fprintf(&b, "  ring%d_addr: %s\n", link, n.Addr(link))
		}
		b.WriteString(" }\n")
	}
	b.WriteString("}\n")
	return b.String()
}
