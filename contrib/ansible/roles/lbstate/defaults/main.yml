---
# meta/argument_specs.yml describes these variables.
lbstate_group: lbstate
lbstate_packages: packages
lbstate_package_format: auto
lbstate_name: >-
  {{ 'node-' ~ inventory_hostname | regex_replace('[.:]+', '-') if inventory_hostname is search('^[0-9.]+$|:')
     else inventory_hostname_short | replace('_', '-') }}
lbstate_address: ""
lbstate_witness: false
lbstate_records: []
lbstate_prune: true
lbstate_check_clients: true
lbstate_timeout: 60
lbstate_set: ""
lbstate_delete_all: false
lbstate_remove_ports: false
lbstate_revert_timeout: 10
lbstate_settings: {}
lbstate_traffic_options: {}
lbstate_metrics_address: ""
lbstate_checks: {}
lbstate_backups: ~/lbstate-backups
lbstate_backup_first: true
lbstate_replace_online: false
