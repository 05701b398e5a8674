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
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.leader.OneWayPartition;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Test fixture for the decision to force a new cluster: a fake Swarm with one agent on each host, on a fake clock. A
 * test changes the fields of a {@link Host}, lets time pass, and asserts on the plans. The agents run the real rules
 * and exchange their real reports, and a forced recovery takes effect at once.
 *
 * <p>Host number N has the node ID mN, the address 10.0.0.N and the agent name aN. Host 1 starts as VRRP MASTER.
 *
 * <p>Time passes in rounds of one second. In each round the agents run in the order of their numbers: an agent receives
 * the reports of the others, polls the fields of its host, and plans. The fixture does not simulate Raft or VRRP, so a
 * leader or MASTER changes only when a test or a forced recovery changes it. By default no service is deployed, all
 * hosts booted days ago, and the gateway, which agents probe as a witness of their own connectivity, responds.
 */
public final class FakeCluster {
    /** The time between two reconciliation rounds, and so the time until an agent notices a change. */
    static final Duration ROUND = Duration.ofSeconds(1);
    /** The default of {@code swarm.heal.hold}: how long the quorum must be lost before a forced recovery. */
    public static final Duration RECOVERY_DELAY = Duration.ofSeconds(30);
    /** The default of {@code swarm.heal.boot-grace}: how long a forced recovery waits for other managers to boot. */
    static final Duration BOOT_GRACE = Duration.ofMinutes(5);
    /** The default of {@code swarm.heal.patience}, the longest wait. It applies while all services still run. */
    static final Duration PATIENCE = Duration.ofMinutes(10);

    static final Duration LONGER_THAN_DELAY = RECOVERY_DELAY.plusSeconds(10);
    static final Duration LONGER_THAN_PATIENCE = PATIENCE.plusSeconds(100);

    public static final InetAddress VIP = ip(70);

    final List<Host> hosts = new ArrayList<>();
    public final List<SwarmService> services = new ArrayList<>();
    public final List<SwarmTask> tasks = new ArrayList<>();

    public final Host host1;
    public final Host host2;

    /** One host. Its mutable fields are the facts that the agent's queries return. */
    public final class Host {
        public final int number;
        /** Holds the agent's knowledge and its clock. */
        public final WorldBuilder builder = new WorldBuilder().addSensor(this::answerQuery);

        final List<Operation.Force> forces = new ArrayList<>();
        /** The addresses on the host's interfaces. */
        final Set<InetAddress> addresses;

        final Map<Witness, Witness.Outcome> witnessOutcomes = new HashMap<>();
        /** Probe results by host number that replace the real ones, for example to simulate a firewall. */
        final Map<Integer, ProbeOutcome> probeOverrides = new HashMap<>();

        public SwarmState state = HAS_LEADER;
        /** PENDING simulates a Docker daemon that has started and not yet found a leader. */
        SwarmSnapshot.LocalState localState = SwarmSnapshot.LocalState.OTHER;
        /** The error that Docker reports; null for none. */
        DockerFault fault;
        /** Why Docker cannot be reached. Applies only in the state DOCKER_DOWN. */
        ConnectionFault connectionFault = ConnectionFault.NOT_RUNNING;

        public ClusterFacts cluster = WorldBuilder.CLUSTER;
        /** The managers that this host's Docker daemon lists. */
        public List<Manager> listedManagers;

        /** The address that Docker reports for this node. */
        public String address;
        /** The role with which Docker lists the nodes that are not Raft members. */
        public NodeRole roleOfNonMembers = NodeRole.WORKER;

        Duration uptime = Duration.ofDays(9);
        Optional<LocalFacts.AddressChange> addressChange = Optional.empty();
        /** VRRP routers whose advertisements arrive here, but that do not respond to this host. */
        List<InetAddress> oneWayRouters = List.of();

        /** Why this host cannot add a routing rule, if it cannot. */
        public Optional<String> blockingObstacle = Optional.empty();

        Result forceResult = Result.SUCCESS;
        /** The Raft index that Docker's API reports. */
        public long indexInApi = 10;
        /** The last index of the Raft log on disk; 0 if unknown. */
        long indexOnDisk;

