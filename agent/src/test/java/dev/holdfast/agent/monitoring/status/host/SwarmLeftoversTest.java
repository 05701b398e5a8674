package dev.holdfast.agent.monitoring.status.host;

import static dev.holdfast.swarm.core.cluster.TaskState.COMPLETE;
import static dev.holdfast.swarm.core.cluster.TaskState.FAILED;
import static dev.holdfast.swarm.core.cluster.TaskState.PENDING;
import static dev.holdfast.swarm.core.cluster.TaskState.READY;
import static dev.holdfast.swarm.core.cluster.TaskState.REJECTED;
import static dev.holdfast.swarm.core.cluster.TaskState.RUNNING;
import static dev.holdfast.swarm.core.cluster.TaskState.SHUTDOWN;
import static dev.holdfast.swarm.core.cluster.TaskState.STARTING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.agent.findings.swarm.Findings;
import dev.holdfast.agent.monitoring.status.WorldFixtures;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the findings for a Swarm with leftovers, such as stale nodes and broken services. The agent runs on h1, and the
 * managers h1, h2 and h3 (the nodes n1, n2 and n3) are the members of the Holdfast cluster. Each root cause is written
 * as its severity and key, followed by the keys of its effects.
 */
class SwarmLeftoversTest {
    private static final String ONE_MANAGER_LOST = "error node-down/h3 no-fault-tolerance/swarm";

    private final Map<String, SwarmNode> nodes = new LinkedHashMap<>();
    private final List<SwarmService> services = new ArrayList<>();
    private final List<SwarmTask> tasks = new ArrayList<>();
    private final Set<String> rebooting = new HashSet<>();
    private World world = WorldFixtures.initial();

    @BeforeEach
    void addManagers() {
        Stream.of(1, 2, 3).forEach(number -> manager("n" + number, "h" + number, NodeState.READY));
    }

    @ParameterizedTest
    @EnumSource(names = {"ACTIVE", "DRAIN"})
    void nodeThatWasAlreadyDownIsOneNote(Availability availability) {
        worker("old", NodeState.DOWN, availability);

        assertThat(causes()).containsExactly("note node-not-removed/old");
        assertThat(find(FindingCode.NODE_NOT_REMOVED).remedy())
                .containsExactly("sudo docker node rm old   # on a manager, if old is gone for good");
    }

    @Test
    void workerWithoutAgentIsLostUntilTheUserDrainsIt() {
        worker("w1", NodeState.READY, Availability.ACTIVE);
        run(5);
        worker("w1", NodeState.DOWN, Availability.ACTIVE);
        assertThat(causes()).containsExactly("error node-down/w1");

        put("w1", "w1", NodeState.DOWN, Availability.ACTIVE, false, Map.of("node.labels.holdfast.drained", "true"));
        assertThat(causes()).containsExactly("error node-down/w1 node-on-hold/w1");

        worker("w1", NodeState.DOWN, Availability.DRAIN);
        assertThat(causes()).containsExactly("note node-not-removed/w1");
    }

    @Test
    void nodeThatAServiceIsPinnedToIsNotStale() {
        worker("w1", NodeState.DOWN, Availability.ACTIVE);
        deploy("db", 1, false, false, "node.hostname==w1");
        task("db", "", RUNNING, PENDING);
        run(60);

        assertThat(causes()).containsExactly("error node-down/w1 service-degraded/db");
    }

    @Test
    void memberIsNeverStale() {
        put("n3", "h3", NodeState.DOWN, Availability.DRAIN, true, Map.of());

        assertThat(causes()).containsExactly(ONE_MANAGER_LOST);
    }

