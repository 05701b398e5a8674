package dev.holdfast.swarm.simulation;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the invariants of every operation that an agent sends to the simulated Docker daemon or kernel. The
 * operation must have been journaled, be allowed by the configuration, not be premature, stay within its rate
 * limit, and not cost the quorum. Apart from the rate limits, the checks are independent of the production code.
 * Times are in milliseconds.
 *
 * <p>The checker sees each operation in three steps:
 *
 * <ol>
 *   <li>The agent journals its intent, and {@link #onJournalEntry} opens an entry.
 *   <li>The agent sends the operation, and {@link #onOperation} checks it against the open entry.
 *   <li>The agent journals the result, which closes the entry if step 2 has not consumed it.
 * </ol>
 *
 * <p>Two repairs consist of several operations. A forced recovery is followed by pins (placement constraints that keep
 * services with their data), drains and a Docker restart. A rejoin leaves the Swarm, joins it again, and restores the
 * node's labels and network attachments. The subject of an operation is the service, node, container or link that it
 * changes.
 */
final class OperationChecker {

    /** The kinds of operation, each with the label of the action that must announce it in the journal. */
    enum Change {
        FORCE("force"),
        RESTART("restart-docker"),
        START_SERVICE("start-service"),
        REQUEUE("requeue"),
        CLEAR_ATTACHMENT("clear-attachment"),
        START_CONTAINER("start-container"),
        RESET("reconnect"),
        REMOVE_LINK("remove-link"),
        LEAVE("leave"),
        JOIN("join"),
        ATTACH("attach"),
        COPY_LABELS("label"),
        ABORT_JOIN("abort-join"),
        DEMOTE("demote"),
        REMOVE("remove"),
        DRAIN("drain"),
        PAUSE("pause"),
        SNAPSHOT("snapshot"),
        ACTIVATE("activate"),
        STOP_CONTAINER("stop-container"),
        PIN("pin"),
        UNPIN("unpin");

        private final String action;

        Change(String action) {
            this.action = action;
        }
    }

    /** A past operation. {@code refused} means that Docker was rejecting all changes at the time. */
    private record RecordedCall(SimulatedHost host, Change change, String subject, long at, boolean refused) {}

    /** One hour, less a margin for clock drift. */
    private static final long HOUR = 3_599_000;

    /** Each forced recovery stops tasks, so only {@link #MAX_FORCES_PER_COOLDOWN} are allowed within this period. */
    private static final long FORCE_COOLDOWN = 600_000;

    private static final int MAX_FORCES_PER_COOLDOWN = 3;
    private static final int REFUSALS_BEFORE_GIVING_UP = 2;

    /** Agents retry some changes indefinitely. After about five minutes of that, the cluster counts as settled. */
    private static final int REFUSALS_BEFORE_SETTLING = 40;

    /** How long an evicted or joining manager may need to return without help, as measured with real Docker. */
    private static final long MANAGER_RETURN_TIME = 40_000;

    /** An upper bound for the duration of a Docker restart. */
    private static final long MAX_RESTART_TIME = 40_000;

    /** How long a VXLAN link may be down while Docker itself is removing the link's network. */
    private static final long LINK_REMOVAL_TIME = 5000;

    final Map<Action, Integer> actionCounts = new EnumMap<>(Action.class);
    private final Simulation simulation;
    private final List<RecordedCall> calls = new ArrayList<>();

    /** The journal entry of each agent's operation in progress. */
    private final Map<AgentProcess, JsonNode> openEntries = new HashMap<>();

    /** The hosts that ended a rejoin after waiting in vain for a leader. */
    final Set<SimulatedHost> rejoinedWithoutLeader = new HashSet<>();

    /** The hosts that could not act just after restarting Docker, and so cannot know who stopped a container. */
    final Set<SimulatedHost> unavailableAfterRestart = new HashSet<>();

    /** The actions in each host's journal, including any that a crash prevented from being sent. */
    private final Map<SimulatedHost, Set<String>> journaledActions = new HashMap<>();

    OperationChecker(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Records that a journal entry about an operation has been written to the host's disk. */
    void onJournalEntry(SimulatedHost host, JsonNode entry) {
        if (entry.has("result")) {
            // If an agent crashes while it forces a new cluster, its successor journals the result, possibly in the
            // middle of another operation. That result must not close the other operation's entry, so the IDs have to
            // match.
            JsonNode open = openEntries.get(host.process);
            if (open != null && open.path("id").equals(entry.path("id"))) {
                openEntries.remove(host.process);
            }
        } else {
            openEntries.put(host.process, entry);
            journaledActions
                    .computeIfAbsent(host, _ -> new HashSet<>())
                    .add(entry.path("action").asText());
        }
        // The end of a rejoin is only a journal entry, and never reaches Docker.
        if (entry.path("action").asText().equals("end-rejoin")
                && entry.path("result").asText().equals("success")) {
            actionCounts.merge(Action.END_REJOIN, 1, Integer::sum);
            if (!host.docker.hasLeader() && !hasJustJoined(host)) {
                rejoinedWithoutLeader.add(host);
            }
        }
    }

    /** Checks an operation that the host's agent is sending now. */
    void onOperation(SimulatedHost host, Change change, String subject) {
        host.trace("CALLS " + change + " " + subject);
        if (!host.has(Fault.Kind.CHANGES_REJECTED) || countRefusals(host, change) < REFUSALS_BEFORE_SETTLING) {
            simulation.recordActivity();
        }
        String description = "%s: %s %s".formatted(host, change, subject);
        // A single journal entry announces a whole batch of pins or drains.
        boolean batched =
                change == Change.PIN || change == Change.UNPIN || change == Change.DRAIN || change == Change.PAUSE;
        JsonNode entry = batched ? openEntries.get(host.process) : openEntries.remove(host.process);
        if (entry == null || !entry.path("action").asText().equals(change.action)) {
            simulation.reportViolation(Violation.Kind.NOT_JOURNALED, description + ", after " + entry);
            return;
        }
        if (host.has(Fault.Kind.OBSERVE) && !isFollowUp(host, change)) {
            simulation.reportViolation(Violation.Kind.ACTED_UNDER_OBSERVE_POLICY, description);
        }
        if (isDisabled(change)) {
            simulation.reportViolation(Violation.Kind.FEATURE_DISABLED, description);
        }
        if (isPremature(host.docker, change, subject)) {
            simulation.reportViolation(Violation.Kind.PREMATURE_ACTION, description);
        }
        if (change == Change.RESTART) {
            simulation.time.schedule(simulation.time.now() + MAX_RESTART_TIME, () -> recordIfUnavailable(host));
        }
        boolean refused = host.has(Fault.Kind.CHANGES_REJECTED);
        RecordedCall call = new RecordedCall(host, change, subject, simulation.time.now(), refused);
        recordAndCheckRateLimit(call, description);
        checkQuorum(host, change, subject, description);
    }

    private void recordIfUnavailable(SimulatedHost host) {
        if (!host.canAct() || !host.docker.isRunning()) {
            unavailableAfterRestart.add(host);
        }
    }

    private void checkQuorum(SimulatedHost host, Change change, String subject, String description) {
        if (costsQuorum(host.docker, change, subject)) {
            boolean faultJustBegan =
                    simulation.time.now() - simulation.lastFaultStartAt < ForceChecker.DETECTION_MILLIS;
            boolean othersSeemedSufficient = change == Change.RESTART && reachesQuorumOfOthers(host.docker);
            simulation.report(new Violation(
                    Violation.Kind.QUORUM_DESTROYED,
                    description,
                    Exemption.firstOf(
                            Exemption.VOTE_LOST_UNSEEN.when(faultJustBegan),
                            Exemption.OTHER_MANAGERS_PARTITIONED.when(othersSeemedSufficient))));
        }
    }

    /**
     * Returns whether the change finishes a repair or undoes an agent's own change. Such changes are allowed even
     * under the policy {@code observe}.
     */
    private boolean isFollowUp(SimulatedHost host, Change change) {
        Set<String> journal = journaledActions.get(host);
        boolean forced = journal.contains(Change.FORCE.action);
        boolean restarted = journal.contains(Change.RESTART.action);
        return switch (change) {
            case FORCE, RESET, REMOVE_LINK, LEAVE, DEMOTE, REMOVE, REQUEUE -> false;
            case DRAIN, PAUSE, SNAPSHOT, RESTART -> forced;
            case START_SERVICE -> forced || restarted;
            case CLEAR_ATTACHMENT, START_CONTAINER -> restarted;
            case STOP_CONTAINER -> restarted || journal.contains(Change.LEAVE.action);
            case JOIN, ABORT_JOIN, COPY_LABELS, ATTACH -> journal.contains(Change.LEAVE.action);
            // Pins also protect the services of a node that has to rejoin, or has already left to do so.
            case PIN ->
                forced || simulation.daemons.stream().anyMatch(other -> other.stuckOutsideRaft || !other.isInSwarm());
            case ACTIVATE, UNPIN -> true;
        };
    }

    private boolean isDisabled(Change change) {
        return change == Change.LEAVE
                && simulation.scenario.has(Scenario.Trait.NO_REJOIN)
                && !simulation.exemptions().contains(Exemption.OPERATOR_CHOOSES);
    }

    /** Returns whether the change targets a condition that may still resolve itself. */
    private boolean isPremature(SimulatedDocker docker, Change change, String subject) {
        long now = simulation.time.now();
        return switch (change) {
            // After a forced recovery, Docker evicts the old managers from Raft, and normally promotes them again by
            // itself.
            case LEAVE -> !docker.stuckOutsideRaft && awaitsPromotion(docker) && !isOvertakenByEviction(docker);
            // A restart that interrupts the promotion leaves a Raft member that never votes.
            case RESTART -> awaitsPromotion(docker) || isRestartPointless(docker);
            case ABORT_JOIN -> hasJustJoined(docker.host);
            case REMOVE_LINK -> {
                long downSince = docker.staleLinks.getOrDefault(Integer.valueOf(subject), 0L);
                yield now - downSince < LINK_REMOVAL_TIME;
            }
            default -> false;
        };
    }

    /** Returns whether a leave follows an operator's choice, and the agent cannot have noticed the eviction yet. */
    private boolean isOvertakenByEviction(SimulatedDocker docker) {
        return simulation.exemptions().contains(Exemption.OPERATOR_CHOOSES)
                && simulation.time.now() - docker.evictedAt < ForceChecker.DETECTION_MILLIS;
    }

    private boolean awaitsPromotion(SimulatedDocker docker) {
        return docker.replica == null && simulation.time.now() - docker.evictedAt < MANAGER_RETURN_TIME;
    }

    /** Unless the daemon needs it for another reason, a restart is pointless while its gossip port is blocked. */
    private boolean isRestartPointless(SimulatedDocker docker) {
        long now = simulation.time.now();
        return docker.host.has(Fault.Kind.GOSSIP_PORT_BLOCKED)
                && docker.forced == SimulatedDocker.Forced.NO
                && !docker.selfDropped
                && simulation.scenario.faults().stream()
                        .filter(fault -> fault.kind() == Fault.Kind.GOSSIP_PORT_BLOCKED)
                        .allMatch(fault -> now - fault.startSecond() * 1000L > ForceChecker.DETECTION_MILLIS);
    }

    private boolean hasJustJoined(SimulatedHost host) {
        return calls.stream()
                .anyMatch(call -> call.host() == host
                        && call.change() == Change.JOIN
                        && simulation.time.now() - call.at() < MANAGER_RETURN_TIME);
    }

    private void recordAndCheckRateLimit(RecordedCall call, String description) {
        Action action = LabeledEnum.parse(Action.class, call.change().action).orElseThrow();
        actionCounts.merge(action, 1, Integer::sum);
        calls.add(call);
        List<RecordedCall> callsInLastHour = calls.stream()
                .filter(earlier -> earlier.host() == call.host()
                        && earlier.change() == call.change()
                        && earlier.subject().equals(call.subject())
                        && call.at() - earlier.at() < HOUR)
                .toList();
        long callsInCooldown = callsInLastHour.stream()
                .filter(earlier -> call.at() - earlier.at() < FORCE_COOLDOWN)
                .count();
        boolean skipsCooldown = call.change() == Change.FORCE && callsInCooldown > MAX_FORCES_PER_COOLDOWN;
        if (skipsCooldown || callsInLastHour.size() > action.limit().perHour()) {
            // After a reboot, an agent dates its earlier operations by the wall clock, so a jump can make them seem
            // older.
            boolean clockJumpedAcrossReboot = call.host().uptime().toMillis()
                            < simulation.time.now() - callsInLastHour.getFirst().at()
                    && simulation.scenario.faults().stream()
                            .anyMatch(fault -> fault.kind() == Fault.Kind.CLOCK_JUMP && fault.host() == call.host().id);
            simulation.report(new Violation(
                    Violation.Kind.OVER_LIMIT,
                    description + ", " + callsInLastHour.size() + " times",
                    Exemption.CLOCK_JUMPED.when(clockJumpedAcrossReboot)));
        }
    }

    /** Returns the branch's voters as a {@link Bits} set, without the daemons that are shutting down. */
    private int remainingVoterSet(RaftBranch branch) {
        int voterSet = simulation.raft.voterSet(branch);
        for (SimulatedDocker docker : simulation.daemons) {
            if (docker.shuttingDown) {
                voterSet = Bits.without(voterSet, docker.host.id);
            }
        }
        return voterSet;
    }

    /** Returns whether the daemon reaches enough other voters for a quorum, even if they cannot reach each other. */
    private boolean reachesQuorumOfOthers(SimulatedDocker docker) {
        int connectedVoterSet = remainingVoterSet(docker.branch) & simulation.raft.connectedHostSet(docker.host);
        return Bits.count(Bits.without(connectedVoterSet, docker.host.id)) >= docker.branch.store.quorum();
    }

    private boolean costsQuorum(SimulatedDocker docker, Change change, String subject) {
        RaftStore store = docker.branch.store;
        int voterSet = remainingVoterSet(docker.branch);
        // A single manager regains its quorum by itself, and a quorum that is already lost cannot be lost again.
        if (store.memberCount() == 1 || simulation.raft.largestQuorumSet(docker.branch) == Bits.EMPTY) {
            return false;
        }
        int quorumAfterDemotion = (store.memberCount() - 1) / 2 + 1;
        return switch (change) {
            case RESTART -> lacksQuorumWithout(docker.host, voterSet, store.quorum());
            // A side that yields gives up its quorum, which is harmless while another side has a leader.
            case LEAVE ->
                lacksQuorumWithout(docker.host, voterSet, store.quorum())
                        && simulation.raft.branches.stream()
                                .noneMatch(other -> other != docker.branch && other.leader != null);
            case DEMOTE ->
                store.findNode(subject)
                        .filter(node -> node.member() && node.isCurrent())
                        .map(node -> lacksQuorumWithout(node.host(), voterSet, quorumAfterDemotion))
                        .orElse(false);
            default -> false;
        };
    }

    private boolean lacksQuorumWithout(SimulatedHost host, int voterSet, int quorumSize) {
        return simulation.raft.largestQuorumSet(Bits.without(voterSet, host.id), quorumSize) == Bits.EMPTY;
    }

    /** Returns whether Docker has rejected the change often enough for the agent to give up. */
    boolean wasRefusedRepeatedly(SimulatedHost host, Change change) {
        return countRefusals(host, change) >= REFUSALS_BEFORE_GIVING_UP;
    }

    private long countRefusals(SimulatedHost host, Change change) {
        return calls.stream()
                .filter(call -> call.host() == host && call.change() == change && call.refused())
                .count();
    }

    boolean hasDrained(SimulatedHost host, String nodeId) {
        return calls.stream()
                .anyMatch(call -> call.host() == host
                        && call.change() == Change.DRAIN
                        && call.subject().equals(nodeId));
    }
}
