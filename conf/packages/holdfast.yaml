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
  - {src: LICENSE, dst: /usr/share/doc/holdfast/copyright}
  - {src: conf/firewalld/holdfast.xml, dst: /usr/lib/firewalld/services/holdfast.xml}
  - {src: conf/firewalld/holdfast-remote.xml, dst: /usr/lib/firewalld/services/holdfast-remote.xml}
  - {type: dir, dst: /etc/holdfast, file_info: {mode: 0755}}
  - {type: dir, dst: /var/lib/holdfast, file_info: {mode: 0755}}
scripts:
  postinstall: conf/packages/postinstall.sh
  preremove: conf/packages/preremove.sh
  postremove: conf/packages/postremove.sh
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
