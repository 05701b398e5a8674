package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.quarantine.QuarantineState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.ForceNewClusterRule;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.QuarantineOutlook;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.host.FakeAddresses;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.KeepRequests;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.probe.FakeManagerProbe;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.sense.HealEnvironment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production {@link Reconciler} on a {@link SimulatedHost}. This class also implements the reconciler's
 * network probes and its channel to the other agents on top of the simulated networks.
 *
 * <p>An instance lives as long as its {@link AgentProcess}. Agents exchange messages by calling each other's methods,
 * which needs no locks because the simulation runs one thread at a time.
 */
final class SimulatedAgent implements AgentUnderTest, Peers, FakeManagerProbe, HealListener {

    /**
     * Creates agents, optionally without one safeguard so that a test can show that the safeguard is needed. A
     * safeguard is a rule, a condition for forcing a new cluster, or a check of the gate.
     *
     * @param disabledSafeguard the name of the safeguard to leave out
     */
    record Setup(Optional<String> disabledSafeguard) implements AgentUnderTest.Factory {
        static final Setup COMPLETE = new Setup(Optional.empty());

        static Setup without(String safeguard) {
            return new Setup(Optional.of(safeguard));
        }

        /** Returns the names of all safeguards. */
        static Stream<String> safeguards() {
            return Stream.of(List.of(Rules.values()), ForceConditions.ALL, List.of(Gate.Check.values()))
                    .flatMap(List::stream)
                    .map(Setup::name);
        }

        private static String name(Object safeguard) {
            return safeguard instanceof Enum<?> constant
                    ? constant.name()
                    : safeguard.getClass().getSimpleName();
        }

        private boolean disables(String safeguard) {
            return disabledSafeguard.equals(Optional.of(safeguard));
        }

        private boolean isEnabled(Object safeguard) {
            // SWITCH blocks an action that the configuration disables, and CONSENT waits until the peers agree.
            // Peers are never asked about a disabled action, so CONSENT would block it even without SWITCH.
            // Disabling SWITCH therefore disables both checks.
            if (safeguard == Gate.Check.CONSENT && !isEnabled(Gate.Check.SWITCH)) {
                return false;
            }
            return !disables(name(safeguard));
        }

        /** Returns the gate, which evaluates the rules and vets their plans, without the disabled safeguard. */
        private Gate gate() {
            if (equals(COMPLETE)) {
                return Gate.ALL;
            }
            Rule force = new ForceNewClusterRule(
                    ForceConditions.ALL.stream().filter(this::isEnabled).toList());
            return new Gate(Gate.ALL.checks().stream().filter(this::isEnabled).toList(), (rule, world) -> {
                Rule effectiveRule = rule == Rules.FORCE ? force : rule;
                return isEnabled(rule) ? effectiveRule.decide(world) : Plan.nothingToDo();
            });
        }

        @Override
        public AgentUnderTest start(AgentProcess process) {
            return new SimulatedAgent(process, this);
        }
    }

    private static final long PROBE_TIMEOUT_MILLIS = 1500;
    private static final long SWARM_PORT_TIMEOUT_MILLIS = 1000;
    private static final Duration BOOT_TIME = Duration.ofSeconds(2);
    private static final long WITNESS_TIMEOUT_MILLIS = 2000;
    private static final InetAddress WITNESS_ADDRESS = SwarmFixtures.ip("10.0.0.99");
    private static final InetAddress VIP = SwarmFixtures.ip("10.0.0.70");

    /** An address that no host has, which {@link Fault.Kind#WRONG_ADDRESS} configures as the advertise address. */
    private static final InetAddress WRONG_ADDRESS = SwarmFixtures.ip("10.0.0.88");

    private final AgentProcess process;
    private final SimulatedHost host;
    private final Simulation simulation;
    private final Scenario scenario;

    private final Reconciler reconciler;
    private final World initialWorld;

    /** The latest report of each peer, by host number. */
    private final SortedMap<Integer, KnownPeers.Peer> peerReports = new TreeMap<>();

    /** The snapshot of {@link #peerReports} for the reconciler, rebuilt on demand if {@link #hasNewReports} is set. */
    private KnownPeers knownPeers;

    private boolean hasNewReports;
    private String tracedQuarantine = "NONE []";

    /** Whether {@code heal keep} was refused on this host, after which the operator chooses the other side. */
    private boolean choiceWasRefused;

    private @Nullable Round latestRound;

    /** The report of the latest round, computed lazily. */
    private @Nullable Heartbeat cachedReport;

