package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.assertj.core.util.Throwables;
import org.jspecify.annotations.Nullable;

/**
 * One deterministic run of a {@link Scenario} in virtual time. The simulation holds the true state of the hosts,
 * networks, Raft groups and tasks, injects the scenario's faults, and runs an {@link Agent} on each host. Four
 * checkers compare the agents' behaviour with the true state and report each {@link Harm}. Times are simulated
 * milliseconds.
 */
final class Simulation implements AutoCloseable {

    /** How long a host waits for a VRRP advert before it takes over an address. */
    private static final long TAKE_OVER_DELAY = 3000;

    /** How long a cluster in which a manager lacks a leader must be inactive before it counts as settled. */
    private static final long LEADERLESS_SETTLE_TIME = 90_000;

    /** How long a cluster in which every manager has a leader must be inactive before it counts as settled. */
    private static final long SETTLE_TIME = 35_000;

    /** How long the agents get to repair a violation: the sum of all their timeouts and backoffs. */
    private static final long HEAL_TIMEOUT = 20 * 60_000;

    /** How long an agent that has exhausted an hourly rate limit may have to wait. */
    private static final long RATE_LIMIT_TIMEOUT = 65 * 60_000;

    /** How long a busy agent may prolong a run in which no invariant is violated. */
    private static final long MAX_BUSY_TIME = 5 * 60_000;

    private static final long SETTLE_CHECK_INTERVAL = 5000;
    private static final long MIN_RUN_TIME = 30_000;
    /** A time long before the start of the run, as the initial value of timestamps. */
    static final long LONG_AGO = -Duration.ofDays(9).toMillis();

    final Scenario scenario;
    final Agent.Starter starter;
    final Timeline time = new Timeline();
    final RandomGenerator random;
    final Networks networks;
    final List<Host> hosts = new ArrayList<>();
    final List<Docker> engines = new ArrayList<>();
    final Scheduler scheduler = new Scheduler(this);
    final Raft raft;
    final ForceJudge forces;
    final CallJudge calls;
    final DataJudge data;
    final EndJudge end;
    /** The number of reconciliation rounds that all agents have run. */
    long rounds;

    /** The IDs of the tasks that stopped because an operator forced a new cluster. */
    final Set<String> stoppedByHand = new HashSet<>();

    long faultAt = LONG_AGO;

    private final List<Fault> activeFaults = new ArrayList<>();
    private final boolean tracing;
    private final StringBuilder story = new StringBuilder();
    private final Set<Excuse> excuses = EnumSet.noneOf(Excuse.class);
    private final Set<Harm.Kind> damage = EnumSet.noneOf(Harm.Kind.class);
    private final Store backup;
    private @Nullable Harm failure;

    /** When the last fault of the current phase begins or ends. */
    private long lastFaultChangeAt = MIN_RUN_TIME;

    private boolean allFaultsEnded;
    private long lastActivityAt;
    private int lastId;

    /**
     * Sets up a healthy cluster for the scenario.
     *
     * @param patienceSeconds how long agents must wait before forcing a new cluster while every service is running
     * @param tracing whether to record a trace
     */
    Simulation(Scenario scenario, Agent.Starter starter, int patienceSeconds, boolean tracing) {
        this.scenario = scenario;
        this.starter = starter;
        this.networks = new Networks(scenario.networks(), scenario.hosts());
        this.random = new SplittableRandom(scenario.seed());
        this.tracing = tracing;
        for (int id = 1; id <= scenario.hosts(); id++) {
            hosts.add(new Host(this, id, new SplittableRandom(scenario.seed() * 31 + id)));
            engines.add(host(id).docker);
        }
        this.raft = new Raft(this);
        this.forces = new ForceJudge(this, patienceSeconds);
        this.calls = new CallJudge(this);
        this.data = new DataJudge(this);
        this.end = new EndJudge(this);
        this.backup = host(1).docker.copy;
    }

    /**
     * Injects the faults, waits until the cluster has settled, and checks the end state. Then ends the permanent
     * faults, and waits and checks again.
     *
     * @return the first violation that has no exemption
     */
    Optional<Harm> play() {
        for (Fault fault : scenario.faults()) {
            long startAt = fault.at() * 1000L;
            time.at(startAt, () -> beginFault(fault));
            lastFaultChangeAt = Math.max(lastFaultChangeAt, startAt);
            if (fault.lasts() < Fault.FOR_GOOD) {
                time.at(startAt + fault.lasts() * 1000L, () -> endFault(fault));
                lastFaultChangeAt = Math.max(lastFaultChangeAt, startAt + fault.lasts() * 1000L);
            }
        }
        hosts.forEach(host -> host.set(activeFaults));
        tick();
        try {
            time.runWhile(SETTLE_CHECK_INTERVAL, this::checkProgress);
        } catch (AssertionError e) {
            blame(Harm.Kind.EXCEPTION, Throwables.getStackTrace(e));
        }
        return Optional.ofNullable(failure);
    }

