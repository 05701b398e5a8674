package dev.holdfast.agent.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.history.Event.Kind;
import dev.holdfast.agent.monitoring.status.WorldFixtures;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.gate.AgentReportFactory;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests which history events host "a" records in a cluster with the peers "b" and "c".
 *
 * <p>{@code run(seconds, conditions)} takes a snapshot every five seconds of virtual time, with exactly those
 * {@link Condition}s; without any, the cluster is healthy. The durations are chosen against these debounce times:
 * <ul>
 * <li>5 s (a second snapshot) for a host that has just been lost, a lost quorum, and most errors;
 * <li>20 s for the end of an error, and for a lost quorum while a peer has not reported since the start;
 * <li>45 s for a warning (TO_DO) and its end (DONE), for missing tasks, and for a host that is slow to
 * reconnect;
 * <li>90 s after a restart, before an earlier problem can end.
 * </ul>
 */
class EventDetectorTest {
    private static final int SNAPSHOT_INTERVAL_SECONDS = 5;

    private Timestamp now = new Timestamp(0, Instant.EPOCH);
    private final EventLog log = new EventLog("a", () -> now);
    private final Map<String, KnownPeers.Peer> lastReports = new TreeMap<>();
    private EventDetector detector = new EventDetector(now);
    private World world = WorldFixtures.inState(SwarmState.HAS_LEADER);

    /** A deviation from a healthy cluster. */
    private sealed interface Condition {}

    private record Unreachable(String host) implements Condition {}

    private record Problem(FindingCode code) implements Condition {}

    /** The heal journal has a force. The entry stays in the journal after the period has ended. */
    private record Forced(Result result, boolean unnamedVolumes) implements Condition {}

    /** The number of the three managers that are Raft members. */
    private record Voters(int count) implements Condition {}

    private enum Fault implements Condition {
        NO_LEADER,
        HEAL_REFUSED,
        /** The agent is starting and knows no members yet. */
        CHANNEL_CLOSED
    }

    private static final Condition B_DOWN = new Unreachable("b");
    private static final Condition C_DOWN = new Unreachable("c");
    private static final Condition FORCED = new Forced(Result.SUCCESS, /* unnamedVolumes= */ false);

    @BeforeEach
    void startHealthy() {
        takeSnapshot(List.of());
    }

    @Test
    void recordsNothingInHealthyCluster() {
        run(600);

        assertThat(log.timeline().events()).isEmpty();
    }

    @Test
    void ignoresHostWhoseAgentHasNeverRun() {
        // The restart forgets b's only report, and the log has no trace of b.
        restartAgent();
        run(120, B_DOWN);

        assertThat(log.timeline().events()).isEmpty();
    }

    @Test
    void ignoresPeerThatReconnectsSlowlyAfterRestart() {
        loseAndRegain(B_DOWN, 60);
        restartAgent();
        // This second absence must add no events.
        run(40, B_DOWN);
        run(60);

        assertEvents(Kind.HOST_LOST, Kind.HOST_BACK);
    }

    @Test
    void keepsHostsLostWhileChannelOpensAfterRestart() {
        loseAndRegain(B_DOWN, 20);
        loseAndRegain(C_DOWN, 20);

        // This loss is the last event. It must not end merely because the restarted agent knows no members yet.
        run(20, B_DOWN, C_DOWN);
        restartAgent();
        run(10, Fault.CHANNEL_CLOSED);
        run(90, B_DOWN, C_DOWN);

        assertEvents(Kind.HOST_LOST, Kind.HOST_BACK, Kind.HOST_LOST, Kind.HOST_BACK, Kind.HOST_LOST);
    }

    @Test
    void recordsForceInterruptedByCrashOnce() {
        restartAgent();
        run(10, new Forced(Result.UNKNOWN, /* unnamedVolumes= */ false));
        run(10, FORCED);

        assertEvents(Kind.FORCED);
    }

