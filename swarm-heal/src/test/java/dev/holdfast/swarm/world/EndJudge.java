package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Judges a world that is at rest. While faults last, each Swarm whose agents can act must run its services. Once all faults are mended,
 * there must be one Swarm with a leader and all its managers, nothing left of the heal, and a name for each dropped change.
 */
final class EndJudge {
    /** For how many seconds a connection between two managers may stay stalled after their link is back. */
    private static final int MAX_STALL = 60;

    /** How many seconds an agent needs to notice a change and write it down. */
    private static final int TO_RECORD = 15;

    private final Simulation world;
    private final Scenario scenario;
    private final List<Harm> found = new ArrayList<>();
    private final int[] stalledFor;
    private final int[] sawConfigFor;
    private boolean configSeen;

    /** The hosts that have refused the restart after their force. They say so only for an hour. */
    private final Set<Host> keptQuorum = new HashSet<>();

    EndJudge(Simulation world) {
        this.world = world;
        this.scenario = world.scenario;
        this.stalledFor = new int[scenario.hosts() + 1];
        this.sawConfigFor = new int[scenario.hosts() + 1];
    }

    void second() {
        for (Host host : world.hosts) {
            Docker engine = host.docker;
            if (engine.forced == Docker.Forced.BY_AGENT && host.refuses(Reason.WOULD_LOSE_QUORUM)) {
                keptQuorum.add(host);
            }
            Docker leader = engine.branch.leader;
            boolean stalled = leader != null
                    && host.mayBegin()
                    && host.reaches(leader.host)
                    && world.raft.isStalled(host, leader.host);
            stalledFor[host.id] = stalled ? stalledFor[host.id] + 1 : 0;
            if (stalledFor[host.id] > MAX_STALL) {
                world.blame(Harm.Kind.MANAGER_OUT, host + " waits for a stalled connection");
            }
            boolean sees = engine.isLed()
                    && engine.copy.hasConfig()
                    && host.canAct()
                    && !host.has(Fault.Kind.DISK_FULL)
                    && Bits.count(engine.branch.reached) < engine.copy.members();
            sawConfigFor[host.id] = sees ? sawConfigFor[host.id] + 1 : 0;
            configSeen |= sawConfigFor[host.id] >= TO_RECORD;
        }
    }

    /** {@return all that is wrong now} */
    List<Harm> judge(boolean mended) {
        found.clear();
        found.addAll(world.forces.unhealed());
        List<Branch> led = world.raft.branches.stream()
                .filter(branch -> branch.leader != null)
                .toList();
        for (Branch branch : led) {
            List<Docker> nodes = world.engines.stream()
                    .filter(engine -> engine.session && engine.branch == branch)
                    .toList();
            // A Swarm that waits for an agent or for its healer is judged when that fault is mended.
            if (mended
                    || (nodes.stream().allMatch(engine -> engine.host.mayBegin())
                            && (branch.root == null || nodes.contains(branch.root)))) {
                nodes.forEach(this::judgeNode);
                branch.store.services().forEach(service -> judgeService(branch, service));
            }
        }
        if (mended) {
            judgeSwarm(led);
        }
        return List.copyOf(found);
    }

    private void judgeSwarm(List<Branch> led) {
        if (led.isEmpty()) {
            add(
                    Harm.Kind.UNHEALED,
                    "there is no leader",
                    found.stream().map(Harm::excuse).toArray(Excuse[]::new));
            return;
        }
        Excuse switchedOff =
                Excuse.SWITCHED_OFF.when(scenario.channel() == 0 || scenario.has(Scenario.Trait.NO_REJOIN));
        Excuse forkKept = Excuse.FORK_KEPT.when(anyRefuses(Reason.FORK_IS_A_QUORUM, Reason.WOULD_BE_LOST)
                || led.stream().allMatch(branch -> branch.leader.host.refuses(Reason.FORKS_OF_EQUAL_AGE)));
        if (led.size() > 1) {
            add(
                    Harm.Kind.TWO_SWARMS,
                    led.stream().map(branch -> branch.leader).toList() + " lead",
                    switchedOff,
                    forkKept);
            return;
        }
        Branch branch = led.getFirst();
        for (Docker engine : world.engines.subList(0, scenario.managers())) {
            if (!engine.isLed()) {
                boolean mustRejoin = engine.limbo
                        || branch.store.node(engine.nodeId) == null
                        || (engine.branch != branch && !branch.follows(engine.branch));
                add(
                        Harm.Kind.MANAGER_OUT,
                        engine + " is no manager",
                        mustRejoin ? switchedOff : null,
                        Excuse.REPLICAS_WITH_DATA.when(mustRejoin && scenario.hasReplicasWithData()));
            }
        }
        for (Store.Node node : branch.store.nodes()) {
            if (!node.id().equals(node.host().docker.nodeId)
                    && node.host().docker.isLed()) {
                add(
                        Harm.Kind.HALF_DONE,
                        "the old entry " + node.id() + " stays",
                        Excuse.SWITCHED_OFF.when(scenario.has(Scenario.Trait.NO_REJOIN)),
                        labelsLeft(node.host()));
            }
        }
        for (Store.Service service : branch.store.services()) {
            if (service.isPinned() && running(branch, service) > 0) {
                add(Harm.Kind.HALF_DONE, service.id() + " stays pinned");
            }
        }
        if (!branch.store.hasConfig() && world.raft.branches.stream().anyMatch(other -> other.store.hasConfig())) {
            boolean named =
                    world.hosts.stream().anyMatch(host -> host.isAttended() && host.process.agent.namesDroppedConfig());
            add(
                    Harm.Kind.CHANGE_DROPPED,
                    "the config is gone",
                    Excuse.CHANGE_NAMED.when(named),
                    Excuse.CHANGE_UNSEEN.when(!configSeen),
                    Excuse.SWITCHED_OFF.when(
                            switchedOff != null && world.engines.stream().anyMatch(engine -> engine.limbo)));
        }
    }

