- name: Check the variables
  ansible.builtin.assert:
    that: holdfast_cluster_file | length > 0
    fail_msg: Set holdfast_cluster_file to the path of the cluster file.
    quiet: true

- name: Configure the repository
  ansible.builtin.import_tasks: repository.yml

- name: Check whether Holdfast is installed and has a cluster
  ansible.builtin.command:
    argv: [sh, -c, "test ! -x /usr/sbin/hcs || echo installed; test ! -e /etc/holdfast/cluster.toml || echo member"]
  register: holdfast_state
  changed_when: false
  check_mode: false

# Another version on a member would restart the daemons of all nodes at once. That is the job of upgrade.yml.
- name: Install the packages
  ansible.builtin.package:
    name: "{{ holdfast_packages if 'member' in holdfast_state.stdout_lines else holdfast_package_specs }}"
    state: present

- name: Form and configure the cluster
  ansible.builtin.import_tasks: cluster.yml
  when: not ansible_check_mode or 'installed' in holdfast_state.stdout_lines
