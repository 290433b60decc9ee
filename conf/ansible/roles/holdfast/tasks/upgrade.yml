- name: Configure the repository
  ansible.builtin.import_tasks: repository.yml
  vars:
    holdfast_upgrading: true

# It needs the same version as holdfast, so the package manager would remove it if it were left out.
- name: Check whether holdfast-commands is installed
  ansible.builtin.stat:
    path: /usr/lib/systemd/system/pacemaker.service
    get_checksum: false
  register: holdfast_commands

- name: Check whether there is another version to install
  ansible.builtin.package: &holdfast_upgrade
    name: "{{ holdfast_package_specs | union(['holdfast-commands' ~ holdfast_version_suffix] if holdfast_commands.stat.lnk_target | default('') == 'holdfast.service' else []) }}"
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
