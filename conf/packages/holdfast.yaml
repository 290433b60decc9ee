# The node: daemons, hcs, agents. It starts nothing, and can be installed beside Pacemaker.
name: holdfast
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
  High-availability clusters: membership, fencing, resources
  Holdfast keeps services running on a group of machines. When a machine dies, its
  services move to another one, after it is certain that the dead machine is off.
  It takes the configuration, agents and scripts of Corosync and Pacemaker.
contents:
  - {type: tree, src: "@STAGE@/", dst: /}
  - {src: LICENSE, dst: /usr/share/doc/holdfast/copyright, file_info: {mode: 0644}}
  - {src: conf/firewalld/holdfast.xml, dst: /usr/lib/firewalld/services/holdfast.xml, file_info: {mode: 0644}}
  - {src: conf/firewalld/holdfast-remote.xml, dst: /usr/lib/firewalld/services/holdfast-remote.xml, file_info: {mode: 0644}}
  - {src: conf/packages/keep-agents, dst: /usr/lib/holdfast/keep-agents, file_info: {mode: 0755}}
  - {src: conf/packages/apt.conf, dst: /etc/apt/apt.conf.d/01holdfast, packager: deb, file_info: {mode: 0644}}
  - {type: dir, dst: /etc/holdfast, file_info: {mode: 0755}}
  - {type: dir, dst: /var/lib/holdfast, file_info: {mode: 0755}}
scripts:
  postinstall: conf/packages/postinstall.sh
  preremove: conf/packages/preremove.sh
  postremove: conf/packages/postremove.sh
rpm:
  buildhost: holdfast
# holdfast-commands conflicts with Pacemaker. If it were recommended, installing this package would remove Pacemaker.
overrides:
  deb:
    depends: [iproute2, procps]
    recommends: [resource-agents, fence-agents]
    suggests: [holdfast-commands]
  rpm:
    depends: [iproute, procps-ng]
    recommends: [resource-agents, fence-agents-all]
    suggests: [holdfast-commands]
