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
      - series: holdfast_vrrp_vip_conflict{job="holdfast", instance="a:9651", vrrp_instance="VI_1"}
        values: 0x120
      - series: holdfast_vrrp_rejected_total{job="holdfast", instance="a:9651", vrrp_instance="VI_1", reason="ttl"}
        values: 3x120
      - series: holdfast_tracker_up{job="holdfast", instance="a:9651", name="api", kind="script"}
        values: 1x120
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="configuration-refused"}
        values: 0x120
      - series: holdfast_swarm_state{job="holdfast", instance="a:9651", state="NO_LEADER"}
        values: 0x120
      - series: holdfast_swarm_state{job="holdfast", instance="a:9651", state="HAS_LEADER"}
        values: 1x120
      - series: holdfast_swarm_heal_plan{job="holdfast", instance="a:9651", plan="nothing-to-do", reason="has-leader"}
        values: 1x120
      - series: holdfast_swarm_force_total{job="holdfast", instance="a:9651", result="success"}
        values: 2x120
      - series: holdfast_swarm_managers{job="holdfast", instance="a:9651"}
        values: 3x120
      - series: holdfast_swarm_managers_reachable{job="holdfast", instance="a:9651"}
        values: 3x120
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
        values: 1x4 0x8 1x8
    alert_rule_test:
      - alertname: HoldfastAgentDown
        eval_time: 1m30s
        exp_alerts: []
      - alertname: HoldfastAgentDown
        eval_time: 2m30s
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, instance: "a:9651"}
            exp_annotations:
              summary: "The agent at a:9651 can't be asked"
              description: "The host is down or cut off, or its agent has ended: systemctl status holdfast, journalctl -u holdfast."
      - alertname: HoldfastAgentDown
        eval_time: 4m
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

  - name: a fault, a conflict, a tracker
    interval: 15s
    input_series:
      - series: holdfast_vrrp_state{job="holdfast", instance="a:9651", vrrp_instance="VI_1", vrid="51", family="ipv4"}
        values: 3x20
      - series: holdfast_vrrp_vip_conflict{job="holdfast", instance="a:9651", vrrp_instance="VI_1"}
        values: 1x20
      - series: holdfast_tracker_up{job="holdfast", instance="a:9651", name="api", kind="script"}
        values: 0x20
    alert_rule_test:
      - alertname: HoldfastInstanceFault
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, instance: "a:9651", vrrp_instance: VI_1, vrid: "51", family: ipv4}
            exp_annotations:
              summary: "VI_1 is in FAULT on a:9651"
              description: "holdfast status there names the tracker or the interface that is at fault."
      - alertname: HoldfastVipConflict
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, instance: "a:9651", vrrp_instance: VI_1}
            exp_annotations:
              summary: "Another host than a:9651 also holds an address of VI_1"
              description: "holdfast status on a:9651 names the address and the other's MAC."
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

  - name: refused advertisements and a refused configuration
    interval: 15s
    input_series:
      - series: holdfast_vrrp_rejected_total{job="holdfast", instance="a:9651", vrrp_instance="VI_1", reason="auth_data"}
        values: 0+15x40
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="configuration-refused"}
        values: 0x4 1x40 0x60
    alert_rule_test:
      - alertname: HoldfastAdvertsRejected
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastAdvertsRejected
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, instance: "a:9651", vrrp_instance: VI_1, reason: auth_data}
            exp_annotations:
              summary: "VI_1 on a:9651 goes on refusing advertisements: auth_data"
              description: "Another router uses the same virtual router id with other settings, or somebody forges. hmac_stale: clocks differ; holdfast status there names the host."
      - alertname: HoldfastConfigurationInvalid
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, instance: "a:9651", code: configuration-refused}
            exp_annotations:
              summary: "The agent at a:9651 has an invalid configuration on disk, and would not start again"
              description: "holdfast check names every fault."
      - alertname: HoldfastConfigurationInvalid
        eval_time: 20m
        exp_alerts: []

  - name: a Swarm without a leader that is healed
    interval: 15s
    input_series:
      - series: holdfast_swarm_state{job="holdfast", instance="a:9651", state="NO_LEADER"}
        values: 0x4 1x24 0x100
      - series: holdfast_swarm_state{job="holdfast", instance="a:9651", state="HAS_LEADER"}
        values: 1x4 0x24 1x100
      - series: holdfast_swarm_heal_plan{job="holdfast", instance="a:9651", plan="refuse", reason="witness-silent"}
        values: _x4 1x24 stale
      - series: holdfast_swarm_force_total{job="holdfast", instance="a:9651", result="success"}
        values: 0x28 1x400
      - series: holdfast_swarm_managers{job="holdfast", instance="a:9651"}
        values: 3x500
      - series: holdfast_swarm_managers_reachable{job="holdfast", instance="a:9651"}
        values: 3x4 0x24 1x40 3x100
    alert_rule_test:
      - alertname: HoldfastSwarmNoLeader
        eval_time: 1m45s
        exp_alerts: []
      - alertname: HoldfastSwarmNoLeader
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast}
            exp_annotations:
              summary: "The Swarm has no leader"
              description: "Services go on, but nothing can be changed. holdfast heal status on the MASTER tells what healing waits for."
      - alertname: HoldfastHealRefused
        eval_time: 3m
        exp_alerts: []
      - alertname: HoldfastHealRefused
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, instance: "a:9651", reason: witness-silent}
            exp_annotations:
              summary: "Healing refuses on a:9651: witness-silent"
              description: "holdfast heal status there explains the gate. Somebody has to look."
      - alertname: HoldfastForced
        eval_time: 5m
        exp_alerts: []
      - alertname: HoldfastForced
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, instance: "a:9651", result: success}
            exp_annotations:
              summary: "a:9651 re-formed the Swarm by force (success)"
              description: "See its journal, and whether all managers are back: docker node ls."
      # Without a leader the number of managers means nothing; with one it does.
      - alertname: HoldfastSwarmRedundancyDegraded
        eval_time: 7m
        exp_alerts: []
      - alertname: HoldfastSwarmRedundancyDegraded
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast}
            exp_annotations:
              summary: "2 managers of the Swarm are not reachable"
              description: "One more may cost the quorum: docker node ls."
      - alertname: HoldfastSwarmRedundancyDegraded
        eval_time: 20m
        exp_alerts: []
      - alertname: HoldfastForced
        eval_time: 70m
        exp_alerts: []

  - name: services that miss tasks, or are not reached, and managers without a spare one
    interval: 15s
    input_series:
      - series: holdfast_up{job="holdfast", instance="a:9651"}
        values: 1x100
      - series: holdfast_up{job="holdfast", instance="b:9651"}
        values: 1x100
      - series: holdfast_up{job="holdfast", instance="c:9651"}
        values: 1x100
      - series: holdfast_up{job="alone", instance="d:9651"}
        values: 1x100
      - series: holdfast_swarm_state{job="holdfast", instance="a:9651", state="HAS_LEADER"}
        values: 1x100
      - series: holdfast_swarm_state{job="alone", instance="d:9651", state="HAS_LEADER"}
        values: 1x100
      - series: holdfast_swarm_managers{job="holdfast", instance="a:9651"}
        values: 3x20 1x50 3x30
      - series: holdfast_swarm_managers{job="alone", instance="d:9651"}
        values: 1x100
      - series: holdfast_swarm_managers_reachable{job="holdfast", instance="a:9651"}
        values: 3x20 1x50 3x30
      - series: holdfast_swarm_managers_reachable{job="alone", instance="d:9651"}
        values: 1x100
      - series: holdfast_swarm_services_missing{job="holdfast", instance="a:9651"}
        values: 0x10 2x30 0x60
      - series: holdfast_swarm_service_faults{job="holdfast", instance="b:9651"}
        values: 0x10 1x30 0x60
    alert_rule_test:
      - alertname: HoldfastSwarmNoSpareManager
        eval_time: 5m
        exp_alerts: []
      - alertname: HoldfastSwarmNoSpareManager
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast}
            exp_annotations:
              summary: "The loss of the next manager stops the Swarm"
              description: "Three hosts can have three managers, so that one may fail: docker node promote NAME."
      - alertname: HoldfastSwarmNoSpareManager
        eval_time: 20m
        exp_alerts: []
      - alertname: HoldfastServicesMissing
        eval_time: 5m
        exp_alerts: []
      - alertname: HoldfastServicesMissing
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast}
            exp_annotations:
              summary: "2 services of the Swarm have too few running tasks"
              description: "docker service ls names them, and docker service ps NAME says why."
      - alertname: HoldfastServicesNotReached
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, instance: "b:9651"}
            exp_annotations:
              summary: "Clients of b:9651 do not reach services that run"
              description: "holdfast status on that host names what does not answer."
      - alertname: HoldfastServicesNotReached
        eval_time: 15m
        exp_alerts: []

  - name: one id on two VLANs, a manager that is cut off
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
      - series: holdfast_swarm_state{job="holdfast", instance="a:9651", state="HAS_LEADER"}
        values: 1x60
      - series: holdfast_swarm_state{job="holdfast", instance="b:9651", state="NO_LEADER"}
        values: 1x60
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
      - alertname: HoldfastSwarmNoLeader
        eval_time: 6m
        exp_alerts: []

  - name: services that are not checked
    interval: 1m
    input_series:
      - series: holdfast_problem{job="unlisted", instance="a:9651", code="services-not-whole"}
        values: 1x20
      - series: holdfast_problem{job="unheard", instance="c:9651", code="services-unknown"}
        values: 1x20
      - series: holdfast_problem{job="election", instance="d:9651", code="services-unknown"}
        values: 0x13 1 1 0x4
      - series: holdfast_problem{job="missing", instance="b:9651", code="services-not-whole"}
        values: 1x20
      - series: holdfast_swarm_services_missing{job="missing", instance="b:9651"}
        values: 1x20
    alert_rule_test:
      - alertname: HoldfastServicesNotWhole
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: unlisted}
            exp_annotations:
              summary: "A node of the Swarm is down, or the services can't be checked"
              description: "holdfast status says which."
          - exp_labels: {severity: warning, job: unheard}
            exp_annotations:
              summary: "A node of the Swarm is down, or the services can't be checked"
              description: "holdfast status says which."

  - name: an address without a ready container
    interval: 1m
    input_series:
      - series: holdfast_address_ready{job="h", instance="a:9651", address="10.0.0.53"}
        values: 0x10
      - series: holdfast_address_ready{job="h", instance="b:9651", address="10.0.0.53"}
        values: 1x4 0x5
    alert_rule_test:
      - alertname: HoldfastAddressNotServed
        eval_time: 4m
      - alertname: HoldfastAddressNotServed
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, job: h, address: 10.0.0.53}
            exp_annotations:
              summary: "No container is ready for 10.0.0.53"
              description: "holdfast status says what to do."

  - name: two-leaders on two hosts is one alert, once it lasts
    interval: 1m
    input_series:
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="two-leaders", severity="error"}
        values: 1x10
      - series: holdfast_problem{job="holdfast", instance="b:9651", code="two-leaders", severity="error"}
        values: 1x10
    alert_rule_test:
      - alertname: HoldfastSwarmSplit
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastSwarmSplit
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast}
            exp_annotations:
              summary: "The Swarm is split: two managers lead it"
              description: "Its tasks may run twice. holdfast status names both, and the steps that make them one again."

  - name: alerts-failing on two hosts is one alert, once it lasts
    interval: 1m
    input_series:
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="alerts-failing", severity="warning"}
        values: 1x10
      - series: holdfast_problem{job="holdfast", instance="b:9651", code="alerts-failing", severity="warning"}
        values: 1x10
    alert_rule_test:
      - alertname: HoldfastMessagesAtRisk
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastMessagesAtRisk
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast, code: alerts-failing}
            exp_annotations:
              summary: "Holdfast's own messages may not reach you: alerts-failing"
              description: "holdfast status names the host. There: holdfast alerts test."

  - name: changes-dropped on two hosts is one alert, once it lasts
    interval: 1m
    input_series:
      - series: holdfast_problem{job="holdfast", instance="a:9651", code="changes-dropped", severity="error"}
        values: 1x10
      - series: holdfast_problem{job="holdfast", instance="b:9651", code="changes-dropped", severity="error"}
        values: 1x10
    alert_rule_test:
      - alertname: HoldfastError
        eval_time: 1m
        exp_alerts: []
      - alertname: HoldfastError
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdfast, code: changes-dropped}
            exp_annotations:
              summary: "Holdfast reports an error: changes-dropped"
              description: "holdfast status on any host says what it is, and what to do."
