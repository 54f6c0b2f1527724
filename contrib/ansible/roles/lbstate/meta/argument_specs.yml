---
argument_specs:
  main:
    short_description: Install lbstate, form or extend its cluster, and apply records
    options:
      lbstate_group:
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
      lbstate_name:
        description: >-
          The name with which the node joins. The default is its name in the inventory up to the first dot,
          or for an IP address a name such as node-192-0-2-11.
        type: str
      lbstate_address:
        description: >-
          The address with which the node joins, as HOST or HOST:PORT. The other nodes connect to it.
          By default lbctl chooses it.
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
      lbstate_prune:
        description: Delete the records that were in the list earlier, but aren't now.
        type: bool
        default: true
      lbstate_check_clients: &check_clients
        description: Fail unless all VIPs are served. Switch it off while their backends don't run.
        type: bool
        default: true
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
