package dev.holdfast.swarm.core.rejoin;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Makes a manager that has dropped out of its Swarm leave and join again. {@code docker swarm leave} deletes the node's
 * Raft state, so several checks come first:
 *
 * <ol>
 *   <li>{@link DropoutDetector} finds that the node has dropped out.
 *   <li>{@link #planLeave} verifies that the node could join again, and that no service, secret or other object is
 *       lost.
 *   <li>The {@link #gracePeriod} gives Docker time to recover by itself.
 *   <li>This agent asks another manager's agent to readmit the node ({@link #consentQuery}). To protect the quorum,
 *       that agent may first demote the node, which takes it out of Raft.
 *   <li>The node leaves. From then on, this rule delegates to the {@link RejoinProcedure}.
 * </ol>
 *
 * <p>The <em>epoch</em> of a Raft state is the number of forced recoveries in its history. A <em>fork</em> is a copy of
 * the Raft state that is still in use after another manager has forced a new cluster. A fork has a lower epoch
 * ({@code SPLIT_BRAIN_STALE}), or the same epoch if both sides have forced a new cluster
 * ({@code SPLIT_BRAIN_BOTH_FORCED}).
 */
public final class RejoinRule implements Rule {
    /** Default grace period. Returning managers were measured to need up to 57 s to rejoin by themselves. */
    private static final Duration GRACE = Duration.ofMinutes(2);
    /** Grace period for permanent faults, just long enough to rule out a single wrong poll. */
    private static final Duration SHORT_GRACE = Duration.ofSeconds(30);
    /** Grace period after an address change. The old address may return when a cable or a switch is fixed. */
    private static final Duration ADDRESS_GRACE = Duration.ofMinutes(5);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
    private static final Duration SLOW_POLL_INTERVAL = Duration.ofSeconds(30);

    @Override
    public List<PollRequest> pollRequests(World world) {
        Optional<RejoinProcedure> procedure = RejoinProcedure.findInProgress(world);
        if (procedure.isPresent()) {
            List<PollRequest> requests =
                    new ArrayList<>(addressPollRequests(procedure.get().leave().formerNode()));
            requests.add(new PollRequest(new Query.ListTaskContainers(), POLL_INTERVAL));
            return List.copyOf(requests);
        }
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        if (snapshot.isEmpty()) {
            return List.of();
        }
        DropoutDetector detector = DropoutDetector.of(world, snapshot.get());
        if (detector.agentsToAsk().isEmpty()) {
            return List.of();
        }
        List<PollRequest> requests = new ArrayList<>(addressPollRequests(detector.ownNode()));
        for (Heartbeat peer : detector.agentsToAsk()) {
            requests.add(new PollRequest(detector.nodeStatusQuery(peer), POLL_INTERVAL));
        }
        if (detector.verdict() instanceof DropoutDetector.MustRejoin dropout) {
            requests.add(new PollRequest(new Query.GetNodeSetup(), SLOW_POLL_INTERVAL));
            if (mustCompareObjects(world, dropout) && snapshot.get().state() == SwarmState.HAS_LEADER) {
                requests.add(new PollRequest(new Query.ListSwarmObjects(), SLOW_POLL_INTERVAL));
                requests.add(new PollRequest(inventoryQuery(dropout), SLOW_POLL_INTERVAL));
            }
        }
        return List.copyOf(requests);
    }

    static List<PollRequest> addressPollRequests(OwnNode ownNode) {
        return List.of(
                new PollRequest(new Query.ListLocalAddresses(), POLL_INTERVAL),
                new PollRequest(new Query.FindReplacementAddress(ownNode.address()), POLL_INTERVAL));
    }

    @Override
    public Plan decide(World world) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        if (snapshot.isEmpty()) {
            return new Plan.Nothing(Reason.AWAITING_FIRST_POLL);
        }
        if (!world.hasResults(pollRequests(world))) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, world.now());
        }
        Optional<RejoinProcedure> procedure = RejoinProcedure.findInProgress(world);
        if (procedure.isPresent()) {
            return procedure.get().nextStep(snapshot.get());
        }
        DropoutDetector detector = DropoutDetector.of(world, snapshot.get());
        return switch (detector.verdict()) {
            case DropoutDetector.Stay(Plan plan) -> plan;
            case DropoutDetector.MustRejoin dropout -> planLeave(world, detector, dropout);
        };
    }

    private static Plan planLeave(World world, DropoutDetector detector, DropoutDetector.MustRejoin dropout) {
        OwnNode ownNode = detector.ownNode();
        Plan plan = planLeave(
                world,
                ownNode,
                detector.leaderReports().highestEpoch(),
                dropout.cause(),
                RequiredPolicy.AT_LEAST_MANUAL);
        return plan instanceof Plan.Act && mustCompareObjects(world, dropout)
                ? checkForLostObjects(world, ownNode, dropout).orElse(plan)
                : plan;
    }

    /** Returns the leave, unless the node would be unable to join the cluster with the given epoch afterward. */
    static Plan planLeave(World world, OwnNode ownNode, long epoch, Reason cause, RequiredPolicy requiredPolicy) {
        if (hasFault(world, DockerFault.CLOCK_WRONG)) {
            return new Plan.Refuse(Reason.CLOCK_WRONG);
        }
        if (chooseAdvertiseAddress(world, ownNode) instanceof AdvertiseAddress.Unusable address) {
            return refuseUnusableAddress(address);
        }
        // With live-restore enabled, Docker would leave and then refuse every join.
        if (world.docker().lastPoll().orElseThrow().value().liveRestore()) {
            return new Plan.Refuse(Reason.LIVE_RESTORE);
        }
        // Without the Swarm's CA certificate, the node could not verify that it joins the same Swarm again.
        if (ownNode.cluster().flatMap(ClusterFacts::trustRoot).isEmpty()) {
            return new Plan.Refuse(Reason.CA_UNKNOWN);
        }
        ApiReply<NodeSetup> reply = world.result(new Query.GetNodeSetup()).orElseThrow();

        if (reply instanceof ApiReply.Ok<NodeSetup>(NodeSetup setup)) {
            return new Plan.Act(new Operation.Leave(ownNode, setup, epoch), cause, requiredPolicy);
        }
        return new Plan.Refuse(Reason.CALL_FAILED, "cannot list the containers: " + reply.describe());
    }

    /**
     * Returns whether the objects of both Raft states must be compared before the leave. The setting
     * {@code rejoin = force} skips the comparison, but only for a state that is known to be the older one.
     */
    private static boolean mustCompareObjects(World world, DropoutDetector.MustRejoin dropout) {
        return dropout.cause() == Reason.SPLIT_BRAIN_BOTH_FORCED
                || (dropout.isFork() && world.config().heal().rejoin() != HealConfig.RejoinMode.FORCE);
    }

    private static Query.AskPeer inventoryQuery(DropoutDetector.MustRejoin dropout) {
        return new Query.AskPeer(dropout.agent(), new PeerRequest.Inventory());
    }

    /** Returns a refusal if leaving would lose Swarm objects, or if the two states cannot be compared. */
    private static Optional<Plan> checkForLostObjects(
            World world, OwnNode ownNode, DropoutDetector.MustRejoin dropout) {
        SwarmInventory localObjects = world.docker()
                .snapshotWithLeader()
                .flatMap(_ -> world.successfulResult(new Query.ListSwarmObjects()))
                .orElse(null);
        PeerReply reply = world.result(inventoryQuery(dropout)).orElse(null);
        if (localObjects == null
                || !(reply instanceof PeerReply.Inventory(Optional<String> clusterId, SwarmInventory remoteObjects))
                || !clusterId.equals(ownNode.clusterId())) {
            return Optional.of(new Plan.Refuse(
                    Reason.INVENTORY_UNKNOWN,
                    "one side has no leader, is not responding, or has too many objects to compare"));
        }
        // An older state only has to be contained in the newer one. Two states of the same epoch must not differ.
        boolean localIsOlder = dropout.cause() == Reason.SPLIT_BRAIN_STALE;
        List<SwarmInventory.Item> lost =
                localIsOlder ? localObjects.missingFrom(remoteObjects) : localObjects.differencesTo(remoteObjects);
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        String names = Excerpt.join(
                ", ",
                SwarmInventory.withoutSecretNames(lost.stream()
                        .map(SwarmInventory.Item::displayName)
                        .distinct()
                        .toList()));
        if (localIsOlder) {
            return Optional.of(new Plan.Refuse(Reason.OBJECTS_WOULD_BE_LOST, names));
        }
        return Optional.of(new Plan.Refuse(Reason.SPLIT_BRAIN_TIED, "they differ in " + names));
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        Optional<RejoinProcedure> procedure = RejoinProcedure.findInProgress(world);
        if (procedure.isPresent()) {
            return procedure.get().gracePeriod(action.operation());
        }
        return switch (action.reason()) {
            case ADDRESS_CHANGED -> ADDRESS_GRACE;
            // If this agent has already asked for readmission, the grace period has passed once, and the demotion that
            // the request can cause (step 4 in the class comment) may be why the node is no longer in Raft.
            case MANAGER_NOT_IN_RAFT -> hasRequestedReadmission(action, world) ? Duration.ZERO : GRACE;
            case SPLIT_BRAIN_STALE -> staleForkGrace(action, world);
            default -> hasPermanentFault(world) ? SHORT_GRACE : GRACE;
        };
    }

    private boolean hasRequestedReadmission(Plan.Act action, World world) {
        Optional<Query.Consent> request = consentQuery(action, world);
        return request.isPresent() && world.result(request.get()).isPresent();
    }

    /** Returns the grace period for an outdated fork, which restarts whenever the fork loses or regains its leader. */
    private static Duration staleForkGrace(Plan.Act action, World world) {
        Timestamp proposedAt = world.transientState().pendingSince(action, world.now());
        DockerState docker = world.docker();
        Timestamp leaderChangedAt =
                world.hasLeader() ? docker.lastPoll().orElseThrow().unchangedSince() : docker.leaderSeenAt();
        // A grace period counts from the first proposal of the action, so add the time from then to the change.
        Duration extension = Timestamp.later(proposedAt, leaderChangedAt).since(proposedAt);
        return GRACE.plus(extension);
    }

    /** Returns whether the node has a fault that Docker does not repair by itself. */
    private static boolean hasPermanentFault(World world) {
        return hasFault(world, DockerFault.RAFT_STATE_DAMAGED)
                || hasFault(world, DockerFault.CERTIFICATE_EXPIRED)
                || hasFault(world, DockerFault.JOIN_ADDRESS_DEAD);
    }

    /** Returns the request for readmission, which another agent must grant before this node leaves or joins. */
    @Override
    public Optional<Query.Consent> consentQuery(Plan.Act action, World world) {
        if (action.operation() instanceof Operation.Join join) {
            return Optional.of(new Query.RequestReadmission(join.formerNode(), join.agents(), List.of()));
        }
        if (!(action.operation() instanceof Operation.Leave(OwnNode ownNode, NodeSetup _, long highestEpoch))) {
            return Optional.empty();
        }
        List<Heartbeat> peersWithLeader = LeaderReports.of(world, ownNode).reports();
        List<String> agentsWithNewestState = peersWithLeader.stream()
                .filter(report -> report.stateVersion().epoch() >= highestEpoch)
                .map(Heartbeat::agent)
                .toList();
        return Optional.of(new Query.RequestReadmission(
                ownNode, agentsWithNewestState, managersToReachFirst(world, ownNode, peersWithLeader)));
    }

    /**
     * Returns the managers to probe, at least one of which must be reachable before a host with a new address asks for
     * readmission. If the Swarm runs over a VPN that is down, the host seems to have lost its address while the agents
     * still communicate over the LAN. A request could then get the node demoted although it cannot join again.
     */
    private static List<Endpoint> managersToReachFirst(World world, OwnNode ownNode, List<Heartbeat> peersWithLeader) {
        if (findNewAddress(world, ownNode).isEmpty()) {
            return List.of();
        }
        Stream<Endpoint> reported = peersWithLeader.stream()
                .flatMap(report -> report.swarm().nodeAddress().stream())
                .flatMap(address -> Endpoint.parse(address, ownNode.port()).stream());
        Stream<Endpoint> known = Manager.endpoints(Manager.without(world.managers(), ownNode.id()));
        return Stream.concat(reported, known).distinct().toList();
    }

    private static boolean hasFault(World world, DockerFault fault) {
        return world.docker().snapshot().orElseThrow().hasFault(fault);
    }

    /** Returns the host's new address, if it has lost the address by which the Swarm knows it. */
    static Optional<InetAddress> findNewAddress(World world, OwnNode ownNode) {
        return world.result(new Query.FindReplacementAddress(ownNode.address())).flatMap(address -> address);
    }

    static AdvertiseAddress chooseAdvertiseAddress(World world, OwnNode ownNode) {
        SwarmConfig config = world.config();
        return AdvertiseAddress.choose(
                config.advertiseAddress(),
                findNewAddress(world, ownNode).map(InetAddress::getHostAddress).or(ownNode::address),
                world.result(new Query.ListLocalAddresses()).orElse(Set.of()),
                config.vips());
    }

    static Plan refuseUnusableAddress(AdvertiseAddress.Unusable address) {
        return new Plan.Refuse(
                Reason.ADVERTISE_ADDRESS_UNKNOWN, address.reason().text() + ": " + address.detail());
    }

    /**
     * Returns what has to happen before a node may leave the Swarm: an action that pins its services, a wait, or a
     * refusal. Returns empty if the node may leave now. This runs on the manager that is asked for readmission.
     */
    public static Optional<Plan> planBeforeLeave(World world, String nodeId) {
        // A node that is down or has already left has no tasks to protect.
        if (world.node(nodeId).filter(SwarmNode::isReady).isEmpty()) {
            return Optional.empty();
        }
        Workload workload = world.successfulResult(new Query.ListServices()).orElse(null);
        if (workload == null) {
            return Optional.of(
                    new Plan.Wait(Reason.STALE_EVIDENCE, "the services have not been listed yet", world.now()));
        }
        return findNodeIdConstraint(workload, nodeId)
                .<Plan>map(detail -> new Plan.Refuse(Reason.REJOIN_REJECTED, detail))
                .or(() -> DataSafety.checkLeave(world, nodeId));
    }

    /** Describes the services that could no longer run if the node got a new ID. */
    static Optional<String> findNodeIdConstraint(Workload workload, String nodeId) {
        List<String> constrained = workload.services().stream()
                .filter(service -> service.wantsTasks() && requiresNodeId(service, nodeId))
                .map(SwarmService::name)
                .toList();
        return constrained.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        Excerpt.join(", ", constrained)
                                + " is pinned to this node's ID, which a rejoin changes; use a node.hostname constraint instead");
    }

    private static boolean requiresNodeId(SwarmService service, String nodeId) {
        String nodeIdConstraint = "(?i)\\s*node\\.id\\s*==\\s*" + Pattern.quote(nodeId) + "\\s*";
        return service.template().constraints().stream().anyMatch(constraint -> constraint.matches(nodeIdConstraint));
    }
}
