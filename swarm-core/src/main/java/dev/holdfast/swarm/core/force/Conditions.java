package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.StoppedTasks;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Allows a force only if every condition holds. The first one that fails gives the reason. Waiting is safer: without a
 * quorum the services keep running, but a wrong force destroys the cluster.
 */
public final class Conditions {

    /** In the order in which they are checked. */
    public static final List<Condition> ALL = List.of(
            new HostIsMaster(),
            new NoManualRepairNeeded(),
            new LeaderLost(),
            new NobodySeesLeader(),
            new NotAutolocked(),
            new AttemptsLeft(),
            new HoldElapsed(),
            new OthersHadTimeToBoot(),
            new NoQuorumAlive(),
            new NoManagerHidden(),
            new ManagersAreStable(),
            new NotRestoredFromBackup(),
            new NewestCopyHere(),
            new OnlyOneMasterHeals(),
            new WitnessesAnswer(),
            new AddressToAdvertise(),
            new DataStaysWithServices(),
            new WorthTheOutage());

    private Conditions() {}

    /**
     * A condition and its result.
     *
     * @param sentence what must hold
     * @param objection null if it holds
     */
    public record Checked(String sentence, @Nullable Plan objection) {}

    /** {@return the plan for this moment} Pure: the same world gives the same plan. */
    public static Plan decide(List<Condition> conditions, World world) {
        for (Condition condition : conditions) {
            Plan objection = condition.objection(world);
            if (objection != null) {
                return objection;
            }
        }
        return force(world, Reason.QUORUM_LOST, evidence(world));
    }

    /**
     * {@return the plan for an operator's order to heal} The order overrides delays and precautions, but not conditions
     * that prevent damage. If broken managers still answer, the operator must stop Docker on them.
     */
    public static Plan order(List<Condition> conditions, World world) {
        String overruled = overruled(world).stream().map(Plan::reasonLabel).collect(Collectors.joining(", "));
        String why = evidence(world) + (overruled.isEmpty() ? "" : "; overruled: " + overruled);
        return objections(conditions, world, condition -> !(condition instanceof OverridableCondition))
                .findFirst()
                .orElseGet(() -> force(world, Reason.ORDERED, why));
    }

    private static Stream<Plan> objections(List<Condition> conditions, World world, Predicate<Condition> asked) {
        return conditions.stream().filter(asked).flatMap(condition -> Stream.ofNullable(condition.objection(world)));
    }

    /** {@return what an order would override now; empty if a force is due anyway} */
    public static List<Plan> overruled(World world) {
        // Two further conditions demand less of an order than of the agent.
        World unordered = world.after(new Observation.Ordered(Order.NONE));
        return objections(
                        ALL,
                        unordered,
                        condition -> condition instanceof OverridableCondition || condition.objection(world) == null)
                .toList();
    }

    /** {@return every condition with its result, in order} */
    public static List<Checked> all(World world) {
        return ALL.stream()
                .map(condition -> new Checked(condition.sentence(), condition.objection(world)))
                .toList();
    }

    private static Plan force(World world, Reason reason, String evidence) {
        if (!(AddressToAdvertise.of(world) instanceof AdvertiseAddress.Usable(InetAddress address))) {
            throw new IllegalStateException("no condition asks for the address");
        }
        List<Manager> listed = Objects.requireNonNull(world.engine().snapshot()).managers();
        List<Manager> known = world.managers();
        int port = Stream.concat(known.stream(), listed.stream())
                .filter(manager -> manager.id().equals(world.nodeId()))
                .flatMap(manager -> Stream.ofNullable(manager.endpoint()))
                .map(Endpoint::port)
                .findFirst()
                .orElse(Endpoint.SWARM_PORT);

        return new Plan.Act(
                new Call.Force(
                        new ForceRequest(address, port, world.cluster()),
                        world.nodeId(),
                        nextEpoch(world),
                        world.value(new Question.DaemonStatus())
                                .map(Daemon::runId)
                                .orElse(""),
                        Outage.lostNodes(world),
                        StoppedTasks.here(world),
                        DataCheck.pinsForForce(world),
                        world.containers().stream().anyMatch(TaskContainer::unnamedVolume)),
                reason,
                evidence + "; advertising " + address.getHostAddress());
    }

    /** A force gets a higher epoch than any that this host has had, so that forks can be told apart. */
    private static long nextEpoch(World world) {
        long seen =
                Math.max(world.version().epoch(), world.memory().roles().own().epoch());
        long forced = world.history().lastForce().map(Call.Force::epoch).orElse(0L);
        return Math.min(1 + Math.max(seen, forced), StateVersion.MAX_EPOCH);
    }

    /** Describes the evidence for a force. */
    private static String evidence(World world) {
        List<String> parts = new ArrayList<>(List.of(NoQuorumAlive.describeCounts(world)));
        for (Witness witness : world.settings().heal().effectiveWitnesses()) {
            world.answer(new Question.AskWitness(witness)).ifPresent(answer -> parts.add(answer.detail()));
        }
        parts.add(Outage.of(world, world.engine().leaderSeen()).text());
        return String.join("; ", parts);
    }
}
