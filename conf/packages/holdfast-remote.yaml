# A remote node, in place of pacemaker-remote. Its files are a subset of those of holdfast and holdfast-commands, so it
# conflicts with both, and no file has moved between packages.
name: holdfast-remote
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
release: "1"
section: admin
priority: optional
maintainer: The Holdfast project
homepage: https://github.com/holdfast-ha/holdfast
license: Apache-2.0
description: |
  Remote node of a Holdfast cluster
  Runs resources for a cluster on a machine that is not one of its members. It has the
  daemon, Holdfast's agents, and commands such as crm_mon and crm_attribute.
  Cluster nodes need the package holdfast instead.
contents:
  - {type: tree, src: "@STAGE@/", dst: /}
  - {src: LICENSE, dst: /usr/share/doc/holdfast-remote/copyright, file_info: {mode: 0644}}
  - {src: conf/firewalld/holdfast-remote.xml, dst: /usr/lib/firewalld/services/holdfast-remote.xml, file_info: {mode: 0644}}
  - {src: conf/packages/keep-agents, dst: /usr/lib/holdfast/keep-agents, file_info: {mode: 0755}}
  - {src: conf/packages/apt.conf, dst: /etc/apt/apt.conf.d/01holdfast, packager: deb, file_info: {mode: 0644}}
  - {type: dir, dst: /etc/holdfast, file_info: {mode: 0755}}
scripts:
  postinstall: conf/packages/postinstall.sh
  preremove: conf/packages/preremove.sh
  postremove: conf/packages/remote-postremove.sh
rpm:
  buildhost: holdfast
  scripts:
    posttrans: conf/packages/remote-posttrans.sh
# The recommendations also keep the agents that pacemaker-remote has pulled in from being removed as unused.
overrides:
  deb:
    depends: [iproute2, procps]
    recommends: [dbus, resource-agents, pacemaker-resource-agents]
    provides: [pacemaker-remote (= 3.0.2), pacemaker-cli-utils (= 3.0.2)]
    conflicts: [holdfast, holdfast-commands, pacemaker-remote, pacemaker-cli-utils, pacemaker]
    replaces: [holdfast, holdfast-commands, pacemaker-remote, pacemaker-cli-utils, pacemaker]
  rpm:
    depends: [iproute, procps-ng]
    recommends: [resource-agents]
    provides: [pacemaker-remote = 3.0.2, pacemaker-cli = 3.0.2, pcmk-cluster-manager = 3.0.2]
    conflicts: [holdfast, holdfast-commands, pacemaker-remote, pacemaker-cli, pacemaker]