    @Test
    void managerThatFollowsAnotherLeaderIsNotDown() {
        deploy("db", 1, true, false, "node.hostname==h3");
        task("db", "n3", RUNNING, RUNNING);
        run(5);
        manager("n3", "h3", NodeState.DOWN);
        tasks.clear();
        task("db", "", RUNNING, PENDING);
        run(35);
        assertThat(causes()).singleElement().asString().contains("node-down/h3", "data-host-unavailable/db");

        Heartbeat own = HeartbeatFactory.create("h3", world);
        var leadsItself = new Heartbeat.SwarmStatus(
                Optional.of(SwarmState.HAS_LEADER),
                /* stateMillis= */ 0,
                /* nodeId= */ Optional.of("n3"),
                /* nodeAddress= */ Optional.empty(),
                own.swarm().clusterId(),
                /* leaderId= */ Optional.of("n3"),
                own.stateVersion(),
                /* lastLogIndex= */ Optional.empty());
        var peer = KnownPeers.Peer.of(
                new Heartbeat("h3", /* master= */ false, leadsItself, own.containers(), own.healing(), own.serving()),
                world.now());
        world = world.update(new Observation.Tick(
                world.now(), new KnownPeers(false, 2, List.of(peer), Set.of("h1", "h3"), Map.of())));

        assertThat(findings()).isEmpty();
    }

    @Test
    void staleManagerStillCountsTowardTheQuorum() {
        manager("old", "old", NodeState.DOWN);

        assertThat(causes()).containsExactly("warning node-not-removed/old no-fault-tolerance/swarm");
        assertThat(find(FindingCode.NODE_NOT_REMOVED).remedy())
                .containsExactly(
                        "sudo docker node demote old   # on a manager, if old is gone for good",
                        "sudo docker node rm old");
    }

    @Test
    void oldEntryOfARejoinedHostNeitherRaisesNorHidesAnError() {
        put("before", "h3", NodeState.DOWN, Availability.ACTIVE, false, Map.of());
        assertThat(causes()).containsExactly("note node-not-removed/before");

        manager("n3", "h3", NodeState.DOWN);
        assertThat(causes()).containsExactly(ONE_MANAGER_LOST, "note node-not-removed/before");
    }

    @Test
    void lostHostExplainsOnlyTheServicesThatItTookDown() {
        worker("old", NodeState.DOWN, Availability.ACTIVE);
        deploy("db", 1, true, false, "node.hostname==h3");
        task("db", "n3", RUNNING, RUNNING);
        deploy("impossible", 1, false, false, "node.labels.gpu==true");
        task("impossible", "", RUNNING, PENDING);
        deploy("crashing", 1, false, false);
        deploy("bad-image", 1, false, false);
        run(60);
        for (int attempt = 0; attempt < 3; attempt++) {
            task("crashing", "n3", SHUTDOWN, FAILED);
            task("bad-image", "n3", SHUTDOWN, REJECTED);
        }
        task("crashing", "n2", READY, READY);
        task("bad-image", "n2", READY, READY);

        manager("n3", "h3", NodeState.DOWN);
        tasks.removeFirst();
        task("db", "n3", SHUTDOWN, RUNNING);
        task("db", "", RUNNING, PENDING);
        run(35);

        assertThat(causes())
                .containsExactlyInAnyOrder(
                        "error node-down/h3 data-host-unavailable/db no-fault-tolerance/swarm service-degraded/db",
                        "error service-degraded/bad-image",
                        "error service-degraded/crashing",
                        "error service-degraded/impossible",
                        "note node-not-removed/old");
    }

    @Test
    void lostHostIsNotBlamedForAServiceThatWasNeverHealthy() {
        deploy("bad-image", 1, false, false, "node.hostname==h3");
        task("bad-image", "n3", SHUTDOWN, REJECTED);
        task("bad-image", "n3", SHUTDOWN, READY);
        task("bad-image", "", RUNNING, PENDING);
        deploy("unhealthy", 1, false, false);
        task("unhealthy", "n2", SHUTDOWN, FAILED);
        task("unhealthy", "n3", SHUTDOWN, STARTING);
        task("unhealthy", "n1", RUNNING, STARTING);
        deploy("unhealthy-pinned", 1, false, false, "node.hostname==h3");
        task("unhealthy-pinned", "n3", SHUTDOWN, COMPLETE);
        task("unhealthy-pinned", "n3", SHUTDOWN, STARTING);
        task("unhealthy-pinned", "", RUNNING, PENDING);
        // A clean shutdown of Docker ends a healthy task with an error if its program does not handle SIGTERM.
        deploy("healthy", 1, false, false, "node.hostname==h3");
        task("healthy", "n3", SHUTDOWN, FAILED);
        task("healthy", "n3", SHUTDOWN, FAILED);
        task("healthy", "", RUNNING, PENDING);
        run(60);
        manager("n3", "h3", NodeState.DOWN);
        run(35);

        assertThat(causes())
                .containsExactlyInAnyOrder(
                        ONE_MANAGER_LOST + " service-degraded/healthy",
                        "error service-degraded/bad-image",
                        "error service-degraded/unhealthy",
                        "error service-degraded/unhealthy-pinned");
    }

