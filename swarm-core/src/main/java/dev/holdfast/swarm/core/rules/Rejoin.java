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
import org.jspecify.annotations.Nullable;

/**
 * A manager that has {@link DroppedOut} leaves and joins again. Leaving deletes its copy of the cluster. So a fork leaves only if the
 * other copy has all of its objects, and no node leaves before the way back is proven. {@link Rejoining} has the steps after the leave.
 */
final class Rejoin implements Rule {
    /** Managers that come back were measured to need up to 57 s to rejoin by themselves. */
    private static final Duration GRACE = Duration.ofMinutes(2);
    /** For faults that never end by themselves: just long enough to rule out a wrong poll. */
    private static final Duration SHORT_GRACE = Duration.ofSeconds(30);
    /** A lost address may return when a cable or switch is fixed. */
    private static final Duration ADDRESS_GRACE = Duration.ofMinutes(5);

    private static final Duration OFTEN = Duration.ofSeconds(10);
    private static final Duration SELDOM = Duration.ofSeconds(30);

    @Override
    public List<Need> needs(World world) {
        SwarmSnapshot seen = world.engine().snapshot();
        Rejoining begun = Rejoining.of(world);
        if (begun != null || seen == null) {
            return begun == null
                    ? List.of()
                    : Stream.concat(
                                    addressNeeds(begun.leave().former()).stream(),
                                    Stream.of(new Need(new Question.Containers(), OFTEN)))
                            .toList();
        }
        DroppedOut node = DroppedOut.of(world, seen);
        if (node.speakers().isEmpty()) {
            return List.of();
        }
        List<Need> needs = new ArrayList<>(addressNeeds(node.own()));
        node.speakers().forEach(speaker -> needs.add(new Need(node.question(speaker), OFTEN)));
        if (node.verdict() instanceof DroppedOut.Outside outside) {
            needs.add(new Need(new Question.Setup(), SELDOM));
            if (mustCompare(world, outside) && seen.state() == SwarmState.HAS_LEADER) {
                needs.add(new Need(new Question.Inventory(), SELDOM));
                needs.add(new Need(inventoryOf(outside), SELDOM));
            }
        }
        return List.copyOf(needs);
    }

    private static List<Need> addressNeeds(OwnNode own) {
        return List.of(
                new Need(new Question.Addresses(), OFTEN), new Need(new Question.NewAddress(own.address()), OFTEN));
    }

    @Override
    public Plan decide(World world) {
        SwarmSnapshot seen = world.engine().snapshot();
        if (seen == null) {
            return new Plan.Nothing(Reason.FIRST_LOOK, "");
        }
        if (!world.knows(needs(world))) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        Rejoining begun = Rejoining.of(world);
        if (begun != null) {
            return begun.next(seen);
        }
        DroppedOut node = DroppedOut.of(world, seen);
        return switch (node.verdict()) {
            case DroppedOut.Stays(Plan plan) -> plan;
            case DroppedOut.Outside outside -> leave(world, node, outside);
        };
    }

    private static Plan leave(World world, DroppedOut node, DroppedOut.Outside outside) {
        OwnNode own = node.own();
        if (fault(world) == EngineFault.CLOCK_WRONG) {
            return new Plan.Refuse(Reason.CLOCK_WRONG, "");
        }
        if (advertise(world, own) instanceof AdvertiseAddress.Unusable address) {
            return without(address);
        }
        Plan loss = mustCompare(world, outside) ? loss(world, own, outside) : null;
        if (loss != null) {
            return loss;
        }
        // The engine would leave, and then refuse every join.
        if (Objects.requireNonNull(world.engine().poll()).value().liveRestore()) {
            return new Plan.Refuse(Reason.LIVE_RESTORE, "");
        }
        if (own.cluster() == null || own.cluster().trustRoot() == null) {
            return new Plan.Refuse(Reason.AUTHORITY_UNKNOWN, "");
        }
        ApiReply<NodeSetup> reply = world.answer(new Question.Setup()).orElseThrow();
        long newest = node.leaders().all().getFirst().lineage().epoch();
        return reply instanceof ApiReply.Ok<NodeSetup>(NodeSetup setup)
                ? new Plan.Act(new Call.Leave(own, setup, newest), outside.cause(), "")
                : new Plan.Refuse(Reason.CALL_FAILED, "list the containers; " + reply.text());
    }

    /** {@code rejoin = force} discards only a copy that is known to be the older one. */
    private static boolean mustCompare(World world, DroppedOut.Outside outside) {
        return outside.cause() == Reason.SECOND_FORK
                || (outside.isFork() && world.settings().heal().rejoin() != HealConfig.RejoinMode.FORCE);
    }

