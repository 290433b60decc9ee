- name: Check whether the host is a cluster node or a remote node
  ansible.builtin.command:
    argv:
      - sh
      - -c
      - test ! -e /etc/holdfast/cluster.toml || echo member; test ! -e /etc/holdfast/remote/node.crt || echo joined
  register: holdfast_state
  changed_when: false
  check_mode: false

# The package would remove the package holdfast, and take the node out of its cluster.
- name: Refuse a cluster node
  ansible.builtin.assert:
    that: "'member' not in holdfast_state.stdout_lines"
    fail_msg: This host is a cluster node. Remove it from the cluster and run hcs cluster destroy first.
    quiet: true

- name: Configure the repository
  ansible.builtin.import_tasks: repository.yml

# An upgrade only reloads the daemon, so all hosts can get it at once.
- name: Install the package
  ansible.builtin.package:
    name: "holdfast-remote{{ holdfast_version_suffix }}"
    state: present

- name: Join the cluster
  when: "'joined' not in holdfast_state.stdout_lines and not ansible_check_mode"
  block:
    - name: Create a join token
      ansible.builtin.command:
        argv: [hcs, --json, cluster, token, --ttl, 10m, --remote, "{{ holdfast_node_name }}"]
      delegate_to: "{{ groups[holdfast_group] | first }}"
      register: holdfast_token
      changed_when: true
      failed_when: false # the last task reports it, without the token
      no_log: true

    - name: Fetch the certificate
      ansible.builtin.command:
        argv: "{{ (holdfast_token.stdout | from_json)['join'].split() + ['--no-start'] }}"
      register: holdfast_join
      when: holdfast_token.rc == 0
      changed_when: true
      failed_when: false
      no_log: true

    - name: Check the join
      ansible.builtin.assert:
        that: holdfast_token.rc == 0 and holdfast_join.rc == 0
        fail_msg: "{{ holdfast_join.stderr | default(holdfast_token.stderr) | default('hcs did not run', true) }}"
        quiet: true

- name: Start the daemon
  ansible.builtin.systemd:
    name: holdfast-remote.service
    state: started
    enabled: "{{ holdfast_start_at_boot }}"
  when: not ansible_check_mode or 'joined' in holdfast_state.stdout_lines
