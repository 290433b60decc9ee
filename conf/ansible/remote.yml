# Installs holdfast-remote and joins the hosts as remote nodes. Run it after site.yml. A second run changes nothing.
- name: Set up the Holdfast remote nodes
  hosts: holdfast_remote
  become: true
  gather_subset: ["!all", "!min", "pkg_mgr"]
  tasks:
    - name: Set up the remote node
      ansible.builtin.import_role:
        name: holdfast
        tasks_from: remote
