package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.history.SimulatedHistory;
import dev.holdfast.agent.monitoring.problems.ProblemTracker;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.swarm.core.time.Timestamp;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Runs the real trackers, alert policies and event logs of the hosts "a", "b" and "c" on a virtual clock, and collects the
 * messages that reach their shared receiver. A new cluster has been healthy for over two minutes.
 */
final class SimulatedCluster {
    private static final String RECEIVER = "alerts.url";
    private static final List<String> HOSTS = List.of("a", "b", "c");
    private static final int TICK_SECONDS = 5;
    private static final int WARM_UP_SECONDS = 130;
    private static final int RECOVERY_SECONDS = 400;

    private final Map<String, SimulatedHistory> histories = new HashMap<>();
    private final Map<String, AlertPolicy> policies = new HashMap<>();
    private final Map<String, ProblemTracker> trackers = new HashMap<>();
    private final Map<List<String>, Instant> lastAnswers = new HashMap<>();
    private final Set<String> hostsWithFailedDelivery = new HashSet<>();
    private final List<AlertMessage> messages = new ArrayList<>();
    private Timestamp now = new Timestamp(0, Instant.parse("2026-03-02T10:00:00Z"));
    private List<Fault> faults = List.of();

    /** Something that is wrong for the duration of one {@link #run}. */
    sealed interface Fault {}

    private enum HostState {
        POWERED_OFF,
        SUSPENDED,
        UNPLUGGED,
        ISOLATED_FROM_PEERS,
        ISOLATED_FROM_RECEIVER
    }

    private record HostFault(HostState state, List<String> hosts) implements Fault {}

    private record BlockedRequests(String from, String to) implements Fault {}

    private record Problem(FindingCode code, String subject, List<String> hosts, List<String> failsOn)
            implements Fault {}

    /** A finding that all hosts report as it is. */
    record Reported(Finding finding) implements Fault {}

    SimulatedCluster() {
        HOSTS.forEach(host -> histories.put(host, new SimulatedHistory(host, () -> now)));
        run(WARM_UP_SECONDS);
    }

    /** The agents do not run, and lose the state of their trackers and alert policies. */
    static Fault poweredOff(String... hosts) {
        return new HostFault(HostState.POWERED_OFF, List.of(hosts));
    }

    /** The agents do not run, but keep their state. */
    static Fault suspended(String... hosts) {
        return new HostFault(HostState.SUSPENDED, List.of(hosts));
    }

    /** The agents run, but reach neither their peers nor the receiver. */
    static Fault unplugged(String... hosts) {
        return new HostFault(HostState.UNPLUGGED, List.of(hosts));
    }

    static Fault isolatedFromPeers(String... hosts) {
        return new HostFault(HostState.ISOLATED_FROM_PEERS, List.of(hosts));
    }

    static Fault isolatedFromReceiver(String... hosts) {
        return new HostFault(HostState.ISOLATED_FROM_RECEIVER, List.of(hosts));
    }

    /** Requests fail in one direction only. */
    static Fault cannotReach(String from, String to) {
        return new BlockedRequests(from, to);
    }

    /** All hosts report a finding that has no values. */
    static Fault problem(FindingCode code, String subject, String... failsOn) {
        return new Problem(code, subject, HOSTS, List.of(failsOn));
    }

    static Fault problemOn(String host, FindingCode code, String subject) {
        return new Problem(code, subject, List.of(host), List.of());
    }

    SimulatedHistory history(String host) {
        return histories.get(host);
    }

    /** Advances the clock while exactly the given faults are present. */
    void run(int seconds, Fault... activeFaults) {
        faults = List.of(activeFaults);
        for (int elapsed = 0; elapsed < seconds; elapsed += TICK_SECONDS) {
            now = now.plus(Duration.ofSeconds(TICK_SECONDS));
            HOSTS.forEach(this::tick);
        }
    }

    /** Runs without faults until everything has settled, and returns all messages delivered since the start. */
    List<AlertMessage> recover() {
        run(RECOVERY_SECONDS);
        return messages;
    }

    List<AlertMessage> messages() {
        return messages;
    }

    private void tick(String host) {
        if (isIn(host, HostState.POWERED_OFF)) {
            policies.remove(host);
            trackers.remove(host);
            lastAnswers.keySet().removeIf(pair -> pair.getFirst().equals(host));
        } else if (!isIn(host, HostState.SUSPENDED)) {
            sendIfDue(host, pollCluster(host));
        }
    }

