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

import dev.holdfast.swarm.core.Scene;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Hosts m1, m2 and so on, each with a {@link Scene}. They hear each other's real reports, and a force is made at once. */
final class Site {
    static final InetAddress VIP = ip(70);

    final List<Node> nodes = new ArrayList<>();
    final List<SwarmService> services = new ArrayList<>();
    final List<SwarmTask> tasks = new ArrayList<>();
    final Set<String> reasons = new HashSet<>();
    final Set<String> decidingConditions = new HashSet<>();
    final Node a;
    final Node b;

    /** One host. Its fields are what its sensors find. */
    final class Node {
        final int number;
        final Scene scene = new Scene().sensor(this::sense);
        final List<Call.Force> forces = new ArrayList<>();
        final Set<InetAddress> addresses;
        final Map<Witness, Witness.Outcome> witnesses = new HashMap<>();
        /** How the managers answer here, where that differs from the truth. */
        final Map<Integer, Reach> reach = new HashMap<>();

        SwarmState state = HAS_LEADER;
        SwarmSnapshot.LocalState local = SwarmSnapshot.LocalState.OTHER;
        EngineFault fault = EngineFault.NONE;
        ConnectionFault connection = ConnectionFault.NOT_RUNNING;
        ClusterFacts cluster = Scene.CLUSTER;
        List<Manager> listed;
        String address;
        String othersRole = "worker";
        Duration uptime = Duration.ofDays(9);
        LocalFacts.AddressChange moved;
        List<InetAddress> rivals = List.of();
        Result result = Result.SUCCESS;
        long index = 10;
        long lastIndex;
        long freeBytes = Long.MAX_VALUE;
        boolean agent = true;
        boolean liveRestore;
        boolean keyEncrypted;
        boolean diverted;
        boolean probesHang;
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

        void configure(InetAddress advertise, HealConfig heal) {
            scene.tell(new Observation.Configured(
                    new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, advertise, heal, Set.of(VIP))));
        }

