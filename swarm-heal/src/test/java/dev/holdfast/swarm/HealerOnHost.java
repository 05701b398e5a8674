package dev.holdfast.swarm;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.services.FakeServices;
import dev.holdfast.swarm.services.ServiceWatcher;
import dev.holdfast.swarm.world.Agent;
import dev.holdfast.swarm.world.Bits;
import dev.holdfast.swarm.world.Host;
import dev.holdfast.swarm.world.Scenario;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** A real healer on a host of a simulated world: the one place where the two meet. */
final class HealerOnHost implements Agent, SwarmGateway, Peers, HealListener, HealClock {

    private final Host host;
    private final boolean uninformed;
    private final SwarmHealer healer;
    private final Map<Integer, Heard> heard = new HashMap<>();

    /** Starts healers under this policy; what they write stays on their hosts' disks. */
    static Agent.Starter with(HealMode mode, Duration patience) {
        return with(mode, patience, false);
    }

    /** Starts healers that don't learn who else is MASTER, who sees a leader, or on which network the witness is. */
    static Agent.Starter uninformed(Duration patience) {
        return with(HealMode.GUARDED, patience, true);
    }

    private static Agent.Starter with(HealMode mode, Duration patience, boolean uninformed) {
        Map<Host, MemoryFiles> disks = new HashMap<>();
        return host -> new HealerOnHost(
                host, mode, patience, uninformed, disks.computeIfAbsent(host, _ -> new MemoryFiles(host::sync)));
    }

    private HealerOnHost(Host host, HealMode mode, Duration patience, boolean uninformed, StateFolder disk) {
        this.host = host;
        this.uninformed = uninformed;
        Witness witness =
                host.scenario().witness() == 0 ? new Witness.Gateway() : new Witness.Host(Swarms.ip("10.0.0.99"));
        this.healer = new SwarmHealer(
                Rig.config(mode, patience, List.of(witness)),
                new HealDependencies(
                        this,
                        new Services(),
                        this::answers,
                        (asked, _) -> new WitnessProbe.Answer(asked, witness(), "asked"),
                        () -> Set.of(Swarms.ip("10.0.0." + host.id)),
                        this,
                        new Random(host.id),
                        host.scenario().channel() == 0 ? NoPeers.NONE : this,
                        host::uptime,
                        _ -> new ApiReply.NotAsked<>()),
                new Journal(disk, this),
                this,
                _ -> {},
                new DirectExecutor(host::aside));
    }

    private boolean answers(Endpoint asked) {
        return asked.port() == ServiceWatcher.NETWORK_PORT
                ? host.reachesNode(number(asked))
                : host.reachesManager(number(asked));
    }

    private WitnessProbe.Outcome witness() {
        if (!host.reachesWitness()) {
            return WitnessProbe.Outcome.SILENT;
        }
        Scenario scenario = host.scenario();
        int network = scenario.witness() == 0 ? scenario.gateway() : scenario.witness();
        return uninformed || network == scenario.swarm()
                ? WitnessProbe.Outcome.ANSWERED
                : WitnessProbe.Outcome.ELSEWHERE;
    }

    /** What runs where, by the leader's word, and what runs here. */
    private final class Services extends FakeServices {
        @Override
        public ApiReply<List<SwarmService>> services() {
            List<SwarmService> services = new ArrayList<>();
            for (int i = 0; i < host.tasks().length; i++) {
                services.add(new SwarmService("s" + i, "s" + i, 1, Map.of(), List.of(), 1, true, false, false));
            }
            return new ApiReply.Ok<>(services);
        }

        @Override
        public ApiReply<List<SwarmTask>> tasks() {
            List<SwarmTask> tasks = new ArrayList<>();
            for (int i = 0; i < host.tasks().length; i++) {
                String service = "s" + i;
                Bits.stream(host.tasks()[i])
                        .mapToObj(id -> new SwarmTask(
                                service + id, service, "m" + id, id, "running", "running", "", Instant.EPOCH, Map.of()))
                        .forEach(tasks::add);
            }
            return new ApiReply.Ok<>(tasks);
        }

        @Override
        public ApiReply<List<TaskContainer>> containers() {
            List<TaskContainer> here = new ArrayList<>();
            for (int i = 0; i < host.tasks().length; i++) {
                if ((host.tasks()[i] >> host.id & 1) == 1) {
                    here.add(new TaskContainer("c" + i, "", "s" + i, "s" + i, "m" + host.id, false, false));
                }
            }
            return new ApiReply.Ok<>(here);
        }
    }

    private static int number(Endpoint manager) {
        return Integer.parseInt(manager.host().substring("10.0.0.".length()));
    }

    @Override
    public long step() {
        return healer.step();
    }

    @Override
    public void master(boolean is) {
        if (is) {
            healer.masterSince(host.nanos());
        } else {
            healer.notMaster();
        }
    }

