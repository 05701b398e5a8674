package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.BROKEN;
import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.LOCKED;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.WORKER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.OneWayCut;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Test fixture for the decision to force ({@code docker swarm init --force-new-cluster}): a fake Swarm with one
 * agent on each host, on a fake clock. A test changes the fields of a {@link Node}, lets time pass, and asserts on
 * the plans. The agents run the real rules and exchange their real reports, and a force takes effect at once.
 *
 * <p>Host number N has the node id mN, the address 10.0.0.N and the agent name aN. Host 1 starts as VRRP MASTER.
 */
final class Site {
    static final InetAddress VIP = ip(70);

    final List<Node> nodes = new ArrayList<>();
    final List<SwarmService> services = new ArrayList<>();
    final List<SwarmTask> tasks = new ArrayList<>();

    /** The reasons of all plans so far, for {@link ForceCoverageTest}. */
    final Set<Reason> reasons = new HashSet<>();
    /** The conditions that gave those reasons. */
    final Set<Condition> decidingConditions = new HashSet<>();

    final Node a;
    final Node b;

    /** One host. Its mutable fields are the facts that the agent's queries return. */
    final class Node {
        final int number;
        final Scene scene = new Scene().sensor(this::answerQuery);
        final List<Call.Force> forces = new ArrayList<>();
        final Set<InetAddress> addresses;
        final Map<Witness, Witness.Outcome> witnesses = new HashMap<>();
        /** Probe results by host number that replace the real ones, for example to simulate a firewall. */
        final Map<Integer, Reach> reach = new HashMap<>();

        SwarmState state = HAS_LEADER;
        SwarmSnapshot.LocalState local = SwarmSnapshot.LocalState.OTHER;
        EngineFault fault = EngineFault.NONE;
        ConnectionFault connection = ConnectionFault.NOT_RUNNING;
        ClusterFacts cluster = Scene.CLUSTER;
        /** The managers that this host's Docker daemon lists. */
        List<Manager> listed;

        String address;
        /** The role with which Docker lists the nodes that are not Raft members. */
        String othersRole = "worker";

        Duration uptime = Duration.ofDays(9);
        LocalFacts.AddressChange moved;
        /** VRRP routers whose advertisements arrive here, but that do not respond to this host. */
        List<InetAddress> rivals = List.of();

        Result result = Result.SUCCESS;
        /** The Raft index that Docker's API reports. */
        long index = 10;
        /** The last index of the Raft log on disk; 0 if unknown. */
        long lastIndex;

        long freeBytes = Long.MAX_VALUE;
        boolean agent = true;
        boolean liveRestore;
        boolean keyEncrypted;
        boolean diverted;
        boolean probesHang;
        /** The agent's latest plan; null before the first round. */
        Plan plan;

        private Moment booted = world().now();

        Node(int number, int managers) {
            this.number = number;
            address = ip(number).getHostAddress();
            addresses = new HashSet<>(Set.of(ip(number), VIP));
            listed = managers(managers, managers);
            configure(null, HealConfig.defaults());
        }

        World world() {
            return scene.world();
        }

        String name() {
            return "a" + number;
        }

        StateVersion version() {
            return world().memory().copy().version();
        }

        void setAdvertiseAddress(InetAddress advertise) {
            configure(advertise, HealConfig.defaults());
        }

        /** Disables the boot grace, raises the minimum backoff to 40 s, and sets the witnesses if any are given. */
        void configureWithoutBootGrace(Witness... configuredWitnesses) {
            configure(null, config(Duration.ZERO, configuredWitnesses));
        }

        void enableAutolock() {
            cluster = new ClusterFacts("cluster", true, 0, null, 0);
        }

        private void configure(InetAddress advertise, HealConfig heal) {
            scene.tell(new Observation.Configured(
                    new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, advertise, heal, Set.of(VIP))));
        }

        void policy(HealMode mode) {
            scene.policy(mode);
        }

        void master(boolean master) {
            scene.tell(new Observation.Mastership(master));
        }

        void witness(Witness.Outcome outcome) {
            witnesses.put(new Witness.Gateway(), outcome);
        }

        void readOnly() {
            scene.fact(new Question.Disk(), new Storage(Storage.State.UNUSABLE, "read-only"));
        }

        void restart() {
            boolean master = world().role().isMaster();
            scene.restart();
            booted = world().now();
            master(master);
        }

        /** Simulates the operator's {@code holdfast heal now}. */
        void order() {
            scene.tell(new Observation.Ordered(Order.LOOK)).tell(new Observation.Ordered(Order.HEAL));
        }

        /** Puts Docker into the state that a successful force leaves. */
        void leadAlone() {
            state = HAS_LEADER;
            listed = List.of(manager(number, true));
            othersRole = "manager";
            index += 10;
        }

        void assertPlan(Class<? extends Plan> type, Reason reason) {
            assertThat(plan).isInstanceOf(type).returns(reason, Plan::reason);
        }

