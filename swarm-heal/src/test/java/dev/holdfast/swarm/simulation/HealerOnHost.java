package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.force.Conditions;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.ForceNewCluster;
import dev.holdfast.swarm.core.rules.Rule;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.sense.Ports;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production {@link Reconciler} on a {@link Host}. This class also implements the reconciler's network
 * probes and its channel to the other agents on top of the simulated networks.
 */
final class HealerOnHost implements Agent, Peers, ManagerProbe, HealListener {

    /**
     * Creates agents, optionally without one safeguard so that a test can show that the safeguard is needed. A
     * safeguard is a rule, a condition for forcing a new cluster, or a check of the gate.
     *
     * @param disabledSafeguard the name of the safeguard to leave out
     */
    record Setup(Optional<String> disabledSafeguard) implements Agent.Starter {
        static final Setup COMPLETE = new Setup(Optional.empty());

        static Setup without(String safeguard) {
            return new Setup(Optional.of(safeguard));
        }

        /** Returns the names of all safeguards. */
        static Stream<String> safeguards() {
            return Stream.of(List.of(Rules.values()), Conditions.ALL, List.of(Gate.Check.values()))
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
            // The gate never requests consent for a disabled action, so CONSENT would mask the removal of SWITCH.
            if (safeguard == Gate.Check.CONSENT && !isEnabled(Gate.Check.SWITCH)) {
                return false;
            }
            return !disables(name(safeguard));
        }

        private Gate gate() {
            if (equals(COMPLETE)) {
                return Gate.ALL;
            }
            Rule force = new ForceNewCluster(
                    Conditions.ALL.stream().filter(this::isEnabled).toList());
            return new Gate(Gate.ALL.checks().stream().filter(this::isEnabled).toList(), (rule, world) -> {
                Rule effectiveRule = rule == Rules.FORCE ? force : rule;
                return isEnabled(rule) ? effectiveRule.decide(world) : Plan.allWell();
            });
        }

        @Override
        public Agent start(AgentProcess process) {
            return new HealerOnHost(process, this);
        }
    }

    private static final long PROBE_TIMEOUT_MILLIS = 1500;
    private static final long WITNESS_TIMEOUT_MILLIS = 2000;
    private static final InetAddress WITNESS_ADDRESS = Swarms.ip("10.0.0.99");
    private static final InetAddress VIRTUAL_ADDRESS = Swarms.ip("10.0.0.70");
    private static final InetAddress WRONG_ADDRESS = Swarms.ip("10.0.0.88");

    private final AgentProcess process;
    private final Host host;
    private final Simulation simulation;
    private final Scenario scenario;

    private final Reconciler reconciler;
    /** The latest report of each peer, by host number. */
    private final SortedMap<Integer, Hosts.Host> peerReports = new TreeMap<>();

    private Hosts hosts;
    private boolean hasNewReports;
    private @Nullable Round latestRound;

    /** The report of the latest round, computed lazily. */
    private @Nullable AgentReport cachedReport;

    private HealerOnHost(AgentProcess process, Setup setup) {
        this.process = process;
        this.host = process.host;
        this.simulation = host.world;
        this.scenario = simulation.scenario;

        Map<InetAddress, String> names = simulation.hosts.stream()
                .filter(other -> other != host)
                .collect(Collectors.toMap(other -> Swarms.ip(other.address), other -> other.name));
        this.hosts = Hosts.NONE;
        if (scenario.hasPeerChannel()) {
            this.hosts = new Hosts(false, scenario.hosts(), List.of(), Set.copyOf(names.values()), names);
        }
        EngineApi api = new EngineApi(process);
        Set<InetAddress> localAddresses = localAddresses(setup);
        this.reconciler = new Reconciler(
                settings(),
                new Ports(
                        api,
                        api,
                        api,
                        api,
                        this,
                        (witness, _) -> new Witness.Answer(witness, probeWitness(), "asked"),
                        () -> localAddresses,
                        host::uptime,
                        this,
                        new Disk(process),
                        process,
                        host.random,
                        process),
                setup.gate(),
                this,
                process::wake);
    }

    private Set<InetAddress> localAddresses(Setup setup) {
        // A force needs a checked address, so this safeguard is disabled by making the wrong address pass the check.
        if (setup.disables("AddressToAdvertise")) {
            return Set.of(Swarms.ip(host.address), WRONG_ADDRESS);
        }
        return Set.of(Swarms.ip(host.address));
    }

    private Settings settings() {
        HealConfig defaults = HealConfig.defaults();
        Witness witness = scenario.hasConfiguredWitness() ? new Witness.Host(WITNESS_ADDRESS) : new Witness.Gateway();
        HealConfig heal = new HealConfig(
                HealMode.GUARDED,
                defaults.hold(),
                List.of(witness),
                defaults.backoffMin(),
                defaults.backoffMax(),
                defaults.bootGrace(),
                Duration.ofSeconds(Worlds.PATIENCE),
                HealConfig.RESTART_BY_SYSTEMD,
                scenario.has(Scenario.Trait.NO_REJOIN) ? HealConfig.RejoinMode.OFF : defaults.rejoin());
        return Settings.of(new SwarmConfig(
                true,
                SwarmConfig.DEFAULT_DOCKER_HOST,
                host.has(Fault.Kind.WRONG_ADDRESS) ? WRONG_ADDRESS : null,
                heal,
                Set.of(VIRTUAL_ADDRESS)));
    }

    @Override
    public long step() {
        return reconciler.step().toNanos();
    }

    @Override
    public void master(boolean master) {
        reconciler.tell(new Observation.Mastership(master));
    }

