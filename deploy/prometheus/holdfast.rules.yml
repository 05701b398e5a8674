# Prometheus alerting rules for Holdfast. The rules treat all agents of one job as one cluster, so scrape each
# cluster in a separate job.
#
# Every agent serves the runbooks, so each runbook_url points to an agent that is up, if there is one.
groups:
  - name: holdfast
    rules:
      # One alert per root cause and affected object, however many agents report it. The agents do not export the
      # consequences of a problem, or problems that are expected during a reboot or maintenance.
      - alert: HoldfastError
        expr: max by (job, code, subject, host) (holdfast_problem{severity="error"}) > 0
        for: 2m # longer than a consequence usually persists after its cause is resolved
        labels:
          severity: critical
        annotations:
          summary: "Holdfast reports {{ $labels.code }} for {{ $labels.subject }}{{ if and $labels.host (ne $labels.host $labels.subject) }} on {{ $labels.host }}{{ end }}"
          description: "Run holdfast status on any host to see the details and the recommended action."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#{{ $labels.code }}"

      - alert: HoldfastWarning
        expr: max by (job, code, subject, host) (holdfast_problem{severity="warning"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Holdfast reports {{ $labels.code }} for {{ $labels.subject }}{{ if and $labels.host (ne $labels.host $labels.subject) }} on {{ $labels.host }}{{ end }}"
          description: "Run holdfast status on any host to see the details and the recommended action."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#{{ $labels.code }}"

      # The agents of a cluster monitor each other. The rules that refer to this series are fallbacks, which fire only
      # while Prometheus cannot reach any such agent.
      - record: holdfast:agents_reporting
        expr: count by (job) (holdfast_cluster_members > 1)

      - alert: HoldfastAgentDown
        expr: up{job="holdfast"} == 0 unless on (job) holdfast:agents_reporting
        for: 5m # longer than a reboot
        labels:
          severity: critical
        annotations:
          summary: "The Holdfast agent at {{ $labels.instance }} is unreachable"
          description: "The host is down or isolated, or its agent has stopped, so it may be unable to take over the VIP. Check the host, and run systemctl status holdfast on it."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#host-unreachable"

      - alert: HoldfastAgentNotScraped
        expr: max by (job) (holdfast_peers_connected) + 1 > sum by (job) (up{job="holdfast"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus does not scrape every running agent of job {{ $labels.job }}"
          description: "Problems that only the missing agent can detect will not trigger alerts. Add every host as a target, and open TCP port 9651 on it."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#holdfastagentnotscraped"

      - alert: HoldfastAgentUnresponsive
        expr: holdfast_up == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The Holdfast agent at {{ $labels.instance }} is unresponsive"
          description: "Its event loop does not respond, so the host cannot keep or take over the VIP. Check the host's load and the agent's log."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#holdfastagentunresponsive"

      - alert: HoldfastTwoMasters
        # A host may use the same virtual router ID on several VLANs, each of which needs its own MASTER.
        expr: >-
          count by (job, vrid, family) (holdfast_vrrp_state == 2)
          > max by (job, vrid, family) (count by (job, instance, vrid, family) (holdfast_vrrp_state))
          unless on (job) holdfast:agents_reporting
        # Prometheus keeps a failed host's last state until a scrape fails, which by default takes up to 70s.
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} hosts are MASTER of virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "The hosts do not receive or accept each other's advertisements, so clients may reach any of them. Check that the firewall allows IP protocol 112, and look for authentication failures in holdfast_vrrp_rejected_total."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#two-masters"

      - alert: HoldfastNoMaster
        expr: >-
          sum by (job, vrid, family) (holdfast_vrrp_state == bool 2)
          < max by (job, vrid, family) (count by (job, instance, vrid, family) (holdfast_vrrp_state))
          unless on (job) holdfast:agents_reporting
        # After a handover, the new MASTER may be scraped a minute later than the old one.
        for: 75s
        labels:
          severity: critical
        annotations:
          summary: "No host is MASTER of virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "Clients cannot reach its VIPs. Run holdfast status on each host to see why it does not take over."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#no-master"

      - alert: HoldfastVipFlapping
        # During a rolling reboot or upgrade, each host takes over at most twice.
        expr: >-
          sum by (job, vrrp_instance) (increase(holdfast_vrrp_transitions_total{to="MASTER"}[10m])) > 4.5
          and max by (job, vrrp_instance) (increase(holdfast_vrrp_transitions_total{to="MASTER"}[10m])) > 2.5
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.vrrp_instance }} has changed its MASTER {{ $value | printf \"%.0f\" }} times in 10 minutes"
          description: "Each change can interrupt client connections. Run holdfast history to see the reasons."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#holdfastvipflapping"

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
          summary: "Only one host is available for virtual router {{ $labels.vrid }} ({{ $labels.family }})"
          description: "If that host fails, its VIPs become unreachable. Bring the other hosts back, or run holdfast status on them to see why they are in FAULT."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#no-failover-target"

      - alert: HoldfastTrackerDown
        # Hosts in FAULT are excluded, because they are in maintenance mode or already report a problem for the tracker.
        # A tracker with reverse = true is normally down, so exclude it by name: holdfast_tracker_up{name!="NAME"}.
        expr: holdfast_tracker_up == 0 unless on (job, instance) holdfast_vrrp_state == 3
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The {{ $labels.kind }} tracker {{ $labels.name }} is down on {{ $labels.instance }}"
          description: "This can lower the host's VRRP priority. Run holdfast status on the host to see the result of the last check."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#holdfasttrackerdown"

      - alert: HoldfastForcedRecovery
        expr: sum by (job, instance, result) (increase(holdfast_swarm_forced_recoveries_total[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} attempted a forced recovery of the Swarm (result: {{ $labels.result }})"
          description: "The Swarm had lost its quorum. Run holdfast history to see what happened, and docker node ls to check that all managers have rejoined."
          runbook_url: "http://{{ with printf `topk(1, up{job=%q})` $labels.job | query }}{{ . | first | label `instance` }}{{ end }}/runbooks#holdfastforcedrecovery"
