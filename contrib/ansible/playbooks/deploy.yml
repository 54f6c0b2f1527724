---
- name: Deploy lbstate
  hosts: "{{ lbstate_group | default('lbstate') }}"
  become: true
  gather_facts: false
  roles:
    - lbstate.cluster.lbstate
