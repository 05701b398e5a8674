# ansible-playbook -i INVENTORY holdfast.yml; see docs/how-to/ansible.md.
- name: Holdfast, host by host
  hosts: holdfast
  serial: 1
  any_errors_fatal: true
  become: true
  gather_facts: false
  vars:
    ansible_pipelining: true
  roles: [holdfast]
