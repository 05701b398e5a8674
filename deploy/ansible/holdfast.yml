# Installs or upgrades Holdfast. See docs/how-to/install.md.
#
#   ansible-playbook -i INVENTORY holdfast.yml
- name: Install and configure Holdfast
  hosts: holdfast
  # Work on one host at a time, so that a failure stops the run before it affects the next host.
  serial: 1
  become: true
  gather_facts: false
  vars:
    ansible_pipelining: true
  roles: [holdfast]