    @Override
    public void observe(boolean observeOnly) {
        reconciler.tell(new Observation.Configured(
                reconciler.world().settings().swarm().withMode(observeOnly ? HealMode.OBSERVE : HealMode.GUARDED)));
    }

    @Override
    public void changed(Question.Change change) {
        reconciler.tell(new Observation.Changed(change, process.moment()));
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
        host.tell("was ordered to heal: " + reconciler.orders().heal().plan().withLabel());
    }

    @Override
    public boolean refuses(Reason... reasons) {
        return latestRound != null
                && latestRound.plans().values().stream()
                        .anyMatch(plan ->
                                plan instanceof Plan.Refuse && List.of(reasons).contains(plan.reason()));
    }

    @Override
    public boolean namesDroppedConfig() {
        ForceNews.Overruled overruled = latestRound == null
                ? null
                : latestRound.world().memory().absence().overruled();
        return overruled != null
                && overruled.dropped().stream().anyMatch(change -> change.name().equals(EngineApi.CONFIG.name()));
    }

    @Override
    public void round(Round round) {
        latestRound = round;
        cachedReport = null;
    }

    @Override
    public void failed(RuntimeException bug) {
        throw bug;
    }

    @Override
    public void decided(Rules rule, Plan plan) {
        if (plan.reason() == Reason.INTERNAL_ERROR) {
            throw new IllegalStateException(plan.detail());
        }
        if (simulation.isTelling()) {
            host.tell("%s: %s [%s] %s".formatted(rule.label(), plan.kind(), plan.reasonLabel(), plan.detail()));
        }
    }

    @Override
    public void acted(History.Entry entry) {
        host.tell(entry.act().kind() + " ended: " + entry.result().label() + ", " + entry.answer());
    }

    // ---- Network probes

    @Override
    public Reach ask(Endpoint endpoint) {
        if (answers(endpoint)) {
            return Reach.ANSWERS;
        }
        return simulation.isBehindFirewall(host, simulation.host(endpoint)) ? Reach.HIDDEN : Reach.SILENT;
    }

    @Override
    public boolean answers(Endpoint endpoint) {
        process.passBriefly();
        Host target = simulation.host(endpoint);
        if (!host.reaches(target)
                || target.has(Fault.Kind.POWER)
                || target.isPaused()
                || host.has(Fault.Kind.OVERLOAD)) {
            process.pass(PROBE_TIMEOUT_MILLIS);
            return false;
        }
        if (endpoint.port() == Endpoint.SWARM_PORT) {
            return target.docker.listens();
        }
        return target.docker.isActive() && !target.docker.networkDead;
    }

    private Witness.Outcome probeWitness() {
        process.passBriefly();
        if (!simulation.networks.linked(scenario.asked(), host.id, Networks.WITNESS)) {
            process.pass(WITNESS_TIMEOUT_MILLIS);
            return Witness.Outcome.SILENT;
        }
        return scenario.asked() == scenario.swarm() ? Witness.Outcome.ANSWERED : Witness.Outcome.ELSEWHERE;
    }

    // ---- Peer channel

    /** Returns the other host's agent if a message reaches it. A lossy channel drops one message in ten. */
    private Optional<HealerOnHost> tryConnect(Host other) {
        boolean delivered = host.canAsk(other) && (!simulation.isLossy() || host.random.nextInt(10) > 0);
        return delivered ? Optional.of((HealerOnHost) other.process.agent) : Optional.empty();
    }

    @Override
    public void second() {
        for (Host target : simulation.hosts) {
            Optional<HealerOnHost> peer = tryConnect(target);
            if (latestRound != null && peer.isPresent()) {
                if (cachedReport == null) {
                    cachedReport = reportOf(latestRound.world());
                }
                peer.get().receiveReport(host, cachedReport);
            }
        }
    }

    private void receiveReport(Host sender, AgentReport report) {
        Hosts.Host previous = peerReports.get(sender.id);
        Moment now = process.moment();
        peerReports.put(sender.id, previous == null ? Hosts.Host.of(report, now) : previous.reports(report, now));
        hasNewReports = true;
    }

    private AgentReport reportOf(World world) {
        return OwnReport.of(host.name, world);
    }

    @Override
    public Hosts hosts() {
        process.catchUp();
        if (hasNewReports) {
            hasNewReports = false;
            hosts = new Hosts(
                    false, hosts.configured(), List.copyOf(peerReports.values()), hosts.counted(), hosts.byAddress());
        }
        return hosts;
    }

    @Override
    public Optional<AgentReport> report(String agent, Duration timeout) {
        return exchange(agent, timeout, peer -> peer.reportOf(peer.reconciler.world()));
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration timeout) {
        return exchange(agent, timeout, peer -> peer.handle(host, request))
                .orElseGet(() -> new PeerReply.NoAnswer("lost"));
    }

    private PeerReply handle(Host sender, PeerRequest request) {
        if (request instanceof PeerRequest.Reach(Endpoint manager)) {
            return new PeerReply.Reached(answers(manager));
        }
        return reconciler.answer(sender.name, request);
    }

    /** Runs the handler on the named agent, and returns empty if the message is lost or the call times out. */
    private <T> Optional<T> exchange(String agent, Duration timeout, Function<HealerOnHost, T> handler) {
        process.passBriefly();
        Optional<HealerOnHost> peer = tryConnect(simulation.hostNamed(agent));
        if (peer.isEmpty()) {
            process.pass(timeout.toMillis());
            return Optional.empty();
        }
        return process.await(peer.get().process, timeout, () -> handler.apply(peer.get()));
    }
}
