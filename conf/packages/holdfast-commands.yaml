# The drop-in commands, in place of Pacemaker's and Corosync's packages that have commands of the same names.
name: holdfast-commands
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
  crm_mon, cibadmin, crm_resource and others for Holdfast
  The commands that scripts, crmsh and pcs call, under the names that they have in
  Pacemaker and Corosync.
contents:
  - {type: tree, src: "@STAGE@/", dst: /}
  - {src: LICENSE, dst: /usr/share/doc/holdfast-commands/copyright}
scripts:
  postinstall: conf/packages/commands-postinstall.sh
  postremove: conf/packages/commands-postremove.sh
# crmsh reads the schemas that these bring.
overrides:
  deb:
    depends: ["holdfast (= ${VERSION}-1)"]
    recommends: [pacemaker-common]
    provides: [pacemaker-cli-utils, pacemaker, corosync, sbd]
    conflicts: [pacemaker-cli-utils, pacemaker, corosync, corosync-qdevice, sbd]
    replaces: [pacemaker-cli-utils, pacemaker, corosync, corosync-qdevice, sbd]
  rpm:
    depends: ["holdfast = ${VERSION}-1"]
    recommends: [pacemaker-schemas]
    provides: [pacemaker-cli, pacemaker, corosync, sbd]
    conflicts: [pacemaker-cli, pacemaker, pacemaker-remote, corosync, corosync-qdevice, sbd]