    @Test
    void recordsKeptUnnamedVolumesAfterForce() {
        run(10, new Forced(Result.SUCCESS, /* unnamedVolumes= */ true));
        restartAgent();
        run(10);

        assertEvents(Kind.FORCED, Kind.ACTED);
    }

    @Test
    void ignoresBriefLossOfContact() {
        run(5, B_DOWN);
        run(60);

        assertThat(log.timeline().events()).isEmpty();
    }

    @Test
    void recordsLossAndReturnOfHost() {
        run(60, B_DOWN);
        run(5);

        assertEvents(Kind.HOST_LOST, Kind.HOST_BACK);
    }

    @Test
    void recordsLossOfAllPeersAsOneEvent() {
        run(60, B_DOWN, C_DOWN);
        run(10, C_DOWN);
        run(5);

        assertEvents(Kind.HOST_LOST, Kind.HOST_BACK);
    }

    @Test
    void ignoresPeerThatBootsSlowerThanTheOther() {
        run(60, B_DOWN, C_DOWN);
        run(40, C_DOWN);
        run(5);

        assertEvents(Kind.HOST_LOST, Kind.HOST_BACK);
    }

    @Test
    void recordsPeerThatStaysLostWhenTheOtherReturns() {
        run(60, B_DOWN, C_DOWN);
        run(60, C_DOWN);

        // The loss of c alone is dated back to its last report, so it precedes the return of b.
        assertEvents(Kind.HOST_LOST, Kind.HOST_LOST, Kind.HOST_BACK);
    }

    @Test
    void omitsNodeDownForLostHost() {
        run(120, B_DOWN, new Problem(FindingCode.NODE_DOWN));
        run(20, new Problem(FindingCode.NODE_DOWN));
        run(60);

        assertEvents(Kind.HOST_LOST, Kind.HOST_BACK);
    }

    @Test
    void recordsLastingWarning() {
        run(600, new Problem(FindingCode.DATA_NOT_PINNED));

        assertEvents(Kind.TO_DO);
    }

    @Test
    void keepsWarningOpenWhileSwarmHasNoLeader() {
        run(60, new Problem(FindingCode.RESTART_PENDING));
        run(90, Fault.NO_LEADER);
        run(60, new Problem(FindingCode.RESTART_PENDING));

        assertEvents(Kind.TO_DO, Kind.QUORUM_LOST, Kind.QUORUM_BACK);
    }

    @Test
    void recordsStartAndEndOfHookFailure() {
        run(60, new Problem(FindingCode.HOOK_FAILED));
        run(60);

        assertEvents(Kind.TO_DO, Kind.DONE);
    }

    @Test
    void omitsWarningThatHealRefusalCovers() {
        run(90, Fault.NO_LEADER, new Problem(FindingCode.HEALING_BLOCKED), Fault.HEAL_REFUSED);

        assertEvents(Kind.QUORUM_LOST, Kind.REFUSED);
    }

    @Test
    void recordsStartAndEndOfPortWarning() {
        run(60, new Problem(FindingCode.PORT_NOT_AT_VIP));
        run(60);

        assertEvents(Kind.TO_DO, Kind.DONE);
    }

    @Test
    void ignoresBriefLackOfLeaderAfterRestart() {
        loseAndRegain(B_DOWN, 20);

        // The following must add no events.
        restartAgent();
        run(20, Fault.NO_LEADER, B_DOWN);
        run(60);

        assertEvents(Kind.HOST_LOST, Kind.HOST_BACK);
    }

    @Test
    void ignoresMissingTasksDuringDeployment() {
        run(30, new Problem(FindingCode.SERVICES_DEGRADED));
        run(60);

        assertThat(log.timeline().events()).isEmpty();
    }

    @Test
    void recordsFlappingErrorOnce() {
        run(10, new Problem(FindingCode.CHECK_FAILED));
        run(10);
        run(10, new Problem(FindingCode.CHECK_FAILED));
        run(60);

        assertEvents(Kind.ERROR, Kind.ERROR_OVER);
    }

