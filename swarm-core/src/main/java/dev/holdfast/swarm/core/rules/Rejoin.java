package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Makes a manager that has dropped out of its Swarm leave and join again. {@link DroppedOut} detects that case,
 * this rule decides on the leave, and {@link Rejoining} performs the steps after it.
 *
 * <p>{@code docker swarm leave} deletes the node's Raft state. Therefore a node leaves only after another
 * manager's agent has agreed to readmit it. A fork (a Raft state that lives on beside the result of
 * {@code --force-new-cluster} on another host) leaves only if the other state has all of its services, secrets
 * and other objects.
 */
final class Rejoin implements Rule {
    /** Default grace period. Returning managers were measured to need up to 57 s to rejoin by themselves. */
    private static final Duration GRACE = Duration.ofMinutes(2);
    /** Grace period for permanent faults, just long enough to rule out a single wrong poll. */
    private static final Duration SHORT_GRACE = Duration.ofSeconds(30);
    /** Grace period after an address change. The old address may return when a cable or a switch is fixed. */
    private static final Duration ADDRESS_GRACE = Duration.ofMinutes(5);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
    private static final Duration SLOW_POLL_INTERVAL = Duration.ofSeconds(30);

    @Override
    public List<Need> needs(World world) {
        Optional<Rejoining> procedure = Rejoining.of(world);
        if (procedure.isPresent()) {
            List<Need> requests =
                    new ArrayList<>(addressPollRequests(procedure.get().leave().former()));
            requests.add(new Need(new Question.Containers(), POLL_INTERVAL));
            return List.copyOf(requests);
        }
        SwarmSnapshot snapshot = world.engine().snapshot();
        if (snapshot == null) {
            return List.of();
        }
        DroppedOut detector = DroppedOut.of(world, snapshot);
        if (detector.speakers().isEmpty()) {
            return List.of();
        }
        List<Need> requests = new ArrayList<>(addressPollRequests(detector.own()));
        detector.speakers().forEach(peer -> requests.add(new Need(detector.question(peer), POLL_INTERVAL)));
        if (detector.verdict() instanceof DroppedOut.Outside dropout) {
            requests.add(new Need(new Question.Setup(), SLOW_POLL_INTERVAL));
            if (mustCompareObjects(world, dropout) && snapshot.state() == SwarmState.HAS_LEADER) {
                requests.add(new Need(new Question.Inventory(), SLOW_POLL_INTERVAL));
                requests.add(new Need(inventoryQuery(dropout), SLOW_POLL_INTERVAL));
            }
        }
        return List.copyOf(requests);
    }

    private static List<Need> addressPollRequests(OwnNode ownNode) {
        return List.of(
                new Need(new Question.Addresses(), POLL_INTERVAL),
                new Need(new Question.NewAddress(ownNode.address()), POLL_INTERVAL));
    }

    @Override
    public Plan decide(World world) {
        SwarmSnapshot snapshot = world.engine().snapshot();
        if (snapshot == null) {
            return new Plan.Nothing(Reason.FIRST_LOOK, "");
        }
        if (!world.knows(needs(world))) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        Optional<Rejoining> procedure = Rejoining.of(world);
        if (procedure.isPresent()) {
            return procedure.get().next(snapshot);
        }
        DroppedOut detector = DroppedOut.of(world, snapshot);
        return switch (detector.verdict()) {
            case DroppedOut.Stays(Plan plan) -> plan;
            case DroppedOut.Outside dropout -> planLeave(world, detector, dropout);
        };
    }

    private static Plan planLeave(World world, DroppedOut detector, DroppedOut.Outside dropout) {
        OwnNode ownNode = detector.own();
        if (dockerFault(world) == EngineFault.CLOCK_WRONG) {
            return new Plan.Refuse(Reason.CLOCK_WRONG, "");
        }
        if (advertise(world, ownNode) instanceof AdvertiseAddress.Unusable address) {
            return without(address);
        }
        Optional<Plan> refusal =
                mustCompareObjects(world, dropout) ? checkForLostObjects(world, ownNode, dropout) : Optional.empty();
        if (refusal.isPresent()) {
            return refusal.get();
        }
        // With live-restore enabled, Docker would leave and then refuse every join.
        if (Objects.requireNonNull(world.engine().poll()).value().liveRestore()) {
            return new Plan.Refuse(Reason.LIVE_RESTORE, "");
        }
        if (ownNode.cluster() == null || ownNode.cluster().trustRoot() == null) {
            return new Plan.Refuse(Reason.AUTHORITY_UNKNOWN, "");
        }
        ApiReply<NodeSetup> reply = world.answer(new Question.Setup()).orElseThrow();
        long highestEpoch = detector.leaders().all().getFirst().lineage().epoch();
        if (reply instanceof ApiReply.Ok<NodeSetup>(NodeSetup setup)) {
            return new Plan.Act(new Call.Leave(ownNode, setup, highestEpoch), dropout.cause(), "");
        }
        return new Plan.Refuse(Reason.CALL_FAILED, "list the containers; " + reply.text());
    }

    /**
     * Returns whether the objects of both Raft states must be compared before the leave. The setting
     * {@code rejoin = force} skips the comparison, but only for a state that is known to be the older one.
     */
    private static boolean mustCompareObjects(World world, DroppedOut.Outside dropout) {
        return dropout.cause() == Reason.SECOND_FORK
                || (dropout.isFork() && world.settings().heal().rejoin() != HealConfig.RejoinMode.FORCE);
    }