        public long freeBytes = Long.MAX_VALUE;
        public boolean agentRunning = true;
        public boolean liveRestore;
        /** Whether the node's key on disk is encrypted, as with autolock. */
        boolean keyEncrypted;
        /** Whether the routes to the managers bypass the Swarm's interface. */
        boolean routedOverVpn;

        /** The managers that the fence check reports as powered on. */
        Set<String> poweredOn = Set.of();
        /** The runs of the fence check, by the time at which they happened. */
        final Map<Timestamp, Query.CheckFence> fenceChecks = new LinkedHashMap<>();

        boolean fenceCheckHangs;
        boolean probesHang;
        /** The agent's latest plan; null before the first round. */
        public Plan plan;

        /** When the agent last started. {@link #uptime} is the uptime at that moment. */
        private Timestamp agentStartedAt = world().now();

        public Host(int number, int managers) {
            this.number = number;
            address = ip(number).getHostAddress();
            addresses = new HashSet<>(Set.of(ip(number), VIP));
            listedManagers = managers(managers, /* leader= */ managers);
            configure(Optional.empty(), HealConfig.defaults());
        }

        public World world() {
            return builder.world();
        }

        String agentName() {
            return "a" + number;
        }

        public StateVersion version() {
            return world().persistentState().raftState().version();
        }

        public void setAdvertiseAddress(InetAddress advertise) {
            configure(Optional.of(advertise), HealConfig.defaults());
        }

        /** Disables the boot grace, raises the minimum backoff to 40 s, and sets the witnesses if any are given. */
        void configureWithoutBootGrace(Witness... configuredWitnesses) {
            configure(Optional.empty(), healConfigWithoutBootGrace(configuredWitnesses));
        }

        void configureFenceCheck() {
            HealConfig usual = HealConfig.defaults();
            configure(
                    Optional.empty(),
                    new HealConfig(
                            usual.policy(),
                            usual.recoveryDelay(),
                            usual.witnesses(),
                            List.of("/usr/local/bin/is-off"),
                            usual.backoffMin(),
                            usual.backoffMax(),
                            usual.bootGrace(),
                            usual.patience(),
                            usual.restartCommand(),
                            usual.rejoin()));
        }

        public void enableAutolock() {
            cluster = new ClusterFacts(
                    "cluster",
                    /* autolock= */ true,
                    /* dataPathPort= */ 0,
                    /* trustRoot= */ Optional.empty(),
                    /* forceRotate= */ 0);
        }

        private void configure(Optional<InetAddress> advertise, HealConfig heal) {
            builder.apply(new Observation.ConfigReloaded(new SwarmConfig(
                    /* enabled= */ true, SwarmConfig.DEFAULT_DOCKER_HOST, advertise, heal, Set.of(VIP))));
        }

        public void setPolicy(RecoveryPolicy policy) {
            builder.withPolicy(policy);
        }

        void setMaster(boolean master) {
            builder.apply(new Observation.MastershipChanged(master));
        }

        public void setGatewayOutcome(Witness.Outcome outcome) {
            witnessOutcomes.put(new Witness.Gateway(), outcome);
        }

        public void makeStateDirReadOnly() {
            builder.stub(new Query.CheckStorage(), new StorageStatus(StorageStatus.State.UNUSABLE, "read-only"));
        }

        public void restartAgent() {
            boolean master = world().responsibilities().isMaster();
            builder.restartAgent();
            agentStartedAt = world().now();
            setMaster(master);
        }

        /** Simulates the operator's {@code holdfast heal now}. */
        void requestHealNow() {
            builder.apply(new Observation.OperatorRequested(OperatorRequest.GATHER_EVIDENCE))
                    .apply(new Observation.OperatorRequested(OperatorRequest.HEAL));
        }

        /** Puts Docker into the state that a successful forced recovery leaves. */
        public void becomeOnlyManager() {
            state = HAS_LEADER;
            listedManagers = List.of(leader(number));
            roleOfNonMembers = NodeRole.MANAGER;
            indexInApi += 10;
        }

        void assertPlan(Class<? extends Plan> type, Reason reason) {
            assertThat(plan).isInstanceOf(type).returns(reason, Plan::reason);
        }