    /**
     * Checks the end state and ends the remaining faults once the cluster has settled. Returns whether to keep
     * running.
     */
    private boolean checkProgress() {
        if (failure != null) {
            return false;
        }
        if (time.now() <= lastFaultChangeAt) {
            return true;
        }
        allFaultsEnded = activeFaults.isEmpty();
        if (isStillSettling(time.now() - lastFaultChangeAt)) {
            return true;
        }
        end.judge(allFaultsEnded).forEach(this::judge);
        List.copyOf(activeFaults).forEach(this::endFault);
        lastFaultChangeAt = time.now();
        return failure == null && !allFaultsEnded;
    }

    private boolean isStillSettling(long sinceLastFault) {
        long idleTime = time.now() - lastActivityAt;
        if (sinceLastFault >= RATE_LIMIT_TIMEOUT + HEAL_TIMEOUT) {
            return false;
        }
        boolean managerLacksLeader = engines.stream().anyMatch(docker -> docker.listens() && !docker.isLed());
        if (idleTime < (managerLacksLeader ? LEADERLESS_SETTLE_TIME : SETTLE_TIME)) {
            return true;
        }
        if (end.judge(allFaultsEnded).stream()
                .anyMatch(violation -> violation.excuse().isEmpty())) {
            if (hosts.stream().anyMatch(host -> host.refuses(Reason.LIMIT_REACHED))) {
                stir();
            }
            return idleTime < HEAL_TIMEOUT;
        }
        return sinceLastFault < MAX_BUSY_TIME
                && hosts.stream().anyMatch(host -> host.isAttended() && host.process.agent.isBusy());
    }

    /** Restarts the settling time, because something has happened to which agents may react. */
    void stir() {
        lastActivityAt = time.now();
    }

    /** Reports a violation for which no exemption is possible. */
    void blame(Harm.Kind kind, String text) {
        judge(new Harm(kind, text, Optional.empty()));
    }

    /** Records a violation. The first violation without an exemption fails the run. */
    void judge(Harm violation) {
        damage.add(violation.kind());
        if (violation.excuse().isPresent()) {
            Excuse exemption = violation.excuse().get();
            excuses.add(exemption);
            tell(violation, "(excused: " + exemption + ")");
        } else if (failure == null) {
            failure = violation;
            tell(violation.kind(), violation.text());
        }
    }

    /** Returns the kinds of all violations so far, including exempt ones. */
    Set<Harm.Kind> damage() {
        return damage;
    }

    /** Returns whether only a firewall prevents the first host from connecting to the second. */
    boolean isBehindFirewall(Host from, Host to) {
        if (from.reaches(to)
                || to.has(Fault.Kind.POWER)
                || to.isPaused()
                || activeFaults.stream().noneMatch(fault -> fault.kind() == Fault.Kind.FIREWALL)) {
            return false;
        }
        Networks withoutFirewalls = new Networks(scenario.networks(), scenario.hosts());
        withoutFirewalls.set(activeFaults.stream()
                .filter(fault -> fault.kind() != Fault.Kind.FIREWALL)
                .toList());
        return withoutFirewalls.linked(scenario.swarm(), from.id, to.id);
    }

    /** Returns whether the peer channel drops messages. The loss stops some time after all faults have ended. */
    boolean isLossy() {
        return !scenario.has(Scenario.Trait.GOOD_CHANNEL)
                && !(allFaultsEnded && time.now() - lastFaultChangeAt > MAX_BUSY_TIME);
    }

