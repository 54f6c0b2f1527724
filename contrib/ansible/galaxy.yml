---
namespace: lbstate
name: cluster
version: 1.2.0
description: Installs, configures and upgrades a cluster of the load balancer lbstate
readme: README.md
authors: [The lbstate authors]
license: [Apache-2.0]
tags: [linux, networking]
repository: ""
