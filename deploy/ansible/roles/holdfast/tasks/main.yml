- name: Validate the variables and the play settings
  ansible.builtin.assert:
    that:
      - holdfast_url is match('https://')
      - holdfast_vip | length > 0
      - ansible_play_batch | length == 1
    fail_msg: "Set holdfast_url to an https:// address, set holdfast_vip, and set serial: 1 on the play."
    quiet: true

- name: Validate the policy
  ansible.builtin.assert:
    that: holdfast_policy in ['guarded', 'manual', 'observe']
    fail_msg: "Set holdfast_policy to guarded, manual or observe."
    quiet: true

- name: Check whether Holdfast is installed
  ansible.builtin.stat:
    path: /usr/lib/holdfast/bin/holdfast
  register: holdfast_installed

# This is the same test as ExecCondition in holdfast.service.
- name: Check whether Holdfast is configured
  ansible.builtin.command: grep -Eqs '^[[:space:]]*[^#[:space:]]' /etc/holdfast/holdfast.conf
  register: holdfast_configured
  check_mode: false
  changed_when: false
  failed_when: false

- name: Install or upgrade Holdfast
  ansible.builtin.include_tasks: install.yml
  when: not holdfast_installed.stat.exists or holdfast_upgrade | bool

- name: Create or join the cluster
  ansible.builtin.include_tasks: join.yml
  when: holdfast_configured.rc != 0 and not ansible_check_mode

- name: Start and enable the agent
  ansible.builtin.systemd:
    name: holdfast
    state: started
    enabled: true
  when: holdfast_installed.stat.exists or not ansible_check_mode

- name: Verify this host before continuing with the next
  when: not ansible_check_mode
  block:
    - name: Wait until the agent is the MASTER or sees one
      ansible.builtin.command: holdfast status --json
      register: holdfast_status
      changed_when: false
      until: >-
        holdfast_status.rc == 0 and (holdfast_status.stdout | from_json).instances
        | selectattr('state', 'in', ['MASTER', 'BACKUP']) | selectattr('master') | list | length > 0
      retries: 60
      delay: 2

    # The package leaves the old agent running if the new version would fail to start.
    - name: Check that the agent is running the installed version
      ansible.builtin.command: holdfast version
      register: holdfast_version
      changed_when: false
      failed_when: (holdfast_status.stdout | from_json).version not in holdfast_version.stdout.split()
