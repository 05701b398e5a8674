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
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this host may force, that is, run {@code docker swarm init --force-new-cluster}. A force is
 * allowed only if every {@link Condition} holds; otherwise the first failing condition supplies the plan.
 *
 * <p>The conditions err on the side of waiting: without a quorum the services keep running, but a wrong force
 * destroys the cluster.
 */
public final class Conditions {

    /** All conditions, in evaluation order. */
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
     * The result of one condition, for the status output.
     *
     * @param sentence the requirement, as text for the operator
     * @param objection the plan to follow instead of a force; empty if the condition holds
     */
    public record Checked(String sentence, @Nullable Plan objection) {}

    /** Returns the objection of the first failing condition, or a force if all conditions hold. */
    public static Plan decide(List<Condition> conditions, World world) {
        for (Condition condition : conditions) {
            Optional<Plan> objection = condition.objection(world);
            if (objection.isPresent()) {
                return objection.get();
            }
        }
        return planForce(world, Reason.QUORUM_LOST, describeEvidence(world));
    }

    /**
     * Returns the plan for {@code holdfast heal now}. The request skips every {@link OverridableCondition}, but not
     * the conditions that prevent damage. For example, if broken managers still accept connections, the operator
     * must first stop Docker on them.
     */
    public static Plan order(List<Condition> conditions, World world) {
        String overridden = overruled(world).stream().map(Plan::reasonLabel).collect(Collectors.joining(", "));
        String detail = describeEvidence(world) + (overridden.isEmpty() ? "" : "; overruled: " + overridden);
        return objections(conditions, world, condition -> !(condition instanceof OverridableCondition))
                .findFirst()
                .orElseGet(() -> planForce(world, Reason.ORDERED, detail));
    }

    private static Stream<Plan> objections(List<Condition> conditions, World world, Predicate<Condition> selector) {
        return conditions.stream().filter(selector).flatMap(condition -> condition.objection(world).stream());
    }

    /** Returns the current objections that {@code holdfast heal now} overrides. */
    public static List<Plan> overruled(World world) {
        // NobodySeesLeader and NoQuorumAlive are not overridable, but are less strict for an operator's request. They
        // count as overridden if they object only without the request.
        World withoutRequest = world.after(new Observation.Ordered(Order.NONE));
        return objections(
                        ALL,
                        withoutRequest,
                        condition -> condition instanceof OverridableCondition
                                || condition.objection(world).isEmpty())
                .toList();
    }

    /** Evaluates every condition in order, without stopping at the first objection. */
    public static List<Checked> all(World world) {
        return ALL.stream()
                .map(condition -> new Checked(
                        condition.sentence(), condition.objection(world).orElse(null)))
                .toList();
    }

    private static Plan planForce(World world, Reason reason, String evidence) {
        if (!(AddressToAdvertise.of(world).orElse(null) instanceof AdvertiseAddress.Usable(InetAddress address))) {
            throw new IllegalStateException("no condition asks for the address");
        }
        ForceRequest request = new ForceRequest(address, ownRaftPort(world), world.cluster());
        String daemonRunId =
                world.value(new Question.DaemonStatus()).map(Daemon::runId).orElse("");
        boolean hasUnnamedVolumes = world.containers().stream().anyMatch(TaskContainer::unnamedVolume);
        Call.Force force = new Call.Force(
                request,
                world.nodeId(),
                nextEpoch(world),
                daemonRunId,
                Outage.lostNodes(world),
                StoppedTasks.here(world),
                DataCheck.pinsForForce(world),
                hasUnnamedVolumes);
        return new Plan.Act(force, reason, evidence + "; advertising " + address.getHostAddress());
    }

    private static int ownRaftPort(World world) {
        List<Manager> listedByDocker =
                Objects.requireNonNull(world.engine().snapshot()).managers();
        return Stream.concat(world.managers().stream(), listedByDocker.stream())
                .filter(manager -> manager.id().equals(world.nodeId()))
                .flatMap(manager -> Stream.ofNullable(manager.endpoint()))
                .map(Endpoint::port)
                .findFirst()
                .orElse(Endpoint.SWARM_PORT);
    }

    /**
     * Returns the epoch (a counter of the cluster's forces) for a new force. It exceeds every epoch that this host
     * has had, so that the forced Raft state can be told from the state that it replaces.
     */
    private static long nextEpoch(World world) {
        long knownEpoch =
                Math.max(world.version().epoch(), world.memory().roles().own().epoch());
        long lastForcedEpoch =
                world.history().lastForce().map(Call.Force::epoch).orElse(0L);
        return Math.min(1 + Math.max(knownEpoch, lastForcedEpoch), StateVersion.MAX_EPOCH);
    }

    private static String describeEvidence(World world) {
        List<String> parts = new ArrayList<>(List.of(NoQuorumAlive.describeCounts(world)));
        for (Witness witness : world.settings().heal().effectiveWitnesses()) {
            world.answer(new Question.AskWitness(witness)).ifPresent(answer -> parts.add(answer.detail()));
        }
        parts.add(Outage.of(world, world.engine().leaderSeen()).text());
        return String.join("; ", parts);
    }
}
