- name: Check for a keepalived configuration
  ansible.builtin.stat:
    path: /etc/keepalived/keepalived.conf
  register: holdfast_keepalived

- name: Fail if the host must be migrated from keepalived
  ansible.builtin.fail:
    msg: "This host has a keepalived.conf. Migrate it first by running this command on the host: sudo holdfast init"
  when: holdfast_keepalived.stat.exists

- name: Find the hosts that are already configured
  ansible.builtin.command: grep -Eqs '^[[:space:]]*[^#[:space:]]' /etc/holdfast/holdfast.conf
  delegate_to: "{{ item }}"
  loop: "{{ holdfast_hosts }}"
  register: holdfast_asked
  ignore_unreachable: true
  changed_when: false
  failed_when: false

# A result has an "rc" even if the module could not run, so use "cmd" to tell which hosts answered.
- name: List the configured and the unreachable hosts
  ansible.builtin.set_fact:
    holdfast_members: "{{ holdfast_asked.results | selectattr('cmd', 'defined') | selectattr('rc', 'eq', 0) | map(attribute='item') | list }}"
    holdfast_silent: "{{ holdfast_asked.results | rejectattr('cmd', 'defined') | map(attribute='item') | list }}"

- name: Create the cluster
  when: holdfast_members | length == 0
  block:
    - name: Fail if an unreachable host may already have a cluster
      ansible.builtin.fail:
        msg: "Cannot reach {{ holdfast_silent | join(', ') }}, which may belong to a cluster already. Not creating a second cluster."
      when: holdfast_silent | length > 0

    - name: Run holdfast init
      ansible.builtin.command:
        argv: "{{ ['holdfast', 'init', '--yes', '--vip', holdfast_vip, '--policy', holdfast_policy] + holdfast_init_options }}"
      changed_when: true

- name: Join the cluster
  when: holdfast_members | length > 0
  vars:
    # Without pipelining, Ansible would write the token to a temporary file on the host.
    ansible_pipelining: true
  block:
    - name: Read the cluster token from a configured host
      ansible.builtin.command: holdfast token
      delegate_to: "{{ holdfast_members | first }}"
      register: holdfast_token
      changed_when: false
      no_log: true

    - name: Run holdfast join
      ansible.builtin.command:
        argv: "{{ ['holdfast', 'join', '--token-file', '-', holdfast_vip.split('/') | first] + holdfast_join_options }}"
        stdin: "{{ holdfast_token.stdout }}"
      register: holdfast_joined
      # Retry, because the VIP may be moving between hosts.
      until: holdfast_joined is succeeded
      changed_when: true
      no_log: true
  rescue:
    - name: Report the error without revealing the token
      ansible.builtin.fail:
        msg: "{{ holdfast_joined.stderr | default(holdfast_token.stderr) | default('The command did not run.') }}"