    boolean isSplit() {
        return activeFaults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.SPLIT);
    }

    Set<Excuse> excuses() {
        return excuses;
    }

    /** Returns a random delay in milliseconds between the given numbers of seconds. */
    long between(int minSeconds, int maxSeconds) {
        return random.nextLong(minSeconds * 1000L, maxSeconds * 1000L);
    }

    String newId(String prefix) {
        return prefix + ++lastId;
    }

    boolean isTelling() {
        return tracing;
    }

    long seconds() {
        return time.now() / 1000;
    }

    /** Returns the recorded trace, with one line per event. */
    String story() {
        return story.toString();
    }

    @Override
    public void close() {
        time.close();
    }

    Host host(Endpoint endpoint) {
        return hosts.stream()
                .filter(host -> host.address.equals(endpoint.host()))
                .findFirst()
                .orElseThrow();
    }

    Host hostNamed(String name) {
        return hosts.stream().filter(host -> host.name.equals(name)).findFirst().orElseThrow();
    }

    Host host(int id) {
        return hosts.get(id - 1);
    }

    void tell(Object source, String message) {
        if (tracing) {
            story.append("%8.1f s  %s %s%n".formatted(time.now() / 1000.0, source, message));
        }
    }

    private void beginFault(Fault fault) {
        tell(fault.kind(), "begins: " + fault);
        activeFaults.add(fault);
        faultAt = time.now();
        applyFaults();
        switch (fault.kind()) {
            case PAUSE, SUSPEND -> host(fault.host()).pause(fault.lasts() * 1000L, fault.kind() == Fault.Kind.SUSPEND);
            case STALE_LINK -> host(fault.host()).docker.links.put(++lastId, time.now());
            case GOSSIP -> host(fault.host()).docker.gossipLost = true;
            case REJOINED -> rejoinByHand(host(fault.host()).docker);
            case CONFIG -> {
                Docker docker = host(fault.host()).docker;
                if (raft.commits(docker)) {
                    docker.branch.store = docker.branch.store.withConfig();
                }
            }
            case BY_HAND -> forceByHand(host(fault.host()).docker);
            case DRAIN -> drainByHand(host(fault.host()));
            case RESTORED -> host(fault.host()).docker.copy = backup;
            case HEAL_NOW -> {
                AgentProcess process = host(fault.host()).process;
                process.start(process.agent::healNow);
            }
            default -> {}
        }
    }

    private void drainByHand(Host host) {
        Branch branch = host.docker.branch;
        Optional<Store.Node> activeNode = host.docker.findNodeIn(branch).filter(node -> !node.isDrained());
        boolean canCommit = branch.leader != null && raft.commits(branch.leader);
        if (host.docker.session && canCommit && activeNode.isPresent()) {
            branch.store = branch.store.with(activeNode.get().withLabel(Store.Node.OPERATOR_DRAIN, true));
            branch.drained.add(host);
            data.drainedByOperator(host);
        }
    }

    private void rejoinByHand(Docker docker) {
        Branch branch = docker.branch;
        boolean isFollower = docker.isLed() && branch.leader != docker;
        boolean hasSpareVote = Bits.count(raft.quorum(branch)) > branch.store.quorum();
        if (isFollower && hasSpareVote && branch.root.isEmpty()) {
            docker.leave();
            docker.join(branch, /* manager= */ true, branch.drained.contains(docker.host));
            docker.standaloneAttached = true;
            branch.store =
                    branch.store.with(docker.findNodeIn(branch).orElseThrow().withLabel(Store.Node.OWN, true));
        }
    }

    private void forceByHand(Docker docker) {
        if (docker.listens()
                && networks.linked(scenario.swarm(), docker.host.id, Networks.WITNESS)
                && engines.stream()
                        .noneMatch(other -> other.forcing || other.leader().isPresent())) {
            forces.byHand(docker.host);
            docker.containers.forEach(task -> stoppedByHand.add(task.id()));
            docker.force(between(1, 9), /* succeeds= */ true, /* byAgent= */ false);
        }
    }

    private void endFault(Fault fault) {
        tell(fault.kind(), "ends");
        activeFaults.remove(fault);
        applyFaults();
    }

    private void applyFaults() {
        stir();
        networks.set(activeFaults);
        hosts.forEach(host -> host.set(activeFaults));
    }

    /** Advances all parts of the simulation by one second, and schedules the next tick. */
    private void tick() {
        raft.second();
        electMasters();
        forces.second();
        data.second();
        end.second();
        for (Host host : hosts) {
            if (host.isAttended()) {
                host.process.agent.second();
            }
        }
        time.at(time.now() + 1000, this::tick);
    }

    /** Simulates VRRP: a host takes an address when it has received no advert of a higher priority for a while. */
    private void electMasters() {
        long now = time.now();
        for (int i = 0; i < scenario.addresses().size(); i++) {
            Scenario.Address address = scenario.addresses().get(i);
            for (Host host : hosts) {
                if (!host.isAttended()) {
                    host.heardAt[i] = now;
                    continue;
                }
                boolean hasCarrier = networks.up(address.network(), host.id);
                if (!hasCarrier || receivesHigherPriorityAdvert(host, i, address)) {
                    host.heardAt[i] = now;
                    host.holds &= ~Bits.of(i);
                } else if (now - host.heardAt[i] >= TAKE_OVER_DELAY || now == 0) {
                    host.holds |= Bits.of(i);
                }
            }
        }
        for (Host host : hosts) {
            host.setMaster(host.holds != 0);
        }
    }

    private boolean receivesHigherPriorityAdvert(Host host, int addressIndex, Scenario.Address address) {
        for (Host other : hosts) {
            if (Bits.has(other.holds, addressIndex)
                    && other.isAttended()
                    && rank(other, address) < rank(host, address)
                    && networks.hears(address.network(), other.id, host.id)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the host's position in the order of VRRP priorities, with 0 as the highest priority. */
    private int rank(Host host, Scenario.Address address) {
        return (host.id - address.first() + hosts.size()) % hosts.size();
    }
}
