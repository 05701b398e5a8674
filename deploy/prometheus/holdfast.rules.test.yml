# promtool test rules holdfast.rules.test.yml
rule_files:
  - holdfast.rules.yml
evaluation_interval: 15s

tests:
  - name: a healthy cluster causes no alert
    interval: 15s
    input_series:
      - series: up{job="holdfast", instance="a:9651"}
        values: 1x120
      - series: holdfast_up{job="holdfast", instance="a:9651"}
        values: 1x120
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x120
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 1x120
      - series: holdfast_vrrp_transitions_total{job="holdfast", instance="a:9651", vrrp_instance="VI_1", to="MASTER"}
        values: 1x120
      - series: holdfast_vrrp_rejected_total{job="holdfast", instance="a:9651", vrrp_instance="VI_1", reason="ttl"}
        values: 3x120
      - series: holdfast_tracker_up{job="holdfast", instance="a:9651", name="api", kind="script"}
        values: 1x120
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="configuration-rejected"}
        values: 0x120
      - series: holdfast_swarm_forced_recoveries_total{job="holdfast", instance="a:9651", result="success"}
        values: 2x120
    promql_expr_test:
      - expr: count(ALERTS) or vector(0)
        eval_time: 25m
        exp_samples:
          - labels: "{}"
            value: 0

  - name: an unreachable agent
    interval: 15s
    input_series:
      - series: up{job="holdfast", instance="a:9651"}
        values: 1x4 0x24 1x8
    alert_rule_test:
      - alertname: HoldfastAgentDown
        eval_time: 5m30s
        exp_alerts: []
      - alertname: HoldfastAgentDown
        eval_time: 6m30s
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, instance: "a:9651"}
            exp_annotations:
              summary: "The Holdfast agent at a:9651 is unreachable"
              description: "The host is down or isolated, or its agent has stopped, so it may be unable to take over the VIP. Check the host, and run systemctl status holdfast on it."
              runbook_url: "http://a:9651/runbooks#host-unreachable"
      - alertname: HoldfastAgentDown
        eval_time: 8m
        exp_alerts: []

  - name: an agent that hangs
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x240}
      - series: holdfast_up{job="holdfast", instance="a:9651"}
        values: 1 0x8
    alert_rule_test:
      - alertname: HoldfastAgentUnresponsive
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, instance: "a:9651"}
            exp_annotations:
              summary: "The Holdfast agent at a:9651 is unresponsive"
              description: "Its event loop does not respond, so the host cannot keep or take over the VIP. Check the host's load and the agent's log."
              runbook_url: "http://a:9651/runbooks#holdfastagentunresponsive"

  - name: two MASTERs, then one, then none
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x240}
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x7 2x7 3x7
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x7 1x7 1x7
      # A MASTER in another job does not count.
      - series: holdfast_vrrp_state{job="elsewhere", instance="c:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x24
    alert_rule_test:
      - alertname: HoldfastTwoMasters
        eval_time: 1m30s
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, vrid: "51", family: ipv4}
            exp_annotations:
              summary: "2 hosts are MASTER of virtual router 51 (ipv4)"
              description: "The hosts do not receive or accept each other's advertisements, so clients may reach any of them. Check that the firewall allows IP protocol 112, and look for authentication failures in holdfast_vrrp_rejected_total."
              runbook_url: "http://a:9651/runbooks#two-masters"
      - alertname: HoldfastNoMaster
        eval_time: 1m30s
        exp_alerts: []
      - alertname: HoldfastTwoMasters
        eval_time: 2m
        exp_alerts: []
      - alertname: HoldfastNoMaster
        eval_time: 5m15s
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, vrid: "51", family: ipv4}
            exp_annotations:
              summary: "No host is MASTER of virtual router 51 (ipv4)"
              description: "Clients cannot reach its VIPs. Run holdfast status on each host to see why it does not take over."
              runbook_url: "http://a:9651/runbooks#no-master"

  - name: a handover, then the new MASTER is unplugged; each host is scraped once a minute, at the worst moment
    interval: 5s
    input_series:
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x11 1x35 2x47
      # Its last scrape is at 3m55s. The next one times out 70 s later.
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 1x22 2x24 _x13 stale
    promql_expr_test:
      - expr: count by (alertname, alertstate) (count_over_time(ALERTS{severity="critical"}[8m]))
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="HoldfastNoMaster", alertstate="pending"}'
            value: 1
          - labels: '{alertname="HoldfastTwoMasters", alertstate="pending"}'
            value: 1

  - name: a tracker that is down
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x240}
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 1x20
      - series: holdfast_tracker_up{job="holdfast", instance="a:9651", name="api", kind="script"}
        values: 0x20
    alert_rule_test:
      - alertname: HoldfastTrackerDown
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastTrackerDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, instance: "a:9651", name: api, kind: script}
            exp_annotations:
              summary: "The script tracker api is down on a:9651"
              description: "This can lower the host's VRRP priority. Run holdfast status on the host to see the result of the last check."
              runbook_url: "http://a:9651/runbooks#holdfasttrackerdown"

  - name: a single failover is not flapping, but five in ten minutes are
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x240}
      - series: holdfast_vrrp_transitions_total{job="holdfast", instance="a:9651", vrrp_instance="VI_1", to="MASTER"}
        values: 0x10 1x30 2x6 3x6 4x6 5x6 6x6 7x100
    alert_rule_test:
      - alertname: HoldfastVipFlapping
        eval_time: 9m
        exp_alerts: []
      - alertname: HoldfastVipFlapping
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, vrrp_instance: VI_1}
            exp_annotations:
              summary: "VI_1 has changed its MASTER 5 times in 10 minutes"
              description: "Each change can interrupt client connections. Run holdfast history to see the reasons."
              runbook_url: "http://a:9651/runbooks#holdfastvipflapping"
      - alertname: HoldfastVipFlapping
        eval_time: 35m
        exp_alerts: []

  - name: only one host is left
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x240}
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x60
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 1x4 stale
      # A virtual router that never had a second host does not alert.
      - series: holdfast_vrrp_state{job="lone", instance="c:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x60
    alert_rule_test:
      - alertname: HoldfastNoBackup
        eval_time: 5m
        exp_alerts: []
      - alertname: HoldfastNoBackup
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, vrid: "51", family: ipv4}
            exp_annotations:
              summary: "Only one host is available for virtual router 51 (ipv4)"
              description: "If that host fails, its VIPs become unreachable. Bring the other hosts back, or run holdfast status on them to see why they are in FAULT."
              runbook_url: "http://a:9651/runbooks#no-failover-target"

  - name: a forced recovery
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x240}
      - series: holdfast_swarm_forced_recoveries_total{job="holdfast", instance="a:9651", result="success"}
        values: 0x28 1x400
    alert_rule_test:
      - alertname: HoldfastForcedRecovery
        eval_time: 5m
        exp_alerts: []
      - alertname: HoldfastForcedRecovery
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, instance: "a:9651", result: success}
            exp_annotations:
              summary: "a:9651 attempted a forced recovery of the Swarm (result: success)"
              description: "The Swarm had lost its quorum. Run holdfast history to see what happened, and docker node ls to check that all managers have rejoined."
              runbook_url: "http://a:9651/runbooks#holdfastforcedrecovery"
      # The alert resolves after an hour.
      - alertname: HoldfastForcedRecovery
        eval_time: 70m
        exp_alerts: []

  - name: the same virtual router ID on two VLANs
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x240}
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="lan", vrid="51", family="ipv4"}
        values: 2x60
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="lan", vrid="51", family="ipv4"}
        values: 1x60
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="dmz", vrid="51", family="ipv4"}
        values: 2x30 3x30
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="dmz", vrid="51", family="ipv4"}
        values: 1x30 3x30
    alert_rule_test:
      - alertname: HoldfastTwoMasters
        eval_time: 6m
        exp_alerts: []
      - alertname: HoldfastNoBackup
        eval_time: 6m
        exp_alerts: []
      - alertname: HoldfastNoMaster
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, vrid: "51", family: ipv4}
            exp_annotations:
              summary: "No host is MASTER of virtual router 51 (ipv4)"
              description: "Clients cannot reach its VIPs. Run holdfast status on each host to see why it does not take over."
              runbook_url: "http://a:9651/runbooks#no-master"

  - name: a warning that two agents report is one alert, after two minutes
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x20}
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="clock-skew", subject="cube03", severity="warning"}
        values: 1x10
      - series: holdfast_problem{job="holdfast", instance="b:9651", code="clock-skew", subject="cube03", severity="warning"}
        values: 1x10
    alert_rule_test:
      - alertname: HoldfastWarning
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastWarning
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, code: clock-skew, subject: cube03}
            exp_annotations:
              summary: "Holdfast reports clock-skew for cube03"
              description: "Run holdfast status on any host to see the details and the recommended action."
              runbook_url: "http://a:9651/runbooks#clock-skew"

  - name: an error that two agents report is one alert that names the service
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x20}
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="service-degraded", subject="shop_web", severity="error"}
        values: 1x10
      - series: holdfast_problem{job="holdfast", instance="b:9651", code="service-degraded", subject="shop_web", severity="error"}
        values: 1x10
    alert_rule_test:
      - alertname: HoldfastError
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastError
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, code: service-degraded, subject: shop_web}
            exp_annotations:
              summary: "Holdfast reports service-degraded for shop_web"
              description: "Run holdfast status on any host to see the details and the recommended action."
              runbook_url: "http://a:9651/runbooks#service-degraded"

  - name: each lost host is one alert, however many agents report it, and nothing else fires
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="b:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="c:9651"}', values: 1x20}
      - {series: 'holdfast_cluster_members{job="holdfast", instance="c:9651"}', values: 3x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="a:9651", vrid="51", family="ipv4"}', values: 2 stale}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="c:9651", vrid="51", family="ipv4"}', values: 1 2x20}
      - {series: 'holdfast_peers_connected{job="holdfast", instance="c:9651"}', values: 2 0x20}
      - {series: 'holdfast_problem{job="holdfast", instance="c:9651", code="host-unreachable", subject="a", severity="error"}', values: _ 1x20}
      - {series: 'holdfast_problem{job="holdfast", instance="c:9651", code="host-unreachable", subject="b", severity="error"}', values: _ 1x20}
      - {series: 'holdfast_problem{job="holdfast", instance="d:9651", code="host-unreachable", subject="a", severity="error"}', values: _ 1x20}
      - {series: 'holdfast_problem{job="holdfast", instance="d:9651", code="host-unreachable", subject="b", severity="error"}', values: _ 1x20}
      - {series: 'holdfast_problem{job="holdfast", instance="c:9651", code="swarm-no-leader", severity="error"}', values: 0x20}
    alert_rule_test:
      - alertname: HoldfastError
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, code: host-unreachable, subject: a}
            exp_annotations:
              summary: "Holdfast reports host-unreachable for a"
              description: "Run holdfast status on any host to see the details and the recommended action."
              runbook_url: "http://c:9651/runbooks#host-unreachable"
          - exp_labels: {severity: critical, job: holdfast, code: host-unreachable, subject: b}
            exp_annotations:
              summary: "Holdfast reports host-unreachable for b"
              description: "Run holdfast status on any host to see the details and the recommended action."
              runbook_url: "http://c:9651/runbooks#host-unreachable"
    promql_expr_test:
      - expr: count by (alertname, severity) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldfastError", severity="critical"}', value: 2}]

  - name: a problem of individual hosts is one alert per host, which it names once
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1x20}
      - {series: 'holdfast_problem{job="holdfast", instance="a:9651", code="instance-fault", subject="VI_1", host="a", severity="warning"}', values: 1x10}
      - {series: 'holdfast_problem{job="holdfast", instance="b:9651", code="instance-fault", subject="VI_1", host="b", severity="warning"}', values: 1x10}
      - {series: 'holdfast_problem{job="holdfast", instance="b:9651", code="alerts-failing", subject="b", host="b", severity="warning"}', values: 1x10}
    alert_rule_test:
      - alertname: HoldfastWarning
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, code: instance-fault, subject: VI_1, host: a}
            exp_annotations:
              summary: "Holdfast reports instance-fault for VI_1 on a"
              description: "Run holdfast status on any host to see the details and the recommended action."
              runbook_url: "http://a:9651/runbooks#instance-fault"
          - exp_labels: {severity: warning, job: holdfast, code: instance-fault, subject: VI_1, host: b}
            exp_annotations:
              summary: "Holdfast reports instance-fault for VI_1 on b"
              description: "Run holdfast status on any host to see the details and the recommended action."
              runbook_url: "http://a:9651/runbooks#instance-fault"
          - exp_labels: {severity: warning, job: holdfast, code: alerts-failing, subject: b, host: b}
            exp_annotations:
              summary: "Holdfast reports alerts-failing for b"
              description: "Run holdfast status on any host to see the details and the recommended action."
              runbook_url: "http://a:9651/runbooks#alerts-failing"

  - name: hosts in maintenance mode cause no alert, whether they are off or their tracker is down
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="b:9651"}', values: 1x20}
      - {series: 'up{job="holdfast", instance="c:9651"}', values: 1x20}
      - {series: 'holdfast_cluster_members{job="holdfast", instance="c:9651"}', values: 3x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="a:9651", vrid="51", family="ipv4"}', values: 2 stale}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="b:9651", vrid="51", family="ipv4"}', values: 1 3x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="c:9651", vrid="51", family="ipv4"}', values: 1 2x20}
      - {series: 'holdfast_peers_connected{job="holdfast", instance="c:9651"}', values: 2 1x20}
      - {series: 'holdfast_tracker_up{job="holdfast", instance="b:9651", name="api", kind="script"}', values: 1 0x20}
    promql_expr_test:
      - expr: count by (alertname, severity) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: []

  - name: a MASTER that only Prometheus cannot reach
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="c:9651"}', values: 1x20}
      - {series: 'holdfast_cluster_members{job="holdfast", instance="c:9651"}', values: 2x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="a:9651", vrid="51", family="ipv4"}', values: 2 stale}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="c:9651", vrid="51", family="ipv4"}', values: 1x20}
      - {series: 'holdfast_peers_connected{job="holdfast", instance="c:9651"}', values: 1x20}
    alert_rule_test:
      - alertname: HoldfastNoMaster
        eval_time: 15m
        exp_alerts: []
      - alertname: HoldfastAgentNotScraped
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast}
            exp_annotations:
              summary: "Prometheus does not scrape every running agent of job holdfast"
              description: "Problems that only the missing agent can detect will not trigger alerts. Add every host as a target, and open TCP port 9651 on it."
              runbook_url: "http://c:9651/runbooks#holdfastagentnotscraped"
