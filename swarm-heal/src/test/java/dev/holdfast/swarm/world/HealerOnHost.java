package dev.holdfast.swarm.world;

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
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The real loop on a host of a simulated world, with its probes and its channel. */
final class HealerOnHost implements Agent, Peers, ManagerProbe, HealListener {

    /**
     * Which agents run.
     *
     * @param without the name of the rule, condition or check of the gate that they lack; empty if they are complete
     */
    record Setup(String without) implements Agent.Starter {
        static final Setup COMPLETE = new Setup("");

        /** {@return the names of all safeguards} */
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

        private boolean has(Object safeguard) {
            // The gate never asks for consent to an action that is switched off, so that check would stop it too.
            return !name(safeguard).equals(without) && !(safeguard == Gate.Check.CONSENT && !has(Gate.Check.SWITCH));
        }

        private Gate gate() {
            if (equals(COMPLETE)) {
                return Gate.ALL;
            }
            Rule force = new ForceNewCluster(
                    Conditions.ALL.stream().filter(this::has).toList());
            return new Gate(Gate.ALL.checks().stream().filter(this::has).toList(), (rule, world) -> {
                Rule asked = rule == Rules.FORCE ? force : rule;
                return has(rule) ? asked.decide(world) : Plan.allWell();
            });
        }

        @Override
        public Agent start(AgentProcess process) {
            return new HealerOnHost(process, this);
        }
    }

    private static final long SILENCE = 1500;
    private static final InetAddress WRONG_ADDRESS = Swarms.ip("10.0.0.88");

    private final AgentProcess process;
    private final Host host;
    private final Simulation world;
    private final Scenario scenario;

    private final Reconciler loop;
    private final Hosts.Host[] heard;
    private Hosts hosts;
    private boolean hasNews;
    private Round latest;

    /** Of the latest round; null until somebody needs it. */
    private AgentReport report;

