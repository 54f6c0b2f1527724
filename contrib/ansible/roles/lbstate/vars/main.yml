---
# Ansible evaluates these at each use, from the results that the tasks have registered.

# -- Packages
lbstate_node: "{{ lbstate_inspection.stdout | from_yaml }}"
lbstate_present: "{{ lbstate_node.packages | rejectattr('state', 'in', ['not-installed', 'config-files']) | map(attribute='name') | list }}"
lbstate_installed: "{{ lbstate_node.packages | selectattr('state', 'eq', 'installed') | list }}"
lbstate_wanted: "{{ ['lbctl', 'lbstate'] + ([] if lbstate_witness | bool else ['lbstate-traffic']) }}"
lbstate_missing: "{{ lbstate_wanted | difference(lbstate_installed | map(attribute='name') | list) }}"
lbstate_folder: "{{ [inventory_dir | default(playbook_dir, true), lbstate_packages | expanduser] | path_join }}"
lbstate_file_suffix: "{{ ('_*_%s.deb' if lbstate_node.format == 'deb' else '-[0-9]*.%s.rpm') % lbstate_node.architecture }}"
# The entry point sets lbstate_names.
lbstate_patterns: "{{ [lbstate_folder ~ '/'] | product(lbstate_names, [lbstate_file_suffix]) | map('join') | list }}"
lbstate_files: "{{ query('ansible.builtin.fileglob', *lbstate_patterns) }}"
lbstate_new_files: "{{ lbstate_files | map('basename') | difference(lbstate_installed | map(attribute='file') | list) }}"
# The file of the package lbstate as it is installed, and then the new one, each as its release.
lbstate_releases: >-
  {{ (lbstate_installed | map(attribute='file') | list + lbstate_new_files)
     | map('regex_search', '(?<=^lbstate[-_])[0-9][0-9.]*') | select | list }}
lbstate_installers:
  # An interrupted run leaves packages unconfigured. A fresh machine has no lists, or old ones.
  deb: |
    export DEBIAN_FRONTEND=noninteractive
    install_files() {
        apt-get install --yes --allow-downgrades --no-remove -o DPkg::Lock::Timeout=300 \
            -o DPkg::Options::=--force-confold ./*.deb
    }
    install_files || { dpkg --force-confold --configure --pending; apt-get update; install_files; }
  rpm: dnf install --assumeyes ./*.rpm

# -- The cluster. survey.yml sets lbstate_plan, which plugins/filter/plan.py describes.
# An upgrade needs no group.
lbstate_nodes: >-
  {{ groups[lbstate_group] if inventory_hostname in groups[lbstate_group] | default([]) else ansible_play_hosts_all }}
lbstate_own_answer: "{{ lbstate_plan.answers[inventory_hostname] }}"
lbstate_is_new: "{{ inventory_hostname in lbstate_plan.joiners }}"
lbstate_is_paused: "{{ lbstate_own_answer.is_paused | default(false) }}"
lbstate_contact: "{{ lbstate_plan.contact }}"
lbstate_address_arguments:
  wanted: "{{ lbstate_address }}"
  ansible_host: "{{ ansible_host | default(inventory_hostname) }}"
  others: "{{ lbstate_plan.addresses | dict2items | rejectattr('key', 'eq', inventory_hostname) | items2dict }}"
  may_listen: "{{ lbstate_own_answer.kind not in ['absent', 'empty'] }}"
lbstate_backup_folder: "{{ [inventory_dir | default(playbook_dir, true), lbstate_backups | expanduser] | path_join }}"

# -- Settings
lbstate_has_settings: "{{ not lbstate_is_paused and [lbstate_settings, lbstate_traffic_options, lbstate_metrics_address] is any }}"
lbstate_has_checks: "{{ not lbstate_is_paused and lbstate_checks | length > 0 and not lbstate_witness | bool }}"
lbstate_settings_arguments:
  settings: "{{ lbstate_settings }}"
  options: "{{ lbstate_traffic_options }}"
  metrics_host: "{{ lbstate_metrics_address }}"
  is_witness: "{{ lbstate_witness | bool }}"
  before: "{{ lbstate_plan.unserved }}"

# -- Records
# Each record has one line, so that the line in an error of lbctl is the record's number.
lbstate_input: |-
  {% for record in lbstate_records %}
  - {{ record | to_json(ensure_ascii=false) }}
  {% endfor %}
lbstate_records_arguments:
  text: "{{ lbstate_input }}"
  set_name: "{{ lbstate_set | string or 'ansible' }}"
  origin: "{{ lbstate_records | lbstate.cluster.origin(lbstate_set, hostvars[inventory_hostname]) }}"
  prunes: "{{ lbstate_prune | bool }}"
  may_delete_all: "{{ lbstate_delete_all | bool }}"
lbstate_compare_arguments: >-
  {{ lbstate_records_arguments | combine({'guards_ports': lbstate_check_clients | bool and not lbstate_remove_ports | bool}) }}
lbstate_has_server: "{{ lbstate_plan.answers[lbstate_contact].kind != 'absent' }}"

# -- The upgrade
lbstate_report: "{{ lbstate_before.stdout | from_json }}"
# The leader writes the report, unless it is the node's own view.
lbstate_own_name: >-
  {{ lbstate_report.member if lbstate_report.own_view
     else (lbstate_identity.stdout | from_json).server_name if lbstate_identity.rc == 0 else '' }}
lbstate_with_lease: "{{ lbstate_report.members | selectattr('lease', 'defined') | selectattr('lease') | list }}"
lbstate_failing: >-
  {{ lbstate_report.members | selectattr('online', 'undefined') | list
     + lbstate_report.members | selectattr('online', 'defined') | rejectattr('online') | list
     + lbstate_report.members | selectattr('evacuated') | list
     + lbstate_with_lease | rejectattr('lease.fresh') | list
     + lbstate_with_lease | rejectattr('lease.phase', 'eq', 'serving') | list
     + lbstate_with_lease | selectattr('lease.failure', 'defined') | selectattr('lease.failure') | list }}
# The problems of 0.4.0 have no codes. There, only the text tells a stopped lbtrafficd without a lease from a witness.
lbstate_problems: "{{ lbstate_report.problems | selectattr('code', 'defined') | list }}"
lbstate_stopped: >-
  {{ lbstate_problems | selectattr('code', 'in', ['lbtrafficd_stopped', 'member_blocked', 'disk_full', 'disk_read_only']) | list
     | union(lbstate_report.problems | selectattr('cause', 'match', "lbtrafficd doesn't run on") | list)
     | map(attribute='members') | flatten }}
# A restart needs new connections in both directions, so this node's own port counts, too.
lbstate_closed: "{{ lbstate_problems | selectattr('code', 'eq', 'cluster_port_blocked') | map(attribute='members') | flatten }}"
lbstate_out_of_service: >-
  {{ lbstate_failing | map(attribute='name') | list | union(lbstate_stopped) | difference([lbstate_own_name])
     | union(lbstate_closed) | sort if lbstate_report.members | length > 1 else [] }}
