package dev.holdfast.swarm.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DataRisk;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.ServiceList;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three nodes, n1 being this one: web runs on n1 and n2, db on n3 alone. */
class ServiceWatcherTest {

    private static final long HOLD = Duration.ofSeconds(30).toNanos();

    @TempDir
    Path folder;

    private final Set<String> answering = new HashSet<>(Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3"));
    private final List<SwarmService> services = new ArrayList<>(List.of(service("web", 2), service("db", 1)));
    private final List<SwarmTask> tasks =
            new ArrayList<>(List.of(task("web", "n1"), task("web", "n2"), task("db", "n3")));
    private String lastChange = "";
    private Set<String> unnamedVolumes = Set.of();
    private boolean engineAnswers = true;
    private boolean containersAreListed = true;
    private final FakeClock clock = new FakeClock();
    private ServiceWatcher watcher;
    private final Peers peers = channel(new PeerReply.NoAnswer(""));
    private String constraintOfDb = "node.id!=none";

    private static SwarmService service(String name, int replicas) {
        return new SwarmService(name, name, replicas, Map.of(), List.of(), 1, true, false, false);
    }

    private static SwarmTask task(String service, String node) {
        return new SwarmTask(service + node, service, node, 1, "running", "running", "", Instant.EPOCH, Map.of());
    }

    private static SwarmSnapshot poll(SwarmState state, String drained) {
        return poll(state, drained, "drain");
    }

    private static SwarmSnapshot poll(SwarmState state, String node, String availability) {
        List<SwarmNode> nodes = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            String id = "n" + i;
            nodes.add(new SwarmNode(
                    id,
                    id,
                    "worker",
                    id.equals(node) ? availability : "active",
                    "ready",
                    "10.0.0." + i,
                    1,
                    Set.of(),
                    null));
        }
        return new SwarmSnapshot(
                state, "", null, "n1", "10.0.0.1", List.of(), nodes, new ClusterFacts("c", false, 0, null, 0), 0);
    }

