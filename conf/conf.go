// Package conf holds the files that are installed beside the programs: units, man pages and examples.
package conf

import "embed"

// Files are those files, named as in this folder.
//
//go:embed systemd firewalld man *.toml prometheus/*.yml grafana/*.json
var Files embed.FS
