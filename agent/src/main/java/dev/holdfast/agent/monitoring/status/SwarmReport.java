package dev.holdfast.agent.monitoring.status;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.force.ForceAttempts;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Swarm and its healing, as one host sees them: a view of one {@link Round}.
 *
 * @param state null before the first poll, like {@code since} and {@code observedAt}
 * @param plan that of the force, with its {@code reason} and {@code explanation}
 * @param attempts the forces in a row
 * @param forces those of this process, by result
 * @param nodes all that the leader lists
 */
public record SwarmReport(
        boolean enabled,
        @Nullable SwarmState state,
        String detail,
        @Nullable ConnectionFault fault,
        @Nullable Instant since,
        @Nullable Instant observedAt,
        HealMode policy,
        boolean master,
        String plan,
        String reason,
        String explanation,
        @Nullable Instant waitingUntil,
        int attempts,
        String nodeId,
        String clusterId,
        StateVersion lineage,
        @JsonInclude(NON_NULL) @Nullable Services services,
        @JsonInclude(NON_NULL) @Nullable NodeDiagnosis diagnosis,
        List<ForceCondition> conditions,
        @Nullable LastForce lastForce,
        @JsonInclude(NON_NULL) @Nullable ForeignForce foreignForce,
        Map<Result, Long> forces,
        Map<String, Long> refusals,
        List<WitnessStatus> witnesses,
        List<ManagerStatus> managers,
        List<Node> nodes,
        @Nullable String leader) {

    /** More than an idle agent's pause between two polls. */
    private static final Duration OVERDUE = Duration.ofSeconds(12);

    private static final int MAX_NODES = 100;

    /**
     * With a leader, what the checks found. Without one, what has stopped.
     *
     * @param failed whether one of the {@code faults} is certain; a new leader may not have heard all nodes yet
     */
    @JsonInclude(NON_NULL)
    public record Services(
            boolean known,
            String text,
            List<String> missing,
            @Nullable Integer running,
            @Nullable Integer here,
            List<String> expectedBack,
            @Nullable Integer total,
            @Nullable Boolean networkUp,
            @Nullable Instant checkedAt,
            List<String> notChecked,
            @Nullable List<String> faults,
            boolean failed,
            @Nullable String cure) {
        static Services of(ServiceHealth it, Plan cure) {
            return new Services(
                    it.isKnown(),
                    it.text(),
                    Excerpt.of(it.describeMissingTasks()),
                    null,
                    null,
                    List.of(),
                    it.services(),
                    it.isNetworkUp(),
                    it.checkedAt().orElse(null),
                    Excerpt.of(it.notChecked()),
                    Excerpt.of(it.faults().stream().map(CheckResult::text).toList()),
                    it.faults().stream().anyMatch(fault -> fault.state() == CheckResult.State.FAILED),
                    cure instanceof Plan.Nothing ? null : cure.kind() + ": " + cure.explanation());
        }

        static Services of(Outage it) {
            return new Services(
                    it.known(),
                    it.describe(),
                    Excerpt.of(it.stoppedServices()),
                    it.runningServices(),
                    it.localContainers().orElse(null),
                    it.expectedBack(),
                    null,
                    null,
                    null,
                    List.of(),
                    null,
                    false,
                    null);
        }
    }

    /** What is wrong with this node, and the commands that help. */
    public record NodeDiagnosis(String reason, String text, List<String> steps) {}

    /** A witness that was asked. Its address is empty if it has none. */
    public record WitnessStatus(String name, String address, boolean answers) {
        static WitnessStatus of(Witness.ProbeResult it) {
            return new WitnessStatus(
                    it.witness().toString(),
                    it.address().map(InetAddress::getHostAddress).orElse(""),
                    it.outcome() == Witness.Outcome.ANSWERED);
        }
    }

    /** A condition of the force. */
    public record ForceCondition(
            boolean holds, String text, @Nullable String objection) {
        static ForceCondition of(ForceConditions.Evaluation checked) {
            Plan objection = checked.objection().orElse(null);
            return new ForceCondition(
                    objection == null, checked.description(), objection == null ? null : objection.explanation());
        }
    }

    /** The latest force, also of an earlier run. */
    public record LastForce(Instant at, Result result) {}

    /** A node, by the names that the Swarm has for it. */
    public record Node(String id, String hostname, String address) {}

    /** A {@link Manager}. */
    public record ManagerStatus(
            String id, String hostname, @Nullable String endpoint, String reachability, boolean leader) {
        static ManagerStatus of(Manager it) {
            return new ManagerStatus(
                    it.id(),
                    it.hostname(),
                    it.endpoint().map(Endpoint::toString).orElse(null),
                    it.reachability().map(Reachability::label).orElse(""),
                    it.leader());
        }

        public Manager toManager() {
            return new Manager(
                    id,
                    hostname,
                    Optional.ofNullable(endpoint).flatMap(text -> Endpoint.parse(text, Endpoint.SWARM_PORT)),
                    LabelledEnum.parse(Reachability.class, reachability),
                    leader);
        }

        public boolean isReachable() {
            return reachability.equals("reachable");
        }
    }

    /** The plan of one rule. */
    public record Task(
            String task,
            String plan,
            String reason,
            String explanation,
            @Nullable Instant waitingUntil) {
        static Task of(Rules rule, Plan plan) {
            return new Task(rule.label(), plan.kind(), plan.reasonLabel(), plan.explanation(), until(plan));
        }
    }

    /** All rules and actions besides the force. */
    public record Maintenance(List<Task> tasks, Map<String, Map<Result, Long>> repairs) {
        public static Maintenance of(HealerStatus healing) {
            Round round = healing.round();
            Stream<Task> rules = Stream.of(Rules.values())
                    .filter(rule -> rule != Rules.FORCE)
                    .map(rule -> Task.of(rule, round.plan(rule)));
            return new Maintenance(
                    rules.toList(),
                    Stream.of(Action.values())
                            .filter(action -> action != Action.FORCE)
                            .collect(Collectors.toMap(Action::label, healing::countResults)));
        }
    }

    public static SwarmReport of(HealerStatus healing) {
        World world = healing.round().world();
        Plan plan = healing.round().plan(Rules.FORCE);
        Timed<DockerState.PollResult> poll = world.docker().lastPoll().orElse(null);
        Optional<SwarmSnapshot> seen = world.docker().snapshot();
        boolean heals = world.docker().is(SwarmState.NO_LEADER) && plan.reason() != Reason.NOT_MASTER;
        Diagnosis sick = Diagnosis.find(world).orElse(null);
        Map<Reason, Long> refusals = healing.refusals();
        return new SwarmReport(
                true,
                world.docker().state().orElse(null),
                seen.map(SwarmSnapshot::detail).orElse(""),
                seen.flatMap(SwarmSnapshot::connectionFault).orElse(null),
                poll == null ? null : poll.unchangedSince().wall(),
                poll == null ? null : poll.receivedAt().wall(),
                world.config().heal().mode(),
                world.responsibilities().isMaster(),
                plan.kind(),
                plan.reasonLabel(),
                plan.explanation(),
                until(plan),
                ForceAttempts.countConsecutive(world),
                seen.map(SwarmSnapshot::nodeId).orElse(""),
                world.clusterId(),
                world.stateVersion(),
                ServiceHealth.of(world)
                        .map(health -> Services.of(health, healing.round().plan(Rules.RECOVER)))
                        .orElseGet(() -> heals
                                ? Services.of(Outage.of(world, world.docker().leaderSeenAt()))
                                : null),
                sick == null ? null : new NodeDiagnosis(sick.reason().label(), sick.text(), sick.steps()),
                heals
                        ? ForceConditions.evaluateAll(world).stream()
                                .map(ForceCondition::of)
                                .toList()
                        : List.of(),
                world.history()
                        .lastExecuted(Action.FORCE)
                        .map(last -> new LastForce(last.endedAt().wall(), last.result()))
                        .orElse(null),
                world.persistentState().foreignForce().orElse(null),
                healing.countResults(Action.FORCE),
                refusals.keySet().stream().collect(Collectors.toMap(Reason::label, refusals::get)),
                world.config().heal().effectiveWitnesses().stream()
                        .flatMap(witness -> world.result(new Query.ProbeWitness(witness)).stream())
                        .map(WitnessStatus::of)
                        .toList(),
                world.managers().stream().map(ManagerStatus::of).toList(),
                seen.map(SwarmSnapshot::nodes).orElse(List.of()).stream()
                        .limit(MAX_NODES)
                        .map(node -> new Node(node.id(), node.hostname(), node.hostAddress()))
                        .toList(),
                seen.flatMap(SwarmSnapshot::leader).map(Manager::displayName).orElse(null));
    }

    private static @Nullable Instant until(Plan plan) {
        return plan instanceof Plan.Wait wait ? wait.until().wall() : null;
    }

    /** {@return whether the next poll is overdue} An engine that loses its leader keeps a request waiting for 20 s. */
    public boolean isStale(Instant now) {
        return observedAt != null && !now.isBefore(observedAt.plus(OVERDUE));
    }

    /** Returns whether this host forces now, or only waits for the hold or for fresh facts before it does. */
    public boolean isAboutToForce() {
        return policy.repairsAutomatically()
                && (plan.equals(Action.FORCE.label())
                        || reason.equals(Reason.HOLD.label())
                        || reason.equals(Reason.STALE_EVIDENCE.label()));
    }

    public boolean isOwnNodeLeader() {
        return managers.stream()
                .anyMatch(manager -> manager.leader() && manager.id().equals(nodeId));
    }

    public Quorum quorum() {
        return new Quorum(managers.size(), (int)
                managers.stream().filter(ManagerStatus::isReachable).count());
    }
}