    private HealerOnHost(AgentProcess process, Setup setup) {
        this.process = process;
        this.host = process.host;
        this.world = host.world;
        this.scenario = world.scenario;

        this.heard = new Hosts.Host[scenario.hosts()];
        Map<InetAddress, String> names = world.hosts.stream()
                .filter(other -> other != host)
                .collect(Collectors.toMap(other -> Swarms.ip(other.address), other -> other.name));
        this.hosts = scenario.channel() == 0
                ? Hosts.NONE
                : new Hosts(false, scenario.hosts(), List.of(), Set.copyOf(names.values()), names);
        EngineApi api = new EngineApi(process);
        // A force can't be built without a checked address, so that check is made to pass instead.
        Set<InetAddress> own = setup.without().equals("AddressToAdvertise")
                ? Set.of(Swarms.ip(host.address), WRONG_ADDRESS)
                : Set.of(Swarms.ip(host.address));
        this.loop = new Reconciler(
                settings(),
                new Ports(
                        api,
                        api,
                        api,
                        api,
                        this,
                        (asked, _) -> new Witness.Answer(asked, witness(), "asked"),
                        () -> own,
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

    private Settings settings() {
        HealConfig usual = HealConfig.defaults();
        Witness witness = scenario.witness() == 0 ? new Witness.Gateway() : new Witness.Host(Swarms.ip("10.0.0.99"));
        HealConfig heal = new HealConfig(
                HealMode.GUARDED,
                usual.hold(),
                List.of(witness),
                usual.backoffMin(),
                usual.backoffMax(),
                usual.bootGrace(),
                Duration.ofSeconds(Worlds.PATIENCE),
                HealConfig.RESTART_BY_SYSTEMD,
                scenario.has(Scenario.Trait.NO_REJOIN) ? HealConfig.RejoinMode.OFF : usual.rejoin());
        return Settings.of(new SwarmConfig(
                true,
                SwarmConfig.DEFAULT_DOCKER_HOST,
                host.has(Fault.Kind.WRONG_ADDRESS) ? WRONG_ADDRESS : null,
                heal,
                Set.of(Swarms.ip("10.0.0.70"))));
    }

    @Override
    public long step() {
        return loop.step().toNanos();
    }

    @Override
    public void master(boolean is) {
        loop.tell(new Observation.Mastership(is));
    }

    @Override
    public void observe(boolean only) {
        loop.tell(new Observation.Configured(
                loop.world().settings().swarm().withMode(only ? HealMode.OBSERVE : HealMode.GUARDED)));
    }

    @Override
    public void changed(Question.Change change) {
        loop.tell(new Observation.Changed(change, process.moment()));
    }

    @Override
    public boolean isBusy() {
        return latest == null
                || latest.plans().values().stream()
                        .anyMatch(plan -> plan instanceof Plan.Act
                                || plan.reason() == Reason.GRACE
                                || plan.reason() == Reason.BACKOFF);
    }

    @Override
    public void healNow() {
        host.tell("was ordered to heal: " + loop.orders().heal().plan().withLabel());
    }

    @Override
    public boolean refuses(Reason... reasons) {
        return latest != null
                && latest.plans().values().stream()
                        .anyMatch(plan ->
                                plan instanceof Plan.Refuse && List.of(reasons).contains(plan.reason()));
    }

    @Override
    public boolean namesDroppedConfig() {
        ForceNews.Overruled overruled =
                latest == null ? null : latest.world().memory().absence().overruled();
        return overruled != null
                && overruled.dropped().stream().anyMatch(change -> change.name().equals(EngineApi.CONFIG.name()));
    }

    @Override
    public void round(Round round) {
        latest = round;
        report = null;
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
        if (world.isTelling()) {
            host.tell("%s: %s [%s] %s".formatted(rule.label(), plan.kind(), plan.reasonLabel(), plan.detail()));
        }
    }

    @Override
    public void acted(History.Entry entry) {
        host.tell(entry.act().kind() + " ended: " + entry.result().label() + ", " + entry.answer());
    }

    // ---- probes

    @Override
    public Reach ask(Endpoint asked) {
        if (answers(asked)) {
            return Reach.ANSWERS;
        }
        return world.isBehindFirewall(host, world.host(asked)) ? Reach.HIDDEN : Reach.SILENT;
    }

    @Override
    public boolean answers(Endpoint asked) {
        process.passBriefly();
        Host there = world.host(asked);
        if (!host.reaches(there) || there.has(Fault.Kind.POWER) || there.isPaused() || host.has(Fault.Kind.OVERLOAD)) {
            process.pass(SILENCE);
            return false;
        }
        return asked.port() == Endpoint.SWARM_PORT
                ? there.docker.listens()
                : there.docker.isActive() && !there.docker.networkDead;
    }

    private Witness.Outcome witness() {
        process.passBriefly();
        if (!world.networks.linked(scenario.asked(), host.id, 0)) {
            process.pass(2000);
            return Witness.Outcome.SILENT;
        }
        return scenario.asked() == scenario.swarm() ? Witness.Outcome.ANSWERED : Witness.Outcome.ELSEWHERE;
    }

    // ---- the channel between the agents

    /** {@return the agent there, if a message and its answer arrive} */
    private HealerOnHost reach(Host other) {
        return host.canAsk(other) && (!world.isLossy() || host.random.nextInt(10) > 0)
                ? (HealerOnHost) other.process.agent
                : null;
    }

    @Override
    public void second() {
        for (Host there : world.hosts) {
            HealerOnHost other = reach(there);
            if (latest != null && other != null) {
                report = report == null ? reportOf(latest.world()) : report;
                other.hear(host, report);
            }
        }
    }

    private void hear(Host from, AgentReport news) {
        Hosts.Host before = heard[from.id - 1];
        heard[from.id - 1] =
                before == null ? Hosts.Host.of(news, process.moment()) : before.reports(news, process.moment());
        hasNews = true;
    }

    private AgentReport reportOf(World known) {
        return OwnReport.of(host.name, known);
    }

    @Override
    public Hosts hosts() {
        process.catchUp();
        if (hasNews) {
            hasNews = false;
            hosts = new Hosts(
                    false,
                    hosts.configured(),
                    Stream.of(heard).filter(Objects::nonNull).toList(),
                    hosts.counted(),
                    hosts.byAddress());
        }
        return hosts;
    }

    @Override
    public Optional<AgentReport> report(String agent, Duration within) {
        return exchange(agent, within, other -> other.reportOf(other.loop.world()));
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration within) {
        return exchange(
                        agent,
                        within,
                        other -> request instanceof PeerRequest.Reach(Endpoint manager)
                                ? new PeerReply.Reached(other.answers(manager))
                                : other.loop.answer(host.name, request))
                .orElseGet(() -> new PeerReply.NoAnswer("lost"));
    }

    private <T> Optional<T> exchange(String agent, Duration within, Function<HealerOnHost, T> answer) {
        process.passBriefly();
        HealerOnHost other = reach(world.host(agent.charAt(agent.length() - 1) - '0'));
        if (other == null) {
            process.pass(within.toMillis());
            return Optional.empty();
        }
        return Optional.ofNullable(process.await(other.process, within, () -> answer.apply(other)));
    }
}