        /**
         * Lets the time pass, and asserts that this host performs the cluster's first and only forced recovery
         * meanwhile.
         */
        public void assertForcesWithin(Duration time) {
            assertThat(hostsThatForced()).isEmpty();
            runSeconds(time.toSeconds());
            assertThat(hostsThatForced()).as("%s", plan).containsExactly(number);
        }

        private ProbeOutcome probeDirectly(int other) {
            boolean managerRuns = other <= hosts.size()
                    && Set.of(HAS_LEADER, NO_LEADER, ELECTING).contains(host(other).state);
            return probeOverrides.getOrDefault(other, managerRuns ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT);
        }

        /** Answers a query from the fields, or returns null for a query that this fixture does not support. */
        private Object answerQuery(Query<?> query) {
            return switch (query) {
                case Query.PollDocker _ -> new DockerState.PollResult(snapshot(), Optional.empty(), liveRestore);
                case Query.GetLocalFacts _ -> localFacts();
                case Query.CheckBlocking _ -> blockingObstacle;
                case Query.ProbeManager(Endpoint endpoint) when !probesHang -> probe(endpoint);
                case Query.ProbeWitness(Witness witness) ->
                    new Witness.ProbeResult(
                            witness, witnessOutcomes.getOrDefault(witness, Witness.Outcome.ANSWERED), "asked");
                case Query.CheckFence check
                when !fenceCheckHangs -> {
                    fenceChecks.put(world().now(), check);
                    yield check.managers().stream()
                            .filter(manager -> poweredOn.contains(manager.name()))
                            .map(manager -> manager.name() + ": exit status 1")
                            .toList();
                }
                case Query.VerifyManagerCertificate(Endpoint endpoint) ->
                    probeDirectly(hostNumber(endpoint)) == ProbeOutcome.ANSWERS;
                case Query.FindUnreachableRouters _ ->
                    new OneWayPartition.UnreachableRouters(
                            oneWayRouters,
                            world().persistentState().oneWayPartition().routersFromEarlierRun(world()));
                case Query.ListServices _ ->
                    new ApiReply.Ok<>(
                            new Workload(List.copyOf(services), List.copyOf(tasks), /* includesEndedTasks= */ true));
                case Query.FindReachableNodes _ ->
                    others().filter(host -> host.state != DOCKER_DOWN)
                            .map(host -> "m" + host.number)
                            .collect(Collectors.toSet());
                case Query.AskPeer(String other, PeerRequest.Heal heal) -> {
                    hostOfAgent(other).builder.apply(new Observation.PeerRequested(agentName(), heal));
                    yield new PeerReply.Done("yes");
                }
                default -> null;
            };
        }

        private LocalFacts localFacts() {
            List<ProbeHistory.Route> detours = List.of();
            if (routedOverVpn) {
                detours = Manager.endpoints(listedManagers)
                        .map(FakeCluster::vpnRoute)
                        .toList();
            }
            Duration currentUptime = uptime.plus(world().now().since(agentStartedAt));
            return new LocalFacts(
                    currentUptime,
                    Optional.of(indexOnDisk).filter(index -> index > 0),
                    Optional.of(freeBytes),
                    Optional.of(keyEncrypted),
                    addressChange,
                    detours);
        }

        private ProbeHistory.ProbeResult probe(Endpoint endpoint) {
            int target = hostNumber(endpoint);
            List<String> reachedBy = others().filter(
                            host -> host.agentRunning && host.probeDirectly(target) == ProbeOutcome.ANSWERS)
                    .map(Host::agentName)
                    .toList();
            return new ProbeHistory.ProbeResult(
                    probeDirectly(target),
                    reachedBy,
                    routedOverVpn ? Optional.of(vpnRoute(endpoint)) : Optional.empty());
        }

        private Stream<Host> others() {
            return hosts.stream().filter(host -> host != this);
        }