    private static Question.Ask inventoryQuery(DroppedOut.Outside dropout) {
        return new Question.Ask(dropout.agent(), new PeerRequest.Inventory());
    }

    /** Returns a refusal if leaving would lose Swarm objects, or if the two states cannot be compared. */
    private static Optional<Plan> checkForLostObjects(World world, OwnNode ownNode, DroppedOut.Outside dropout) {
        SwarmObjects localObjects = world.engine()
                .withLeader()
                .flatMap(_ -> world.value(new Question.Inventory()))
                .orElse(null);
        PeerReply reply = world.answer(inventoryQuery(dropout)).orElse(null);
        if (localObjects == null
                || !(reply instanceof PeerReply.Inventory(String clusterId, SwarmObjects remoteObjects))
                || !clusterId.equals(ownNode.clusterId())) {
            return Optional.of(new Plan.Refuse(
                    Reason.INVENTORY_UNKNOWN, "a copy has no leader, does not answer, or holds too much to compare"));
        }
        boolean localIsOlder = dropout.cause() == Reason.STALE_FORK;
        List<SwarmObjects.Item> lost =
                localIsOlder ? localObjects.missingFrom(remoteObjects) : localObjects.differencesTo(remoteObjects);
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        String names = Excerpt.join(
                ", ",
                lost.stream().map(SwarmObjects.Item::displayName).distinct().toList());
        if (localIsOlder) {
            return Optional.of(new Plan.Refuse(Reason.WOULD_BE_LOST, names));
        }
        return Optional.of(new Plan.Refuse(Reason.FORKS_OF_EQUAL_AGE, "they differ in " + names));
    }

    @Override
    public Duration grace(Plan.Act action, World world) {
        Optional<Rejoining> procedure = Rejoining.of(world);
        if (procedure.isPresent()) {
            return procedure.get().grace(action.call());
        }
        return switch (action.reason()) {
            case ADDRESS_CHANGED -> ADDRESS_GRACE;
            case LIMBO -> {
                // A node that has asked for readmission has already waited, and its own request removed it from Raft.
                boolean readmissionRequested =
                        consent(action, world).flatMap(world::answer).isPresent();
                yield readmissionRequested ? Duration.ZERO : GRACE;
            }
            case STALE_FORK -> staleForkGrace(action, world);
            default -> hasPermanentFault(world) ? SHORT_GRACE : GRACE;
        };
    }

    /** Extends the grace period so that it restarts whenever the fork loses or finds its leader. */
    private static Duration staleForkGrace(Plan.Act action, World world) {
        Moment proposedAt = world.timers().wantedSince(action, world.now());
        Engine docker = world.engine();
        Moment leaderChangedAt =
                world.hasLeader() ? Objects.requireNonNull(docker.poll()).since() : docker.leaderSeen();
        return GRACE.plus(Moment.later(proposedAt, leaderChangedAt).since(proposedAt));
    }

    private static boolean hasPermanentFault(World world) {
        return dockerFault(world) == EngineFault.COPY_DAMAGED || dockerFault(world) == EngineFault.CERTIFICATE_EXPIRED;
    }

    @Override
    public Optional<Question<Optional<Plan>>> consent(Plan.Act action, World world) {
        if (action.call() instanceof Call.Join join) {
            return Optional.of(new Question.WayBack(join.former(), join.agents(), List.of()));
        }
        if (!(action.call() instanceof Call.Leave(OwnNode ownNode, NodeSetup _, long epoch))) {
            return Optional.empty();
        }
        List<AgentReport> leaders = Leaders.of(world, ownNode).all();
        List<String> agents = leaders.stream()
                .filter(report -> report.lineage().epoch() >= epoch)
                .map(AgentReport::agent)
                .toList();
        return Optional.of(new Question.WayBack(ownNode, agents, managersToReachFirst(world, ownNode, leaders)));
    }

    /**
     * Returns the managers of which one must be reachable before a host with a new address asks for readmission.
     * Perhaps only the Swarm's VPN is down while the agents communicate over the LAN; then the node must not be demoted.
     */
    private static List<Endpoint> managersToReachFirst(World world, OwnNode ownNode, List<AgentReport> leaders) {
        if (newAddress(world, ownNode).isEmpty()) {
            return List.of();
        }
        Stream<Endpoint> reported = leaders.stream()
                .flatMap(report -> Stream.ofNullable(Endpoint.parse(report.nodeAddress(), ownNode.port())));
        Stream<Endpoint> known = Manager.endpoints(Manager.without(world.managers(), ownNode.id()));
        return Stream.concat(reported, known).distinct().toList();
    }

    private static EngineFault dockerFault(World world) {
        return Objects.requireNonNull(world.engine().snapshot()).engineFault();
    }

    /** Returns the host's new address, if it has lost the address by which the Swarm knows it. */
    static Optional<InetAddress> newAddress(World world, OwnNode ownNode) {
        return world.answer(new Question.NewAddress(ownNode.address())).flatMap(address -> address);
    }

    static AdvertiseAddress advertise(World world, OwnNode ownNode) {
        SwarmConfig config = world.settings().swarm();
        return AdvertiseAddress.choose(
                config.advertiseAddress(),
                newAddress(world, ownNode).map(InetAddress::getHostAddress).orElse(ownNode.address()),
                world.answer(new Question.Addresses()).orElse(Set.of()),
                config.vips());
    }

    static Plan without(AdvertiseAddress.Unusable address) {
        return new Plan.Refuse(
                Reason.ADVERTISE_ADDRESS_UNKNOWN, address.reason().text() + ": " + address.detail());
    }
}