    private ServiceWatcher watcher() {
        ServiceGateway gateway = new FakeServices() {

            @Override
            public ApiReply<String> lastChange() {
                return new ApiReply.Ok<>(lastChange);
            }

            @Override
            public ApiReply<Set<String>> withUnnamedVolumes() {
                return new ApiReply.Ok<>(unnamedVolumes);
            }

            @Override
            public ApiReply<List<SwarmService>> services() {
                return engineAnswers
                        ? new ApiReply.Ok<>(services)
                        : new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "");
            }

            @Override
            public ApiReply<List<SwarmTask>> tasks() {
                return new ApiReply.Ok<>(tasks);
            }

            @Override
            public ApiReply<Placements> placements() {
                var none = new Placements.Resources(0, 0);
                return new ApiReply.Ok<>(new Placements(
                        Stream.of("n1", "n2", "n3")
                                .map(id -> new Placements.Node(id, id, "", true, Map.of("node.id", id), none))
                                .toList(),
                        List.of(new Placements.Service(
                                service("db", 1), List.of(constraintOfDb), List.of(), none, List.of()))));
            }

            @Override
            public ApiReply<List<TaskContainer>> containers() {
                return containersAreListed
                        ? new ApiReply.Ok<>(
                                List.of(new TaskContainer("c1", "webn1", "web", "web.1", "n1", false, false)))
                        : new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "");
            }
        };
        watcher = new ServiceWatcher(
                gateway,
                peers,
                endpoint -> endpoint.port() == ServiceWatcher.NETWORK_PORT && answering.contains(endpoint.host()),
                StateFolder.in(folder),
                clock,
                Runnable::run);
        return watcher;
    }

    @Test
    void aServiceThatRanOnLostHostsAloneIsMissingAndOneThatRunsHereIsNot() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.retainAll(Set.of("10.0.0.1"));
        // Also after a restart of the agent.
        Outage outage = watcher().outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD);
        assertThat(outage).isEqualTo(new Outage(5, true, List.of("db"), 1, 1, List.of(), List.of(), List.of()));
        assertThat(outage.text()).contains("without a running task: db", "stop 1 container here");
    }

    @ParameterizedTest
    @CsvSource({
        "node.id!=none, 81, false, 'port 81 of db answers only on n3'",
        "node.id!=none, 80, false, ''",
        "node.id!=none, 81, true,  ''",
        "node.id==n3,   81, false, ''"
    })
    void aHostPortThatCouldBeHereAndIsElsewhereIsNamed(
            String constraint, int portOfDb, boolean ingress, String expected) {
        constraintOfDb = constraint;
        services.replaceAll(each -> {
            var port = new SwarmService.PublishedPort("tcp", each.id().equals("db") ? portOfDb : 80, ingress);
            return new SwarmService(
                    each.id(), each.name(), each.replicas(), Map.of(), List.of(port), 1, false, false, false);
        });
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        assertThat(String.join("", watcher.health().portsElsewhere())).isEqualTo(expected);
    }

    @Test
    void whatRunsOnAHostThatAnswersIsNotMissing() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.remove("10.0.0.2");
        Outage outage = watcher.outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD);
        assertThat(outage.missing()).isEmpty();
        assertThat(outage.running()).isEqualTo(2);
    }

    @Test
    void whatRunsOnAHostWhoseAgentIsHeardOnAnotherNetworkIsNotMissing() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.clear();
        assertThat(watcher.outage(poll(SwarmState.NO_LEADER, ""), heard("n3"), Map.of(), 5, HOLD)
                        .missing())
                .isEmpty();
    }

    @Test
    void aSilentManagerThatWasDrainedOrShutDownIsExpectedBack() {
        watcher().polled(poll(SwarmState.HAS_LEADER, "n2"));
        answering.clear();
        SwarmSnapshot lost = poll(SwarmState.NO_LEADER, "");
        SwarmSnapshot managers = new SwarmSnapshot(
                lost.state(),
                "",
                null,
                "n1",
                "10.0.0.1",
                List.of(manager("n1"), manager("n2"), manager("n3")),
                List.of(),
                null,
                0);
        Map<String, String> away = Map.of("n3", "was shut down");
        assertThat(watcher.outage(managers, heard(), away, 5, HOLD).expectedBack())
                .containsExactly("10.0.0.2 was drained", "10.0.0.3 was shut down");
        // Who only says that he is there may be anybody.
        assertThat(watcher.outage(managers, heard("n2", "n3"), away, 5, HOLD).expectedBack())
                .hasSize(2);
        answering.addAll(List.of("10.0.0.2", "10.0.0.3"));
        assertThat(watcher.outage(managers, heard(), away, 5, HOLD).expectedBack())
                .isEmpty();
        answering.clear();
        clock.advance(Duration.ofMinutes(59));
        watcher.polled(poll(SwarmState.HAS_LEADER, "n2"));
        clock.advance(Duration.ofMinutes(1));
        assertThat(watcher.outage(managers, heard(), Map.of(), 5, HOLD).expectedBack())
                .as("a manager that is drained for good")
                .isEmpty();
    }

    private static ReportedServices heard(String... nodes) {
        return ReportedServices.of(
                Stream.of(nodes).map(node -> report(node, null)).toList());
    }

    private static AgentReport report(String node, Set<String> running) {
        return new AgentReport(node, false, SwarmState.WORKER, 0, node, "", "", "", StateVersion.NONE, false, running);
    }

    private boolean needsLeader(ReportedServices reported) {
        return watcher.outage(poll(SwarmState.NO_LEADER, ""), reported, Map.of(), 5, HOLD)
                .needsLeader();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case,                who, says it runs, n3's port answers, db needs a leader
            db has moved,          n2,  db,           false,             false
            its host has rebooted, n3,  web,          false,             true
            it has crashed,        n3,  web,          true,              true
            another host lacks it, n2,  web,          true,              false
            """)
    void agentsSayWhatRunsOnTheirHosts(String name, String node, String runs, boolean answers, boolean expected) {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.removeIf(_ -> !answers);
        List<AgentReport> reports = List.of(report(node, Set.of(runs)));

        assertThat(needsLeader(ReportedServices.of(reports))).as(name).isEqualTo(expected);
    }

    @Test
    void nobodySpeaksForAnotherNode() {
        constraintOfDb = "node.id!=n1";
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        List<AgentReport> lie = List.of(new AgentReport(
                "n2", false, SwarmState.WORKER, 0, "n3", "", "", "", StateVersion.NONE, false, Set.of()));

        assertThat(needsLeader(ReportedServices.of(lie))).as("db still runs").isFalse();
        answering.clear();
        clock.advance(Duration.ofNanos(HOLD));
        assertThat(needsLeader(ReportedServices.of(lie))).as("db has no place").isFalse();
    }

    @Test
    void aReportCountsForTheWholeHold() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.clear();
        needsLeader(ReportedServices.of(List.of(report("n2", Set.of("db")))));

        assertThat(needsLeader(heard())).isFalse();
        clock.advance(Duration.ofNanos(HOLD));
        assertThat(needsLeader(heard())).isTrue();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # constraint of db,  who answers, db needs a leader
            node.id==n3,         10.0.0.2,    false
            node.id!=n1,         nobody,      false
            node.id!=n1,         10.0.0.2,    true
            node.id!=n2,         nobody,      true
            node.ip==10.0.0.0/8, nobody,      true
            """)
    void aServiceThatNoLivingNodeMayRunNeedsNoLeader(String constraint, String answers, boolean expected) {
        constraintOfDb = constraint;
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.retainAll(Set.of(answers));
        // Also after a restart of the agent.
        watcher();

        assertThat(needsLeader(heard())).isEqualTo(expected);
    }

    /** Such as a backup that a scheduler starts. */
    @Test
    void aServiceThatIsNeverRestartedNeedsNoLeader() {
        services.set(1, new SwarmService("db", "db", 1, Map.of(), List.of(), 1, true, false, true));
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.clear();
        assertThat(needsLeader(heard())).isFalse();
        assertThat(watcher.outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD)
                        .text())
                .contains("without a running task: db", "a leader could not start db");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # constraint of db, node, availability, who answers, db needs a leader
            node.id!=n1,        n2,   drain,        10.0.0.2,    false
            node.id!=n1,        n2,   pause,        10.0.0.2,    false
            node.id!=none,      n1,   pause,        nobody,      false
            node.id!=none,      n1,   drain,        10.0.0.2,    true
            node.id!=none,      n3,   pause,        nobody,      true
            node.id==n3,        n3,   pause,        10.0.0.2,    false
            """)
    void aNodeThatIsDrainedOrPausedTakesNoTask(
            String constraint, String node, String availability, String answers, boolean expected) {
        constraintOfDb = constraint;
        tasks.removeIf(task -> task.nodeId().equals("n2"));
        watcher().polled(poll(SwarmState.HAS_LEADER, node, availability));
        answering.retainAll(Set.of(answers));
        watcher();
        assertThat(needsLeader(heard())).isEqualTo(expected);
    }

    private static Manager manager(String id) {
        return new Manager(id, id, null, "", false);
    }

    @Test
    void withoutAMemoryOnlyThisHostIsKnown() {
        Outage outage = watcher().outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD);
        assertThat(outage.known()).isFalse();
        assertThat(outage.here()).isEqualTo(1);
    }

    @Test
    void anEngineThatDoesNotListItsContainersHasNotSaidThatThereAreNone() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        containersAreListed = false;
        answering.clear();
        Outage outage = watcher.outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD);
        assertThat(outage).isEqualTo(Outage.unknown(5, Outage.NOT_KNOWN));
        assertThat(outage.text()).contains("would stop the service containers here");
    }

    @Test
    void healthTellsOfMissingTasksAndOfADeadNetwork() {
        tasks.removeFirst();
        answering.remove("10.0.0.1");
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        ServiceHealth health = Objects.requireNonNull(watcher.health());
        assertThat(health.missing()).containsExactly("web 1/2");
        assertThat(health.networkUp()).isFalse();
        watcher.polled(poll(SwarmState.NO_LEADER, ""));
        assertThat(watcher.health()).isNull();
    }

    @Test
    void anEngineThatDoesNotTellLeavesWhatIsKnown() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        engineAnswers = false;
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.clear();
        assertThat(watcher.outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD)
                        .missing())
                .containsExactly("db");
    }

    @Test
    void anEngineThatStopsListingItsServicesIsAFault() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        engineAnswers = false;
        for (int i = 0; i < 7; i++) {
            assertThat(watcher.health().faults()).isEmpty();
            clock.advance(ServiceWatcher.EVERY);
            watcher.polled(poll(SwarmState.HAS_LEADER, ""));
        }
        assertThat(watcher.health().text()).contains("does not list");
        engineAnswers = true;
        watcher.polled(poll(SwarmState.HAS_LEADER, ""));
        assertThat(watcher.health().faults()).isEmpty();
    }

    @Test
    void aServiceWhoseHostWasRemovedIsNoReasonToForce() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        tasks.removeLast();
        List<SwarmNode> two = poll(SwarmState.HAS_LEADER, "").nodes().subList(0, 2);
        clock.advance(ServiceWatcher.EVERY);
        watcher.polled(new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "n1", "10.0.0.1", List.of(), two, null, 0));
        assertThat(watcher.outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD)
                        .missing())
                .isEmpty();
    }

    @Test
    void aWorkerReportsItsDeadNetwork() {
        answering.remove("10.0.0.2");
        watcher();
        pollAsWorker();
        assertThat(watcher.health()).isNull();
        clock.advance(Duration.ofMinutes(10));
        pollAsWorker();
        assertThat(watcher.health().text()).contains("port 7946", "systemctl restart docker");
        answering.add("10.0.0.2");
        clock.advance(ServiceWatcher.EVERY);
        pollAsWorker();
        assertThat(watcher.health()).isNull();
    }

    /** Each agent has the name of its node. */
    private static Peers channel(PeerReply reply) {
        return new Peers() {
            @Override
            public int configured() {
                return 3;
            }

            @Override
            public List<Heard> heard() {
                return List.of();
            }

            @Override
            public String agentAt(Endpoint manager) {
                return manager.host().replace("10.0.0.", "n");
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration within) {
                return reply;
            }
        };
    }

    private void pollAsWorker() {
        List<Manager> managers = List.of(new Manager("n1", "", new Endpoint("10.0.0.1", 2377), "", false));
        watcher.polled(new SwarmSnapshot(SwarmState.WORKER, "", null, "n2", "10.0.0.2", managers, List.of(), null, 0));
    }

    @Test
    void aPortThatNeverAnsweredIsNotJudgedByAnotherPort() {
        List<SwarmService.PublishedPort> ports = List.of(
                new SwarmService.PublishedPort("tcp", 80, true), new SwarmService.PublishedPort("tcp", 443, true));
        services.set(0, new SwarmService("web", "web", 2, Map.of(), ports, 1, false, false, false));
        ServiceList list = new ServiceList(services, tasks, Set.of(), List.of());
        List<CheckResult> checks = ServiceCheck.run(
                new FakeServices(), poll(SwarmState.HAS_LEADER, ""), list, to -> to.port() != 443, Runnable::run);
        assertThat(checks)
                .filteredOn(check -> !check.good())
                .hasSize(3)
                .allMatch(check -> check.kind() == CheckResult.Kind.PORT);
        assertThat(checks).extracting(CheckResult::key).doesNotHaveDuplicates();
    }

    /** The mesh takes turns between its tasks, and one of them is out of reach. */
    @Test
    void aMeshPortThatLosesSomeConnectionsIsOnlyReported() {
        AtomicInteger turn = new AtomicInteger();
        assertThat(checkPort(
                        "tcp",
                        to -> to.port() != 80 || !to.host().equals("10.0.0.1") || turn.incrementAndGet() % 3 != 0))
                .filteredOn(check -> !check.good())
                .extracting(CheckResult::key)
                .containsExactly("PORT web n1:80");
    }

    /** sshd locks a source out after some fifteen connections without a login. */
    @Test
    void aMeshPortOfAnotherNodeGetsOneConnection() {
        AtomicInteger connections = new AtomicInteger();
        checkPort("tcp", to -> to.port() != 80 || !to.host().equals("10.0.0.3") || connections.incrementAndGet() > 0);
        assertThat(connections).hasValue(1);
    }

    @Test
    void aMeshPortThatIsDeadOnlyHereIsReported() {
        assertThat(checkPort("tcp", to -> to.port() != 80 || !to.host().equals("10.0.0.1")))
                .filteredOn(check -> !check.good())
                .extracting(CheckResult::key)
                .containsExactly("PORT web n1:80");
    }

    /** Its old tasks stay in the names, and no refresh removes them. */
    @Test
    void aNodeThatIsDownButStillGossipsIsAFaultOfTheOverlayNetwork() {
        SwarmNode down = new SwarmNode("n2", "n2", "worker", "active", "down", "10.0.0.2", 1, Set.of(), null);
        SwarmSnapshot seen =
                new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "n1", "10.0.0.1", List.of(), List.of(down), null, 0);
        ServiceList list = new ServiceList(services, tasks, Set.of(), List.of());
        assertThat(ServiceCheck.run(new FakeServices(), seen, list, _ -> true, Runnable::run))
                .filteredOn(check -> !check.good())
                .extracting(CheckResult::key)
                .containsExactly("OVERLAY n2");
        assertThat(ServiceCheck.run(new FakeServices(), seen, list, _ -> false, Runnable::run))
                .allMatch(CheckResult::good);
    }

    /** The engine holds each ingress port with a socket that never accepts. It answers if the rule that forwards the port is gone. */
    @Test
    void anIngressPortThatEndsOnThisHostIsDead() throws IOException {
        try (ServerSocket placeholder = new ServerSocket(0, 8, InetAddress.ofLiteral("127.0.0.1"))) {
            var ports = List.of(new SwarmService.PublishedPort("tcp", placeholder.getLocalPort(), true));
            services.set(0, new SwarmService("web", "web", 2, Map.of(), ports, 1, false, false, false));
            SwarmNode here = new SwarmNode("n1", "n1", "worker", "active", "ready", "127.0.0.1", 1, Set.of(), null);
            SwarmSnapshot seen =
                    new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "n1", "", List.of(), List.of(here), null, 0);
            ServiceList list = new ServiceList(services, tasks, Set.of(), List.of());
            assertThat(ServiceCheck.run(
                            new FakeServices(), seen, list, new ManagerProbe.TcpManagerProbe(), Runnable::run))
                    .filteredOn(check -> check.subject().equals("web"))
                    .singleElement()
                    .matches(check -> !check.good() && check.text().contains("restart Docker"))
                    // A refresh of the service does not bring the rule back.
                    .matches(check -> check.kind() == CheckResult.Kind.PORT);
        }
    }

    @Test
    void aUdpPortIsNamedAsNotChecked() {
        assertThat(checkPort("udp", _ -> true))
                .extracting(CheckResult::text)
                .containsOnlyOnce("not checked: port 80/udp of web, because only TCP ports can be tried");
    }

    private List<CheckResult> checkPort(String protocol, ManagerProbe probe) {
        var ports = List.of(new SwarmService.PublishedPort(protocol, 80, true));
        services.set(0, new SwarmService("web", "web", 2, Map.of(), ports, 1, false, false, false));
        ServiceList list = new ServiceList(services, tasks, Set.of(), List.of());
        return ServiceCheck.run(new FakeServices(), poll(SwarmState.HAS_LEADER, ""), list, probe, Runnable::run);
    }

    @Test
    void afterAnEventNothingPassesUntilItWasChecked() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        assertThat(watcher.health().notChecked()).singleElement().asString().contains("ports and networks");
        clock.advance(ServiceWatcher.SETTLE);
        watcher.polled(poll(SwarmState.HAS_LEADER, ""));
        assertThat(watcher.health().notChecked()).isEmpty();
    }

    @Test
    void aRequestedCheckRunsAtTheNextPollButNotAllTheTime() {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        Set<Instant> checks = new HashSet<>();
        for (int second = 0; second < 60; second++) {
            watcher.requestCheck();
            watcher.polled(poll(SwarmState.HAS_LEADER, ""));
            checks.add(watcher.health().checkedAt());
            clock.advance(Duration.ofSeconds(1));
        }
        assertThat(checks).as("none for 15 s, then one every 5 s").hasSize(1 + 9);
    }

    @ParameterizedTest
    @CsvSource({"n3, false, true", "n3, true, false", "n2, false, false", "n1, false, false"})
    void aTaskThatWasStartingOnALostHostIsMissingUnlessItHasJustFailed(String node, boolean failed, boolean missing) {
        tasks.set(2, task("db", node).with("starting", ""));
        if (failed) {
            tasks.add(new SwarmTask("old", "db", node, 1, "shutdown", "failed", "", clock.now(), Map.of()));
        }
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        answering.remove("10.0.0.3");
        watcher();
        assertThat(needsLeader(heard())).isEqualTo(missing);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "11, false"})
    void aServiceThatALeaderCouldNotReplaceIsNoReasonToForce(int minutes, boolean needsLeader) {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        tasks.removeLast();
        answering.remove("10.0.0.3");
        List<SwarmNode> nodes = new ArrayList<>(poll(SwarmState.HAS_LEADER, "").nodes());
        nodes.set(2, new SwarmNode("n3", "n3", "worker", "active", "down", "10.0.0.3", 2, Set.of(), null));
        for (int i = 0; i < 2; i++) {
            clock.advance(Duration.ofMinutes(minutes));
            watcher.polled(
                    new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "n1", "10.0.0.1", List.of(), nodes, null, 0));
        }
        assertThat(needsLeader(heard())).isEqualTo(needsLeader);
    }

    @Test
    void aNodeThatIsReadyAgainIsNoLongerCalledUnheard() {
        List<SwarmNode> nodes = new ArrayList<>(poll(SwarmState.HAS_LEADER, "").nodes());
        nodes.set(2, new SwarmNode("n3", "n3", "worker", "active", "down", "10.0.0.3", 2, Set.of(), null));
        watcher();
        for (int i = 0; i < 2; i++) {
            clock.advance(ServiceWatcher.SETTLE);
            watcher.polled(
                    new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, "n1", "10.0.0.1", List.of(), nodes, null, 0));
        }
        assertThat(watcher.health().text()).contains("does not hear its engine");
        clock.advance(ServiceWatcher.EVERY);
        watcher.polled(poll(SwarmState.HAS_LEADER, ""));
        assertThat(watcher.health().text()).doesNotContain("does not hear its engine");
    }

    @Test
    void aDrainIsSavedAtTheNextPoll() throws IOException {
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        watcher.polled(poll(SwarmState.HAS_LEADER, "n2"));
        assertThat(StateFolder.in(folder)
                        .load(ServiceWatcher.FILE, TaskMap.class)
                        .drained())
                .containsKey("n2");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # db ran on, replicas, constraint, who answers, drained, advice
            n3,    1,  node.id!=none, nobody,   '', --constraint-add node.hostname==n3 db
            n3,    1,  node.id==n3,   10.0.0.2, '', ^$
            n3,    1,  node.id!=n1,   nobody,   '', ^$
            n3,    1,  node.id!=n1,   10.0.0.2, '', node.hostname==n3
            n3,    1,  node.id!=none, 10.0.0.3, '', node.hostname==n3
            n3,    1,  node.id!=none, nobody,   n1, ^$
            n1,    1,  node.id!=none, nobody,   '', ^$
            n1,    1,  node.id!=none, 10.0.0.2, '', node.hostname==n1
            n1,    1,  node.id!=none, 10.0.0.2, n2, ^$
            n1,    1,  node.id==n1,   10.0.0.2, '', ^$
            n1 n3, 2,  node.id!=none, nobody,   '', make db global
            n1 n3, -1, node.id!=none, 10.0.0.2, '', ^$
            '',    0,  node.id!=none, nobody,   '', ^$
            '',    1,  node.id!=none, nobody,   '', node.hostname==HOST
            '',    1,  node.id==n1,   nobody,   '', ^$
            """)
    void aServiceWithLocalDataIsAtRiskIfAnotherLivingNodeCouldTakeIt(
            String ranOn, int replicas, String constraint, String answers, String drained, String advice) {
        constraintOfDb = constraint;
        services.set(1, new SwarmService("db", "db", replicas, Map.of(), List.of(), 1, false, true, false));
        tasks.removeLast();
        Stream.of("n1", "n3").filter(ranOn::contains).forEach(node -> tasks.add(task("db", node)));
        watcher().polled(poll(SwarmState.HAS_LEADER, drained));
        answering.retainAll(Set.of(answers));
        // Also after a restart of the agent.
        Outage outage = watcher().outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD);
        assertThat(String.join("", DataRisk.remedies(outage.dataRisks()))).containsPattern(advice);
    }

    @Test
    void aChangeJustBeforeTheLossCounts() {
        ServiceWatcher running = watcher();
        SwarmSnapshot seen = poll(SwarmState.HAS_LEADER, "");
        running.polled(seen);
        services.set(1, new SwarmService("db", "db", 1, Map.of(), List.of(), 2, false, true, false));
        running.betweenPolls(seen);
        assertThat(savedRisks()).as("nothing is read without an event").isEmpty();
        lastChange = "a deploy";
        running.betweenPolls(seen);
        assertThat(savedRisks()).isEqualTo("db");
        constraintOfDb = "node.id==n3";
        lastChange = "a node's label";
        running.betweenPolls(seen);
        assertThat(savedRisks()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, '', web", "-1, '', web", "1, movable, ''", "-2, '', ''"})
    void aForceWouldReplaceTheUnnamedVolumesOfThisHost(int replicas, String label, String risks) {
        services.set(
                0,
                new SwarmService(
                        "web", "web", replicas, Map.of("holdfast.data", label), List.of(), 1, false, false, false));
        unnamedVolumes = Set.of("web");
        watcher().polled(poll(SwarmState.HAS_LEADER, ""));
        assertThat(savedRisks()).isEqualTo(risks);
    }

    private String savedRisks() {
        return DataRisk.names(watcher()
                .outage(poll(SwarmState.NO_LEADER, ""), heard(), Map.of(), 5, HOLD)
                .dataRisks());
    }
}
