- name: Look for keepalived
  ansible.builtin.stat:
    path: /etc/keepalived/keepalived.conf
  register: holdfast_keepalived

- name: Leave a switch from keepalived to a person
  ansible.builtin.fail:
    msg: "This host has a keepalived.conf. Take it over there first: sudo holdfast init"
  when: holdfast_keepalived.stat.exists

- name: Look for hosts that have a configuration
  ansible.builtin.command: grep -Eqs '^[[:space:]]*[^#[:space:]]' /etc/holdfast/holdfast.conf
  delegate_to: "{{ item }}"
  loop: "{{ holdfast_hosts }}"
  register: holdfast_asked
  ignore_unreachable: true
  changed_when: false
  failed_when: false

# A module that could not run has an rc too, but no cmd.
- name: Sort the answers
  ansible.builtin.set_fact:
    holdfast_members: "{{ holdfast_asked.results | selectattr('cmd', 'defined') | selectattr('rc', 'eq', 0) | map(attribute='item') | list }}"
    holdfast_silent: "{{ holdfast_asked.results | rejectattr('cmd', 'defined') | map(attribute='item') | list }}"

- name: Found the cluster
  when: holdfast_members | length == 0
  block:
    - name: Never found a second one
      ansible.builtin.fail:
        msg: "No answer from {{ holdfast_silent | join(', ') }}, which may belong to a cluster already."
      when: holdfast_silent | length > 0

    - name: Write the first configuration
      ansible.builtin.command:
        argv: "{{ ['holdfast', 'init', '--yes', '--vip', holdfast_vip] + holdfast_init_options }}"
      changed_when: true

- name: Join the cluster
  when: holdfast_members | length > 0
  vars:
    # Otherwise Ansible would put the token into a temporary file.
    ansible_pipelining: true
  block:
    - name: Read the token
      ansible.builtin.command: holdfast token
      delegate_to: "{{ holdfast_members | first }}"
      register: holdfast_token
      changed_when: false
      no_log: true

    - name: Join
      ansible.builtin.command:
        argv: "{{ ['holdfast', 'join', '--token-file', '-', holdfast_vip.split('/') | first] + holdfast_join_options }}"
        stdin: "{{ holdfast_token.stdout }}"
      register: holdfast_joined
      # The address may be moving.
      until: holdfast_joined is succeeded
      changed_when: true
      no_log: true
  rescue:
    - name: Show the error without the token
      ansible.builtin.fail:
        msg: "{{ holdfast_joined.stderr | default(holdfast_token.stderr) | default('The command did not run.') }}"
