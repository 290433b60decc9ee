# Alert rules for Prometheus. Scrape the three daemons of every node (section [metrics] of the cluster file):
#
#   scrape_configs:
#     - job_name: holdfast
#       static_configs:
#         - targets: [n1:9664, n1:9665, n1:9666, n2:9664, n2:9665, n2:9666]
#
# What the detectors find is alarmed by Holdfast itself (hcs alarms, alert agents); HoldfastAlarm passes it on.
# The package has the runbook in /usr/share/doc/holdfast/docs/runbook.md.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastAlarm
        expr: max by (name, node, subject, severity) (holdfast_alarm{severity!="info"}) == 1
        labels:
          severity: "{{ $labels.severity }}"
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.node }} {{ $labels.subject }}"
          description: "hcs alarms {{ $labels.node }} --long shows the evidence, and what to do."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastalarm
      - alert: HoldfastDaemonDown
        expr: up{job="holdfast"} == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "A Holdfast daemon on {{ $labels.instance }} does not answer"
          description: "The node or its cluster stack is down. See hcs status on another node."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastdaemondown
      - alert: HoldfastNoQuorum
        expr: ha_cluster_corosync_quorate == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is in a partition without quorum"
          description: "Resources are handled as no-quorum-policy says. hcs quorum status shows the votes."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastnoquorum
      - alert: HoldfastNodeUnclean
        expr: max by (node) (ha_cluster_pacemaker_nodes{status="unclean"}) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} is lost and has not been fenced"
          description: "Its resources are not recovered. hcs stonith history shows why; if the node is off, run hcs stonith confirm."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastnodeunclean
      - alert: HoldfastNodeOffline
        expr: max by (node) (ha_cluster_pacemaker_nodes{status="online", type="member"}) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is not in the cluster"
          description: "Another failure may leave the cluster without quorum."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastnodeoffline
      - alert: HoldfastNodeLost
        expr: sum(increase(holdfast_incidents_total{kind=~"node-lost|fence"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A node was lost or fenced in the last 15 minutes"
          description: "It may be back by now. hcs incidents lists what happened; hcs explain NODE tells why."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastnodelost
      - alert: HoldfastKeepsRecovering
        expr: sum by (kind) (increase(holdfast_incidents_total{kind=~"node-lost|fence|resource-failure"}[1h])) > 4
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} incidents of kind {{ $labels.kind }} within an hour"
          description: "Each was recovered, but they keep recurring. hcs incidents --kind {{ $labels.kind }} lists them; hcs explain ID tells the cause of one."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastkeepsrecovering
      - alert: HoldfastIncidentLasts
        expr: max by (kind) (holdfast_incidents_open{kind=~"node-lost|fence|resource-failure", severity!="info"}) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "An incident of kind {{ $labels.kind }} has not been recovered from for 10 minutes"
          description: "hcs incidents --open lists them; hcs explain ID shows what one is waiting for."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastincidentlasts
      - alert: HoldfastFenceFailed
        expr: max by (target) (holdfast_fence_history{state="failed"}) > 0 and on (target) time() - max by (target) (holdfast_fence_last_time_seconds{state="failed"}) < 3600
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.target }} could not be fenced"
          description: "hcs stonith history shows the errors. hcs stonith test DEVICE tests one."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastfencefailed
      - alert: HoldfastFenceDeviceBroken
        expr: max by (device) (holdfast_fence_path_broken) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Fence device {{ $labels.device }} does not work"
          description: "A node that has no other fence device cannot be fenced."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastfencedevicebroken
      - alert: HoldfastFencingOff
        expr: max(ha_cluster_pacemaker_stonith_enabled) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Fencing is disabled"
          description: "A resource of a lost node may run twice and destroy its data."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastfencingoff
      - alert: HoldfastNoDC
        expr: max(holdfast_crm_has_dc) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The cluster has no DC"
          description: "The cluster cannot react to failures."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastnodc
      - alert: HoldfastReadOnly
        expr: max(holdfast_crm_read_only) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The configuration cannot be changed"
          description: "hcs status tells why: a raft majority is missing, or a lost node is not confirmed down."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastreadonly
      - alert: HoldfastResourceFailed
        expr: max by (resource, node) (ha_cluster_pacemaker_resources{status="failed"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.resource }} has failed on {{ $labels.node }}"
          description: "hcs explain {{ $labels.resource }} tells why; hcs resource cleanup clears it."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastresourcefailed
      - alert: HoldfastResourceBlocked
        expr: max by (resource) (ha_cluster_pacemaker_resources{status="blocked"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.resource }} is blocked"
          description: "A stop failed, and the node could not be fenced."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastresourceblocked
      - alert: HoldfastFailCount
        expr: max by (resource, node) (ha_cluster_pacemaker_fail_count) >= on (resource, node) max by (resource, node) (ha_cluster_pacemaker_migration_threshold)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.resource }} may not run on {{ $labels.node }} any more"
          description: "It failed as often as migration-threshold allows."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastfailcount
      - alert: HoldfastMaintenance
        expr: max(ha_cluster_pacemaker_maintenance_mode_enabled) == 1
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: "The cluster has been in maintenance for hours"
          description: "Nothing is started, stopped or monitored."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastmaintenance
      - alert: HoldfastRingFaulty
        expr: ha_cluster_corosync_ring_errors > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has lost a heartbeat link"
          description: "hcs links shows which."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastringfaulty
      - alert: HoldfastLinkLoss
        expr: rate(holdfast_link_lost_total[5m]) / (rate(holdfast_link_lost_total[5m]) + rate(holdfast_link_received_total[5m])) > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Link {{ $labels.link }} from {{ $labels.instance }} to {{ $labels.node }} loses heartbeats"
          description: "More than 5 % over five minutes."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastlinkloss
      - alert: HoldfastThrottled
        expr: max by (instance) (holdfast_throttle_mode{mode=~"high|extreme"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} runs one job at a time because of its load"
          description: "hcs throttle shows each input against its thresholds, and which actions are waiting."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastthrottled
      - alert: HoldfastActionWaits
        expr: max by (node) (holdfast_throttle_longest_wait_seconds) > 30
        labels:
          severity: warning
        annotations:
          summary: "An action for {{ $labels.node }} waits for the throttle"
          description: "hcs throttle shows which, and for how long."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastactionwaits
      - alert: HoldfastSBDUnhealthy
        expr: ha_cluster_sbd_devices{status="unhealthy"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "SBD device {{ $labels.device }} cannot be read on {{ $labels.instance }}"
          description: "A majority of the devices is needed to fence."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastsbdunhealthy
      - alert: HoldfastScrapeFailed
        expr: ha_cluster_scrape_success == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.collector }} cannot be read on {{ $labels.instance }}"
          description: "The daemon that provides these metrics does not answer."
          runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastscrapefailed
