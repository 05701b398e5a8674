# ansible-playbook -i INVENTORY holdfast.yml; see docs/how-to/ansible.md.
- name: Holdfast, host by host
  hosts: holdfast
  # A host that fails ends the run.
  serial: 1
  become: true
  gather_facts: false
  vars:
    ansible_pipelining: true
  roles: [holdfast]