    @Override
    public void decided(Plan plan) {
        host.tell(plan.kind() + ": " + plan.explanation());
    }

    // ---- the clock

    @Override
    public long nanos() {
        return host.nanos();
    }

    @Override
    public Instant now() {
        return host.wall();
    }

    @Override
    public void sleep(long nanos) {
        host.sleep(nanos);
    }

    // ---- the engine

    @Override
    public EngineReplies observe() {
        Host.View view = host.poll();
        if (view.says() == Host.Says.DOWN) {
            return Swarms.down();
        }
        boolean leads = view.says() == Host.Says.LEADER;
        List<Manager> managers = Bits.stream(view.managers())
                .mapToObj(id -> Swarms.manager(id, id == view.leader()))
                .toList();
        EngineInfo info = new EngineInfo(
                view.booting() ? "pending" : "active",
                view.says() != Host.Says.WORKER,
                "m" + host.id,
                "10.0.0." + host.id,
                "",
                managers,
                leads ? Swarms.CLUSTER : null);
        return new EngineReplies(
                new ApiReply.Ok<>(info),
                switch (view.says()) {
                    case LEADER -> new ApiReply.Ok<>(nodes(view, managers));
                    case NO_LEADER -> new ApiReply.Refused<>(500, Swarms.NO_LEADER_MESSAGE);
                    case UNKNOWN -> new ApiReply.Refused<>(500, "rpc error: code = DeadlineExceeded");
                    case WORKER, DOWN -> new ApiReply.NotAsked<>();
                });
    }

    /** All hosts are nodes; those that are no members of raft have no manager's part. */
    private List<SwarmNode> nodes(Host.View view, List<Manager> managers) {
        Scenario scenario = host.scenario();
        List<SwarmNode> nodes = new ArrayList<>();
        for (int id = 1; id <= scenario.managers() + scenario.workers(); id++) {
            String name = "m" + id;
            nodes.add(new SwarmNode(
                    name,
                    "host" + id,
                    id <= scenario.managers() ? "manager" : "worker",
                    "active",
                    (view.ready() >> id & 1) == 1 ? "ready" : "down",
                    "10.0.0." + id,
                    view.index(),
                    Set.of(),
                    managers.stream()
                            .filter(m -> m.id().equals(name))
                            .findFirst()
                            .orElse(null)));
        }
        return nodes;
    }

    @Override
    public ApiReply<String> forceNewCluster(ForceRequest request) {
        return switch (host.force()) {
            case DONE -> new ApiReply.Ok<>("m" + host.id);
            case UNAVAILABLE -> new ApiReply.Refused<>(503, "context deadline exceeded");
            case DOWN -> new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "dead");
        };
    }

    // ---- the channel between the agents

    /** Each report that gets through is the latest. */
    @Override
    public void second() {
        Scenario scenario = host.scenario();
        if (scenario.channel() == 0) {
            return;
        }
        AgentReport mine = report();
        for (int id = 1; id <= scenario.managers() + scenario.workers(); id++) {
            if (id != host.id && host.talksTo(id) && host.agentOf(id) instanceof HealerOnHost other) {
                other.heard.put(host.id, new Heard(mine, other.host.nanos()));
            }
        }
    }

    @Override
    public long lastIndex() {
        return host.index() + 1;
    }

    private AgentReport report() {
        SwarmHealer.Poll poll = healer.latest();
        SwarmSnapshot seen = poll == null ? null : poll.snapshot();
        return new AgentReport(
                "a" + host.id,
                !uninformed && healer.status().master(),
                seen == null
                        ? null
                        : uninformed && seen.state() == SwarmState.HAS_LEADER ? SwarmState.NO_LEADER : seen.state(),
                seen == null ? 0 : (seen.observedNanos() - poll.stateSinceNanos()) / 1_000_000,
                seen == null ? "" : seen.nodeId(),
                seen == null ? "" : seen.nodeAddress(),
                healer.status().clusterId(),
                seen == null ? "" : seen.leader().map(Manager::id).orElse(""),
                healer.stateVersion(),
                false,
                healer.status().runningServices());
    }

    @Override
    public int configured() {
        return host.scenario().managers() + host.scenario().workers();
    }

    @Override
    public List<Heard> heard() {
        return List.copyOf(heard.values());
    }

    @Override
    public String agentAt(Endpoint manager) {
        return "a" + number(manager);
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration within) {
        int id = Integer.parseInt(agent.substring(1));
        if (!host.talksTo(id) || !(host.agentOf(id) instanceof HealerOnHost other)) {
            host.sleep(within.toNanos());
            return new PeerReply.NoAnswer("lost");
        }
        PeerReply[] reply = new PeerReply[1];
        host.aside(() -> reply[0] = request instanceof PeerRequest.Reach(Endpoint manager)
                ? new PeerReply.Reached(other.host.reachesManager(number(manager)))
                : other.healer.answers().answer("a" + host.id, request));
        return reply[0];
    }
}
