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
 * networks, Raft groups and tasks, injects the scenario's faults, and runs an {@link AgentUnderTest} on each host. Four
 * checkers compare the agents' behaviour with the true state and report each {@link Violation}. Times are simulated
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
    final AgentUnderTest.Factory agentFactory;
    final VirtualTime time = new VirtualTime();
    final RandomGenerator random;
    final SimulatedNetworks networks;
    final List<SimulatedHost> hosts = new ArrayList<>();
    final List<SimulatedDocker> daemons = new ArrayList<>();
    final SimulatedScheduler scheduler = new SimulatedScheduler(this);
    final SimulatedRaft raft;
    final ForceChecker forceChecker;
    final OperationChecker operationChecker;
    final DataChecker dataChecker;
    final EndStateChecker endStateChecker;

    /** The number of reconciliation rounds that all agents have run. */
    long rounds;

    /** The IDs of the tasks that stopped because an operator forced a new cluster. */
    final Set<String> tasksStoppedByOperator = new HashSet<>();

    long lastFaultStartAt = LONG_AGO;

    private final List<Fault> activeFaults = new ArrayList<>();
    private final boolean tracing;
    private final StringBuilder traceText = new StringBuilder();
    private final Set<Exemption> exemptions = EnumSet.noneOf(Exemption.class);
    private final Set<Violation.Kind> violationKinds = EnumSet.noneOf(Violation.Kind.class);

    /** The initial Raft state, which {@link Fault.Kind#RESTORED} restores. */
    private final RaftStore backup;

    private @Nullable Violation failure;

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
    Simulation(Scenario scenario, AgentUnderTest.Factory agentFactory, int patienceSeconds, boolean tracing) {
        this.scenario = scenario;
        this.agentFactory = agentFactory;
        this.networks = new SimulatedNetworks(scenario.networks(), scenario.hosts());
        this.random = new SplittableRandom(scenario.seed());
        this.tracing = tracing;
        for (int id = 1; id <= scenario.hosts(); id++) {
            hosts.add(new SimulatedHost(this, id, new SplittableRandom(scenario.seed() * 31 + id)));
            daemons.add(host(id).docker);
        }
        this.raft = new SimulatedRaft(this);
        this.forceChecker = new ForceChecker(this, patienceSeconds);
        this.operationChecker = new OperationChecker(this);
        this.dataChecker = new DataChecker(this);
        this.endStateChecker = new EndStateChecker(this);
        this.backup = host(1).docker.replica;
    }

    /**
     * Injects the faults, waits until the cluster has settled, and checks the end state. Then ends the permanent
     * faults, and waits and checks again.
     *
     * @return the first violation that has no exemption
     */
    Optional<Violation> run() {
        for (Fault fault : scenario.faults()) {
            long startAt = fault.startSecond() * 1000L;
            time.schedule(startAt, () -> beginFault(fault));
            lastFaultChangeAt = Math.max(lastFaultChangeAt, startAt);
            if (fault.durationSeconds() < Fault.PERMANENT) {
                time.schedule(startAt + fault.durationSeconds() * 1000L, () -> endFault(fault));
                lastFaultChangeAt = Math.max(lastFaultChangeAt, startAt + fault.durationSeconds() * 1000L);
            }
        }
        hosts.forEach(host -> host.applyFaults(activeFaults));
        tick();
        try {
            time.runWhile(SETTLE_CHECK_INTERVAL, this::checkProgress);
        } catch (AssertionError e) {
            reportViolation(Violation.Kind.EXCEPTION, Throwables.getStackTrace(e));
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
        endStateChecker.findViolations(allFaultsEnded).forEach(this::report);
        List.copyOf(activeFaults).forEach(this::endFault);
        lastFaultChangeAt = time.now();
        return failure == null && !allFaultsEnded;
    }

    private boolean isStillSettling(long sinceLastFault) {
        long idleTime = time.now() - lastActivityAt;
        if (sinceLastFault >= RATE_LIMIT_TIMEOUT + HEAL_TIMEOUT) {
            return false;
        }
        boolean managerLacksLeader =
                daemons.stream().anyMatch(docker -> docker.isActiveManager() && !docker.hasLeader());
        if (idleTime < (managerLacksLeader ? LEADERLESS_SETTLE_TIME : SETTLE_TIME)) {
            return true;
        }
        if (endStateChecker.findViolations(allFaultsEnded).stream()
                .anyMatch(violation -> violation.exemption().isEmpty())) {
            if (hosts.stream().anyMatch(host -> host.isRefusing(Reason.LIMIT_REACHED))) {
                recordActivity();
            }
            return idleTime < HEAL_TIMEOUT;
        }
        return sinceLastFault < MAX_BUSY_TIME
                && hosts.stream().anyMatch(host -> host.isAgentRunning() && host.process.agent.isBusy());
    }

    /** Restarts the settling time, because something has happened to which agents may react. */
    void recordActivity() {
        lastActivityAt = time.now();
    }

    /** Reports a violation for which no exemption is possible. */
    void reportViolation(Violation.Kind kind, String text) {
        report(new Violation(kind, text, Optional.empty()));
    }

    /** Records a violation. The first violation without an exemption fails the run. */
    void report(Violation violation) {
        violationKinds.add(violation.kind());
        if (violation.exemption().isPresent()) {
            Exemption exemption = violation.exemption().get();
            exemptions.add(exemption);
            trace(violation, "(exempt: " + exemption + ")");
        } else if (failure == null) {
            failure = violation;
            trace(violation.kind(), violation.text());
        }
    }

    /** Returns the kinds of all violations so far, including exempt ones. */
    Set<Violation.Kind> violationKinds() {
        return violationKinds;
    }

    /** Returns whether only a firewall prevents the first host from connecting to the second. */
    boolean isBehindFirewall(SimulatedHost from, SimulatedHost to) {
        if (from.reaches(to)
                || to.has(Fault.Kind.POWER_OFF)
                || to.isPaused()
                || activeFaults.stream().noneMatch(fault -> fault.kind() == Fault.Kind.FIREWALL)) {
            return false;
        }
        SimulatedNetworks withoutFirewalls = new SimulatedNetworks(scenario.networks(), scenario.hosts());
        withoutFirewalls.applyFaults(activeFaults.stream()
                .filter(fault -> fault.kind() != Fault.Kind.FIREWALL)
                .toList());
        return withoutFirewalls.canConnect(scenario.swarmNetwork(), from.id, to.id);
    }

    /** Returns whether the peer channel drops messages. The loss stops some time after all faults have ended. */
    boolean isChannelLossy() {
        return !scenario.has(Scenario.Trait.GOOD_CHANNEL)
                && !(allFaultsEnded && time.now() - lastFaultChangeAt > MAX_BUSY_TIME);
    }

    boolean isSplit() {
        return activeFaults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.PARTITION);
    }

    Set<Exemption> exemptions() {
        return exemptions;
    }

    /** Returns a random delay in milliseconds between the given numbers of seconds. */
    long randomDelay(int minSeconds, int maxSeconds) {
        return random.nextLong(minSeconds * 1000L, maxSeconds * 1000L);
    }

    String newId(String prefix) {
        return prefix + ++lastId;
    }

    boolean isTracing() {
        return tracing;
    }

    long elapsedSeconds() {
        return time.now() / 1000;
    }

    /** Returns the recorded trace, with one line per event. */
    String traceText() {
        return traceText.toString();
    }

    @Override
    public void close() {
        time.close();
    }

    SimulatedHost host(Endpoint endpoint) {
        return hosts.stream()
                .filter(host -> host.address.equals(endpoint.host()))
                .findFirst()
                .orElseThrow();
    }

    SimulatedHost hostNamed(String name) {
        return hosts.stream().filter(host -> host.name.equals(name)).findFirst().orElseThrow();
    }

    SimulatedHost host(int id) {
        return hosts.get(id - 1);
    }

    void trace(Object source, String message) {
        if (tracing) {
            traceText.append("%8.1f s  %s %s%n".formatted(time.now() / 1000.0, source, message));
        }
    }

    private void beginFault(Fault fault) {
        trace(fault.kind(), "begins: " + fault);
        activeFaults.add(fault);
        lastFaultStartAt = time.now();
        applyFaults();
        switch (fault.kind()) {
            case PAUSE, SUSPEND ->
                host(fault.host()).pause(fault.durationSeconds() * 1000L, fault.kind() == Fault.Kind.SUSPEND);
            case STALE_LINK -> host(fault.host()).docker.staleLinks.put(++lastId, time.now());
            case GOSSIP_LOST -> host(fault.host()).docker.gossipLost = true;
            case MANUAL_REJOIN -> rejoinByHand(host(fault.host()).docker);
            case CONFIG -> {
                SimulatedDocker docker = host(fault.host()).docker;
                if (raft.canCommit(docker)) {
                    docker.branch.store = docker.branch.store.withConfig();
                }
            }
            case MANUAL_FORCE -> forceByHand(host(fault.host()).docker);
            case DRAIN -> drainByHand(host(fault.host()));
            case RESTORED -> host(fault.host()).docker.replica = backup;
            case HEAL_NOW -> {
                AgentProcess process = host(fault.host()).process;
                process.start(process.agent::healNow);
            }
            default -> {}
        }
    }

    private void drainByHand(SimulatedHost host) {
        RaftBranch branch = host.docker.branch;
        Optional<RaftStore.Node> activeNode = host.docker.findNodeIn(branch).filter(node -> !node.isDrained());
        boolean canCommit = branch.leader != null && raft.canCommit(branch.leader);
        if (host.docker.hasSession && canCommit && activeNode.isPresent()) {
            branch.store = branch.store.with(activeNode.get().withLabel(RaftStore.Node.OPERATOR_DRAIN, true));
            branch.drainedByOperator.add(host);
            dataChecker.onOperatorDrain(host);
        }
    }

    private void rejoinByHand(SimulatedDocker docker) {
        RaftBranch branch = docker.branch;
        boolean isFollower = docker.hasLeader() && branch.leader != docker;
        boolean hasSpareVote = Bits.count(raft.largestQuorum(branch)) > branch.store.quorum();
        if (isFollower && hasSpareVote && branch.forcedDaemon.isEmpty()) {
            docker.leave();
            docker.join(branch, /* manager= */ true, branch.drainedByOperator.contains(docker.host));
            docker.standaloneAttached = true;
            branch.store = branch.store.with(
                    docker.findNodeIn(branch).orElseThrow().withLabel(RaftStore.Node.USER_LABEL, true));
        }
    }

    private void forceByHand(SimulatedDocker docker) {
        boolean reachesWitness =
                networks.canConnect(scenario.swarmNetwork(), docker.host.id, SimulatedNetworks.WITNESS);
        boolean quorumLost = daemons.stream()
                .noneMatch(other -> other.forcing || other.perceivedLeader().isPresent());
        if (docker.isActiveManager() && reachesWitness && quorumLost) {
            forceChecker.onOperatorForce(docker.host);
            docker.containers.forEach(task -> tasksStoppedByOperator.add(task.id()));
            docker.force(randomDelay(1, 9), /* succeeds= */ true, /* byAgent= */ false);
        }
    }

    private void endFault(Fault fault) {
        trace(fault.kind(), "ends");
        activeFaults.remove(fault);
        applyFaults();
    }

    private void applyFaults() {
        recordActivity();
        networks.applyFaults(activeFaults);
        hosts.forEach(host -> host.applyFaults(activeFaults));
    }

    /** Advances all parts of the simulation by one second, and schedules the next tick. */
    private void tick() {
        raft.tick();
        electMasters();
        forceChecker.tick();
        dataChecker.tick();
        endStateChecker.tick();
        for (SimulatedHost host : hosts) {
            if (host.isAgentRunning()) {
                host.process.agent.broadcastReport();
            }
        }
        time.schedule(time.now() + 1000, this::tick);
    }

    /** Simulates VRRP: a host takes an address when it has received no advert of a higher priority for a while. */
    private void electMasters() {
        long now = time.now();
        for (int i = 0; i < scenario.addresses().size(); i++) {
            Scenario.Address address = scenario.addresses().get(i);
            for (SimulatedHost host : hosts) {
                if (!host.isAgentRunning()) {
                    host.lastAdvertAt[i] = now;
                    continue;
                }
                boolean hasCarrier = networks.hasCarrier(address.network(), host.id);
                if (!hasCarrier || receivesHigherPriorityAdvert(host, i, address)) {
                    host.lastAdvertAt[i] = now;
                    host.heldAddresses &= ~Bits.of(i);
                } else if (now - host.lastAdvertAt[i] >= TAKE_OVER_DELAY || now == 0) {
                    host.heldAddresses |= Bits.of(i);
                }
            }
        }
        for (SimulatedHost host : hosts) {
            host.setMaster(host.heldAddresses != 0);
        }
    }

    private boolean receivesHigherPriorityAdvert(SimulatedHost host, int addressIndex, Scenario.Address address) {
        for (SimulatedHost other : hosts) {
            if (Bits.contains(other.heldAddresses, addressIndex)
                    && other.isAgentRunning()
                    && rank(other, address) < rank(host, address)
                    && networks.delivers(address.network(), other.id, host.id)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the host's position in the order of VRRP priorities, with 0 as the highest priority. */
    private int rank(SimulatedHost host, Scenario.Address address) {
        return (host.id - address.preferredHost() + hosts.size()) % hosts.size();
    }
}
