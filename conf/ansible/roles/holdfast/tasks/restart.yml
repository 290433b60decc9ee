- name: Check the cluster before the restart
  ansible.builtin.import_tasks: health.yml

# The resources move away first, and it returns when the node has joined again.
- name: Restart the node
  ansible.builtin.systemd:
    name: holdfast.service
    state: restarted

- name: Check the cluster after the restart
  ansible.builtin.import_tasks: health.yml