    private SimulatedAgent(AgentProcess process, Setup setup) {
        this.process = process;
        this.host = process.host;
        this.simulation = host.simulation;
        this.scenario = simulation.scenario;

        Map<InetAddress, String> names = simulation.hosts.stream()
                .filter(other -> other != host)
                .collect(Collectors.toMap(other -> SwarmFixtures.ip(other.address), other -> other.name));
        this.knownPeers = KnownPeers.DISABLED;
        if (scenario.hasPeerChannel()) {
            this.knownPeers = new KnownPeers(
                    /* channelDisabled= */ false, scenario.hosts(), List.of(), Set.copyOf(names.values()), names);
        }
        this.reconciler = new Reconciler(swarmConfig(), environment(setup), setup.gate(), this, process::wake);
        this.initialWorld = reconciler.world();
    }

    /** Connects the reconciler to the simulation. One {@link SimulatedDockerApi} implements all four gateways. */
    private HealEnvironment environment(Setup setup) {
        SimulatedDockerApi api = new SimulatedDockerApi(process);
        Set<InetAddress> localAddresses = localAddresses(setup);
        ManagerProbe managerProbe = this;
        Peers peers = this;
        HealClock clock = process;
        Threads threads = process;
        return new HealEnvironment(
                api,
                api,
                api,
                api,
                managerProbe,
                (witness, _) -> new Witness.ProbeResult(witness, probeWitness(), "asked"),
                FakeAddresses.withoutRoutes(localAddresses),
                host::uptime,
                peers,
                new SimulatedDisk(process),
                clock,
                host.random,
                threads);
    }

    private Set<InetAddress> localAddresses(Setup setup) {
        // This safeguard verifies that the host has the address to advertise. Removing it is not enough, because a
        // recovery is only planned with a verified address. Therefore the host pretends to have the wrong address.
        if (setup.disables("AdvertiseAddressUsable")) {
            return Set.of(SwarmFixtures.ip(host.address), WRONG_ADDRESS);
        }
        return Set.of(SwarmFixtures.ip(host.address));
    }

    private SwarmConfig swarmConfig() {
        HealConfig defaults = HealConfig.defaults();
        Witness witness = scenario.hasConfiguredWitness() ? new Witness.Host(WITNESS_ADDRESS) : new Witness.Gateway();
        HealConfig heal = new HealConfig(
                usualPolicy(),
                defaults.recoveryDelay(),
                List.of(witness),
                scenario.has(Scenario.Trait.FENCE_CHECK) ? List.of("/usr/local/bin/is-off") : List.of(),
                defaults.backoffMin(),
                defaults.backoffMax(),
                defaults.bootGrace(),
                Duration.ofSeconds(SimulationRunner.PATIENCE_SECONDS),
                HealConfig.RESTART_BY_SYSTEMD,
                scenario.has(Scenario.Trait.NO_REJOIN) ? HealConfig.RejoinMode.OFF : defaults.rejoin());
        return new SwarmConfig(
                /* enabled= */ true,
                SwarmConfig.DEFAULT_DOCKER_HOST,
                host.has(Fault.Kind.WRONG_ADDRESS) ? Optional.of(WRONG_ADDRESS) : Optional.empty(),
                heal,
                Set.of(VIP));
    }

    @Override
    public long runRound() {
        return reconciler.runRound().toNanos();
    }

    @Override
    public void setMaster(boolean master) {
        reconciler.submit(new Observation.MastershipChanged(master));
    }

    @Override
    public void setObserveOnly(boolean observeOnly) {
        reconciler.submit(new Observation.ConfigReloaded(
                reconciler.world().config().withPolicy(observeOnly ? RecoveryPolicy.OBSERVE : usualPolicy())));
    }

    private RecoveryPolicy usualPolicy() {
        return scenario.has(Scenario.Trait.MANUAL_POLICY) ? RecoveryPolicy.MANUAL : RecoveryPolicy.GUARDED;
    }

    @Override
    public void onDockerEvent(Query.EventType change) {
        reconciler.submit(new Observation.DockerEvent(change, process.timestamp()));
    }

    @Override
    public boolean knowsThatItForced() {
        return latestRound != null
                && latestRound
                        .world()
                        .history()
                        .lastExecuted(Action.FORCE)
                        .filter(ActionHistory.Entry::succeeded)
                        .isPresent();
    }

    @Override
    public boolean isBusy() {
        return latestRound == null
                || latestRound.plans().values().stream()
                        .anyMatch(plan -> plan instanceof Plan.Act
                                || plan.reason() == Reason.GRACE
                                || plan.reason() == Reason.BACKOFF);
    }

    @Override
    public void healNow() {
        host.trace("ran holdfast heal now: "
                + reconciler.healRequests().heal().plan().labeledExplanation());
    }

