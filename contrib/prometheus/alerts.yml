# Alert rules for lbstate. doc/reference/metrics.md lists the metrics.
#
# The rules expect the scrape jobs "lbstated" and "lbtrafficd", each with every member as a target.
# Leave a member that only votes out of the job "lbtrafficd".
# If one Prometheus scrapes several clusters, give the targets of each a label "cluster".
groups:
  - name: lbstated
    rules:
      - alert: LbstateDaemonDown
        expr: up{job=~"lbstated|lbtrafficd"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.instance }} doesn't answer."

      - alert: LbstateNotReady
        expr: lbstate_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no leader, or is blocked. See `lbctl status`."

      - alert: LbstateDiskFillingUp
        expr: lbstate_state_directory_free_bytes < 1e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than 1 GB free. See \"Full disk\" in doc/how-to/recovery.md."

      - alert: LbstateSlowDisk
        expr: histogram_quantile(0.99, rate(lbstate_log_flush_duration_seconds_bucket[5m])) > 0.25
        for: 10m # Longer than the range, so that a single slow flush doesn't count.
        labels: {severity: warning}
        annotations:
          summary: >-
            The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} for a flush. See
            "Frequent elections and slow disks" in doc/how-to/monitoring.md.

      # Every member counts the elections. increase() extrapolates, so four can be a little over 4.
      - alert: LbstateFrequentElections
        expr: max without (instance) (increase(lbstate_leader_changes_total[15m])) > 4.5
        labels: {severity: warning}
        annotations:
          summary: >-
            The leader keeps changing. See "Frequent elections and slow disks" in
            doc/how-to/monitoring.md.

      - alert: LbstateCopyDamaged
        expr: lbstate_copy_intact == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't vouch for its records. Run `lbctl cluster verify`."

      - alert: LbstateCopyReplaced
        expr: lbstate_copy_set_aside == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has replaced a damaged copy. See \"A new copy\" in doc/how-to/damage.md."

      # Every member reports the database. Without `instance`, they raise one alert together.
      - alert: LbstateDatabaseFillingUp
        expr: max without (instance) (lbstate_database_size_bytes / lbstate_database_size_limit_bytes) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The database is near its size limit. See \"Full database\" in doc/how-to/recovery.md."

      - alert: LbstateDatabaseFull
        expr: max without (instance) (lbstate_database_size_bytes / lbstate_database_size_limit_bytes) >= 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The database refuses new records. See \"Full database\" in doc/how-to/recovery.md."

      - alert: LbstateRequestsFailing
        expr: rate(lbstate_http_responses_total{code="5xx"}[5m]) > 0
        for: 10m # Longer than the range, so that a single election doesn't count.
        labels: {severity: warning}
        annotations:
          summary: "Requests to {{ $labels.instance }} keep failing. See its log."

      - alert: LbstateTooManyClients
        expr: rate(lbstate_http_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses API clients. See \"Limits\" in doc/reference/api.md."

      # Only the leader has the next two metrics. Without `instance`, an election starts no new alert.
      - alert: LbstateMemberUnhealthy
        expr: min without (instance) (lbstate_cluster_member_healthy) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} is offline or blocked. See `lbctl cluster list`."

      # A cluster of two survives no failure even while it is healthy.
      - alert: LbstateNoRedundancy
        expr: >
          min without (instance) (lbstate_cluster_survivable_failures) == 0
          unless count without (member) (min without (instance) (lbstate_cluster_member_healthy)) == 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The next failure of a voter stops all writes.

  - name: traffic
    rules:
      # Every member reports holders and health. Without `instance`, they raise one alert together.
      # The first two fire while `lbctl status --check` fails on some member.
      - alert: LbstateClientsUnserved
        expr: max without (instance, severity) (lbstate_traffic_problems{severity="error"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Not all addresses and ports are served. `lbctl status` names cause and remedy.

      - alert: LbstateTrafficUnknown
        expr: max without (instance, severity) (lbstate_traffic_problems{severity="unknown"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A member can't tell whether all addresses are served. See `lbctl status`.

      # The texts may have counts and times. Each change of a label would begin the wait anew.
      - alert: LbstateTrafficWarning
        expr: >
          max without (instance, severity, member, listen_address, cause, remedy)
          (lbstate_traffic_problem{severity="warning"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ with $labels.members }}On {{ . }}: {{ end }}{{ $labels.code }}. See `lbctl status`.

      - alert: LbstateAddressesUnheld
        expr: max without (instance) (lbstate_traffic_unheld_addresses) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Listen addresses without a holder: {{ $value }}. See `lbctl status`."

      - alert: LbstateHoldersDisagree
        expr: >
          sum by (cluster) (lbtraffic_held_addresses)
          != max by (cluster) (sum by (cluster, instance) (lbstate_traffic_held_addresses))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The nodes hold more or fewer addresses than are assigned. See `lbctl status`.

      - alert: LbstateTargetOffline
        expr: max without (instance, reason) (lbstate_traffic_target_offline) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            Target {{ $labels.target_address }}, port {{ $labels.port }}, of load balancer
            {{ $labels.listen_address }} fails its health check. See `lbctl lb info`.

      - alert: LbstateManyTargetsOffline
        expr: max without (instance) (lbstate_traffic_offline_targets) >= 10
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} targets fail their health checks. See `lbctl status`."

      - alert: LbstateConnectionsRefused
        expr: rate(lbtraffic_refused_total[5m]) > 0.01 * rate(lbtraffic_connections_total[5m])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.address }} refuses clients for lack of a backend. See `lbctl lb info`.

      # A backend that fails some clients can pass all its checks.
      - alert: LbstateSecondTriesLasting
        expr: >
          sum by (cluster, project, network, address) (rate(lbtraffic_second_tries_total[5m]))
          > 0.01 * sum by (cluster, project, network, address) (rate(lbtraffic_connections_total[5m]))
        for: 10m # Longer than the range, so that the death of a backend doesn't count.
        labels: {severity: warning}
        annotations:
          summary: >-
            Clients of {{ $labels.address }} keep waiting for a second try. Run `lbctl lb check`.

      - alert: LbstateSourcePortsRunningOut
        expr: lbtraffic_source_ports_used > 0.8 * 64512
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value }} of 64512 source ports for the backend
            {{ $labels.target_address }}. See `lbctl status`.

      - alert: LbstateFlowTableFillingUp
        expr: lbtraffic_flows / (lbtraffic_flows_limit > 0) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            The table of flows of {{ $labels.instance }} is almost full. Raise
            net.netfilter.nf_conntrack_max.

      - alert: LbstateRecordsRefused
        expr: lbtraffic_refused_records > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Records that {{ $labels.instance }} can't serve: {{ $value }}. See `lbctl status`."

      - alert: LbstateRulesNotApplied
        expr: lbtraffic_rules_applied == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The kernel of {{ $labels.instance }} refuses the rules. Run `lbtrafficd --check`."

      - alert: LbstateRulesStale
        expr: lbtraffic_store_connected == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "lbtrafficd on {{ $labels.instance }} gets no changes from its lbstated."