    private Problems pollCluster(String host) {
        List<String> peers = HOSTS.stream().filter(peer -> !peer.equals(host)).toList();
        List<ClusterReport.Agent> agents =
                new ArrayList<>(List.of(ClusterReport.Agent.local(Optional.of(report(host)))));
        for (String peer : peers) {
            if (isConnected(host) && isConnected(peer) && !faults.contains(cannotReach(host, peer))) {
                history(host).syncWith(history(peer));
                lastAnswers.put(List.of(host, peer), now.wall());
                agents.add(ClusterReport.Agent.responding(Optional.of(peer), report(peer), /* clockSkewSeconds= */ 0));
            } else {
                var silent = ClusterReport.Agent.unreachable(Optional.of(peer), Optional.of(peer), "no answer");
                agents.add(Optional.ofNullable(lastAnswers.get(List.of(host, peer)))
                        .map(silent::withLastAnswer)
                        .orElse(silent));
            }
        }
        Problems problems = trackers.computeIfAbsent(host, _ -> new ProblemTracker())
                .update(ClusterReport.of(agents, now.wall()), history(host).openAlerts(), now);
        history(host).recordTransitions(problems);
        return problems;
    }

    /** Does the work of {@link Notifier}, without I/O. */
    private void sendIfDue(String host, Problems problems) {
        AlertPolicy policy =
                policies.computeIfAbsent(host, _ -> new AlertPolicy(RECEIVER, () -> new InetSocketAddress(9651), now));
        Optional<AlertPolicy.Draft> draft =
                policy.evaluate(problems, history(host).alertHistory(RECEIVER), now);
        boolean receiverUnreachable = isIn(host, HostState.UNPLUGGED, HostState.ISOLATED_FROM_RECEIVER);
        if (receiverUnreachable && policy.needsProbe()) {
            policy.onFailure(now);
        } else if (receiverUnreachable
                && draft.flatMap(AlertPolicy.Draft::message).isPresent()) {
            policy.onFailure(now);
            hostsWithFailedDelivery.add(host);
        } else if (draft.isPresent()) {
            hostsWithFailedDelivery.remove(host);
            draft.get().message().ifPresent(messages::add);
            policy.onDelivered(draft.get());
            history(host).recordDelivery(RECEIVER, draft.get().receipt());
        }
    }

    private boolean isConnected(String host) {
        return !isIn(
                host, HostState.POWERED_OFF, HostState.SUSPENDED, HostState.UNPLUGGED, HostState.ISOLATED_FROM_PEERS);
    }

    private boolean isIn(String host, HostState... anyOf) {
        return faults.stream()
                .anyMatch(fault -> fault instanceof HostFault(HostState state, List<String> hosts)
                        && hosts.contains(host)
                        && List.of(anyOf).contains(state));
    }

    private List<Finding> findings(String host) {
        List<Finding> findings = new ArrayList<>();
        for (Fault fault : faults) {
            if (fault instanceof Problem(FindingCode code, String subject, List<String> hosts, List<String> failsOn)
                    && hosts.contains(host)) {
                findings.add(Finding.of(code, subject)
                        .withOutage(code == FindingCode.DATA_HOST_UNAVAILABLE)
                        .asLocal(host)
                        .failingOn(failsOn));
            } else if (fault instanceof Reported(Finding finding)) {
                findings.add(finding.asLocal(host));
            }
        }
        return findings;
    }

    private HostReport report(String host) {
        Map<String, String> failing = hostsWithFailedDelivery.contains(host) ? Map.of(RECEIVER, "down") : Map.of();
        AlertStatus alerts = new AlertStatus(List.of(RECEIVER), /* delivered= */ 0, /* failed= */ 0, failing);
        List<PeersStatus.Peer> blocked = HOSTS.stream()
                .filter(peer -> faults.contains(cannotReach(host, peer)))
                .map(peer -> Reports.disconnectedPeer(peer, peer, /* heardSecondsAgo= */ 60, "no answer"))
                .toList();
        return Reports.read(
                Reports.withHostDefaults(JsonCodec.toTree(Map.of(
                        "node",
                        host,
                        "peers",
                        Map.of("enabled", true, "agents", blocked),
                        "problems",
                        findings(host),
                        "alerts",
                        alerts))),
                HostReport.class);
    }
}