    @Override
    public boolean isRefusing(Reason... reasons) {
        return latestRound != null
                && latestRound.plans().values().stream()
                        .anyMatch(plan ->
                                plan instanceof Plan.Refuse && List.of(reasons).contains(plan.reason()));
    }

    @Override
    public Optional<List<String>> requestedChoice() {
        if (latestRound == null) {
            return Optional.empty();
        }
        World world = latestRound.world();
        List<String> otherSide =
                world.transientState().quarantine().state().situation().hosts();
        return switch (QuarantineOutlook.of(world)) {
            case NO_QUARANTINE, ENDS_BY_ITSELF -> Optional.empty();
            case STUCK -> Optional.of(choiceWasRefused && !otherSide.isEmpty() ? otherSide : List.of(host.name));
            case DIVERGED ->
                Optional.of(
                        Stream.concat(Stream.of(host.name), otherSide.stream()).toList());
        };
    }

    @Override
    public void keep(String hostName) {
        try {
            host.trace("ran holdfast heal keep " + hostName + ": "
                    + reconciler.keepRequests().keep(Optional.of(hostName)));
        } catch (KeepRequests.RefusedException e) {
            choiceWasRefused = true;
            host.trace("could not run holdfast heal keep " + hostName + ": " + e.getMessage());
        }
    }

    @Override
    public void onRoundCompleted(Round round) {
        if (simulation.isTracing()) {
            QuarantineState state = round.world().transientState().quarantine().state();
            String text = state.situation().kind() + " "
                    + state.quarantine().forks().stream()
                            .map(fork -> (fork.released() ? "released " : "")
                                    + (fork.contested() ? "contested " : "")
                                    + fork.managers().stream()
                                            .map(manager -> manager.id() + "=" + manager.status())
                                            .toList())
                            .toList()
                    + state.quarantine()
                            .decision()
                            .map(decision -> " leavers " + new TreeSet<>(decision.leavers()))
                            .orElse("");
            if (!text.equals(tracedQuarantine)) {
                host.trace("quarantine: " + text);
                tracedQuarantine = text;
            }
        }
        latestRound = round;
        cachedReport = null;
    }

    @Override
    public void onInternalError(RuntimeException bug) {
        throw bug;
    }

    @Override
    public void onPlanChanged(Rules rule, Plan plan) {
        if (plan.reason() == Reason.INTERNAL_ERROR) {
            throw new IllegalStateException(plan.explanation());
        }
        if (simulation.isTracing()) {
            host.trace("%s: %s [%s] %s"
                    .formatted(
                            rule.label(),
                            plan.kind(),
                            plan.reasonLabel(),
                            plan.detail().orElse("")));
        }
    }

    @Override
    public void onActionEnded(ActionHistory.Entry entry) {
        host.trace(entry.act().kind() + " ended: " + entry.result().label() + ", " + entry.message());
    }

    // ---- Network probes

    @Override
    public ProbeOutcome probe(Endpoint endpoint) {
        if (isPortOpen(endpoint)) {
            return ProbeOutcome.ANSWERS;
        }
        // A host behind a firewall still answers ARP, so the real probe can distinguish it from a dead host.
        SimulatedHost target = simulation.host(endpoint);
        boolean isQuarantined = host.reaches(target) && !host.reachesSwarmPortOf(target) && !target.isPaused();
        return isQuarantined || simulation.isBehindFirewall(host, target) ? ProbeOutcome.HIDDEN : ProbeOutcome.SILENT;
    }

    @Override
    public PortOutcome probeSwarmPort(Endpoint manager) {
        SimulatedHost target = simulation.host(manager);
        if (!isAnswered(manager)) {
            // A connection attempt is answered as soon as the host is up.
            process.delay(SWARM_PORT_TIMEOUT_MILLIS);
            if (!isAnswered(manager)) {
                return PortOutcome.SILENT;
            }
        }
        // The simulated daemon starts together with its host, whereas a real one follows the network by some seconds.
        boolean isBooting = target.uptime().compareTo(BOOT_TIME) < 0;
        return target.docker.isActiveManager() && !isBooting ? PortOutcome.OPEN : PortOutcome.REFUSED;
    }

    /** Returns whether a connection to the endpoint is accepted or refused, as opposed to timing out. */
    private boolean isAnswered(Endpoint endpoint) {
        SimulatedHost target = simulation.host(endpoint);
        boolean isFiltered = endpoint.port() == Endpoint.GOSSIP_PORT
                ? target.has(Fault.Kind.GOSSIP_PORT_BLOCKED) || host.has(Fault.Kind.GOSSIP_PORT_BLOCKED)
                : endpoint.port() == Endpoint.SWARM_PORT && !host.reachesSwarmPortOf(target);
        return host.reaches(target)
                && !target.has(Fault.Kind.POWER_OFF)
                && !target.isPaused()
                && !host.has(Fault.Kind.OVERLOAD)
                && !isFiltered;
    }

