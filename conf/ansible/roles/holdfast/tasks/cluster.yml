- name: Find the members
  ansible.builtin.set_fact:
    holdfast_members: >-
      {{ ansible_play_batch | zip(ansible_play_batch | map('extract', hostvars, ['holdfast_state', 'stdout']))
         | selectattr('1', 'search', 'member') | map('first') | list }}

- name: Choose the node that runs the cluster-wide commands
  ansible.builtin.set_fact:
    holdfast_seed: "{{ (holdfast_members + ansible_play_batch) | first }}"

# A host that is unreachable or left out by --limit may have the cluster. A second one would be a split brain.
- name: Refuse to form a cluster without all of its hosts
  ansible.builtin.assert:
    that: holdfast_members | length > 0 or ansible_play_batch | sort == groups[holdfast_group] | sort
    fail_msg: >-
      No host of this run is a cluster member, and the run lacks
      {{ groups[holdfast_group] | difference(ansible_play_batch) | join(', ') }}. Run it on the whole group.
    quiet: true

- name: Copy the cluster file
  ansible.builtin.template:
    src: "{{ holdfast_cluster_file }}"
    dest: "{{ holdfast_desired_file }}"
    mode: "0600"
  diff: false # it may contain passwords
  when: inventory_hostname == holdfast_seed

- name: Create the cluster
  ansible.builtin.command:
    argv: [hcs, cluster, init, --file, "{{ holdfast_desired_file }}", --node, "{{ holdfast_node_name }}"]
  changed_when: true
  when: inventory_hostname == holdfast_seed and holdfast_members | length == 0

- name: Start the members
  ansible.builtin.command: hcs --json cluster start
  register: holdfast_start
  changed_when: (holdfast_start.stdout | from_json).running != 'already'
  when: inventory_hostname in holdfast_members

# All nodes join in parallel: once a majority runs, a node that is still missing is fenced after dc-deadtime.
- name: Join the other nodes
  when: inventory_hostname != holdfast_seed and inventory_hostname not in holdfast_members and not ansible_check_mode
  block:
    - name: Create a join token
      ansible.builtin.command: hcs --json cluster token --ttl 10m
      delegate_to: "{{ holdfast_seed }}"
      register: holdfast_token
      changed_when: true
      no_log: true

    - name: Join the cluster
      ansible.builtin.command:
        argv: >-
          {{ (holdfast_token.stdout | from_json)['join'].split() + ['--node', holdfast_node_name]
             + (['--link', holdfast_links | join(',')] if holdfast_links else []) }}
      register: holdfast_join
      changed_when: true
      failed_when: false # the next task reports it, without the token
      no_log: true

    - name: Check the join
      ansible.builtin.assert:
        that: holdfast_join.rc == 0
        fail_msg: "{{ holdfast_join.stderr | default('hcs cluster join did not run') }}"
        quiet: true

- name: Configure the start at boot
  ansible.builtin.systemd:
    name: holdfast.service
    enabled: "{{ holdfast_start_at_boot }}"

- name: Apply the cluster file
  when: inventory_hostname == holdfast_seed and not ansible_check_mode
  block:
    # It exits with status 1 and prints the plan when there is a difference.
    - name: Compare the cluster with the file
      ansible.builtin.command:
        argv: [hcs, diff, "{{ holdfast_desired_file }}"]
      register: holdfast_diff
      changed_when: false
      failed_when: holdfast_diff.rc not in [0, 1]

    - name: Apply the differences
      ansible.builtin.command:
        argv: [hcs, apply, --yes, "{{ holdfast_desired_file }}"]
      changed_when: true
      when: holdfast_diff.rc == 1
