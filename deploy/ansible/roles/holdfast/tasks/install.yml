- name: Check that the agent could start again
  ansible.builtin.command: holdfast check --strict -c /etc/holdfast/holdfast.conf
  changed_when: false
  when: holdfast_installed.stat.exists and holdfast_configured.rc == 0

# Unlike the module uri, curl refuses a redirect to plain HTTP, and works with any pair of Ansible and Python.
- name: Fetch the installer
  ansible.builtin.command:
    argv: [curl, -fsSL, --proto, =https, "{{ holdfast_url | regex_replace('/$', '') }}/install.sh"]
  changed_when: false
  register: holdfast_installer
  check_mode: false

# It checks the signatures, and the package hands the address over. Only the next task can tell whether anything was new.
- name: Run the installer
  ansible.builtin.command:
    cmd: sh
    stdin: "{{ holdfast_installer.stdout }}"
  changed_when: false

- name: See whether it installed a version
  ansible.builtin.stat:
    path: /usr/lib/holdfast/bin/holdfast
  register: holdfast_now
  changed_when: not holdfast_installed.stat.exists or holdfast_now.stat.ctime != holdfast_installed.stat.ctime
