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
  - {src: LICENSE, dst: /usr/share/doc/holdfast-commands/copyright, file_info: {mode: 0644}}
scripts:
  preinstall: conf/packages/commands-preinstall.sh
  postremove: conf/packages/commands-postremove.sh
rpm:
  buildhost: holdfast
  scripts:
    posttrans: conf/packages/commands-postinstall.sh
# Only a Provides with a version meets a dependency with one. The versions are the newest whose interfaces Holdfast has,
# because other packages ask for a minimum, or break older ones. hcs/adopt/internal/host has them too.
# The recommendations have Pacemaker's agents, and the schemas that crmsh reads.
overrides:
  deb:
    scripts:
      postinstall: conf/packages/commands-postinstall.sh
    depends: ["holdfast (= ${VERSION}-1)"]
    recommends: [dbus, pacemaker-common, pacemaker-resource-agents, resource-agents]
    provides:
      - pacemaker (= 3.0.2)
      - pacemaker-cli-utils (= 3.0.2)
      - corosync (= 3.1.9)
      - corosync-qdevice (= 3.0.3)
      - sbd (= 1.5.2)
    conflicts: [pacemaker-cli-utils, pacemaker, corosync, corosync-qdevice, sbd]
    replaces: [pacemaker-cli-utils, pacemaker, corosync, corosync-qdevice, sbd]
  rpm:
    depends: ["holdfast = ${VERSION}-1"]
    recommends: [pacemaker-schemas, resource-agents]
    provides:
      - pacemaker = 3.0.2
      - pacemaker-cli = 3.0.2
      - pcmk-cluster-manager = 3.0.2
      - corosync = 3.1.9
      - corosync-qdevice = 3.0.3
      - sbd = 1.5.2
    conflicts: [pacemaker-cli, pacemaker, pacemaker-remote, corosync, corosync-qdevice, sbd]
