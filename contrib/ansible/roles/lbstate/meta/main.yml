---
galaxy_info:
  author: The lbstate authors
  description: Installs, configures and upgrades a cluster of the load balancer lbstate
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