    private static Question.Ask inventoryOf(DroppedOut.Outside outside) {
        return new Question.Ask(outside.agent(), new PeerRequest.Inventory());
    }

    private static @Nullable Plan loss(World world, OwnNode own, DroppedOut.Outside outside) {
        SwarmObjects here = world.engine()
                .withLeader()
                .flatMap(_ -> world.value(new Question.Inventory()))
                .orElse(null);
        if (here == null
                || !(world.answer(inventoryOf(outside)).orElse(null)
                        instanceof PeerReply.Inventory(String cluster, SwarmObjects there))
                || !cluster.equals(own.clusterId())) {
            return new Plan.Refuse(
                    Reason.INVENTORY_UNKNOWN, "a copy has no leader, does not answer, or holds too much to compare");
        }
        boolean older = outside.cause() == Reason.STALE_FORK;
        List<SwarmObjects.Item> lost = older ? here.missingFrom(there) : here.differencesTo(there);
        if (lost.isEmpty()) {
            return null;
        }
        String names = Excerpt.join(
                ", ",
                lost.stream().map(SwarmObjects.Item::displayName).distinct().toList());
        return older
                ? new Plan.Refuse(Reason.WOULD_BE_LOST, names)
                : new Plan.Refuse(Reason.FORKS_OF_EQUAL_AGE, "they differ in " + names);
    }

    @Override
    public Duration grace(Plan.Act wish, World world) {
        Rejoining begun = Rejoining.of(world);
        if (begun != null) {
            return begun.grace(wish.call());
        }
        return switch (wish.reason()) {
            case ADDRESS_CHANGED -> ADDRESS_GRACE;
            // If it asks to be readmitted already, it has waited once, and its own request has led to this.
            case LIMBO -> consent(wish, world).flatMap(world::answer).isPresent() ? Duration.ZERO : GRACE;
            case STALE_FORK -> {
                // A copy that has just lost or found its leader waits anew.
                Moment wanted = world.timers().wantedSince(wish, world.now());
                Engine engine = world.engine();
                Moment changed = engine.is(SwarmState.HAS_LEADER)
                        ? Objects.requireNonNull(engine.poll()).since()
                        : engine.leaderSeen();
                yield GRACE.plus(Moment.later(wanted, changed).since(wanted));
            }
            default ->
                fault(world) == EngineFault.COPY_DAMAGED || fault(world) == EngineFault.CERTIFICATE_EXPIRED
                        ? SHORT_GRACE
                        : GRACE;
        };
    }

    @Override
    public Optional<Question<Optional<Plan>>> consent(Plan.Act wish, World world) {
        if (wish.call() instanceof Call.Join join) {
            return Optional.of(new Question.WayBack(join.former(), join.agents(), List.of()));
        }
        if (!(wish.call() instanceof Call.Leave(OwnNode own, NodeSetup _, long epoch))) {
            return Optional.empty();
        }
        List<AgentReport> leaders = Leaders.of(world, own).all();
        // Perhaps only the Swarm's VPN is down, and the agents talk over the LAN. Then nobody must demote this node.
        List<Endpoint> reachFirst = newAddress(world, own).isEmpty()
                ? List.of()
                : Stream.concat(
                                leaders.stream().map(report -> Endpoint.parse(report.nodeAddress(), own.port())),
                                Manager.endpoints(Manager.without(world.managers(), own.id())))
                        .filter(Objects::nonNull)
                        .distinct()
                        .toList();
        return Optional.of(new Question.WayBack(
                own,
                leaders.stream()
                        .filter(report -> report.lineage().epoch() >= epoch)
                        .map(AgentReport::agent)
                        .toList(),
                reachFirst));
    }

    private static EngineFault fault(World world) {
        return Objects.requireNonNull(world.engine().snapshot()).engineFault();
    }

    /** {@return the address that this host has in the place of the one by which the Swarm knows it} */
    static Optional<InetAddress> newAddress(World world, OwnNode own) {
        return world.answer(new Question.NewAddress(own.address())).flatMap(address -> address);
    }

    static AdvertiseAddress advertise(World world, OwnNode own) {
        SwarmConfig config = world.settings().swarm();
        return AdvertiseAddress.choose(
                config.advertiseAddress(),
                newAddress(world, own).map(InetAddress::getHostAddress).orElse(own.address()),
                world.answer(new Question.Addresses()).orElse(Set.of()),
                config.vips());
    }

    static Plan without(AdvertiseAddress.Unusable address) {
        return new Plan.Refuse(
                Reason.ADVERTISE_ADDRESS_UNKNOWN, address.reason().text() + ": " + address.detail());
    }
}
