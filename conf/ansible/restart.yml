# Rolling restart: one node at a time, and only while the cluster is healthy. The first failure ends the play.
- name: Restart the Holdfast nodes
  hosts: holdfast
  become: true
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Restart the node
      ansible.builtin.import_role:
        name: holdfast
        tasks_from: restart
