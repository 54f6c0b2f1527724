---
- name: Make the cluster match the list
  run_once: true
  vars:
    # A health check may contain a password, and Ansible would write the input to the node's journal.
    ansible_no_target_syslog: true
    lbstate_can_compare: "{{ not ansible_check_mode or (lbstate_members + lbstate_singles) | length > 0 }}"
  block:
    - name: Compare the records
      ansible.builtin.command:
        cmd: lbctl diff {{ lbstate_apply_options }} -
        stdin: "{{ lbstate_input }}"
      delegate_to: "{{ lbstate_contact }}"
      register: lbstate_diff
      failed_when: lbstate_diff.rc not in [0, 5]
      changed_when: false
      check_mode: false
      when: lbstate_can_compare

    - name: Show the changes of the records
      ansible.builtin.debug:
        msg: "{{ lbstate_diff.stdout_lines + lbstate_diff.stderr_lines if lbstate_can_compare else {'to create': lbstate_records} }}"
      changed_when: ansible_check_mode
      when: not lbstate_can_compare or lbstate_diff.rc == 5

    - name: Apply the records
      ansible.builtin.command:
        cmd: lbctl apply --format json {{ lbstate_apply_options }} -
        stdin: "{{ lbstate_input }}"
      delegate_to: "{{ lbstate_contact }}"
      register: lbstate_apply
      changed_when: true
      when: not ansible_check_mode and lbstate_diff.rc == 5
