// Package paths knows the locations of Holdfast's files.
package paths

import (
	"os"
	"path/filepath"
)

// Dirs are the top directories of Holdfast's files on a node. Environment variables can change them. That is for tests, and
// for several nodes on one machine without namespaces.
type Dirs struct {
	Etc string // HOLDFAST_ETC_DIR, default /etc/holdfast: cluster.toml, keys, certificates
	Var string // HOLDFAST_VAR_DIR, default /var/lib/holdfast: raft, fencing configuration, incidents
	Run string // HOLDFAST_RUN_DIR, default /run/holdfast: sockets, and everything that a reboot deletes
}

// FromEnv reads the directories from the environment.
func FromEnv() Dirs {
	or := func(name, fallback string) string {
		if v := os.Getenv(name); v != "" {
			return v
		}
		return fallback
	}
	return Dirs{
		Etc: or("HOLDFAST_ETC_DIR", "/etc/holdfast"),
		Var: or("HOLDFAST_VAR_DIR", "/var/lib/holdfast"),
		Run: or("HOLDFAST_RUN_DIR", "/run/holdfast"),
	}
}

// ClusterFile is cluster.toml.
func (d Dirs) ClusterFile() string { return filepath.Join(d.Etc, "cluster.toml") }

// Suffixes of the two files that crmd keeps beside cluster.toml.
const (
	// LastGoodSuffix marks a copy of the replicated file. Daemons start with it if cluster.toml is invalid.
	LastGoodSuffix = ".last-good"
	// UnappliedSuffix marks a local edit that the replicated file has replaced.
	UnappliedSuffix = ".unapplied"
)

// GossipKey is the cluster's symmetric key for heartbeats and gossip, 32 bytes in hexadecimal.
func (d Dirs) GossipKey() string { return filepath.Join(d.Etc, "gossip.key") }

// PKI is the directory of the cluster's CA and this node's certificate: ca.crt, ca.key, node.crt, node.key.
func (d Dirs) PKI() string { return filepath.Join(d.Etc, "pki") }

// RemotePKI is the directory of a remote node's certificate: ca.crt, node.crt, node.key.
func (d Dirs) RemotePKI() string { return filepath.Join(d.Etc, "remote") }

// Qdevice is the directory of the cluster's certificate for its quorum device server.
func (d Dirs) Qdevice() string { return filepath.Join(d.Etc, "qdevice") }

// Qnetd is the directory of the CA and certificates of a quorum device server on this machine.
func (d Dirs) Qnetd() string { return filepath.Join(d.Etc, "qnetd") }

// CorosyncConf is where programs for Corosync look for the nodes.
func (d Dirs) CorosyncConf() string {
	return filepath.Join(filepath.Dir(d.Etc), "corosync", "corosync.conf")
}

// Socket is the unix socket of a daemon: corosyncd, crmd or fenced.
func (d Dirs) Socket(daemon string) string { return filepath.Join(d.Run, daemon+".sock") }

// Left is a file that exists while this node has left the cluster in order, until it joins again.
func (d Dirs) Left() string { return filepath.Join(d.Run, "left") }

// Joined is a file that exists from the start of crmd until this node leaves the cluster. While it does,
// corosyncd sends no leave message.
func (d Dirs) Joined() string { return filepath.Join(d.Run, "joined") }

// State is a daemon's own directory for data that survives a restart.
func (d Dirs) State(daemon string) string { return filepath.Join(d.Var, daemon) }
