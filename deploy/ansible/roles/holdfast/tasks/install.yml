- name: Check that the agent could start again
  ansible.builtin.command: holdfast check --strict -c /etc/holdfast/holdfast.conf
  changed_when: false
  when: holdfast_installed.stat.exists and holdfast_configured.rc == 0

- name: Fetch the installer
  ansible.builtin.uri:
    url: "{{ holdfast_url | regex_replace('/$', '') }}/install.sh"
    return_content: true
    # A redirect could lead to plain HTTP.
    follow_redirects: none
  register: holdfast_installer
  check_mode: false

# It checks the signatures, and the package hands the address over. Only the next task can tell whether anything was new.
- name: Run the installer
  ansible.builtin.command:
    cmd: sh
    stdin: "{{ holdfast_installer.content }}"
  changed_when: false

- name: See whether it installed a version
  ansible.builtin.stat:
    path: /usr/lib/holdfast/bin/holdfast
  register: holdfast_now
  changed_when: not holdfast_installed.stat.exists or holdfast_now.stat.ctime != holdfast_installed.stat.ctime
