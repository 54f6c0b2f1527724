---
argument_specs:
  main:
    short_description: Install lbstate, form or extend its cluster, and apply records
    options:
      lbstate_group: &group
        description: The inventory group that has all nodes of the cluster, and no other hosts.
        type: str
        default: lbstate
      lbstate_packages: &packages
        description: >-
          The folder on the control machine that has the package files of one release.
          A relative path begins at the inventory's folder.
        type: str
        default: packages
      lbstate_package_format: &package_format
        description: With C(auto), nodes that have apt get .deb files, and other nodes get .rpm files.
        type: str
        choices: [auto, deb, rpm]
        default: auto
      lbstate_name: &name
        description: >-
          The name with which the node joins. The default is its name in the inventory up to the first dot,
          or for an IP address a name such as node-192-0-2-11.
        type: str
      lbstate_address: &address
        description: >-
          The address with which the node joins, as HOST or HOST:PORT. The other nodes connect to it.
          The default is its C(ansible_host), if the machine has that address and the cluster uses that network.
          Otherwise lbctl chooses it.
        type: str
        default: ""
      lbstate_witness:
        description: Don't install lbstate-traffic, so that the node only votes.
        type: bool
        default: false
      lbstate_records:
        description: The records, as for C(lbctl apply). With an empty list, the role changes no record.
        type: list
        elements: dict
        default: []
      lbstate_set:
        description:
          - The set that owns the records of the list. Each list on a cluster needs its own.
          - Without it, the set is C(ansible), and a run needs neither lbstate_delete_all nor lbstate_remove_ports.
        type: str
        default: ""
      lbstate_prune:
        description: Delete the records of the set that the list lacks.
        type: bool
        default: true
      lbstate_delete_all:
        description: Allow a run to delete all VIPs of the set. Give it only with C(-e), for one run.
        type: bool
        default: false
      lbstate_remove_ports:
        description: Allow a run to remove listen ports from VIPs that have clients. Give it only with C(-e), for one run.
        type: bool
        default: false
      lbstate_settings:
        description: Lines of lbstated.conf by their names. The value null deletes a line. Other lines stay.
        type: dict
        default: {}
      lbstate_traffic_options:
        description: Options of lbtrafficd by their names, without dashes in front. The value null deletes an option.
        type: dict
        default: {}
      lbstate_metrics_address:
        description: The node's IP address at which lbstated serves metrics on port 9311, and lbtrafficd on port 9181.
        type: str
        default: ""
      lbstate_checks:
        description: >-
          Local checks by their names. Each has the keys program and user, and may have group, interval, timeout,
          fall, rise and failure. The value null deletes a check.
        type: dict
        default: {}
      lbstate_check_clients: &check_clients
        description: >-
          Fail unless the listed VIPs are served, and those that were served before the run. Revert an edit that
          ends a VIP's service. Switch it off while the backends don't run.
        type: bool
        default: true
      lbstate_revert_timeout:
        description: For about how many seconds an edited VIP may fail before the edit is reverted.
        type: int
        default: 10
      lbstate_timeout: &timeout
        description: For about how many seconds a failing check is repeated. A node needs at least 5.
        type: int
        default: 60
  upgrade:
    short_description: Replace the packages of one node, and wait until it serves
    options:
      lbstate_packages: *packages
      lbstate_package_format: *package_format
      lbstate_check_clients: *check_clients
      lbstate_timeout: *timeout
      lbstate_backup_first: &backup_first
        description: Back up before the first change.
        type: bool
        default: true
      lbstate_backups: &backups
        description: The folder for backups on the control machine. A relative path begins at the inventory's folder.
        type: str
        default: ~/lbstate-backups
  backup:
    short_description: Save the cluster's records on the control machine
    options:
      lbstate_group: *group
      lbstate_backups: *backups
  remove:
    short_description: Remove a node, which may be dead
    options:
      lbstate_remove:
        description: The node's name in the inventory. If the inventory lacks the node, its name as a member.
        type: str
        required: true
      lbstate_group: *group
      lbstate_backup_first: *backup_first
      lbstate_backups: *backups
      lbstate_check_clients: *check_clients
      lbstate_timeout: *timeout
  replace:
    short_description: Remove the old member of the play's one host, and let the host join again, as main does
    options:
      lbstate_group: *group
      lbstate_replace_online:
        description: Also replace a host that is online as a member. Give it only with C(-e), for one run.
        type: bool
        default: false
      lbstate_name: *name
      lbstate_address: *address
      lbstate_backup_first: *backup_first
      lbstate_backups: *backups
