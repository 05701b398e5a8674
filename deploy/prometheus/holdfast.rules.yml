# Alerts for Holdfast. All agents of one job count as neighbours: agents of other networks belong into another job.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastAgentDown
        expr: up{job="holdfast"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The agent at {{ $labels.instance }} can't be asked"
          description: "The host is down or cut off, or its agent has ended: systemctl status holdfast, journalctl -u holdfast."

      - alert: HoldfastAgentHangs
        expr: holdfast_up == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The event loop of the agent at {{ $labels.instance }} does not answer"
          description: "It holds no role for long in this state: its addresses have a lifetime. Look at the host's load and the agent's log."

      - alert: HoldfastTwoMasters
        # One host may use an id on several VLANs, and each of them needs its own MASTER.
        expr: >-
          count by (job, vrid, family) (holdfast_vrrp_state == 2)
          > max by (job, vrid, family) (count by (job, instance, vrid, family) (holdfast_vrrp_state))
        # A lost host keeps its last state until a scrape of it has failed: by default up to 1m and a timeout of 10s.
        # HoldfastVipConflict is quicker, because the hosts themselves see that.
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} hosts are MASTER of virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "They don't hear each other. Look for a firewall that drops IP protocol 112, and for different passwords or keys: holdfast_vrrp_rejected_total tells."

      - alert: HoldfastNoMaster
        expr: >-
          sum by (job, vrid, family) (holdfast_vrrp_state == bool 2)
          < max by (job, vrid, family) (count by (job, instance, vrid, family) (holdfast_vrrp_state))
        # After a hand-over, the new MASTER may be scraped a minute later than the old one.
        for: 75s
        labels:
          severity: critical
        annotations:
          summary: "Nobody is MASTER of virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "Its addresses are nowhere. holdfast status on any of the hosts tells what keeps them in FAULT."

      - alert: HoldfastVipConflict
        expr: holdfast_vrrp_vip_conflict > 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "Another host than {{ $labels.instance }} also holds an address of {{ $labels.vrrp_instance }}"
          description: "holdfast status on {{ $labels.instance }} names the address and the other's MAC."

      - alert: HoldfastInstanceFault
        expr: holdfast_vrrp_state == 3
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.vrrp_instance }} is in FAULT on {{ $labels.instance }}"
          description: "holdfast status there names the tracker or the interface that is at fault."

      - alert: HoldfastFlapping
        expr: sum by (job, vrrp_instance) (increase(holdfast_vrrp_transitions_total{to="MASTER"}[10m])) > 4.5
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.vrrp_instance }} changed its MASTER {{ $value | printf \"%.0f\" }} times within ten minutes"
          description: "holdfast history tells why each time."

      - alert: HoldfastNoBackup
        expr: >-
          count by (job, vrid, family) (holdfast_vrrp_state == 1 or holdfast_vrrp_state == 2)
          < 2 * max by (job, vrid, family) (count by (job, instance, vrid, family) (holdfast_vrrp_state))
          and count by (job, vrid, family) (max_over_time(holdfast_vrrp_state[1d]))
          > max by (job, vrid, family) (count by (job, instance, vrid, family) (holdfast_vrrp_state))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "One host alone is left for virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "The next failure takes its addresses away."

      - alert: HoldfastAdvertsRejected
        expr: sum by (job, instance, vrrp_instance, reason) (rate(holdfast_vrrp_rejected_total[2m])) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.vrrp_instance }} on {{ $labels.instance }} goes on refusing advertisements: {{ $labels.reason }}"
          description: "Another router uses the same virtual router id with other settings, or somebody forges. hmac_stale: clocks differ; holdfast status there names the host."

      - alert: HoldfastTrackerDown
        expr: holdfast_tracker_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.name }} is down on {{ $labels.instance }}"
          description: "holdfast status there tells its last result."

      - alert: HoldfastAddressNotServed
        expr: max by (job, address) (holdfast_address_ready) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No container is ready for {{ $labels.address }}"
          description: "holdfast status says what to do."

      - alert: HoldfastConfigurationInvalid
        expr: holdfast_problem{code="configuration-refused"} > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The agent at {{ $labels.instance }} has an invalid configuration on disk, and would not start again"
          description: "holdfast check names every fault."

      - alert: HoldfastSwarmNoLeader
        expr: max by (job) (holdfast_swarm_state{state="NO_LEADER"}) == 1 unless max by (job) (holdfast_swarm_state{state="HAS_LEADER"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The Swarm has no leader"
          description: "Services go on, but nothing can be changed. holdfast heal status on the MASTER tells what healing waits for."

      - alert: HoldfastHealRefused
        expr: sum by (job, instance, reason) (holdfast_swarm_heal_plan{plan="refuse"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Healing refuses on {{ $labels.instance }}: {{ $labels.reason }}"
          description: "holdfast heal status there explains the gate. Somebody has to look."

      - alert: HoldfastForced
        expr: sum by (job, instance, result) (increase(holdfast_swarm_force_total[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} re-formed the Swarm by force ({{ $labels.result }})"
          description: "See its journal, and whether all managers are back: docker node ls."

      - alert: HoldfastSwarmRedundancyDegraded
        expr: >-
          max by (job) (
            (holdfast_swarm_managers - holdfast_swarm_managers_reachable)
            and on (job, instance) holdfast_swarm_state{state="HAS_LEADER"} == 1
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} managers of the Swarm are not reachable"
          description: "One more may cost the quorum: docker node ls."

      - alert: HoldfastSwarmNoSpareManager
        expr: >-
          max by (job) (
            (holdfast_swarm_managers_reachable - floor(holdfast_swarm_managers / 2) - 1)
            and on (job, instance) holdfast_swarm_state{state="HAS_LEADER"} == 1
          ) < 1 and on (job) count by (job) (holdfast_up) > 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The loss of the next manager stops the Swarm"
          description: "Three hosts can have three managers, so that one may fail: docker node promote NAME."

      - alert: HoldfastServicesMissing
        expr: max by (job) (holdfast_swarm_services_missing) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} services of the Swarm have too few running tasks"
          description: "docker service ls names them, and docker service ps NAME says why."

      - alert: HoldfastServicesNotReached
        expr: max by (job, instance) (holdfast_swarm_service_faults) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Clients of {{ $labels.instance }} do not reach services that run"
          description: "holdfast status on that host names what does not answer."

      # What the two rules above miss: a node that is down or that the leader never hears, or an engine that does not list its services.
      - alert: HoldfastServicesNotWhole
        expr: >
          max by (job) (holdfast_problem{code=~"node-down|services-not-whole|services-unknown"}) > 0
          unless max by (job) (holdfast_swarm_services_missing) > 0
          unless max by (job) (holdfast_swarm_service_faults) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A node of the Swarm is down, or the services can't be checked"
          description: "holdfast status says which."

      - alert: HoldfastSwarmSplit
        expr: max by (job) (holdfast_problem{code="two-leaders"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The Swarm is split: two managers lead it"
          description: "Its tasks may run twice. holdfast status names both, and the steps that make them one again."

      - alert: HoldfastMessagesAtRisk
        expr: max by (job, code) (holdfast_problem{code=~"alerts-failing|alerts-missing"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Holdfast's own messages may not reach you: {{ $labels.code }}"
          description: "holdfast status names the host. There: holdfast alerts test."

      # Every error that lasts, also one that a later version adds.
      - alert: HoldfastError
        expr: max by (job, code) (holdfast_problem{severity="error", code!~"two-leaders|configuration-refused"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Holdfast reports an error: {{ $labels.code }}"
          description: "holdfast status on any host says what it is, and what to do."
