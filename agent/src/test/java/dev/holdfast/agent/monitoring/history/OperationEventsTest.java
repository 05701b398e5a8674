package dev.holdfast.agent.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.status.WorldFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.quarantine.Fork;
import dev.holdfast.swarm.core.quarantine.OldManager;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which events host "a" records for the operations in its self-healing journal. */
class OperationEventsTest {

    private World world = WorldFixtures.inState(SwarmState.HAS_LEADER);
    private final Timestamp now = world.now();
    private final EventLog log = new EventLog("a", () -> now);
    private final OperationEvents running = new OperationEvents();

    @Test
    void recordsForceInterruptedByCrashOnce() {
        Operation force = force(List.of(), /* unnamedVolumes= */ false);
        addToJournal(0, force, Result.UNKNOWN);
        record();

        assertThat(eventTextsFor(force)).containsOnlyOnce("a forced a new cluster");
    }

    @Test
    void namesTheSideThatWasKeptOnceThisHostHasYielded() {
        setQuarantine(List.of(fork(/* released= */ false)), Optional.of(decision(/* sequence= */ 0)));
        assertThat(outcomes()).isEmpty();

        setQuarantine(List.of(), Optional.empty());
        Plan.Act leave = new Plan.Act(
                new Operation.Leave(
                        world.persistentState().nodeRoles().ownNode().orElse(null), NodeSetup.DEFAULTS, /* epoch= */ 1),
                Reason.YIELDING,
                RequiredPolicy.GUARDED);
        world = world.update(new Observation.ActionRecorded(
                ActionHistory.Entry.begin(1, leave, now).end(Result.SUCCESS, "", now)));
        record(running);

        assertThat(outcomes()).singleElement().asString().contains("a gave up", "of old");
    }

    @Test
    void namesTheSideThatAnOperatorHasChosen() {
        setQuarantine(List.of(fork(/* released= */ false)), Optional.of(decision(/* sequence= */ 1)));
        setQuarantine(List.of(), Optional.empty());

        assertThat(outcomes()).singleElement().asString().contains("operator", "on old");
    }

    @Test
    void recordsThatTheRecoveredSideWasKept() {
        setQuarantine(List.of(fork(/* released= */ false)), Optional.empty());
        assertThat(outcomes()).isEmpty();

        setQuarantine(List.of(fork(/* released= */ true)), Optional.empty());
        assertThat(outcomes()).singleElement().asString().contains("a ended its quarantine");
    }

    private Fork fork(boolean released) {
        var old = new OldManager("id-old", "old", new Endpoint("10.0.0.9", 2377), Set.of(), OldManager.Status.AHEAD);
        return new Fork(
                1,
                ownId(),
                Optional.empty(),
                1,
                Optional.empty(),
                Optional.empty(),
                2,
                List.of(old),
                /* contested= */ true,
                released);
    }

    private Decision decision(long sequence) {
        return new Decision(
                ownId(), sequence, Set.of("id-old"), Set.of(ownId()), Optional.empty(), Set.of(), /* forces= */ false);
    }

    private String ownId() {
        return world.nodeId().orElseThrow();
    }

    private void setQuarantine(List<Fork> forks, Optional<Decision> decision) {
        Quarantine quarantine = new Quarantine(Optional.of(ownId()), 2377, forks, decision, Set.of());
        world = world.update(
                new Observation.QuarantineChanged(QuarantineTracking.restore(quarantine, Baseline.UNKNOWN)));
        record(running);
    }

    private List<String> outcomes() {
        return AlertHistory.of(log.timeline(), "alerts.url", now.wall().toEpochMilli()).outcomes().stream()
                .map(Event::text)
                .toList();
    }

    @Test
    void recordsKeptUnnamedVolumesAfterForce() {
        assertThat(eventTextsFor(force(List.of(), /* unnamedVolumes= */ true)))
                .containsExactly(
                        "a forced a new cluster", "a kept the old anonymous volumes of anon in stopped containers");
    }

    /** The event of the completed recovery is the one that becomes a notification. */
    @Test
    void namesEmptiedServicesAndDeletedContainersWhenTheRecoveryIsComplete() {
        var scratch = new StandaloneContainer(
                "d6ec",
                "scratch",
                /* running= */ true,
                /* startsWithDaemon= */ false,
                /* awaitsNetwork= */ false,
                /* attachTimedOut= */ false,
                Instant.EPOCH,
                /* autoRemove= */ Optional.of(true));
        Operation restart = new Operation.RestartDocker(Set.of(), List.of(scratch), Optional.empty());
        var daemon = new DaemonInfo(Optional.of("restarted"), List.of(), Optional.empty());
        world = WorldFixtures.withManagers(world, /* voterCount= */ 1, /* managerCount= */ 1)
                .update(new Observation.QueryCompleted<>(
                        new Query.InspectDaemon(), new ApiReply.Ok<>(daemon), now, now));

        assertThat(eventTextsFor(force(List.of(), /* unnamedVolumes= */ true), new Operation.Snapshot(), restart))
                .contains("Restarting Docker on a deleted the --rm container scratch");
        assertThat(log.timeline().events())
                .filteredOn(event -> event.kind() == Event.Kind.RECOVERED)
                .singleElement()
                .extracting(Event::text)
                .asString()
                .contains(
                        "anon restarted with empty anonymous volumes",
                        "deleted the --rm container scratch",
                        "label=holdfast.kept");
    }