    @Test
    void cronJobThatAHostFailureKilledIsAWarningUntilItsNextRun() {
        deploy("dump", 1, false, true);
        task("dump", "n3", RUNNING, RUNNING);
        run(5);
        manager("n3", "h3", NodeState.DOWN);
        tasks.clear();
        task("dump", "n3", SHUTDOWN, RUNNING);
        assertThat(causes()).containsExactly("error node-down/h3 job-failed/dump no-fault-tolerance/swarm");

        manager("n3", "h3", NodeState.READY);
        tasks.clear();
        task("dump", "n3", SHUTDOWN, FAILED);
        assertThat(causes()).containsExactly("warning job-failed/dump");

        task("dump", "n1", SHUTDOWN, COMPLETE);
        assertThat(causes()).isEmpty();
    }

    @Test
    void finishedAndIdleServicesAreNoProblemDuringAnOutage() {
        deploy("scaled-down", 0, false, false);
        task("scaled-down", "n3", SHUTDOWN, FAILED);
        deploy("one-shot", 1, false, true);
        task("one-shot", "n3", SHUTDOWN, COMPLETE);
        deploy("job", new SwarmService.Mode.Job(), false, false);
        task("job", "n3", COMPLETE, COMPLETE);
        deploy("global", new SwarmService.Mode.Global(), false, false);
        task("global", "n1", RUNNING, RUNNING);
        task("global", "n3", SHUTDOWN, RUNNING);
        run(5);
        manager("n3", "h3", NodeState.DOWN);

        assertThat(causes()).containsExactly(ONE_MANAGER_LOST);
    }

    @Test
    void rebootSuppressesOnlyFindingsThatItCanCause() {
        worker("old", NodeState.DOWN, Availability.ACTIVE);
        worker("idle", NodeState.READY, Availability.DRAIN);
        deploy("bad-image", 1, false, false);
        run(5);
        rebooting.add("h3");
        manager("n3", "h3", NodeState.DOWN);
        task("bad-image", "n1", SHUTDOWN, REJECTED);
        task("bad-image", "n2", SHUTDOWN, REJECTED);
        task("bad-image", "n1", READY, READY);

        assertThat(causes()).containsExactly("error service-degraded/bad-image", "note node-not-removed/old");
    }

    @Test
    void rebootSuppressesACrashLoopOnlyIfItTakesAServiceDown() {
        deploy("crashing", 1, false, false);
        run(60);
        rebooting.add("h3");
        manager("n3", "h3", NodeState.DOWN);
        for (int attempt = 0; attempt < 3; attempt++) {
            task("crashing", "n1", SHUTDOWN, FAILED);
        }
        task("crashing", "n1", READY, READY);
        run(35);

        assertThat(causes()).containsExactly("error service-degraded/crashing");

        deploy("db", 1, false, false, "node.hostname==h3");
        task("db", "", RUNNING, PENDING);
        run(35);

        assertThat(causes()).contains("note service-degraded/crashing").noneMatch(cause -> cause.startsWith("error"));
    }

    /** Docker stops each task after 90 s and lists it as complete. It keeps only the last five tasks. */
    @Test
    void healthCheckThatNeverPassesIsAnErrorAfterTenMinutes() {
        deploy("web", 1, false, false);
        for (int attempt = 1; attempt <= 9; attempt++) {
            task("web", "n2", RUNNING, STARTING);
            run(85);
            assertThat(causes())
                    .as("attempt %d", attempt)
                    .containsExactly(attempt < 7 ? "note service-starting/web" : "error service-degraded/web");
            tasks.removeLast();
            task("web", "n2", SHUTDOWN, COMPLETE);
            if (tasks.size() > 4) {
                tasks.removeFirst();
            }
            task("web", "n2", READY, READY);
            assertThat(causes())
                    .as("after attempt %d", attempt)
                    .containsExactly(attempt < 7 ? "note service-starting/web" : "error service-degraded/web");
            tasks.removeLast();
        }
        task("web", "n2", RUNNING, RUNNING);
        assertThat(causes()).isEmpty();
    }

