---
# After the join, because an empty server with the setting cluster-address doesn't start.
# Ansible judges any_errors_fatal only when a task has run on all hosts. The loop gives each host a task of its own.
- name: Set the daemons' settings, on one node at a time
  ansible.builtin.include_tasks: set_settings.yml
  loop: ["{{ inventory_hostname }}"]
  loop_control:
    loop_var: lbstate_turn
  when: lbstate_settings_diff.lines | default([]) | length > 0

- name: Write the local checks
  lbstate.cluster.step:
    name: write_checks
    arguments: "{{ {'checks': lbstate_checks, 'tries': lbstate_check_clients | bool, 'is_preview': false} }}"
  vars:
    ansible_no_target_syslog: true
  any_errors_fatal: true
  when: lbstate_checks_diff.lines | default([]) | length > 0
