# Alerts for Holdfast. All agents of one job count as neighbours: agents of other networks belong into another job.
groups:
  - name: holdfast
    rules:
      # Every cause that is worth a message. The agents have left out its effects, and planned work.
      - alert: HoldfastError
        expr: max by (job, code) (holdfast_problem{severity="error"}) > 0
        for: 2m # outlasts the effects that linger after their cause
        labels:
          severity: critical
        annotations:
          summary: "Holdfast reports an error: {{ $labels.code }}"
          description: "holdfast status on any host says what it is, and what to do."

      - alert: HoldfastWarning
        expr: max by (job, code) (holdfast_problem{severity="warning"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Holdfast reports a warning: {{ $labels.code }}"
          description: "holdfast status on any host says what it is, and what to do."

      # Agents with a token report on each other. The rules with "unless" stand in while no such agent answers.
      - record: holdfast:agents_reporting
        expr: count by (job) (holdfast_peers_configured > 1)

      - alert: HoldfastAgentDown
        expr: count by (job) (up{job="holdfast"} == 0) unless on (job) holdfast:agents_reporting
        for: 5m # outlasts a reboot
        labels:
          severity: critical
        annotations:
          summary: "Agents that can't be asked: {{ $value }}"
          description: "Their hosts are down or cut off, or they have ended: systemctl status holdfast, sudo journalctl -u holdfast."

      - alert: HoldfastNotScraped
        expr: max by (job) (holdfast_peers_connected) + 1 > sum by (job) (up{job="holdfast"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "An agent runs that Prometheus does not reach"
          description: "Its own problems raise no alert. List all hosts as targets, and open port 9651."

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
          unless on (job) holdfast:agents_reporting
        # A lost host keeps its last state until a scrape of it has failed: by default up to 1m and a timeout of 10s.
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
          unless on (job) holdfast:agents_reporting
        # After a hand-over, the new MASTER may be scraped a minute later than the old one.
        for: 75s
        labels:
          severity: critical
        annotations:
          summary: "Nobody is MASTER of virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "Its addresses are nowhere. holdfast status on any of the hosts tells what keeps them in FAULT."

      - alert: HoldfastFlapping
        # In a rolling reboot or update, a host takes over twice at most.
        expr: >-
          sum by (job, vrrp_instance) (increase(holdfast_vrrp_transitions_total{to="MASTER"}[10m])) > 4.5
          and max by (job, vrrp_instance) (increase(holdfast_vrrp_transitions_total{to="MASTER"}[10m])) > 2.5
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
          unless on (job) holdfast:agents_reporting
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "One host alone is left for virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "The next failure takes its addresses away."

      - alert: HoldfastTrackerDown
        # A host in FAULT is in maintenance, or has a finding that names the tracker.
        # A tracker with reverse = true is down on a healthy day, so exclude it: holdfast_tracker_up{name!="NAME"}.
        expr: holdfast_tracker_up == 0 unless on (job, instance) holdfast_vrrp_state == 3
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.name }} is down on {{ $labels.instance }}"
          description: "holdfast status there tells its last result."

      - alert: HoldfastForced
        expr: sum by (job, instance, result) (increase(holdfast_swarm_force_total[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} re-formed the Swarm by force ({{ $labels.result }})"
          description: "See its journal, and whether all managers are back: sudo docker node ls."
