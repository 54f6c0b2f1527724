# For `promtool test rules`. alerts.sh puts it beside a copy of the rules.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: a restart, four elections, a slow flush and a moved address raise no alert
    interval: 1m
    input_series:
      - {series: 'up{job="lbstated", instance="n1"}', values: 1x4 0 1x20}
      - {series: 'up{job="another", instance="n1"}', values: 0x25}
      - {series: 'lbstate_ready{instance="n1"}', values: 1x4 0 1x20}
      - {series: 'lbstate_copy_intact{instance="n1"}', values: 1x4 0 1x20}
      - {series: 'lbstate_copy_set_aside{instance="n1"}', values: 0x25}
      - {series: 'lbstate_state_directory_free_bytes{instance="n1"}', values: 2000000000x25}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="0.004096"}', values: 0+12x25}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="0.262144"}', values: 0+12x25}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="1.048576"}', values: 0+12x4 61+12x20}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="+Inf"}', values: 0+12x4 61+12x20}
      - {series: 'lbstate_leader_changes_total{instance="n1"}', values: 7x4 8 9 10 11x17}
      - {series: 'lbstate_database_size_bytes{instance="n1"}', values: 790x25}
      - {series: 'lbstate_database_size_limit_bytes{instance="n1"}', values: 1000x25}
      - {series: 'lbstate_http_responses_total{instance="n1", code="5xx"}', values: 0x4 7x20}
      - {series: 'lbstate_http_responses_total{instance="n1", code="4xx"}', values: 0+9x25}
      - {series: 'lbstate_http_refused_total{instance="n1"}', values: 3x25}
      - {series: 'lbstate_cluster_member_healthy{instance="n2", member="n1"}', values: 1x4 0 1x20}
      - {series: 'lbstate_cluster_survivable_failures{instance="n2"}', values: 1x4 0 1x20}
      - {series: 'lbstate_traffic_problems{instance="n1", severity="error"}', values: 0x4 1 0x20}
      - {series: 'lbstate_traffic_problems{instance="n1", severity="unknown"}', values: 0x4 1 0x20}
      - {series: 'lbstate_traffic_problems{instance="n1", severity="warning"}', values: 0x4 1 1 0x19}
      - {series: 'lbstate_traffic_problem{instance="n1", severity="warning"}', values: _x5 0 0 stale}
      - {series: 'lbstate_traffic_unheld_addresses{instance="n1"}', values: 0x4 1 0x20}
      - {series: 'lbstate_traffic_held_addresses{instance="n1", member="n1"}', values: 2x4 1x20}
      - {series: 'lbstate_traffic_held_addresses{instance="n1", member="n2"}', values: 1x4 2x20}
      - {series: 'lbstate_traffic_held_addresses{instance="n2", member="n1"}', values: 2x4 1x20}
      - {series: 'lbstate_traffic_held_addresses{instance="n2", member="n2"}', values: 1x4 2x20}
      - {series: 'lbtraffic_held_addresses{instance="t1"}', values: 2x5 1x19}
      - {series: 'lbtraffic_held_addresses{instance="t2"}', values: 1x4 2x20}
      - {series: 'lbstate_traffic_offline_targets{instance="n1"}', values: 0x4 10 0x20}
      - {series: 'lbstate_traffic_target_offline{instance="n1", port="80"}', values: _x5 1 stale}
      - {series: 'lbtraffic_connections_total{instance="t1", address="a"}', values: 0+1000x25}
      - {series: 'lbtraffic_refused_total{instance="t1", address="a"}', values: 0x4 3x20}
      - {series: 'lbtraffic_second_tries_total{instance="t1", address="a"}', values: 0x4 500x20}
      - {series: 'lbtraffic_source_ports_used{instance="t1", target_address="b"}', values: 51000x4 60000 51000x20}
      - {series: 'lbtraffic_flows{instance="t1"}', values: 790x4 900 790x20}
      - {series: 'lbtraffic_flows_limit{instance="t1"}', values: 1000x25}
      - {series: 'lbtraffic_flows{instance="t2"}', values: 900x25}
      - {series: 'lbtraffic_flows_limit{instance="t2"}', values: 0x25}
      - {series: 'lbtraffic_refused_records{instance="t1"}', values: 0x4 1 0x20}
      - {series: 'lbtraffic_rules_applied{instance="t1"}', values: 1x4 0 1x20}
      - {series: 'lbtraffic_store_connected{instance="t1"}', values: 1x4 0 1x20}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[1h])
        eval_time: 24m
        exp_samples: []

  - name: a warning whose text keeps changing raises an alert
    interval: 1m
    input_series:
      - {series: 'lbstate_traffic_problem{severity="warning", code="c", members="n2", cause="1"}', values: 0x3 stale}
      - {series: 'lbstate_traffic_problem{severity="warning", code="c", members="n2", cause="2"}', values: _x4 0x3}
    alert_rule_test:
      - alertname: LbstateTrafficWarning
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, code: c, members: n2}
            exp_annotations: {summary: "On n2: c. See `lbctl status`."}

  - name: only a cluster that isn't a pair lacks redundancy
    interval: 1m
    input_series:
      - {series: 'lbstate_cluster_survivable_failures{cluster="pair", instance="a1"}', values: 0x25}
      - {series: 'lbstate_cluster_member_healthy{cluster="pair", instance="a1", member="n1"}', values: 1x25}
      - {series: 'lbstate_cluster_member_healthy{cluster="pair", instance="a1", member="n2"}', values: 1x25}
      - {series: 'lbstate_cluster_survivable_failures{cluster="three", instance="b1"}', values: 0x25}
      - {series: 'lbstate_cluster_member_healthy{cluster="three", instance="b1", member="n1"}', values: 1x25}
      - {series: 'lbstate_cluster_member_healthy{cluster="three", instance="b1", member="n2"}', values: 1x25}
      - {series: 'lbstate_cluster_member_healthy{cluster="three", instance="b1", member="n3"}', values: 0x25}
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="LbstateMemberUnhealthy", cluster="three"}', value: 1}
          - {labels: '{alertname="LbstateNoRedundancy", cluster="three"}', value: 1}

  - name: each lasting fault raises one alert, however many members report it
    interval: 1m
    input_series:
      - {series: 'up{job="lbtrafficd", instance="t3"}', values: 0x25}
      - {series: 'lbstate_ready{instance="n1"}', values: 0x25}
      - {series: 'lbstate_copy_intact{instance="n1"}', values: 0x25}
      - {series: 'lbstate_copy_set_aside{instance="n1"}', values: 1x25}
      - {series: 'lbstate_state_directory_free_bytes{instance="n1"}', values: 900000000x25}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="0.004096"}', values: 0+11x25}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="0.262144"}', values: 0+11x25}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="1.048576"}', values: 0+12x25}
      - {series: 'lbstate_log_flush_duration_seconds_bucket{instance="n1", le="+Inf"}', values: 0+12x25}
      - {series: 'lbstate_leader_changes_total{instance="n1"}', values: 0x18 1 2 3 4 5 5 5}
      - {series: 'lbstate_leader_changes_total{instance="n2"}', values: 0x18 1 2 3 4 5 5 5}
      - {series: 'lbstate_database_size_bytes{instance="n1"}', values: 1000x25}
      - {series: 'lbstate_database_size_limit_bytes{instance="n1"}', values: 1000x25}
      - {series: 'lbstate_database_size_bytes{instance="n2"}', values: 1000x25}
      - {series: 'lbstate_database_size_limit_bytes{instance="n2"}', values: 1000x25}
      - {series: 'lbstate_http_responses_total{instance="n1", code="5xx"}', values: 0+1x25}
      - {series: 'lbstate_http_refused_total{instance="n1"}', values: 0+1x25}
      # The leader changes a minute before the end.
      - {series: 'lbstate_cluster_member_healthy{instance="n1", member="n3"}', values: 0x22 stale}
      - {series: 'lbstate_cluster_member_healthy{instance="n2", member="n3"}', values: _x23 0 0}
      - {series: 'lbstate_cluster_survivable_failures{instance="n1"}', values: 0x22 stale}
      - {series: 'lbstate_cluster_survivable_failures{instance="n2"}', values: _x23 0 0}
      - {series: 'lbstate_traffic_problems{instance="n1", severity="error"}', values: 1x25}
      - {series: 'lbstate_traffic_problems{instance="n2", severity="error"}', values: 1x25}
      - {series: 'lbstate_traffic_problems{instance="n1", severity="unknown"}', values: 1x25}
      - {series: 'lbstate_traffic_problems{instance="n2", severity="unknown"}', values: 1x25}
      - {series: 'lbstate_traffic_problem{instance="n1", severity="warning"}', values: 0x25}
      - {series: 'lbstate_traffic_problem{instance="n2", severity="warning"}', values: 0x25}
      - {series: 'lbstate_traffic_unheld_addresses{instance="n1"}', values: 1x25}
      - {series: 'lbstate_traffic_unheld_addresses{instance="n2"}', values: 1x25}
      - {series: 'lbstate_traffic_held_addresses{instance="n1", member="n1"}', values: 1x25}
      - {series: 'lbstate_traffic_held_addresses{instance="n2", member="n1"}', values: 1x25}
      - {series: 'lbtraffic_held_addresses{instance="t1"}', values: 1x25}
      - {series: 'lbtraffic_held_addresses{instance="t2"}', values: 1x25}
      - {series: 'lbstate_traffic_offline_targets{instance="n1"}', values: 10x25}
      - {series: 'lbstate_traffic_offline_targets{instance="n2"}', values: 10x25}
      - {series: 'lbstate_traffic_target_offline{instance="n1", port="80"}', values: 1x25}
      - {series: 'lbstate_traffic_target_offline{instance="n2", port="80"}', values: 1x25}
      - {series: 'lbtraffic_connections_total{instance="t1", address="a"}', values: 0x25}
      - {series: 'lbtraffic_refused_total{instance="t1", address="a"}', values: 0+1x25}
      - {series: 'lbtraffic_second_tries_total{instance="t1", address="a"}', values: 0+1x25}
      - {series: 'lbtraffic_source_ports_used{instance="t1", target_address="b"}', values: 52000x25}
      - {series: 'lbtraffic_flows{instance="t1"}', values: 810x25}
      - {series: 'lbtraffic_flows_limit{instance="t1"}', values: 1000x25}
      - {series: 'lbtraffic_refused_records{instance="t1"}', values: 1x25}
      - {series: 'lbtraffic_rules_applied{instance="t1"}', values: 0x25}
      - {series: 'lbtraffic_store_connected{instance="t1"}', values: 0x25}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="LbstateDaemonDown"}', value: 1}
          - {labels: '{alertname="LbstateNotReady"}', value: 1}
          - {labels: '{alertname="LbstateDiskFillingUp"}', value: 1}
          - {labels: '{alertname="LbstateSlowDisk"}', value: 1}
          - {labels: '{alertname="LbstateFrequentElections"}', value: 1}
          - {labels: '{alertname="LbstateCopyDamaged"}', value: 1}
          - {labels: '{alertname="LbstateCopyReplaced"}', value: 1}
          - {labels: '{alertname="LbstateDatabaseFillingUp"}', value: 1}
          - {labels: '{alertname="LbstateDatabaseFull"}', value: 1}
          - {labels: '{alertname="LbstateRequestsFailing"}', value: 1}
          - {labels: '{alertname="LbstateTooManyClients"}', value: 1}
          - {labels: '{alertname="LbstateMemberUnhealthy"}', value: 1}
          - {labels: '{alertname="LbstateNoRedundancy"}', value: 1}
          - {labels: '{alertname="LbstateClientsUnserved"}', value: 1}
          - {labels: '{alertname="LbstateTrafficUnknown"}', value: 1}
          - {labels: '{alertname="LbstateTrafficWarning"}', value: 1}
          - {labels: '{alertname="LbstateAddressesUnheld"}', value: 1}
          - {labels: '{alertname="LbstateHoldersDisagree"}', value: 1}
          - {labels: '{alertname="LbstateTargetOffline"}', value: 1}
          - {labels: '{alertname="LbstateManyTargetsOffline"}', value: 1}
          - {labels: '{alertname="LbstateConnectionsRefused"}', value: 1}
          - {labels: '{alertname="LbstateSecondTriesLasting"}', value: 1}
          - {labels: '{alertname="LbstateSourcePortsRunningOut"}', value: 1}
          - {labels: '{alertname="LbstateFlowTableFillingUp"}', value: 1}
          - {labels: '{alertname="LbstateRecordsRefused"}', value: 1}
          - {labels: '{alertname="LbstateRulesNotApplied"}', value: 1}
          - {labels: '{alertname="LbstateRulesStale"}', value: 1}
