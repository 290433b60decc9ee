# Path of the cluster file on the control node. It is a Jinja2 template, and has to list every node. Required.
holdfast_cluster_file: ""
# The inventory group with all nodes of this cluster.
holdfast_group: holdfast
# This host's name in the cluster file.
holdfast_node_name: "{{ inventory_hostname_short }}"
# This host's address on each link, as in the cluster file. With one link, it is found by routing.
holdfast_links: []
holdfast_start_at_boot: true

# URL of the directory that `make packages` has built. Empty if the hosts have the repository already.
holdfast_repository: ""
# Path of the repository's public key on the hosts.
holdfast_repository_key: ""
# Accept a repository without a signature.
holdfast_repository_trusted: false
# Add holdfast-commands for crm_mon, cibadmin and the others. It removes Pacemaker.
holdfast_packages: [holdfast]
# The package version. If it is empty, an installed version stays, and upgrade.yml installs the newest.
holdfast_version: ""

# How long a rolling upgrade or restart waits for a healthy cluster before and after each node, in seconds.
holdfast_health_timeout: 300
