package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * The safety checks that every action must pass, whichever {@link Rule} proposes it. The gate either returns the
 * proposal, or a plan that explains why the action must wait or is refused.
 *
 * <p>The gate is a pure function of the {@link World}. It runs in every reconciliation round, and again in the
 * executor's <em>final check</em>: after the action has been journaled and announced to the other agents, and
 * right before it is executed.
 *
 * @param checks the checks to apply; an action runs only after {@link #ALL} of them
 * @param ruleEvaluator obtains a rule's proposal; tests replace it to disable a rule or a condition
 */
public record Gate(List<Check> checks, BiFunction<Rule, World, Plan> ruleEvaluator) {

    public static final Gate ALL = new Gate(List.of(Check.values()));

    /** The maximum age of a query result in the final check: longer than a probe, shorter than an election. */
    public static final Duration FINAL_CHECK_MAX_AGE = Duration.ofSeconds(6);

    /** SwarmKit makes an evicted manager join Raft again after 32 s. The rest is time for the join itself. */
    private static final Duration RAFT_JOIN_TIME = Duration.ofMinutes(1);

    /** The checks that must pass before peers are asked for consent. The omitted checks cause only short delays. */
    private static final Gate BEFORE_CONSENT =
            new Gate(List.copyOf(EnumSet.complementOf(EnumSet.of(Check.FRESH, Check.TURN, Check.CONSENT))));

    public Gate(List<Check> checks) {
        this(checks, Rule::decide);
    }

    /** The checks, in the order in which they are applied. */
    public enum Check {
        /** The rule has proposed the action throughout its grace period. */
        GRACE,
        /** Neither the configuration nor the size of the Swarm disables the action. */
        SWITCH,
        /** The action is within its rate limit and is not backing off. */
        LIMIT,
        /** The journal is writable, so that the action is counted and can be resumed after a crash. */
        JOURNAL,
        /** All query results are recent, and newer than the last action. */
        FRESH,
        /** The Swarm keeps its quorum. */
        QUORUM,
        /** No service is separated from its data. */
        DATA,
        /** No other host is executing a cluster-wide action. */
        TURN,
        /**
         * The policy allows the action. This is checked late, so that {@link Plan.WouldAct} is reported only for an
         * action that is otherwise safe.
         */
        POLICY,
        /** The peers whose cooperation the action needs have agreed. */
        CONSENT
    }

    /** Evaluates the rule and, if it proposes an action, applies the checks to that action. */
    public Plan decide(Rule rule, World world) {
        Plan proposal = ruleEvaluator.apply(rule, world);
        return proposal instanceof Plan.Act act ? admit(act, rule, world) : proposal;
    }

    /**
     * Returns the proposal if all checks pass, otherwise the objection of the first check that fails. If the action
     * only requires that services are first pinned to the nodes with their data, returns the action that pins them.
     */
    public Plan admit(Plan.Act proposal, Rule rule, World world) {
        Plan admitted = proposal;
        for (Check check : checks) {
            Optional<Plan> objection = findObjection(check, proposal, rule, world);
            if (objection.isEmpty()) {
                continue;
            }
            if (objection.get() instanceof Plan.Act pin) {
                // The remaining checks still apply to the proposal, so nothing is pinned for an action that is blocked.
                Optional<Plan> pinRateLimited = world.history().checkRateLimit(pin.operation(), world.now());
                admitted = pinRateLimited.orElse(pin);
            } else {
                return objection.get();
            }
        }
        return admitted;
    }

    /** Applies one check. Like each {@code check} method, returns the plan to follow instead, or empty on a pass. */
    private static Optional<Plan> findObjection(Check check, Plan.Act proposal, Rule rule, World world) {
        boolean byOperator = proposal.reason() == Reason.OPERATOR_REQUEST;
        return switch (check) {
            case GRACE -> checkGracePeriod(proposal, rule, world);
            case SWITCH -> checkEnabled(proposal, world);
            case LIMIT ->
                byOperator ? Optional.empty() : world.history().checkRateLimit(proposal.operation(), world.now());
            case JOURNAL -> checkJournal(world);
            case FRESH -> checkFreshness(proposal, rule, world);
            case QUORUM -> checkQuorum(proposal, world);
            case DATA -> DataSafety.checkAction(proposal, world);
            case TURN -> byOperator ? Optional.empty() : checkTurn(proposal, world);
            case POLICY -> checkPolicy(proposal, world);
            case CONSENT -> checkConsent(proposal, rule, world);
        };
    }

    /** Returns the queries that the rule and the checks need in order to decide on the proposal. */
    public static List<PollRequest> pollRequests(Plan.Act proposal, Rule rule, World world) {
        List<PollRequest> requests = new ArrayList<>(rule.pollRequests(world));
        requests.addAll(DataSafety.pollRequests(originalProposal(proposal, rule, world), world));
        if (isFinalCheck(proposal, world) && proposal.action().scope() == Action.Scope.CLUSTER) {
            for (Heartbeat peer : contenders(KnownPeers.PRESENCE_TIMEOUT, world)) {
                requests.add(new PollRequest(new Query.GetPeerReport(peer.agent()), FINAL_CHECK_MAX_AGE));
            }
        }
        // Asking for consent has side effects, such as a demotion, so it waits until the action is otherwise ready.
        Optional<Query.Consent> consentQuery = rule.consentQuery(proposal, world);
        if (consentQuery.isPresent() && isReadyForConsent(proposal, rule, world)) {
            requests.add(new PollRequest(consentQuery.get(), FINAL_CHECK_MAX_AGE));
        }
        if (proposal.action().scope() != Action.Scope.KERNEL) {
            requests.add(new PollRequest(new Query.PollDocker(), FINAL_CHECK_MAX_AGE));
        }
        return requests;
    }

    /** Returns the rule's own proposal if {@link #admit} has replaced it with a pin action. */
    private static Plan.Act originalProposal(Plan.Act proposal, Rule rule, World world) {
        if (proposal.action() == Action.PIN && rule.decide(world) instanceof Plan.Act original) {
            return original;
        }
        return proposal;
    }

    private static boolean isReadyForConsent(Plan.Act proposal, Rule rule, World world) {
        return world.docker().isFresh(world.now())
                && BEFORE_CONSENT.admit(proposal, rule, world).equals(proposal);
    }

    /**
     * Returns whether the rule proposes an action that is only waiting for another agent's approval (see
     * {@link Rule#awaitClearance}), or for pins that the other agent can add.
     */
    static boolean isReadyForClearance(Rule rule, World world) {
        return world.docker().isFresh(world.now()) && BEFORE_CONSENT.decide(rule, world) instanceof Plan.Act;
    }

    /** Returns the queries whose results are missing or too old to act on. */
    public static List<Query<?>> staleQueries(Plan.Act proposal, Rule rule, World world) {
        List<Query<?>> stale = new ArrayList<>();
        for (PollRequest request : pollRequests(proposal, rule, world)) {
            Duration maxAge = isFinalCheck(proposal, world)
                    ? FINAL_CHECK_MAX_AGE
                    : request.interval().plus(SwarmSnapshot.MAX_AGE);
            Optional<? extends Timed<?>> result = world.queryResults().get(request.query());
            if (result.isEmpty()
                    || !result.get().receivedAt().isFresh(maxAge, world.now())
                    || world.history().hasChangedSince(result.get().requestedAt())) {
                stale.add(request.query());
            }
        }
        return stale;
    }

    /** Returns whether the proposal is already journaled as running, which means that this is the final check. */
    private static boolean isFinalCheck(Plan.Act proposal, World world) {
        return world.history()
                .running(proposal.action())
                .filter(entry -> entry.act().isSameDecision(proposal))
                .isPresent();
    }

    private static Optional<Plan> checkGracePeriod(Plan.Act proposal, Rule rule, World world) {
        Timestamp until =
                world.transientState().pendingSince(proposal, world.now()).plus(rule.gracePeriod(proposal, world));
        if (world.now().isBefore(until)) {
            return Optional.of(new Plan.Wait(Reason.GRACE, proposal.explanation(), until));
        }
        return Optional.empty();
    }

    private static Optional<Plan> checkEnabled(Plan.Act proposal, World world) {
        // As under the observe policy, an operator's request still runs, and so do the remaining steps of a procedure.
        if (world.isSwarmTooLarge() && proposal.requiredPolicy() != RequiredPolicy.ANY) {
            return Optional.of(new Plan.Refuse(Reason.SWARM_TOO_LARGE));
        }
        boolean chosenByOperator =
                world.quarantine().decision().filter(Decision::isByOperator).isPresent();
        if (Set.of(Action.LEAVE, Action.JOIN, Action.ABORT_JOIN).contains(proposal.action())
                && world.config().heal().rejoin() == HealConfig.RejoinMode.OFF
                && !chosenByOperator) {
            return Optional.of(new Plan.Refuse(Reason.REJOIN_DISABLED, proposal.explanation()));
        }
        return Optional.empty();
    }

    private static Optional<Plan> checkJournal(World world) {
        Optional<StorageStatus> storage = world.result(new Query.CheckStorage());
        if (storage.isEmpty()) {
            return Optional.of(new Plan.Wait(Reason.STALE_EVIDENCE, "the journal has not been read yet", world.now()));
        }
        if (storage.get().state() == StorageStatus.State.UNUSABLE) {
            return Optional.of(
                    new Plan.Refuse(Reason.STATE_NOT_SAVED, storage.get().detail()));
        }
        return Optional.empty();
    }

    private static Optional<Plan> checkFreshness(Plan.Act proposal, Rule rule, World world) {
        if (staleQueries(proposal, rule, world).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Plan.Wait(Reason.STALE_EVIDENCE, world.now()));
    }

    private static Optional<Plan> checkPolicy(Plan.Act proposal, World world) {
        return proposal.requiredPolicy().isMetBy(world.policy())
                ? Optional.empty()
                : Optional.of(new Plan.WouldAct(proposal));
    }

    private static Optional<Plan> checkQuorum(Plan.Act proposal, World world) {
        return world.hasLeader() ? checkRemainingVotes(proposal, world) : checkQuorumWithoutLeader(proposal, world);
    }

    /**
     * Applies the quorum check while there is no leader. Forcing a new cluster and leaving the Swarm are allowed,
     * because they are meant for this situation and their rules check the quorum themselves.
     */
    private static Optional<Plan> checkQuorumWithoutLeader(Plan.Act proposal, World world) {
        boolean mayVote =
                (world.docker().is(SwarmState.ELECTING) || world.docker().is(SwarmState.NO_LEADER))
                        && !world.docker().isManagerStuck();
        boolean disruptsElection = mayVote && proposal.action() == Action.RESTART_DOCKER;
        if (disruptsElection || proposal.action().risks().contains(Action.Risk.CHANGES_MANAGERS)) {
            return Optional.of(new Plan.Refuse(Reason.NO_LEADER, proposal.explanation()));
        }
        return proposal.action() == Action.RESTART_DOCKER ? awaitRaftJoin(world) : Optional.empty();
    }

    /**
     * Delays a restart of Docker while this manager may be joining Raft. Docker reports an evicted manager as a worker
     * until it has joined again ({@code Node.superviseManager} in SwarmKit). A restart that interrupts the join leaves
     * a Raft member that cannot vote, and the sole manager of a recovered Swarm then loses its quorum.
     */
    private static Optional<Plan> awaitRaftJoin(World world) {
        boolean isEvicted = world.docker().is(SwarmState.WORKER)
                && world.persistentState().nodeRoles().wasManager();
        return world.docker()
                .lastPoll()
                .filter(poll -> isEvicted && !poll.wasUnchangedFor(RAFT_JOIN_TIME))
                .map(poll ->
                        new Plan.Wait(Reason.JOINING_RAFT, poll.unchangedSince().plus(RAFT_JOIN_TIME)));
    }

    /** Refuses a demotion, or an action that takes this manager offline, if the other votes are not a majority. */
    private static Optional<Plan> checkRemainingVotes(Plan.Act proposal, World world) {
        List<Manager> managers = world.managers();
        // A sole manager is exempt, because it could otherwise never restart, and it elects itself afterwards.
        boolean withdrawsOwnVote = proposal.action().risks().contains(Action.Risk.SUSPENDS_VOTE) && managers.size() > 1;
        Quorum remaining;
        if (proposal.action() == Action.DEMOTE) {
            remaining = Quorum.ofReachable(Manager.without(managers, proposal.subject()));
        } else if (withdrawsOwnVote && !leavesOutdatedSide(proposal, world)) {
            remaining = Quorum.of(managers, manager -> manager.isReachable() && keepsVoting(manager, proposal, world));
        } else {
            return Optional.empty();
        }
        if (remaining.hasMajority()) {
            return Optional.empty();
        }
        return Optional.of(new Plan.Refuse(
                Reason.WOULD_LOSE_QUORUM, "after " + proposal.action().label() + ": " + remaining.describe()));
    }

    private static boolean isYield(Plan.Act proposal, World world) {
        return proposal.action() == Action.LEAVE && world.quarantine().isYielding();
    }

    /** Returns whether the node is leaving a side of a split-brain that is being given up, together with its quorum. */
    private static boolean leavesOutdatedSide(Plan.Act proposal, World world) {
        return isYield(proposal, world)
                || (proposal.reason() == Reason.SPLIT_BRAIN_STALE
                        && world.config().heal().rejoin() == HealConfig.RejoinMode.FORCE);
    }

    /**
     * Returns whether the manager can be relied on to vote while this node is away. The leader notices failures
     * late, so the manager's own agent must confirm that it sees a leader.
     */
    private static boolean keepsVoting(Manager manager, Plan.Act proposal, World world) {
        if (world.isOwnNode(manager.id())) {
            return false;
        }
        Stream<Heartbeat> reports = world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream();
        if (isFinalCheck(proposal, world)) {
            // The final check accepts only reports that were just fetched.
            reports = reports.flatMap(cached -> fetchedReport(cached, world).stream());
        }
        return reports.anyMatch(report -> report.isFromNode(manager.id()) && report.seesLeader());
    }

    /** Returns the report that the final check has fetched from the same agent, if that agent has replied. */
    private static Optional<Heartbeat> fetchedReport(Heartbeat cached, World world) {
        return world.result(new Query.GetPeerReport(cached.agent())).flatMap(report -> report);
    }

    /**
     * Ensures that only one host runs a cluster-wide action at a time. Each host first announces its action and then
     * queries its peers, so at least one of two contenders sees the other. The host with the greater node ID backs off,
     * and the other retries at once. This is the one-bit mutual exclusion algorithm of Burns and Lynch.
     *
     * <p>A report that cannot be decoded may hide a contender. It blocks only the actions that begin a procedure, and
     * not the later steps; see {@link #checkReadable}.
     */
    private static Optional<Plan> checkTurn(Plan.Act proposal, World world) {
        // The actions of other hosts cannot harm a side that is being given up, and a delay invites changes to it.
        if (proposal.action().scope() != Action.Scope.CLUSTER || isYield(proposal, world)) {
            return Optional.empty();
        }
        return contenders(SwarmSnapshot.MAX_AGE, world).stream()
                .map(cached -> fetchedReport(cached, world).orElse(cached))
                .filter(report -> report.healing().intent().isPresent())
                .min(Comparator.comparing(Heartbeat::nodeId, SwarmNode.ID_ORDER))
                .map(contender -> waitFor(contender, world))
                .or(() -> proposal.action().step() == Action.Step.BEGINS ? checkReadable(world) : Optional.empty());
    }

    /**
     * Refuses while an agent that may belong to a manager sends reports that this version cannot decode. Such a report
     * might announce a leader or an action. An undecodable report does not reveal the sender's node, so the sender is
     * assumed to be a manager unless every manager is known to have another agent.
     */
    private static Optional<Plan> checkReadable(World world) {
        boolean allManagersIdentified = Manager.endpoints(world.membership().others())
                .allMatch(manager -> world.peers().agentAt(manager).isPresent());
        return world.peerReports(SwarmSnapshot.MAX_AGE).stream()
                .filter(report ->
                        !report.isUnderstood() && (!allManagersIdentified || world.isManagerAgent(report.agent())))
                .findFirst()
                .map(report -> new Plan.Refuse(Reason.AGENT_INCOMPATIBLE, report.agent()));
    }

    /** Returns a wait for the contender, which ends at once if this host has the smaller node ID. */
    private static Plan waitFor(Heartbeat contender, World world) {
        boolean contenderHasPriority = SwarmNode.ID_ORDER.compare(contender.nodeId(), world.nodeId()) < 0;
        Timestamp until = contenderHasPriority ? world.now().plus(FINAL_CHECK_MAX_AGE) : world.now();

        return new Plan.Wait(Reason.OTHER_HOST_ACTING, contender.agent(), until);
    }

    /** Returns the peers that might act on this cluster. A stopped node has no ID and may belong to any cluster. */
    private static List<Heartbeat> contenders(Duration maxAge, World world) {
        return world.peerReports(maxAge).stream()
                .filter(peer -> world.isSameCluster(peer)
                        || peer.nodeId().isEmpty()
                        || world.nodeId().isEmpty())
                .toList();
    }

    /**
     * Waits for the result of the rule's consent query, which is the peer's objection, if any. A rule without such a
     * query may wait for a clearance in another agent's report.
     */
    private static Optional<Plan> checkConsent(Plan.Act proposal, Rule rule, World world) {
        Optional<Query.Consent> consentQuery = rule.consentQuery(proposal, world);
        if (consentQuery.isEmpty()) {
            return rule.awaitClearance(proposal, world);
        }
        Optional<Plan> waitForReply = Optional.of(new Plan.Wait(Reason.STALE_EVIDENCE, world.now()));
        return world.result(consentQuery.get()).orElse(waitForReply);
    }
}