    @Test
    void doesNotRepeatOpenProblemsAfterRestart() {
        run(60, B_DOWN, new Problem(FindingCode.CHECK_FAILED));
        restartAgent();
        // The restarted agent takes a minute to detect the error again.
        run(60, B_DOWN);
        run(60, B_DOWN, new Problem(FindingCode.CHECK_FAILED));

        assertEvents(Kind.HOST_LOST, Kind.ERROR);
    }

    @Test
    void endsErrorThatRestartHasFixed() {
        run(60, new Problem(FindingCode.CHECK_FAILED));
        restartAgent();
        run(120);

        assertEvents(Kind.ERROR, Kind.ERROR_OVER);
    }

    @Test
    void ignoresBriefElection() {
        run(5, Fault.NO_LEADER);
        run(60);

        assertThat(log.timeline().events()).isEmpty();
    }

    @Test
    void recordsHealRefusalDuringQuorumLoss() {
        run(90, Fault.NO_LEADER, new Problem(FindingCode.SWARM_NO_LEADER), Fault.HEAL_REFUSED);
        run(60);

        assertEvents(Kind.QUORUM_LOST, Kind.REFUSED, Kind.QUORUM_BACK);
    }

    @Test
    void keepsServiceErrorOpenWhileSwarmHasNoLeader() {
        run(60, new Problem(FindingCode.WAITS_FOR_HOST));
        run(90, Fault.NO_LEADER);

        assertEvents(Kind.ERROR, Kind.QUORUM_LOST);
    }

    @Test
    void keepsServiceErrorOpenUntilServiceRuns() {
        run(60, new Problem(FindingCode.WAITS_FOR_HOST));
        // The service no longer waits for its host, but still lacks tasks.
        run(30, new Problem(FindingCode.SERVICES_DEGRADED));

        assertEvents(Kind.ERROR);
    }

    @Test
    void doesNotRepeatForceAfterRestart() {
        run(30, Fault.NO_LEADER);
        run(5, FORCED);
        restartAgent();
        run(60);

        assertEvents(Kind.QUORUM_LOST, Kind.QUORUM_BACK, Kind.FORCED);
    }

    @Test
    void recordsReturnOfManagersAfterForce() {
        run(5, FORCED, new Voters(1));
        run(60, new Voters(1));
        run(30, new Voters(3));
        run(60, new Voters(3));

        assertEvents(Kind.FORCED, Kind.MANAGERS_BACK);
    }

    @Test
    void doesNotRecordReturnWhileManagersAreOutsideRaft() {
        run(5, FORCED, new Voters(1));
        run(120, new Voters(1));

        assertEvents(Kind.FORCED);
    }

    @Test
    void recordsManualForce() {
        run(60, new Problem(FindingCode.FORCED_BY_OTHERS));
        run(120);

        assertEvents(Kind.FORCED);
    }