    @Test
    void namesStartedAndStoppedContainers() {
        assertThat(eventTextsFor(
                        new Operation.RestartDocker(
                                Set.of(),
                                List.of(new StandaloneContainer(
                                        "d6ec",
                                        "solo",
                                        /* running= */ true,
                                        /* startsWithDaemon= */ false,
                                        /* awaitsNetwork= */ false,
                                        /* attachTimedOut= */ false,
                                        Instant.EPOCH,
                                        /* autoRemove= */ Optional.of(false))),
                                Optional.empty()),
                        new Operation.StartContainer("d6ec"),
                        new Operation.StopContainer("d6ec")))
                .contains("a started the container solo", "a stopped the container solo");
    }

    /** A pin is a placement constraint. The agent journals the pins that it adds, but its watchdog process does not. */
    @Test
    void recordsEachPinOnceWhetherAgentOrWatchdogAddedIt() {
        Operation.ServicePin addedByAgent = pinToNodeB("web");
        Operation.ServicePin addedByWatchdog = pinToNodeB("db");
        Operation.ServicePin neverAdded = pinToNodeB("cache");
        world = worldWithServices(pinnedService("web"), pinnedService("db"));
        Operation force = force(List.of(addedByAgent, addedByWatchdog, neverAdded), /* unnamedVolumes= */ false);

        assertThat(eventTextsFor(force, new Operation.Pin(List.of(addedByAgent))))
                .filteredOn(line -> line.startsWith("a temporarily pinned"))
                .containsExactlyInAnyOrder("a temporarily pinned web to b", "a temporarily pinned db to b");
    }

    private static Operation.ServicePin pinToNodeB(String service) {
        return new Operation.ServicePin(service, service, "b");
    }

    private World worldWithServices(TaskMap.Service... services) {
        PersistentState empty = PersistentState.INITIAL;
        TaskMap tasks = new TaskMap(
                /* nodeId= */ Optional.empty(), /* nodes= */ Map.of(), List.of(services), /* dataNodes= */ Map.of());
        return World.initial(
                now,
                world.config(),
                new PersistentState(
                        /* everInSwarm= */ true,
                        /* dataFolder= */ "",
                        empty.knownManagers(),
                        empty.raftState(),
                        /* foreignForce= */ Optional.empty(),
                        empty.oneWayPartition(),
                        tasks,
                        empty.nodeRoles(),
                        empty.loadBalancerGossip(),
                        empty.proxies(),
                        Optional.empty()));
    }

    private static TaskMap.Service pinnedService(String name) {
        SwarmService spec = new SwarmService(
                name,
                name,
                new SwarmService.Mode.Replicated(1),
                Map.of(SwarmService.PIN_LABEL, "b"),
                /* ports= */ List.of(),
                /* version= */ 1,
                /* updating= */ false,
                /* localData= */ true,
                /* oneShot= */ false,
                new SwarmService.Template(
                        List.of(SwarmService.constraintFor("b")),
                        List.of(),
                        Placements.Resources.ZERO,
                        /* onePerNode= */ false,
                        /* sharedData= */ false,
                        /* restartDelayMillis= */ 5_000,
                        /* startFirst= */ false));
        return new TaskMap.Service(
                spec,
                /* runningOn= */ Set.of(),
                /* startingOn= */ Set.of(),
                /* waitingOn= */ Set.of(),
                /* eligibleNodes= */ Optional.empty(),
                /* dataLocation= */ null);
    }

    /**
     * Journals the operations, detects them before and after a restart, and returns the event texts without reasons.
     */
    private List<String> eventTextsFor(Operation... operations) {
        for (int id = 0; id < operations.length; id++) {
            addToJournal(id, operations[id], Result.SUCCESS);
        }
        record();
        record();
        return log.timeline().events().stream()
                .map(event -> event.description().title())
                .toList();
    }

    private static Operation force(List<Operation.ServicePin> pins, boolean unnamedVolumes) {
        return new Operation.Force(
                /* request= */ null,
                Optional.of("m1"),
                /* epoch= */ 1,
                /* daemonRunId= */ Optional.empty(),
                /* lostNodes= */ Set.of(),
                /* tasks= */ Set.of(),
                pins,
                unnamedVolumes,
                /* emptiedServices= */ Optional.of(unnamedVolumes ? List.of("anon") : List.of()));
    }

    private void addToJournal(int id, Operation operation, Result result) {
        Plan.Act plan = new Plan.Act(operation, Reason.QUORUM_LOST, RequiredPolicy.GUARDED);
        world = world.update(new Observation.ActionRecorded(
                ActionHistory.Entry.begin(id, plan, now).end(result, "", now)));
    }

    /** Records the journal as a newly started agent does. */
    private void record() {
        record(new OperationEvents());
    }

    private void record(OperationEvents agent) {
        log.write("a", agent.collectNew("a", Round.evaluate(world, Gate.ALL), log.timeline()));
    }
}
