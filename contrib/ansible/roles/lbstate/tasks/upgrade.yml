---
- name: Inspect the node
  ansible.builtin.import_tasks: inspect.yml

- name: Check the play and the node
  ansible.builtin.assert:
    that:
      - ansible_play_batch | length == 1
      - "'lbstate' in lbstate_present"
    fail_msg: "An upgrade needs a play with `serial: 1`, and a node that has lbstate. lbstate.cluster.deploy adds new nodes."
    quiet: true

- name: Ask the nodes
  ansible.builtin.import_tasks: survey.yml

# The first node's view counts, or a VIP that fails late after one node's upgrade would be excused at the next.
- name: Remember the state before the run
  ansible.builtin.set_fact:
    lbstate_before_upgrade: "{{ hostvars[ansible_play_hosts_all[0]].lbstate_before_upgrade | default(lbstate_plan.unserved) }}"

- name: Replace the packages
  vars:
    lbstate_names: "{{ lbstate_present }}"
  block:
    - name: Find the package files
      ansible.builtin.import_tasks: find_packages.yml

    - name: Stop at a node in maintenance
      ansible.builtin.fail:
        msg: "{{ inventory_hostname }} is evacuated and stopped, and the packages would start it. Start its daemons first."
      when:
        - lbstate_new_files | length > 0
        - lbstate_is_paused
        - lbstate_plan.members[lbstate_own_answer.name | default(lbstate_name)].is_evacuated | default(false)

    # A node that doesn't answer may need the packages as its repair.
    - name: Read the node's schema
      ansible.builtin.command: lbctl query /internal/cluster/version
      register: lbstate_schema
      failed_when: false
      changed_when: false
      check_mode: false
      when: lbstate_releases | length == 2 and lbstate_releases[1] is version(lbstate_releases[0], '>')

    - name: Stop while the last upgrade isn't complete
      vars:
        lbstate_versions: "{{ lbstate_schema.stdout | from_json }}"
      ansible.builtin.fail:
        msg: >-
          The upgrade to {{ lbstate_releases[0] }} isn't complete, and {{ lbstate_releases[1] }} serves no VIP with the older schema.
          When all nodes run {{ lbstate_releases[0] }}, run `lbctl cluster update-schema`.
      when:
        - lbstate_schema.rc | default(1) == 0
        - 0 < lbstate_versions.database_schema < lbstate_versions.schema

    - name: Read the node's name
      ansible.builtin.command: lbctl query /1.0/cluster
      register: lbstate_identity
      failed_when: false
      changed_when: false
      check_mode: false
      when: lbstate_new_files | length > 0

    # This node itself may be broken, because other packages may be its repair. Exit code 3: its lbstated is down.
    - name: Wait until all other nodes are in service
      ansible.builtin.command: lbctl status --format json
      register: lbstate_before
      until: lbstate_before.rc == 3 or (lbstate_before.rc == 0 and lbstate_out_of_service | length == 0)
      retries: "{{ lbstate_timeout | int // 2 + 1 }}"
      delay: 2
      failed_when: false  # It fails only when the retries are used up.
      ignore_errors: true
      no_log: true  # The next task has the short form of this output.
      changed_when: false
      check_mode: false
      when: lbstate_new_files | length > 0

    - name: Stop while another node is out of service
      ansible.builtin.fail:
        msg: >-
          {{ 'Out of service: ' ~ lbstate_out_of_service | join(', ') if lbstate_before.rc == 0 else lbstate_before.stderr }}.
          See `lbctl status`.
      when: lbstate_before is failed

    - name: Back up before the first node changes
      ansible.builtin.include_tasks: export.yml
      vars:
        lbstate_source: "{{ lbstate_plan.source }}"
      when:
        - lbstate_backup_first | bool
        - lbstate_new_files | length > 0
        - ansible_play_hosts_all | map('extract', hostvars) | selectattr('lbstate_backup_file', 'defined') | list | length == 0

    - name: Install the packages
      ansible.builtin.import_tasks: install.yml

# Also without new packages, so that a second run stops at the same node.
- name: Wait for the node
  ansible.builtin.import_tasks: wait.yml
  vars:
    lbstate_unserved: "{{ lbstate_before_upgrade }}"
