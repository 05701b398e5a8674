- name: Validate the configuration before upgrading
  ansible.builtin.command: holdfast check --strict -c /etc/holdfast/holdfast.conf
  changed_when: false
  when: holdfast_installed.stat.exists and holdfast_configured.rc == 0

# Use curl rather than the uri module, because curl can reject a redirect to plain HTTP, and works with every
# combination of Ansible and Python versions.
- name: Download the installer
  ansible.builtin.command:
    argv: [curl, -fsSL, --proto, =https, "{{ holdfast_url | regex_replace('/$', '') }}/install.sh"]
  changed_when: false
  register: holdfast_installer
  check_mode: false

# The installer verifies the signatures, and the package hands the VIP over during an upgrade. This task cannot tell
# whether anything changed, so the next task reports that.
- name: Run the installer
  ansible.builtin.command:
    cmd: sh
    stdin: "{{ holdfast_installer.stdout }}"
  changed_when: false

- name: Check whether a new version was installed
  ansible.builtin.stat:
    path: /usr/lib/holdfast/bin/holdfast
  register: holdfast_now
  changed_when: not holdfast_installed.stat.exists or holdfast_now.stat.ctime != holdfast_installed.stat.ctime
