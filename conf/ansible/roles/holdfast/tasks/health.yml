- name: Wait until the cluster is healthy and has all nodes
  ansible.builtin.command: hcs --json status --check
  register: holdfast_health
  changed_when: false
  check_mode: false
  until: >-
    holdfast_health.rc == 0
    and (holdfast_health.stdout | from_json).cluster.nodes | rejectattr('online') | list | length == 0
  retries: "{{ holdfast_health_timeout | int // 2 }}"
  delay: 2