        /** Lets the time pass, and asserts that this host makes the cluster's first and only force meanwhile. */
        void assertForcesWithin(Duration time) {
            assertThat(forces()).isEmpty();
            pass(time.toSeconds());
            assertThat(forces()).as("%s", plan).containsExactly(number);
        }

        private Reach probeDirectly(int other) {
            boolean managerRuns = other <= nodes.size()
                    && Set.of(HAS_LEADER, NO_LEADER, ELECTING).contains(node(other).state);
            return reach.getOrDefault(other, managerRuns ? Reach.ANSWERS : Reach.SILENT);
        }

        /** Answers a query from the fields, or returns null for a query that this fixture does not support. */
        private Object answerQuery(Question<?> query) {
            return switch (query) {
                case Question.Poll _ -> new Engine.Reading(snapshot(), "", liveRestore);
                case Question.Local _ -> localFacts();
                case Question.Probe(Endpoint endpoint) when !probesHang -> probe(endpoint);
                case Question.AskWitness(Witness witness) ->
                    new Witness.Answer(witness, witnesses.getOrDefault(witness, Witness.Outcome.ANSWERED), "asked");
                case Question.IsManager(Endpoint endpoint) -> probeDirectly(hostNumber(endpoint)) == Reach.ANSWERS;
                case Question.Rivals _ ->
                    new OneWayCut.Deaf(rivals, world().memory().cut().fromEarlierRun(world()));
                case Question.Services _ ->
                    new ApiReply.Ok<>(new Workload(List.copyOf(services), List.copyOf(tasks), true));
                case Question.LivingNodes _ ->
                    others().filter(host -> host.state != DOCKER_DOWN)
                            .map(host -> "m" + host.number)
                            .collect(Collectors.toSet());
                case Question.Ask(String other, PeerRequest.Heal heal) -> {
                    node(Integer.parseInt(other.substring(1))).scene.tell(new Observation.Requested(name(), heal));
                    yield new PeerReply.Done("yes");
                }
                default -> null;
            };
        }

        private LocalFacts localFacts() {
            List<Sightings.Route> detours =
                    diverted ? Manager.endpoints(listed).map(Site::vpnRoute).toList() : List.of();
            Duration currentUptime = uptime.plus(world().now().since(booted));
            return new LocalFacts(currentUptime, lastIndex, freeBytes, keyEncrypted, moved, detours);
        }

        private Sightings.Probe probe(Endpoint endpoint) {
            int target = hostNumber(endpoint);
            List<String> reachedBy = others().filter(host -> host.agent && host.probeDirectly(target) == Reach.ANSWERS)
                    .map(Node::name)
                    .toList();
            return new Sightings.Probe(probeDirectly(target), reachedBy, diverted ? vpnRoute(endpoint) : null);
        }

        private Stream<Node> others() {
            return nodes.stream().filter(host -> host != this);
        }

        private SwarmSnapshot snapshot() {
            boolean hasNode = !Set.of(DOCKER_DOWN, INACTIVE, BROKEN, LOCKED).contains(state);
            SnapshotBuilder snapshot = new SnapshotBuilder(state)
                    .nodeAddress(address)
                    .dockerFault(fault)
                    .localState(local);
            if (hasNode) {
                snapshot.nodeId("m" + number).managers(listed);
            }
            if (state == DOCKER_DOWN) {
                snapshot.connectionFault(connection);
            }
            if (state == HAS_LEADER) {
                snapshot.nodes(nodes.stream().map(this::listEntry).toList()).cluster(cluster);
            }
            return snapshot.build();
        }

        private SwarmNode listEntry(Node other) {
            NodeBuilder entry = new NodeBuilder(other.number)
                    .role(othersRole)
                    .state(other.state == DOCKER_DOWN ? "down" : "ready")
                    .address(other.address)
                    .version(index);
            listed.stream()
                    .filter(manager -> manager.id().equals("m" + other.number))
                    .findFirst()
                    .ifPresent(manager -> entry.role("manager").raftMember(manager));
            return entry.build();
        }