    /** After a leader election, Swarm lists a starting task as running. The agent on the task's host knows better. */
    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void taskThatIsListedAsRunningIsStillStartingUntilItsHealthCheckPasses(String nodeId) {
        deploy("web", 1, false, false);
        task("web", nodeId, RUNNING, STARTING);
        run(580);
        tasks.clear();
        task("web", nodeId, RUNNING, RUNNING);

        reportContainer(tasks.getLast(), /* ready= */ false);
        assertThat(causes()).containsExactly("note service-starting/web");

        run(30);
        assertThat(causes()).containsExactly("error service-degraded/web");
        assertThat(find(FindingCode.SERVICE_DEGRADED).title()).isEqualTo("web is not running");

        reportContainer(tasks.getLast(), /* ready= */ true);
        assertThat(causes()).isEmpty();
    }

    @Test
    void trustsSwarmAgainOnceTheAgentOnTheHostOfATaskIsSilent() {
        deploy("web", 1, false, false);
        task("web", "n2", RUNNING, RUNNING);
        reportContainer(tasks.getLast(), /* ready= */ false);
        assertThat(causes()).containsExactly("note service-starting/web");

        run(60);
        assertThat(causes()).isEmpty();
    }

    @Test
    void cronJobWithAVolumeIsAWarningBeforeAndAfterItMoves() {
        deploy("dump", 1, true, true);
        task("dump", "n1", SHUTDOWN, COMPLETE);
        assertThat(causes()).containsExactly("warning service-not-pinned/dump");

        task("dump", "n2", SHUTDOWN, COMPLETE);
        assertThat(causes()).containsExactly("warning service-not-pinned/dump", "note data-left-behind/dump");
    }

    @Test
    void serverThatIsNeverRestartedIsNotTreatedAsAJob() {
        deploy("db", 1, true, true);
        task("db", "n1", RUNNING, RUNNING);
        run(5);
        tasks.clear();
        task("db", "n1", SHUTDOWN, SHUTDOWN);
        task("db", "n2", RUNNING, RUNNING);

        assertThat(causes()).contains("error data-left-behind/db");
    }

    /** The user has drained a node that Holdfast had paused, so it must stay unavailable until its old tasks stop. */
    @ParameterizedTest
    @ValueSource(strings = {"holdfast.paused", "holdfast.drained"})
    void neverSuggestsActivatingANodeThatHoldfastHasPausedOrDrained(String label) {
        deploy("db", 1, true, false);
        task("db", "n3", RUNNING, RUNNING);
        run(5);
        put("n3", "h3", NodeState.READY, Availability.DRAIN, true, Map.of("node.labels." + label, "true"));
        tasks.clear();
        task("db", "n2", RUNNING, RUNNING);
        run(5);

        assertThat(find(FindingCode.DATA_LEFT_BEHIND).remedy())
                .isNotEmpty()
                .noneMatch(step -> step.contains("--availability active"));
    }

    private void manager(String id, String host, NodeState state) {
        put(id, host, state, Availability.ACTIVE, true, Map.of());
    }

    private void worker(String host, NodeState state, Availability availability) {
        put(host, host, state, availability, false, Map.of());
    }

    private void put(
            String id,
            String host,
            NodeState state,
            Availability availability,
            boolean isManager,
            Map<String, String> attributes) {
        Reachability reachability = state == NodeState.READY ? Reachability.REACHABLE : Reachability.UNREACHABLE;
        Manager raft = new Manager(id, Optional.of(host), Optional.empty(), Optional.of(reachability), id.equals("n1"));
        nodes.put(
                id,
                new SwarmNode(
                        id,
                        Optional.of(host),
                        isManager ? NodeRole.MANAGER : NodeRole.WORKER,
                        availability,
                        state,
                        /* address= */ Optional.empty(),
                        /* version= */ 1,
                        /* labels= */ Set.of(),
                        Optional.of(raft).filter(_ -> isManager),
                        new SwarmNode.Traits(attributes, Placements.Resources.ZERO)));
    }