    @Test
    void countsClientWaitFromStartOfOutageForServiceThatWaitsForItsHost() {
        // A general outage began ten minutes ago. The service's own wait ends with the snapshot at 35 s.
        log.write(
                "a",
                List.of(new LocalEvent(
                        LocalEvent.Phase.START,
                        Kind.SERVICES_DOWN,
                        "services",
                        Description.of("db", "down"),
                        Duration.ofMinutes(10))));
        run(30, new Problem(FindingCode.WAITS_FOR_HOST));
        run(30);

        assertThat(log.timeline().events().getLast().text()).contains("Clients of subject waited up to 10 min 35 s");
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
                                        Instant.EPOCH)),
                                Optional.empty()),
                        new Operation.StartContainer("d6ec"),
                        new Operation.StopContainer("d6ec")))
                .contains("a starts the container solo", "a stops the container solo");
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
                .filteredOn(line -> line.startsWith("a pins"))
                .containsExactlyInAnyOrder("a pins web on b", "a pins db on b");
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
                        empty.lostManagers(),
                        empty.partition()));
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
                        /* periodic= */ false));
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
        HostSnapshot snapshot = new HostSnapshot(
                "a",
                now,
                /* members= */ List.of(),
                KnownPeers.DISABLED,
                Optional.of(new Round(
                        world,
                        Map.of(Rules.FORCE, Plan.nothingToDo()),
                        /* pendingActions= */ List.of(),
                        /* pollIntervals= */ Map.of())),
                /* findings= */ List.of(),
                /* linkDown= */ false);
        log.write("a", detector.detect(snapshot, log.timeline()));
        log.write("a", new EventDetector(now).detect(snapshot, log.timeline()));
        return log.timeline().events().stream()
                .map(event -> event.description().title())
                .toList();
    }

    /** Records HOST_LOST and HOST_BACK for a peer, from which a restarted agent knows that the peer's agent has run. */
    private void loseAndRegain(Condition peerDown, int downSeconds) {
        run(downSeconds, peerDown);
        run(60);
    }

    private void restartAgent() {
        detector = new EventDetector(now);
        lastReports.clear();
    }

    private void run(int seconds, Condition... conditions) {
        for (int elapsed = 0; elapsed < seconds; elapsed += SNAPSHOT_INTERVAL_SECONDS) {
            takeSnapshot(List.of(conditions));
        }
    }

    private void assertEvents(Kind... expected) {
        assertThat(log.timeline().events()).extracting(Event::kind).containsExactly(expected);
    }

    private void advanceWorld(List<Condition> conditions) {
        SwarmState state = conditions.contains(Fault.NO_LEADER) ? SwarmState.NO_LEADER : SwarmState.HAS_LEADER;
        // This takes one snapshot interval: four polls (at 0 to 3 s) and a storage check, of one second each.
        world = WorldFixtures.afterPolls(world, state, /* seconds= */ 3);
        for (Voters voters : select(Voters.class, conditions)) {
            world = WorldFixtures.withManagers(world, voters.count(), /* managerCount= */ 3);
        }
        now = world.now();
        for (Forced forced : select(Forced.class, conditions)) {
            addToJournal(1, force(List.of(), forced.unnamedVolumes()), forced.result());
        }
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
                unnamedVolumes);
    }

    private void addToJournal(int id, Operation operation, Result result) {
        Plan.Act plan = new Plan.Act(operation, Reason.QUORUM_LOST);
        world = world.update(new Observation.ActionRecorded(
                ActionHistory.Entry.begin(id, plan, now).end(result, "", now)));
    }

    private static <T> List<T> select(Class<T> type, List<Condition> conditions) {
        return conditions.stream().filter(type::isInstance).map(type::cast).toList();
    }

    private void takeSnapshot(List<Condition> conditions) {
        advanceWorld(conditions);
        List<String> members = conditions.contains(Fault.CHANNEL_CLOSED) ? List.of() : List.of("b", "c");
        members.stream()
                .filter(host -> !conditions.contains(new Unreachable(host)))
                .forEach(host ->
                        lastReports.put(host, KnownPeers.Peer.of(AgentReportFactory.withoutSwarm(host, false), now)));
        Plan plan = conditions.contains(Fault.HEAL_REFUSED) ? new Plan.Refuse(Reason.DATA_AT_RISK) : Plan.nothingToDo();
        List<Finding> findings = select(Problem.class, conditions).stream()
                .map(problem -> new Finding(problem.code(), "subject", "text", "").asLocal("a"))
                .toList();
        HostSnapshot snapshot = new HostSnapshot(
                "a",
                now,
                members,
                new KnownPeers(
                        /* channelDisabled= */ false,
                        /* memberCount= */ 3,
                        List.copyOf(lastReports.values()),
                        /* memberNames= */ Set.of(),
                        /* byAddress= */ Map.of()),
                Optional.of(new Round(
                        world,
                        Map.of(Rules.FORCE, plan),
                        /* pendingActions= */ List.of(),
                        /* pollIntervals= */ Map.of())),
                findings,
                /* linkDown= */ false);
        log.write("a", detector.detect(snapshot, log.timeline()));
    }
}