        private SwarmSnapshot snapshot() {
            boolean hasNode = !Set.of(DOCKER_DOWN, INACTIVE, BROKEN, LOCKED).contains(state);
            SnapshotBuilder snapshot = new SnapshotBuilder(state)
                    .nodeAddress(address)
                    .dockerFault(fault)
                    .localState(localState);
            if (hasNode) {
                snapshot.nodeId("m" + number).managers(listedManagers);
            }
            if (state == DOCKER_DOWN) {
                snapshot.connectionFault(connectionFault);
            }
            if (state == HAS_LEADER) {
                snapshot.nodes(hosts.stream().map(this::listEntry).toList()).cluster(cluster);
            }
            return snapshot.build();
        }

        private SwarmNode listEntry(Host other) {
            NodeBuilder entry = new NodeBuilder(other.number)
                    .role(roleOfNonMembers)
                    .state(other.state == DOCKER_DOWN ? NodeState.DOWN : NodeState.READY)
                    .address(other.address)
                    .version(indexInApi);
            listedManagers.stream()
                    .filter(manager -> manager.id().equals("m" + other.number))
                    .findFirst()
                    .ifPresent(manager -> entry.role(NodeRole.MANAGER).raftMember(manager));
            return entry.build();
        }

        /**
         * Receives the other agents' reports, runs one reconciliation round, and executes a planned forced recovery.
         */
        private void runRound() {
            receiveReports();
            builder.stub(new Query.ListLocalAddresses(), Set.copyOf(addresses));
            plan = builder.plan(Rules.FORCE);
            if (plan instanceof Plan.Act act) {
                executeForce(act);
            }
        }

        private void receiveReports() {
            for (Host host : others().toList()) {
                boolean hasReport = host.agentRunning && host.plan != null;
                if (hasReport) {
                    builder.receiveReports(HeartbeatFactory.create(host.agentName(), host.world()));
                } else {
                    builder.stopReports(host.agentName());
                }
            }
        }

        private void executeForce(Plan.Act act) {
            forces.add((Operation.Force) act.operation());
            builder.recordAction(act, forceResult);
            if (forceResult == Result.SUCCESS) {
                becomeOnlyManager();
            }
        }
    }

    /** Creates a cluster whose agents have not polled Docker yet. The managers come first, and the last one leads. */
    public FakeCluster(int managers, int workers) {
        for (int number = 1; number <= managers + workers; number++) {
            hosts.add(new Host(number, managers));
            hosts.getLast().state = number > managers ? WORKER : HAS_LEADER;
        }
        host1 = host(1);
        host2 = host(2);
        host1.setMaster(true);
    }

    /** Returns a healthy cluster whose agents have already seen the leader and each other. */
    static FakeCluster withManagers(int managers) {
        FakeCluster cluster = new FakeCluster(managers, /* workers= */ 0);
        cluster.letAgentsObserve();
        return cluster;
    }

    static InetAddress ip(int number) {
        return InetAddress.ofLiteral("10.0.0." + number);
    }

    private static int hostNumber(Endpoint endpoint) {
        return endpoint.address().orElseThrow().getAddress()[3];
    }

    public static Manager leader(int number) {
        return manager(number, /* isLeader= */ true);
    }

    static Manager follower(int number) {
        return manager(number, /* isLeader= */ false);
    }

    /** Returns the entry of a manager whose Raft endpoint is not the usual one, or is unknown. */
    static Manager managerAt(String nodeId, Optional<Endpoint> endpoint, boolean isLeader) {
        return new Manager(nodeId, /* hostname= */ Optional.empty(), endpoint, Optional.empty(), isLeader);
    }

    private static Manager manager(int number, boolean isLeader) {
        return new Manager(
                "m" + number,
                Optional.of("host" + number),
                Optional.of(new Endpoint("10.0.0." + number, 2377)),
                Optional.of(Reachability.REACHABLE),
                isLeader);
    }

    /** Returns the first {@code count} managers, none of which is the leader. */
    public static List<Manager> managers(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(FakeCluster::follower).toList();
    }

