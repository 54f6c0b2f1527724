---
- name: Set the daemons' settings
  lbstate.cluster.step:
    name: configure
    arguments: "{{ lbstate_settings_arguments | combine({'timeout': lbstate_timeout | int, 'is_preview': false}) }}"
  any_errors_fatal: true
