# Installs Holdfast, forms the cluster and applies the cluster file. A second run changes nothing.
- name: Set up the Holdfast cluster
  hosts: holdfast
  become: true
  any_errors_fatal: true
  gather_subset: ["!all", "!min", "pkg_mgr"]
  roles: [holdfast]