        /** Receives the other agents' reports, runs one reconciliation round, and executes a planned force. */
        private void runRound() {
            others().forEach(host -> {
                if (host.agent && host.plan != null) {
                    scene.hears(OwnReport.of(host.name(), host.world()));
                } else {
                    scene.silent(host.name());
                }
            });
            scene.fact(new Question.Addresses(), Set.copyOf(addresses));
            plan = scene.plan(Rules.FORCE);
            if (reasons.add(plan.reason())) {
                Conditions.ALL.stream()
                        .filter(condition -> condition.objection(world()).isPresent())
                        .findFirst()
                        .ifPresent(decidingConditions::add);
            }
            if (plan instanceof Plan.Act act) {
                forces.add((Call.Force) act.call());
                scene.did(act, result);
                if (result == Result.SUCCESS) {
                    leadAlone();
                }
            }
        }
    }

    /** Creates a cluster whose agents have not polled Docker yet. The managers come first, and the last one leads. */
    Site(int managers, int workers) {
        for (int number = 1; number <= managers + workers; number++) {
            nodes.add(new Node(number, managers));
            nodes.getLast().state = number > managers ? WORKER : HAS_LEADER;
        }
        a = node(1);
        b = node(2);
        a.master(true);
    }

    /** Returns a healthy cluster whose agents have already seen the leader and each other. */
    static Site of(int managers) {
        Site cluster = new Site(managers, 0);
        cluster.pass(2);
        return cluster;
    }

    static InetAddress ip(int number) {
        return InetAddress.ofLiteral("10.0.0." + number);
    }

    private static int hostNumber(Endpoint endpoint) {
        return endpoint.address().getAddress()[3];
    }

    static Manager manager(int number, boolean isLeader) {
        return new Manager(
                "m" + number, "host" + number, new Endpoint("10.0.0." + number, 2377), "reachable", isLeader);
    }

    /** Returns the first {@code count} managers, none of which is the leader. */
    static List<Manager> managers(int count) {
        return managers(count, 0);
    }

    static List<Manager> managers(int count, int leader) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> manager(number, number == leader))
                .toList();
    }

    private static HealConfig config(Duration bootGrace, Witness... witnesses) {
        HealConfig defaults = HealConfig.defaults();
        return new HealConfig(
                defaults.mode(),
                defaults.hold(),
                List.of(witnesses),
                Duration.ofSeconds(40),
                defaults.backoffMax(),
                bootGrace,
                defaults.patience(),
                List.of(),
                defaults.rejoin());
    }

    private static Sightings.Route vpnRoute(Endpoint manager) {
        return new Sightings.Route(manager, "vpn", ip(200));
    }

    Node node(int number) {
        return nodes.get(number - 1);
    }

    /** Deploys a stateless service with one task on each of the given hosts. */
    void deployOn(List<Integer> hostNumbers, String name) {
        runs(new ServiceBuilder(name).replicas(hostNumbers.size()).build(), hostNumbers);
    }

    void deployWithLocalDataOn(List<Integer> hostNumbers, String name) {
        runs(
                new ServiceBuilder(name)
                        .replicas(hostNumbers.size())
                        .withLocalData()
                        .build(),
                hostNumbers);
    }

    private void runs(SwarmService service, List<Integer> hostNumbers) {
        services.add(service);
        for (int number : hostNumbers) {
            String nodeId = "m" + number;
            tasks.add(new TaskBuilder(service.id() + number, service.id())
                    .nodeId(nodeId)
                    .slot(number)
                    .build());
            List<TaskContainer> containers = tasks.stream()
                    .filter(task -> task.nodeId().equals(nodeId))
                    .map(Site::containerOf)
                    .toList();
            node(number).scene.fact(new Question.Containers(), new ApiReply.Ok<>(containers));
        }
        pass(2);
    }

    private static TaskContainer containerOf(SwarmTask task) {
        return new TaskContainer(task.id(), task.id(), task.serviceId(), task.serviceId(), task.nodeId(), false);
    }

    /** Makes every manager that has a leader report "no leader". */
    void loseLeader() {
        nodes.stream().filter(host -> host.state == HAS_LEADER).forEach(host -> host.state = NO_LEADER);
    }

    /** Powers off the given hosts. The remaining managers lose their leader. */
    void lose(int... hostNumbers) {
        loseLeader();
        for (int number : hostNumbers) {
            node(number).state = DOCKER_DOWN;
            node(number).agent = false;
        }
    }

    /** Advances the clock, with one reconciliation round per second on every running agent. */
    void pass(long seconds) {
        for (long i = 0; i < seconds; i++) {
            nodes.forEach(host -> host.scene.tick(Duration.ofSeconds(1)));
            nodes.stream().filter(host -> host.agent).forEach(Node::runRound);
        }
    }

    /** Returns the host's number for each force so far, ordered by host. */
    List<Integer> forces() {
        return nodes.stream()
                .flatMap(host -> host.forces.stream().map(_ -> host.number))
                .toList();
    }

    void assertWaitsAfter(Duration time, Reason reason) {
        assertPlanAfter(time, Plan.Wait.class, reason);
    }

    void assertRefusesAfter(Duration time, Reason reason) {
        assertPlanAfter(time, Plan.Refuse.class, reason);
    }

    void assertIdleAfter(Duration time, Reason reason) {
        assertPlanAfter(time, Plan.Nothing.class, reason);
    }

    void assertWouldForceAfter(Duration time, Reason reason) {
        assertPlanAfter(time, Plan.Would.class, reason);
    }

    /** Lets the time pass, and asserts that no host forces meanwhile and that host 1 then has the given plan. */
    private void assertPlanAfter(Duration time, Class<? extends Plan> type, Reason reason) {
        List<Integer> before = forces();
        pass(time.toSeconds());
        assertThat(forces()).isEqualTo(before);
        a.assertPlan(type, reason);
    }
}