    private void deploy(String name, int replicas, boolean localData, boolean oneShot, String... constraints) {
        deploy(name, new SwarmService.Mode.Replicated(replicas), localData, oneShot, constraints);
    }

    private void deploy(
            String name, SwarmService.Mode mode, boolean localData, boolean oneShot, String... constraints) {
        var template = new SwarmService.Template(
                List.of(constraints),
                /* architectures= */ List.of(),
                Placements.Resources.ZERO,
                /* onePerNode= */ false,
                /* sharedData= */ false,
                /* restartDelayMillis= */ 5_000,
                /* startFirst= */ false);
        services.add(new SwarmService(
                name, name, mode, Map.of(), List.of(), 1, /* updating= */ false, localData, oneShot, template));
    }

    /** Adds the newest task of a service. An empty node ID stands for a task that has not been scheduled. */
    private void task(String service, String nodeId, TaskState desired, TaskState state) {
        tasks.add(new SwarmTask(
                service + tasks.size(),
                service,
                Optional.of(nodeId).filter(id -> !id.isEmpty()),
                /* slot= */ service.equals("global") ? 0 : 1,
                desired,
                state,
                Optional.of("it failed").filter(_ -> state == FAILED || state == REJECTED || state == PENDING),
                world.now().wall().plusMillis(tasks.size()),
                /* onOverlay= */ false));
    }

    /** Lets the agent on the task's host list the task's container, and report it if that agent is a peer. */
    private void reportContainer(SwarmTask task, boolean ready) {
        var container = new TaskContainer(
                "container",
                task.id(),
                task.serviceId(),
                task.serviceId(),
                task.nodeId().orElseThrow(),
                /* paused= */ false,
                DataLocation.NONE,
                /* hasAnonymousVolume= */ false,
                ready,
                /* pausedPorts= */ List.of(),
                /* volumes= */ List.of(),
                /* misplacedMount= */ Optional.empty());
        World onHost = WorldFixtures.withQueryResult(
                world, new Query.ListTaskContainers(), new ApiReply.Ok<>(List.of(container)));
        if (task.isOn("n1")) {
            world = onHost;
            return;
        }
        var peer = KnownPeers.Peer.of(HeartbeatFactory.create("h2", onHost), world.now());
        world = world.update(new Observation.Tick(
                world.now(), new KnownPeers(false, 2, List.of(peer), Set.of("h1", "h2"), Map.of())));
    }

    /** Lets the agent poll Docker for about that many seconds. */
    private void run(int seconds) {
        var workload = new Workload(List.copyOf(services), List.copyOf(tasks), /* includesEndedTasks= */ true);
        for (int elapsed = 0; elapsed < seconds; elapsed += 2) {
            world = WorldFixtures.withNodes(world, List.copyOf(nodes.values()));
            world = WorldFixtures.withQueryResult(world, new Query.ListServices(), new ApiReply.Ok<>(workload));
        }
    }

    private List<Finding> findings() {
        List<Member> members = Stream.of("h1", "h2", "h3")
                .map(name -> new Member(name, 1, 0, new Member.Details(List.of(), 9652, List.of(), 100, true), false))
                .toList();
        List<Finding> reported = Findings.of(Round.evaluate(world, Gate.ALL), "h1").stream()
                // This test does not run the network checks, or check whether a recovery would be possible.
                .filter(finding ->
                        finding.code() != FindingCode.CHECK_PENDING && finding.code() != FindingCode.RECOVERY_BLOCKED)
                .toList();
        return RootCauses.group(HostFindings.triage(
                reported, new PlannedWork(false, members, rebooting), Optional.of(world), List.of()));
    }

    private Finding find(FindingCode code) {
        return findings().stream()
                .flatMap(Finding::flatten)
                .filter(finding -> finding.code() == code)
                .findFirst()
                .orElseThrow();
    }

    private List<String> causes() {
        run(4);
        return findings().stream()
                .map(cause -> cause.severity().label() + " " + cause.key()
                        + cause.effects().stream()
                                .map(effect -> " " + effect.key())
                                .sorted()
                                .collect(Collectors.joining()))
                .toList();
    }
}
