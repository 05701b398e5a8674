# Required. The URL of the release directory, which contains install.sh. It must use HTTPS, because the script runs
# as root.
holdfast_url: ""
# Required. The virtual IP, with or without a prefix length. It has no effect on hosts that are already configured.
holdfast_vip: ""
# The policy of a new cluster: guarded, manual or observe. To change it later, run "holdfast set policy" on a manager.
holdfast_policy: guarded
# Whether to upgrade an existing installation to the release at holdfast_url.
holdfast_upgrade: false
# All hosts in the cluster, including those that --limit excludes from the run.
holdfast_hosts: "{{ groups['holdfast'] }}"
# Extra arguments for "holdfast init" and "holdfast join", for example [--interface, eth1].
holdfast_init_options: []
holdfast_join_options: []
