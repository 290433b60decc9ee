# Run by TestRules_FireForWhatTheySay through promtool.
rule_files: [../../../conf/prometheus/holdfast.rules.yml]
evaluation_interval: 15s
tests:
  - name: a node is lost once, and recovered from
    interval: 15s
    input_series:
      - series: holdfast_incidents_total{job="holdfast", instance="n1:9665", kind="node-lost", severity="critical"}
        values: 0x40 1x160
      - series: holdfast_incidents_total{job="holdfast", instance="n2:9665", kind="node-lost", severity="critical"}
        values: 0x200
      - series: holdfast_incidents_open{job="holdfast", instance="n1:9665", kind="node-lost", severity="critical"}
        values: 0x36 1x4 0x160
    alert_rule_test:
      - {alertname: HoldfastNodeLost, eval_time: 9m}
      - alertname: HoldfastNodeLost
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A node was lost or fenced in the last 15 minutes
              description: It may be back by now. hcs incidents lists what happened; hcs explain NODE tells why.
              runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastnodelost
      - {alertname: HoldfastNodeLost, eval_time: 40m}
      - {alertname: HoldfastKeepsRecovering, eval_time: 12m}
      - {alertname: HoldfastIncidentLasts, eval_time: 12m}

  - name: a resource fails every five minutes, on changing nodes
    interval: 15s
    input_series:
      - series: holdfast_incidents_total{job="holdfast", instance="n1:9665", kind="resource-failure", severity="warning"}
        values: 0x40 1x40 2x40 3x120
      - series: holdfast_incidents_total{job="holdfast", instance="n2:9665", kind="resource-failure", severity="warning"}
        values: 0x20 1x40 2x40 3x140
    alert_rule_test:
      - {alertname: HoldfastKeepsRecovering, eval_time: 12m}
      - alertname: HoldfastKeepsRecovering
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical, kind: resource-failure}
            exp_annotations:
              summary: 6 incidents of kind resource-failure within an hour
              description: Each was recovered, but they keep recurring. hcs incidents --kind resource-failure lists them; hcs explain ID tells the cause of one.
              runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastkeepsrecovering
      - {alertname: HoldfastNodeLost, eval_time: 40m}

  - name: a node cannot be fenced; a change that lasts alarms nobody
    interval: 15s
    input_series:
      - series: holdfast_incidents_open{job="holdfast", instance="n1:9665", kind="node-lost", severity="critical"}
        values: 0x4 1x100
      - series: holdfast_incidents_open{job="holdfast", instance="n2:9665", kind="node-lost", severity="critical"}
        values: 0x4 1x100
      - series: holdfast_incidents_open{job="holdfast", instance="n1:9665", kind="change", severity="info"}
        values: 1x100
      - series: holdfast_alarm{job="holdfast", instance="n1:9665", name="swap.off", node="n1", subject="", severity="info"}
        values: 1x100
    alert_rule_test:
      - {alertname: HoldfastIncidentLasts, eval_time: 10m}
      - alertname: HoldfastIncidentLasts
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, kind: node-lost}
            exp_annotations:
              summary: An incident of kind node-lost has not been recovered from for 10 minutes
              description: hcs incidents --open lists them; hcs explain ID shows what one is waiting for.
              runbook_url: https://github.com/holdfast-ha/holdfast/blob/main/docs/runbook.md#holdfastincidentlasts
      - {alertname: HoldfastAlarm, eval_time: 12m}