    private void judgeNode(Docker engine) {
        Host host = engine.host;
        Store.Node node = engine.branch.store.node(engine.nodeId);
        if (node == null) {
            return;
        }
        if (engine.networkDead || engine.forced == Docker.Forced.BY_AGENT) {
            add(Harm.Kind.OVERLAY_BROKEN, engine + " was not restarted after its force", notRestarted(engine));
        }
        if (engine.cutOffBy != null
                && scenario.has(Scenario.Trait.INGRESS)
                && !scenario.services().isEmpty()) {
            add(
                    Harm.Kind.OVERLAY_BROKEN,
                    engine + " is cut off from the gossip",
                    Excuse.FORCED_BY_HAND.when(engine.branch.byHand),
                    gaveUp(host, CallJudge.Change.RESTART),
                    Excuse.SWITCHED_OFF.when(scenario.channel() == 0),
                    Excuse.AGENT_SILENT.when(!host.canAsk(engine.cutOffBy.host)),
                    Excuse.REPLICAS_WITH_DATA.when(
                            scenario.hasReplicasWithData() && host.refuses(Reason.CANNOT_RESTART)));
        }
        if (!engine.links.isEmpty()) {
            add(Harm.Kind.OVERLAY_BROKEN, engine + " has a stale VXLAN link");
        }
        if (scenario.has(Scenario.Trait.STANDALONE) && (!engine.standaloneRuns || engine.retiredRuns)) {
            add(
                    Harm.Kind.HALF_DONE,
                    engine + " has a container that the restart has stopped or started",
                    Excuse.CONTAINER_UNSEEN.when(world.calls.lookedLate.contains(host)));
        }
        if (scenario.has(Scenario.Trait.STANDALONE) && !engine.standaloneAttached) {
            add(Harm.Kind.HALF_DONE, engine + " has a container that is off its network");
        }
        if (!node.labels().contains(Store.Node.OWN)) {
            add(Harm.Kind.HALF_DONE, engine + " has lost its labels", labelsLeft(host));
        }
        if (node.isDrainedByHoldfast()) {
            add(Harm.Kind.HALF_DONE, engine + " stays drained");
        }
        if (engine.branch.drained.contains(host) && !node.isDrainedByOperator()) {
            add(Harm.Kind.HALF_DONE, engine + " has lost the operator's drain");
        }
    }

    private void judgeService(Branch branch, Store.Service service) {
        long running = running(branch, service);
        int replicas = Bits.count(service.spec().hosts());
        List<Docker> able = branch.store.nodes().stream()
                .filter(node -> node.isReady()
                        && !node.isDrainedByOperator()
                        && (service.allows(node) || !service.spec().hasData()))
                .map(node -> node.host().docker)
                .toList();
        if (running > replicas) {
            add(Harm.Kind.TWO_WRITERS, service.id() + " has too many tasks");
        } else if (running < replicas && !able.isEmpty()) {
            List<String> completed = branch.store.tasks().stream()
                    .filter(task ->
                            task.service() == service.number() && task.state().equals("complete"))
                    .map(Store.Task::id)
                    .toList();
            add(
                    Harm.Kind.SERVICE_DOWN,
                    service.id() + " does not run",
                    Excuse.FORCED_BY_HAND.when(completed.stream().anyMatch(world.stoppedByHand::contains)),
                    Excuse.STOPPED_BY_RIVAL.when(completed.stream()
                            .anyMatch(id -> world.scheduler.stoppedBy.getOrDefault(id, branch) != branch)),
                    branch.root == null ? null : gaveUp(branch.root.host, CallJudge.Change.REFRESH),
                    able.stream()
                            .filter(engine -> engine.networkDead)
                            .findFirst()
                            .map(this::notRestarted)
                            .orElse(null));
        }
    }

    private long running(Branch branch, Store.Service service) {
        return world.engines.stream()
                .filter(engine -> engine.session && engine.branch == branch)
                .flatMap(engine -> engine.containers.stream())
                .filter(task -> task.service() == service.number())
                .count();
    }

    private Excuse notRestarted(Docker engine) {
        return Excuse.first(
                gaveUp(engine.host, CallJudge.Change.RESTART),
                Excuse.FORCED_BY_HAND.when(engine.forced == Docker.Forced.BY_HAND),
                Excuse.RESTART_COSTS_QUORUM.when(keptQuorum.contains(engine.host)
                        && (engine.branch.store.members() == 2 || engine.host.refuses(Reason.WOULD_LOSE_QUORUM))));
    }

    private Excuse gaveUp(Host host, CallJudge.Change change) {
        return Excuse.GAVE_UP.when(world.calls.wasRefused(host, change));
    }

    private Excuse labelsLeft(Host host) {
        return Excuse.LABELS_LEFT_TO_A_PERSON.when(
                world.calls.leaderless.contains(host) && anyRefuses(Reason.LABELS_WOULD_BE_LOST));
    }

    private boolean anyRefuses(Reason... reasons) {
        return world.hosts.stream().anyMatch(host -> host.refuses(reasons));
    }

    private void add(Harm.Kind kind, String text, Excuse... excuses) {
        found.add(new Harm(kind, text, Excuse.first(excuses)));
    }
}
