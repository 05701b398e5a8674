# promtool test rules holdfast.rules.test.yml
rule_files:
  - holdfast.rules.yml
evaluation_interval: 15s

tests:
  - name: a healthy cluster is silent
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
      - series: holdfast_swarm_force_total{job="holdfast", instance="a:9651", result="success"}
        values: 2x120
    promql_expr_test:
      - expr: count(ALERTS) or vector(0)
        eval_time: 25m
        exp_samples:
          - labels: "{}"
            value: 0

  - name: an agent that is gone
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
          - exp_labels: {severity: critical, job: holdfast}
            exp_annotations:
              summary: "Agents that can't be asked: 1"
              description: "Their hosts are down or cut off, or they have ended: systemctl status holdfast, sudo journalctl -u holdfast."
      - alertname: HoldfastAgentDown
        eval_time: 8m
        exp_alerts: []

  - name: an agent that hangs
    interval: 15s
    input_series:
      - series: holdfast_up{job="holdfast", instance="a:9651"}
        values: 1 0x8
    alert_rule_test:
      - alertname: HoldfastAgentHangs
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, instance: "a:9651"}
            exp_annotations:
              summary: "The event loop of the agent at a:9651 does not answer"
              description: "It holds no role for long in this state: its addresses have a lifetime. Look at the host's load and the agent's log."

  - name: two MASTERs, then one, then none
    interval: 15s
    input_series:
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x7 2x7 3x7
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x7 1x7 1x7
      # Another network is none of their business.
      - series: holdfast_vrrp_state{job="elsewhere", instance="c:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x24
    alert_rule_test:
      - alertname: HoldfastTwoMasters
        eval_time: 1m30s
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, vrid: "51", family: ipv4}
            exp_annotations:
              summary: "2 hosts are MASTER of virtual router 51 (ipv4)"
              description: "They don't hear each other. Look for a firewall that drops IP protocol 112, and for different passwords or keys: holdfast_vrrp_rejected_total tells."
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
              summary: "Nobody is MASTER of virtual router 51 (ipv4)"
              description: "Its addresses are nowhere. holdfast status on any of the hosts tells what keeps them in FAULT."

  - name: a hand-over, then the new MASTER is unplugged; each host is scraped once a minute, at the worst moment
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

  - name: a tracker
    interval: 15s
    input_series:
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
              summary: "script api is down on a:9651"
              description: "holdfast status there tells its last result."

  - name: one switch is none too many, five within ten minutes are
    interval: 15s
    input_series:
      - series: holdfast_vrrp_transitions_total{job="holdfast", instance="a:9651", vrrp_instance="VI_1", to="MASTER"}
        values: 0x10 1x30 2x6 3x6 4x6 5x6 6x6 7x100
    alert_rule_test:
      - alertname: HoldfastFlapping
        eval_time: 9m
        exp_alerts: []
      - alertname: HoldfastFlapping
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, vrrp_instance: VI_1}
            exp_annotations:
              summary: "VI_1 changed its MASTER 5 times within ten minutes"
              description: "holdfast history tells why each time."
      - alertname: HoldfastFlapping
        eval_time: 35m
        exp_alerts: []

  - name: a host that does not come back leaves one alone
    interval: 15s
    input_series:
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 2x60
      - series: holdfast_vrrp_state{job="holdfast", instance="b:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 1x4 stale
      # Whoever never had a second one is not told every day.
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
              summary: "One host alone is left for virtual router 51 (ipv4)"
              description: "The next failure takes its addresses away."

  - name: a Swarm without a leader that is healed
    interval: 15s
    input_series:
      - series: holdfast_swarm_force_total{job="holdfast", instance="a:9651", result="success"}
        values: 0x28 1x400
    alert_rule_test:
      - alertname: HoldfastForced
        eval_time: 5m
        exp_alerts: []
      - alertname: HoldfastForced
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, instance: "a:9651", result: success}
            exp_annotations:
              summary: "a:9651 re-formed the Swarm by force (success)"
              description: "See its journal, and whether all managers are back: sudo docker node ls."
      # Without a leader the number of managers means nothing; with one it does.
      - alertname: HoldfastForced
        eval_time: 70m
        exp_alerts: []

  - name: one id on two VLANs
    interval: 15s
    input_series:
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
              summary: "Nobody is MASTER of virtual router 51 (ipv4)"
              description: "Its addresses are nowhere. holdfast status on any of the hosts tells what keeps them in FAULT."

  - name: alerts-failing on two hosts is one alert, once it lasts
    interval: 1m
    input_series:
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="alerts-failing", severity="warning"}
        values: 1x10
      - series: holdfast_problem{job="holdfast", instance="b:9651", code="alerts-failing", severity="warning"}
        values: 1x10
    alert_rule_test:
      - alertname: HoldfastWarning
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastWarning
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, code: alerts-failing}
            exp_annotations:
              summary: "Holdfast reports a warning: alerts-failing"
              description: "holdfast status on any host says what it is, and what to do."

  - name: changes-discarded on two hosts is one alert, once it lasts
    interval: 1m
    input_series:
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="changes-discarded", severity="error"}
        values: 1x10
      - series: holdfast_problem{job="holdfast", instance="b:9651", code="changes-discarded", severity="error"}
        values: 1x10
    alert_rule_test:
      - alertname: HoldfastError
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastError
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, code: changes-discarded}
            exp_annotations:
              summary: "Holdfast reports an error: changes-discarded"
              description: "holdfast status on any host says what it is, and what to do."

  - name: two lost hosts are one alert
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="b:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="c:9651"}', values: 1x20}
      - {series: 'holdfast_peers_configured{job="holdfast", instance="c:9651"}', values: 3x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="a:9651", vrid="51", family="ipv4"}', values: 2 stale}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="c:9651", vrid="51", family="ipv4"}', values: 1 2x20}
      - {series: 'holdfast_peers_connected{job="holdfast", instance="c:9651"}', values: 2 0x20}
      - {series: 'holdfast_problem{job="holdfast", instance="c:9651", code="host-unreachable", severity="error"}', values: 0 2x20}
    promql_expr_test:
      - expr: count by (alertname, severity) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldfastError", severity="critical"}', value: 1}]

  - name: hosts in maintenance are silent, be they off or only without their service
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="b:9651"}', values: 1x20}
      - {series: 'up{job="holdfast", instance="c:9651"}', values: 1x20}
      - {series: 'holdfast_peers_configured{job="holdfast", instance="c:9651"}', values: 3x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="a:9651", vrid="51", family="ipv4"}', values: 2 stale}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="b:9651", vrid="51", family="ipv4"}', values: 1 3x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="c:9651", vrid="51", family="ipv4"}', values: 1 2x20}
      - {series: 'holdfast_peers_connected{job="holdfast", instance="c:9651"}', values: 2 1x20}
      - {series: 'holdfast_tracker_up{job="holdfast", instance="b:9651", name="api", kind="script"}', values: 1 0x20}
    promql_expr_test:
      - expr: count by (alertname, severity) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: []

  - name: a MASTER that only Prometheus misses
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a:9651"}', values: 1 0x20}
      - {series: 'up{job="holdfast", instance="b:9651"}', values: 1x20}
      - {series: 'up{job="holdfast", instance="c:9651"}', values: 1x20}
      - {series: 'holdfast_peers_configured{job="holdfast", instance="c:9651"}', values: 3x20}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="a:9651", vrid="51", family="ipv4"}', values: 2 stale}
      - {series: 'holdfast_vrrp_state{job="holdfast", instance="c:9651", vrid="51", family="ipv4"}', values: 1x20}
      - {series: 'holdfast_peers_connected{job="holdfast", instance="c:9651"}', values: 2x20}
    alert_rule_test:
      - alertname: HoldfastNoMaster
        eval_time: 15m
        exp_alerts: []
      - alertname: HoldfastNotScraped
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast}
            exp_annotations:
              summary: "An agent runs that Prometheus does not reach"
              description: "Its own problems raise no alert. List all hosts as targets, and open port 9651."