    @Override
    public boolean isPortOpen(Endpoint endpoint) {
        process.delayBriefly();
        SimulatedHost target = simulation.host(endpoint);
        if (!isAnswered(endpoint)) {
            process.delay(PROBE_TIMEOUT_MILLIS);
            return false;
        }
        if (endpoint.port() == Endpoint.SWARM_PORT) {
            return target.docker.isActiveManager();
        }
        // Every other port is open on managers and workers alike, as long as their overlay network works.
        return target.docker.isActive() && !target.docker.overlayBroken;
    }

    /** Probes the witness, the device whose reachability shows that this host is not isolated. */
    private Witness.Outcome probeWitness() {
        process.delayBriefly();
        if (!simulation.networks.canConnect(scenario.effectiveWitnessNetwork(), host.id, SimulatedNetworks.WITNESS)) {
            process.delay(WITNESS_TIMEOUT_MILLIS);
            return Witness.Outcome.SILENT;
        }
        boolean onSwarmNetwork = scenario.effectiveWitnessNetwork() == scenario.swarmNetwork();
        return onSwarmNetwork ? Witness.Outcome.ANSWERED : Witness.Outcome.ELSEWHERE;
    }

    // ---- Peer channel

    /** Returns the other host's agent if a message reaches it. A lossy channel drops one message in ten. */
    private Optional<SimulatedAgent> tryConnect(SimulatedHost other) {
        boolean delivered = host.reachesAgentOf(other) && (!simulation.isChannelLossy() || host.random.nextInt(10) > 0);
        return delivered ? Optional.of((SimulatedAgent) other.process.agent) : Optional.empty();
    }

    @Override
    public void broadcastReport() {
        for (SimulatedHost target : simulation.hosts) {
            Optional<SimulatedAgent> peer = tryConnect(target);
            if (peer.isPresent()) {
                // The first round completes only when Docker has responded, but an agent reports from its start.
                if (cachedReport == null) {
                    cachedReport = reportOf(latestRound == null ? initialWorld : latestRound.world());
                }
                peer.get().receiveReport(host, cachedReport);
            }
        }
    }

    private void receiveReport(SimulatedHost sender, Heartbeat report) {
        KnownPeers.Peer previous = peerReports.get(sender.id);
        Timestamp now = process.timestamp();
        peerReports.put(
                sender.id, previous == null ? KnownPeers.Peer.of(report, now) : previous.withReport(report, now));
        hasNewReports = true;
    }

    private Heartbeat reportOf(World world) {
        return HeartbeatFactory.create(host.name, world);
    }

    @Override
    public KnownPeers hosts() {
        // The caller holds no lock here, so it can sleep for the latency of its earlier disk writes.
        process.applyDeferredDelay();
        if (hasNewReports) {
            hasNewReports = false;
            knownPeers = new KnownPeers(
                    /* channelDisabled= */ false,
                    knownPeers.memberCount(),
                    List.copyOf(peerReports.values()),
                    knownPeers.memberNames(),
                    knownPeers.byAddress());
        }
        return knownPeers;
    }

    @Override
    public Optional<Heartbeat> report(String agent, Duration timeout) {
        return exchange(agent, timeout, peer -> peer.reportOf(peer.reconciler.world()));
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration timeout) {
        return exchange(agent, timeout, peer -> peer.handle(host, request))
                .orElseGet(() -> new PeerReply.NoAnswer("lost"));
    }

    private PeerReply handle(SimulatedHost sender, PeerRequest request) {
        if (request instanceof PeerRequest.Reach(Endpoint manager)) {
            return new PeerReply.Reached(isPortOpen(manager));
        }
        return reconciler.handlePeerRequest(sender.name, request);
    }

    /** Runs the handler on the named agent, and returns empty if the message is lost or the call times out. */
    private <T> Optional<T> exchange(String agent, Duration timeout, Function<SimulatedAgent, T> handler) {
        process.delayBriefly();
        Optional<SimulatedAgent> peer = tryConnect(simulation.hostNamed(agent));
        if (peer.isEmpty()) {
            process.delay(timeout.toMillis());
            return Optional.empty();
        }
        return process.callRemote(peer.get().process, timeout, () -> handler.apply(peer.get()));
    }

    @Override
    public void onAddressesAssessed(AddressTracking tracking) {}
}
