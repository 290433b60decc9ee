holdfast_version_suffix: "{{ (('=' if ansible_facts.pkg_mgr == 'apt' else '-') ~ holdfast_version) if holdfast_version else '' }}"
holdfast_package_specs: "{{ holdfast_packages | product([holdfast_version_suffix]) | map('join') | list }}"
# The role's copy of the cluster file. /etc/holdfast/cluster.toml belongs to the cluster.
holdfast_desired_file: /etc/holdfast/ansible.toml
