---
- name: Upgrade lbstate
  hosts: "{{ lbstate_group | default('lbstate') }}"
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Upgrade the node
      ansible.builtin.import_role:
        name: lbstate.cluster.lbstate
        tasks_from: upgrade