    /** Returns the first {@code count} managers. The host with the number {@code leader} leads. */
    public static List<Manager> managers(int count, int leader) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> manager(number, number == leader))
                .toList();
    }

    private static HealConfig healConfigWithoutBootGrace(Witness... witnesses) {
        HealConfig defaults = HealConfig.defaults();
        return new HealConfig(
                defaults.policy(),
                defaults.recoveryDelay(),
                List.of(witnesses),
                /* fenceCheck= */ List.of(),
                /* backoffMin= */ Duration.ofSeconds(40),
                defaults.backoffMax(),
                /* bootGrace= */ Duration.ZERO,
                defaults.patience(),
                List.of(),
                defaults.rejoin());
    }

    private static ProbeHistory.Route vpnRoute(Endpoint manager) {
        return new ProbeHistory.Route(manager, Optional.of("vpn"), Optional.of(ip(200)));
    }

    private Host hostOfAgent(String agentName) {
        return hosts.stream()
                .filter(host -> host.agentName().equals(agentName))
                .findFirst()
                .orElseThrow();
    }

    public Host host(int number) {
        return hosts.get(number - 1);
    }

    /** Deploys a stateless service with one task on each of the given hosts. The task of web on host 1 is "web1". */
    void deployOn(List<Integer> hostNumbers, String name) {
        deploy(new ServiceBuilder(name).replicas(hostNumbers.size()).build(), hostNumbers);
    }

    void deployWithLocalDataOn(List<Integer> hostNumbers, String name) {
        deploy(
                new ServiceBuilder(name)
                        .replicas(hostNumbers.size())
                        .withLocalData()
                        .build(),
                hostNumbers);
    }

    private void deploy(SwarmService service, List<Integer> hostNumbers) {
        services.add(service);
        for (int number : hostNumbers) {
            String nodeId = "m" + number;
            tasks.add(new TaskBuilder(service.id() + number, service.id())
                    .nodeId(nodeId)
                    .slot(number)
                    .build());
            List<TaskContainer> containers = tasks.stream()
                    .filter(task -> task.isOn(nodeId))
                    .map(FakeCluster::containerOf)
                    .toList();
            host(number).builder.stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(containers));
        }
        letAgentsObserve();
    }

    private static TaskContainer containerOf(SwarmTask task) {
        return new TaskContainer(
                /* containerId= */ task.id(),
                /* taskId= */ task.id(),
                /* serviceId= */ task.serviceId(),
                /* service= */ task.serviceId(),
                task.nodeId().orElseThrow(),
                /* paused= */ false,
                DataLocation.NONE,
                /* hasAnonymousVolume= */ false,
                /* ready= */ true,
                /* pausedPorts= */ List.of(),
                /* volumes= */ List.of(),
                /* misplacedMount= */ Optional.empty());
    }

    /** Makes every manager that has a leader report "no leader". */
    public void loseLeader() {
        hosts.stream().filter(host -> host.state == HAS_LEADER).forEach(host -> host.state = NO_LEADER);
    }

    /** Powers off the given hosts. The remaining managers lose their leader. */
    public void loseHosts(int... hostNumbers) {
        loseLeader();
        for (int number : hostNumbers) {
            host(number).state = DOCKER_DOWN;
            host(number).agentRunning = false;
        }
    }

    /** Runs two rounds: one for each agent to poll its host, and one for its report to reach all others. */
    public void letAgentsObserve() {
        runSeconds(2);
    }

    public void run(Duration time) {
        runSeconds(time.toSeconds());
    }

    /** Advances the clock, with one reconciliation round per second on every running agent. */
    public void runSeconds(long seconds) {
        for (long i = 0; i < seconds; i++) {
            hosts.forEach(host -> host.builder.advanceClock(Duration.ofSeconds(1)));
            hosts.stream().filter(host -> host.agentRunning).forEach(Host::runRound);
        }
    }

    /** Returns the host's number for each forced recovery so far, ordered by host. */
    List<Integer> hostsThatForced() {
        return hosts.stream()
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
        assertPlanAfter(time, Plan.WouldAct.class, reason);
    }

    /**
     * Lets the time pass, and asserts that no host forces a new cluster meanwhile and that host 1 then has the given
     * plan.
     */
    private void assertPlanAfter(Duration time, Class<? extends Plan> type, Reason reason) {
        List<Integer> before = hostsThatForced();
        runSeconds(time.toSeconds());
        assertThat(hostsThatForced()).isEqualTo(before);
        host1.assertPlan(type, reason);
    }
}
