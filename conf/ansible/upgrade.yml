# Rolling upgrade: one node at a time, and only while the cluster is healthy. The first failure ends the play.
- name: Upgrade the Holdfast nodes
  hosts: holdfast
  become: true
  serial: 1
  any_errors_fatal: true
  gather_subset: ["!all", "!min", "pkg_mgr"]
  tasks:
    - name: Upgrade the node
      ansible.builtin.import_role:
        name: holdfast
        tasks_from: upgrade
