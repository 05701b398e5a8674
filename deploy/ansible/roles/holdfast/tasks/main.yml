- name: Check the play
  ansible.builtin.assert:
    that:
      - holdfast_url is match('https://')
      - holdfast_vip | length > 0
      - ansible_play_batch | length == 1
    fail_msg: "Set holdfast_url to an https:// address, set holdfast_vip, and give the play serial: 1."
    quiet: true

- name: Look for Holdfast
  ansible.builtin.stat:
    path: /usr/lib/holdfast/bin/holdfast
  register: holdfast_installed

# The same test as the unit's.
- name: Look for a configuration
  ansible.builtin.command: grep -Eqs '^[[:space:]]*[^#[:space:]]' /etc/holdfast/holdfast.conf
  register: holdfast_configured
  check_mode: false
  changed_when: false
  failed_when: false

- name: Install or upgrade
  ansible.builtin.include_tasks: install.yml
  when: not holdfast_installed.stat.exists or holdfast_upgrade | bool

- name: Found or join the cluster
  ansible.builtin.include_tasks: join.yml
  when: holdfast_configured.rc != 0 and not ansible_check_mode

- name: Start the agent
  ansible.builtin.systemd:
    name: holdfast
    state: started
    enabled: true
  when: holdfast_installed.stat.exists or not ansible_check_mode

- name: Go on only if this host works
  when: not ansible_check_mode
  block:
    - name: Wait until the agent has the address or hears who has it
      ansible.builtin.command: holdfast status --json
      register: holdfast_status
      changed_when: false
      until: >-
        holdfast_status.rc == 0 and (holdfast_status.stdout | from_json).instances
        | selectattr('state', 'in', ['MASTER', 'BACKUP']) | selectattr('master') | list | length > 0
      retries: 60
      delay: 2

    # A package may leave the old agent running if the new one could not start.
    - name: Check that the installed version is the one that runs
      ansible.builtin.command: holdfast version
      register: holdfast_version
      changed_when: false
      failed_when: (holdfast_status.stdout | from_json).version not in holdfast_version.stdout.split()
