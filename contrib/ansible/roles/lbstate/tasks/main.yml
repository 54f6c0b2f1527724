---
- name: Check the inventory
  ansible.builtin.assert:
    that: ansible_play_hosts_all is subset(groups[lbstate_group] | default([]))
    fail_msg: The play has hosts outside the group {{ lbstate_group }}. Set lbstate_group to the group of the cluster's nodes.
    quiet: true
  run_once: true

- name: Inspect the node
  ansible.builtin.import_tasks: inspect.yml

- name: Provide the packages
  vars:
    lbstate_names: "{{ lbstate_wanted | union(lbstate_present) }}"
  block:
    - name: Install the missing packages
      ansible.builtin.include_tasks: install.yml
      when: lbstate_missing | length > 0

    # An upgrade here would restart all nodes at once.
    - name: Leave other versions to the upgrade
      ansible.builtin.debug:
        msg: The playbook lbstate.cluster.upgrade would install {{ lbstate_new_files | sort | join(', ') }}.
      when: lbstate_missing | length == 0 and lbstate_new_files | length > 0

- name: Start the daemons
  ansible.builtin.systemd:
    name: "{{ item }}"
    state: started
    enabled: true
  loop: "{{ ['lbstated'] + ([] if lbstate_witness | bool else ['lbtrafficd']) }}"
  when: not (ansible_check_mode and lbstate_missing)

- name: Form or extend the cluster
  ansible.builtin.import_tasks: cluster.yml

- name: Manage the records
  ansible.builtin.import_tasks: records.yml
  when: lbstate_records | length > 0

- name: Wait for the node
  ansible.builtin.import_tasks: wait.yml

# The status learns of a silent backend only after several health checks. A try takes up to 6 s, hence the limit.
- name: Try the changed VIPs as a client
  ansible.builtin.command:
    argv: [lbctl, "{{ item.kind }}", check, --project, "{{ item.project }}", "{{ item.network }}", "{{ item.name }}"]
  loop: "{{ lbstate_changed_vips[:10] if lbstate_check_clients | bool else [] }}"
  loop_control:
    label: "{{ item.name }}"
  run_once: true
  register: lbstate_try
  failed_when: lbstate_try.rc != 0 and "doesn't serve this network" not in lbstate_try.stdout
  until: lbstate_try is not failed
  retries: "{{ lbstate_timeout | int // 8 + 1 }}"
  delay: 2
  changed_when: false
