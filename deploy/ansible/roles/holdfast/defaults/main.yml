# Required: where the release is served, the folder of install.sh. It must be HTTPS, because that script runs as root.
holdfast_url: ""
# Required: the virtual address, with or without a prefix. A host that has a configuration keeps it.
holdfast_vip: ""
# Whether an installed Holdfast is upgraded to the release at holdfast_url.
holdfast_upgrade: false
# All hosts of this cluster, also those outside --limit.
holdfast_hosts: "{{ groups['holdfast'] }}"
# More options for holdfast init and holdfast join, such as [--interface, eth1].
holdfast_init_options: []
holdfast_join_options: []