        void policy(HealMode policy) {
            scene.policy(policy);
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

        void order() {
            scene.tell(new Observation.Ordered(Order.LOOK)).tell(new Observation.Ordered(Order.HEAL));
        }

        void leadAlone() {
            state = HAS_LEADER;
            listed = List.of(manager(number, true));
            othersRole = "manager";
            index += 10;
        }

        void assertPlan(String expected) {
            assertThat(plan.kind() + " " + plan.reasonLabel())
                    .as(plan.explanation())
                    .isEqualTo(expected);
        }

        private Reach reaches(int other) {
            return reach.getOrDefault(
                    other,
                    other <= nodes.size()
                                    && Set.of(HAS_LEADER, NO_LEADER, ELECTING).contains(node(other).state)
                            ? Reach.ANSWERS
                            : Reach.SILENT);
        }

        private Object sense(Question<?> question) {
            return switch (question) {
                case Question.Poll _ -> new Engine.Reading(snapshot(), "", liveRestore);
                case Question.Local _ ->
                    new LocalFacts(
                            uptime.plus(world().now().since(booted)),
                            lastIndex,
                            freeBytes,
                            keyEncrypted,
                            moved,
                            listed.stream()
                                    .filter(_ -> diverted)
                                    .map(one -> detour(one.endpoint()))
                                    .toList());
                case Question.Probe(Endpoint at)
                when !probesHang -> {
                    int other = at.address().getAddress()[3];
                    yield new Sightings.Probe(
                            reaches(other),
                            others().filter(one -> one.agent && one.reaches(other) == Reach.ANSWERS)
                                    .map(Node::name)
                                    .toList(),
                            diverted ? detour(at) : null);
                }
                case Question.AskWitness(Witness witness) ->
                    new Witness.Answer(witness, witnesses.getOrDefault(witness, Witness.Outcome.ANSWERED), "asked");
                case Question.IsManager(Endpoint at) -> reaches(at.address().getAddress()[3]) == Reach.ANSWERS;
                case Question.Rivals _ ->
                    new OneWayCut.Deaf(rivals, world().memory().cut().fromEarlierRun(world()));
                case Question.Services _ ->
                    new ApiReply.Ok<>(new Workload(List.copyOf(services), List.copyOf(tasks), true));
                case Question.LivingNodes _ ->
                    others().filter(one -> one.state != DOCKER_DOWN)
                            .map(one -> "m" + one.number)
                            .collect(Collectors.toSet());
                case Question.Ask(String other, PeerRequest.Heal heal) -> {
                    node(Integer.parseInt(other.substring(1))).scene.tell(new Observation.Requested(name(), heal));
                    yield new PeerReply.Done("yes");
                }
                default -> null;
            };
        }

        private Stream<Node> others() {
            return nodes.stream().filter(one -> one != this);
        }

        private SwarmSnapshot snapshot() {
            boolean hasNode = !Set.of(DOCKER_DOWN, INACTIVE, BROKEN, LOCKED).contains(state);
            return new SwarmSnapshot(
                    state,
                    "",
                    state == DOCKER_DOWN ? connection : null,
                    hasNode ? "m" + number : "",
                    address,
                    hasNode ? listed : List.of(),
                    state == HAS_LEADER ? nodes.stream().map(this::entry).toList() : List.of(),
                    state == HAS_LEADER ? cluster : null,
                    0,
                    fault,
                    local);
        }

        private SwarmNode entry(Node other) {
            String id = "m" + other.number;
            Manager raft = listed.stream()
                    .filter(one -> one.id().equals(id))
                    .findFirst()
                    .orElse(null);
            return new SwarmNode(
                    id,
                    "host" + other.number,
                    raft == null ? othersRole : "manager",
                    "active",
                    other.state == DOCKER_DOWN ? "down" : "ready",
                    other.address,
                    index,
                    Set.of(),
                    raft,
                    SwarmNode.Traits.NONE);
        }

        private void second() {
            others().forEach(one -> {
                if (one.agent && one.plan != null) {
                    scene.hears(OwnReport.of(one.name(), one.world()));
                } else {
                    scene.silent(one.name());
                }
            });
            scene.fact(new Question.Addresses(), Set.copyOf(addresses));
            plan = scene.plan(Rules.FORCE);
            if (reasons.add(plan.reasonLabel())) {
                Conditions.all(world()).stream()
                        .filter(one -> one.objection() != null)
                        .limit(1)
                        .forEach(one -> decidingConditions.add(one.sentence()));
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

    /** The last manager leads, and m1 is MASTER. No agent has looked yet. */
    Site(int managers, int workers) {
        for (int number = 1; number <= managers + workers; number++) {
            nodes.add(new Node(number, managers));
            nodes.getLast().state = number > managers ? WORKER : HAS_LEADER;
        }
        a = node(1);
        b = node(2);
        a.master(true);
    }

    static Site of(int managers) {
        return new Site(managers, 0).pass(2);
    }

    static InetAddress ip(int number) {
        return InetAddress.ofLiteral("10.0.0." + number);
    }

    static Manager manager(int number, boolean leads) {
        return new Manager("m" + number, "host" + number, new Endpoint("10.0.0." + number, 2377), "reachable", leads);
    }

    static List<Manager> managers(int count, int leader) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> manager(number, number == leader))
                .toList();
    }

    static HealConfig config(Duration bootGrace, Witness... witnesses) {
        HealConfig usual = HealConfig.defaults();
        return new HealConfig(
                usual.mode(),
                usual.hold(),
                List.of(witnesses),
                Duration.ofSeconds(40),
                usual.backoffMax(),
                bootGrace,
                usual.patience(),
                List.of(),
                usual.rejoin());
    }

    private static Sightings.Route detour(Endpoint manager) {
        return new Sightings.Route(manager, "vpn", ip(200));
    }

    Node node(int number) {
        return nodes.get(number - 1);
    }

    /** A service with a task on each of these hosts. */
    Site runs(String name, boolean withData, int... hosts) {
        return runs(
                new SwarmService(
                        name,
                        name,
                        hosts.length,
                        Map.of(),
                        List.of(),
                        1,
                        false,
                        withData,
                        false,
                        SwarmService.Template.of(List.of())),
                hosts);
    }

    Site runs(SwarmService service, int... hosts) {
        services.add(service);
        for (int host : hosts) {
            tasks.add(new SwarmTask(
                    service.id() + host,
                    service.id(),
                    "m" + host,
                    host,
                    "running",
                    "running",
                    "",
                    Instant.EPOCH,
                    Map.of()));
            node(host)
                    .scene
                    .fact(
                            new Question.Containers(),
                            new ApiReply.Ok<>(tasks.stream()
                                    .filter(task -> task.slot() == host)
                                    .map(task -> new TaskContainer(
                                            task.id(),
                                            task.id(),
                                            task.serviceId(),
                                            task.serviceId(),
                                            task.nodeId(),
                                            false))
                                    .toList()));
        }
        return pass(2);
    }

    /** These hosts are off, and the other managers have no leader. */
    Site lose(int... numbers) {
        nodes.stream().filter(one -> one.state == HAS_LEADER).forEach(one -> one.state = NO_LEADER);
        for (int number : numbers) {
            node(number).state = DOCKER_DOWN;
            node(number).agent = false;
        }
        return this;
    }

    Site pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nodes.forEach(one -> one.scene.tick(Duration.ofSeconds(1)));
            nodes.stream().filter(one -> one.agent).forEach(Node::second);
        }
        return this;
    }

    /** {@return the host of each force} */
    List<Integer> forces() {
        return nodes.stream()
                .flatMap(one -> one.forces.stream().map(_ -> one.number))
                .toList();
    }

    /** Nobody forces for that long, and then m1 has this plan. */
    Site expect(int seconds, String plan) {
        List<Integer> before = forces();
        pass(seconds);
        assertThat(forces()).isEqualTo(before);
        a.assertPlan(plan);
        return this;
    }

    /** That host forces within this time, and nobody else has. */
    Site heals(int host, int seconds) {
        assertThat(forces()).isEmpty();
        pass(seconds);
        assertThat(forces()).as("%s", node(host).plan).containsExactly(host);
        return this;
    }
}
