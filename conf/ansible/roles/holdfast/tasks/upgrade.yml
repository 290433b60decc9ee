- name: Configure the repository
  ansible.builtin.import_tasks: repository.yml
  vars:
    holdfast_upgrading: true

- name: Check whether there is another version to install
  ansible.builtin.package: &holdfast_upgrade
    name: "{{ holdfast_package_specs }}"
    state: "{{ 'present' if holdfast_version else 'latest' }}"
  check_mode: true
  register: holdfast_pending

- name: Upgrade the node
  when: holdfast_pending is changed and not ansible_check_mode
  block:
    - name: Check the cluster before the upgrade
      ansible.builtin.import_tasks: health.yml

    - name: Move the resources away and stop the node
      ansible.builtin.command: hcs cluster stop
      changed_when: true

    - name: Install the packages
      ansible.builtin.package: *holdfast_upgrade

    - name: Start the node
      ansible.builtin.command: hcs cluster start
      changed_when: true

    - name: Check the cluster after the upgrade
      ansible.builtin.import_tasks: health.yml
