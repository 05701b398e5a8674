package dev.holdfast.agent;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.cli.Cli.ConfigSupplier;
import dev.holdfast.agent.config.ConfigHostChecks;
import dev.holdfast.agent.config.ConfigHostChecks.Host;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.config.LoadedConfig;
import dev.holdfast.agent.config.NotifyConfig;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.control.ControlServer;
import dev.holdfast.agent.control.FolderLock;
import dev.holdfast.agent.control.RunDir;
import dev.holdfast.agent.control.StateFile;
import dev.holdfast.agent.doctor.FirewallProbes;
import dev.holdfast.agent.http.HttpApi;
import dev.holdfast.agent.http.Pages;
import dev.holdfast.agent.http.ServerSentEvents;
import dev.holdfast.agent.log.AsyncLogAppender;
import dev.holdfast.agent.metrics.AgentMetrics;
import dev.holdfast.agent.notify.EventPublisher;
import dev.holdfast.agent.notify.Notifier;
import dev.holdfast.agent.notify.NotifyEvent;
import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.status.ClusterProblems;
import dev.holdfast.agent.status.HoldfastVersion;
import dev.holdfast.agent.status.StatusJson;
import dev.holdfast.agent.status.Timeline;
import dev.holdfast.agent.track.Interfaces;
import dev.holdfast.agent.track.LatestSwarmSnapshot;
import dev.holdfast.agent.track.Trackers;
import dev.holdfast.agent.whatif.WhatIf;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.ApiReply;
import dev.holdfast.swarm.LocalAddresses;
import dev.holdfast.swarm.StateFolder;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.SwarmState;
import dev.holdfast.swarm.docker.DockerPlacements;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.services.Placements;
import dev.holdfast.vrrp.engine.VrrpEngine;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.EffectivePriority;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running agent: configuration, engine, trackers, hooks, HTTP, control socket and healing, tied together. */
public final class Agent {
    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    /** The timeout for a request to the VRRP engine. */
    private static final Duration ENGINE_LIMIT = Duration.ofSeconds(5);

    /** The same at the start, when a small host is busy booting and no code has run yet. */
    private static final Duration START_LIMIT = Duration.ofMinutes(1);

    /** How long the hand-overs of a planned stop may take together; version 2 takes 3 s at most. */
    private static final Duration LEAVE_LIMIT = Duration.ofSeconds(10);

    /** The agent counts as unhealthy if the engine does not report its status in this time. */
    private static final Duration STATUS_LIMIT = Duration.ofSeconds(1);

    /** The timeout for another agent's status. */
    private static final Duration PEER_LIMIT = Duration.ofSeconds(2);

    /** How often other agents are asked for the hosts that they know. */
    private static final Duration HOST_NEWS = Duration.ofSeconds(10);

    /** The interval while no other host is known. */
    private static final Duration FIRST_HOST_NEWS = Duration.ofSeconds(2);

    /** How long all hooks together may run when the agent stops. */
    private static final Duration LAST_HOOKS_LIMIT = Duration.ofSeconds(5);

    private static final int REHEARSALS_TO_REMEMBER = 3;

    /** Enough rehearsals for the JIT compiler to finish in the background. */
    private static final int REHEARSALS_UNTIL_COMPILED = 4 * VrrpEngine.REHEARSALS_TO_COMPILE;

    private final ConfigSupplier source;
    private final RunDir runDir;
    private final Path stateDir;
    private final Notifier notifier = new Notifier();
    private final EventPublisher events = new EventPublisher();
    private final Timeline timeline = new Timeline();
    private final Mastership mastership = new Mastership(System::nanoTime);
    private final TransitionLog transitions;
    private final PriorityLog priorityChanges;
    private final Trackers trackers;
    private final VrrpEngineApi engine;
    private final SwarmSupervisor swarm;
    private final PeerChannelWiring peers;
    private final LatestSwarmSnapshot swarmPolls = new LatestSwarmSnapshot();
    private final AgentDiscovery others =
            new AgentDiscovery(LocalAddresses.ofThisHost()::current, swarmPolls::latest, this::configuredAgents);
    private final Lazy<KnownHosts> hosts;
    private final FirewallProbes probes;
    private final WhatIfFacts setup = new WhatIfFacts();
    private final Thread hostNews = Thread.ofVirtual().name("host-news").unstarted(this::askForHosts);
    private final StatusPageFeed cluster = new StatusPageFeed(new ClusterSource());
    private final ServerSentEvents streams = new ServerSentEvents(cluster);
    private final Lazy<AgentMetrics> metrics;
    private final AtomicLong reloads = new AtomicLong();
    private final AtomicLong reloadsRefused = new AtomicLong();
    private volatile HoldfastConfig config;
    private volatile AgentStatus.Configuration configuration =
            new AgentStatus.Configuration("", List.of(), Optional.empty());
    private volatile boolean applied;
    private volatile @Nullable StateFile stateFile;
    private volatile Runnable whenChanged = () -> {};
    private @Nullable FolderLock stateLock;
    private @Nullable ControlServer control;
    private volatile @Nullable HttpApi http;

    private Agent(
            ConfigSupplier source,
            HoldfastConfig config,
            RunDir runDir,
            Path stateDir,
            Function<EngineListener, VrrpEngineApi> engines) {
        this.source = source;
        this.config = config;
        this.runDir = runDir;
        this.stateDir = stateDir;
        this.probes = new FirewallProbes(() -> this.config, swarmPolls::latest);
        this.hosts = new Lazy<>(() -> new KnownHosts(StateFolder.in(stateDir), KnownHosts::isInOwnNetwork));
        Interfaces interfaces = new Interfaces();
        this.transitions = new TransitionLog(timeline, this::entered, this::groupEntered, interfaces::changed);
        this.priorityChanges = new PriorityLog(transitions::state, events::publish);
        this.trackers = new Trackers(this::tracked, interfaces, swarmPolls);
        this.engine = engines.apply(transitions);
        // Created first, because the healer uses this channel.
        this.peers = new PeerChannelWiring(mastership::isMaster, this::healer, this::managersAnswer, stateDir);
        Lazy<HttpStatusProbe> probe = new Lazy<>(() -> new HttpStatusProbe(this::statusOf, StateFolder.in(stateDir)));
        this.swarm = new SwarmSupervisor(
                stateDir,
                mastership,
                new SwarmTimeline(swarmPolls, timeline),
                peers::peers,
                managers -> probe.get().ask(managers));
        this.metrics = new Lazy<>(() -> new AgentMetrics(
                this::statusIfWell,
                new RecentProblems(this::statusOfAll),
                () -> this.config.http().keepalivedMetrics()));
    }

    /**
     * Starts an agent.
     *
     * @param runDir where control socket and state go; created if missing
     * @param stateDir for what healing must remember
     * @throws ConfigException if the configuration can't be used
     * @throws AgentException if the run-dir can't be used, another agent has it or the state-dir, or the engine can't
     *     run here
     */
    public static Agent start(ConfigSupplier source, Path runDir, Path stateDir)
            throws ConfigException, AgentException {
        return start(source, runDir, stateDir, VrrpEngineApi::open);
    }

    static Agent start(
            ConfigSupplier source, Path runDir, Path stateDir, Function<EngineListener, VrrpEngineApi> engines)
            throws ConfigException, AgentException {
        LoadedConfig loaded = source.load();
        for (ConfigWarning warning : loaded.warnings()) {
            LOG.warn(AsyncLogAppender.ALWAYS, "{}", warning.message());
        }
        RunDir taken;
        try {
            taken = RunDir.take(runDir);
        } catch (IOException e) {
            throw new AgentException(String.valueOf(e.getMessage()), e);
        }
        @Nullable Agent agent = null;
        try {
            agent = new Agent(source, loaded.config(), taken, stateDir, engines);
            agent.open();
            agent.checkHost(loaded);
            return agent;
        } catch (EngineException | IllegalArgumentException | IOException e) {
            if (agent == null) {
                giveBack(taken);
            } else {
                agent.stop();
            }
            throw new AgentException(String.valueOf(e.getMessage()), e);
        }
    }

    private void open() throws IOException {
        lockState(config);
        LOG.info(
                "holdfast {} starts on {}, instances: {}",
                HoldfastVersion.current(),
                config.node(),
                config.vrrp().instances().size());
        notifier.replaceHooks(hooks(config));
        events.writeTo(config.vrrp().fifo());
        events.serve(runDir.listen(RunDir.eventSocket(runDir.path())));
        Map<String, ControlServer.Handler> commands =
                new HashMap<>(new HealCommandHandler(swarm::healer, swarm::managers).handlers());
        commands.put("status", _ -> statusForClient());
        commands.put("status-all", _ -> statusOfAll());
        commands.put(
                "test",
                _ -> TestCommandHandler.run(
                        () -> statusOf(List.of()),
                        swarmPolls.latest(),
                        config.swarm().dockerHost(),
                        peers.peers()));
        commands.put(
                "forget",
                request -> JsonNodeFactory.instance
                        .objectNode()
                        .put("known", hosts.get().forget(request.path("host").asText())));
        commands.put("probe", _ -> probes.measure(statusOfAll(), this::askToProbe));
        commands.put("whatif", request -> whatIf(request.path("lose").asText()));
        commands.put("handover", new HandoverHandler(engine::handOver, peers::announceHandOver)::handle);
        control = ControlServer.open(runDir, commands);
        stateFile = new StateFile(runDir.path(), this::stateLines);
        schedule(config.vrrp().realTime());
        var _ = engine.limitAnnouncements(config.vrrp().announcementsPerSecond());
        boolean rehearsesFirst = config.vrrp().isBusy();
        if (rehearsesFirst) {
            engine.rehearse(REHEARSALS_UNTIL_COMPILED);
        }
        await(engine.apply(config.vrrp().engineSpec()), START_LIMIT);
        applied = true;
        if (!rehearsesFirst) {
            // Runs in parallel with the rest of the start, which takes longer.
            Thread.ofPlatform()
                    .daemon()
                    .name("rehearsal")
                    .start(() -> engine.rehearse(VrrpEngine.REHEARSALS_TO_COMPILE));
        }
        trackers.apply(config.vrrp());
        http = new HttpApi(config.http().listen(), new AgentPages(), streams);
        // Last: the Docker client is the largest part to load, and the addresses must not wait for it.
        swarmPolls.bootstrap(config.managers().bootstrap());
        swarm.watchClosely(config.vrrp().tracksSwarm());
        swarm.apply(config.swarm(), config.managers());
        peers.apply(config);
        hostNews.start();
    }

    private void askForHosts() {
        try {
            while (true) {
                Thread.sleep(hosts.get().addresses().isEmpty() ? FIRST_HOST_NEWS : HOST_NEWS);
                setup.refresh(config.swarm(), swarmPolls.latest().orElse(null));
                others.swarmNodes().forEach(hosts.get()::mention);
                Optional<AgentStatus> status = statusIfWell();
                if (status.isPresent()) {
                    hosts.get()
                            .ask(
                                    others.addresses(status.get(), AgentDiscovery.refusedSenders(status.get())),
                                    config.node(),
                                    config.http().listen().getPort());
                }
            }
        } catch (InterruptedException e) {
            // The agent is stopping.
        }
    }

    /** A refusal is only a warning: VRRP works without real-time scheduling unless all CPUs are busy. */
    private void schedule(boolean realTime) {
        // An event loop is an ordinary thread at first.
        if (realTime || applied) {
            // Before the first advert: on a busy host, a garbage collection without it stopped the event loop for 150
            // ms.
            await(
                    engine.realTime(realTime)
                            .thenAccept(refused -> refused.ifPresent(reason ->
                                    LOG.warn("{} (to turn this off, set holdfast.vrrp.real-time = false)", reason))),
                    START_LIMIT);
        }
    }

    /** Checks scripts and other needs of the configuration in the background, to warn before they are used. */
    private void checkHost(LoadedConfig loaded) {
        String file = loaded.positions().file();
        configuration = new AgentStatus.Configuration(file, loaded.warnings(), Optional.empty());
        Thread.ofPlatform().daemon().name("host-checks").start(() -> {
            List<ConfigWarning> ofHost = ConfigHostChecks.lasting(loaded, Host.ofThisHost());
            ofHost.forEach(warning -> LOG.warn("{}", warning.message()));
            configuration = new AgentStatus.Configuration(
                    file,
                    Stream.concat(loaded.warnings().stream(), ofHost.stream()).toList(),
                    configuration.refused());
        });
    }

    /** Two agents in one folder would overwrite each other's promises and state. Only healing and the channel need the lock. */
    private void lockState(HoldfastConfig wanted) throws IOException {
        if (stateLock != null || !(wanted.swarm().enabled() || wanted.peers().isOn())) {
            return;
        }
        try {
            stateLock = FolderLock.take(stateDir, "state-dir", "state.lock");
        } catch (FolderLock.HeldException e) {
            throw new IOException(e.getMessage() + "; give each its own with --state-dir", e);
        } catch (IOException e) {
            // VRRP works without the folder. The parts that need it report their own errors.
            LOG.warn("{}", e.getMessage());
        }
    }

    /** Loads the code for a take-over into memory. Blocks for some milliseconds. */
    void rehearse() {
        engine.rehearse(REHEARSALS_TO_REMEMBER);
    }

    /** Reads the configuration again and applies it. If it is invalid, logs all faults and changes nothing. */
    public synchronized void reload() {
        LoadedConfig loaded;
        try {
            loaded = source.load();
        } catch (ConfigException e) {
            refused(e.faults().getFirst().message());
            for (ConfigWarning warning : e.warnings()) {
                LOG.warn(AsyncLogAppender.ALWAYS, "{}", warning.message());
            }
            for (ConfigFault fault : e.faults()) {
                LOG.error(AsyncLogAppender.ALWAYS, "{}", fault.message());
            }
            LOG.error(
                    "The new configuration is wrong, faults: {}; everything stays as it was",
                    e.faults().size());
            return;
        }
        HoldfastConfig next = loaded.config();
        for (ConfigWarning warning : loaded.warnings()) {
            LOG.warn(AsyncLogAppender.ALWAYS, "{}", warning.message());
        }
        try {
            lockState(next);
        } catch (IOException e) {
            refuseReload(e);
            return;
        }
        // Removed instances still run their stop hooks, new ones already have theirs.
        notifier.addHooks(hooks(next));
        try {
            await(engine.apply(next.vrrp().engineSpec()));
        } catch (IllegalArgumentException | EngineException e) {
            notifier.replaceHooks(hooks(config));
            refuseReload(e);
            return;
        }
        HoldfastConfig before = config;
        config = next;
        if (before.vrrp().realTime() != next.vrrp().realTime()) {
            schedule(next.vrrp().realTime());
        }
        var _ = engine.limitAnnouncements(next.vrrp().announcementsPerSecond());
        trackers.apply(next.vrrp());
        notifier.replaceHooks(hooks(next));
        events.writeTo(next.vrrp().fifo());
        swarmPolls.bootstrap(next.managers().bootstrap());
        swarm.watchClosely(next.vrrp().tracksSwarm());
        swarm.apply(next.swarm(), next.managers());
        peers.apply(next);
        if (http != null && !before.http().equals(next.http())) {
            http.close();
            http = new HttpApi(next.http().listen(), new AgentPages(), streams);
        }
        reloads.incrementAndGet();
        checkHost(loaded);
        stateMayHaveChanged();
        LOG.info(
                "Configuration reloaded, instances: {}", next.vrrp().instances().size());
    }

    private void refused(String why) {
        reloadsRefused.incrementAndGet();
        configuration = new AgentStatus.Configuration(configuration.file(), configuration.warnings(), Optional.of(why));
    }

    private void refuseReload(Exception reason) {
        refused(String.valueOf(reason.getMessage()));
        LOG.error("The new configuration can't be applied: {}: everything stays as it was", reason.getMessage());
    }

    /**
     * Hands over, releases the addresses, runs the stop hooks and closes everything. That takes a few seconds: if no
     * host takes over, twice the longest Skew_Time.
     */
    public synchronized void stop() {
        LOG.info("Leaving");
        trackers.close();
        // An agent that is stopping must not force a Swarm.
        swarm.close();
        peers.close();
        try {
            await(engine.leave(LEAVE_LIMIT), LEAVE_LIMIT.plus(ENGINE_LIMIT));
        } catch (EngineException e) {
            LOG.error("The engine did not stop cleanly: {}", e.getMessage());
        }
        applied = false;
        hostNews.interrupt();
        try {
            notifier.close(LAST_HOOKS_LIMIT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        events.close();
        try {
            Files.deleteIfExists(RunDir.eventSocket(runDir.path()));
        } catch (IOException e) {
            LOG.warn("The event socket can't be removed: {}", RunDir.reason(e));
        }
        cluster.close();
        if (http != null) {
            http.close();
        }
        if (control != null) {
            control.close();
        }
        if (stateFile != null) {
            stateFile.close();
        }
        giveBack(runDir);
        if (stateLock != null) {
            giveBack(stateLock);
        }
        LOG.info("Gone");
    }

    /** Makes a running {@link #stop} release the addresses at once, even if no host takes over. */
    public void hurry() {
        LOG.info("Not waiting for a successor any longer");
        CompletableFuture<Void> _ = engine.stop();
    }

    /**
     * Takes a snapshot of the whole agent.
     *
     * @throws TimeoutException if the event loop does not answer within a second
     */
    public AgentStatus status() throws TimeoutException, InterruptedException {
        CompletableFuture<List<InstanceStatus>> instances = engine.status();
        CompletableFuture<EngineStatus> all = engine.engineStatus();
        try {
            return new AgentStatus(
                    config.node(),
                    HoldfastVersion.current(),
                    configuration,
                    instances.get(STATUS_LIMIT.toMillis(), TimeUnit.MILLISECONDS).stream()
                            .map(vrrp -> new AgentStatus.Instance(
                                    vrrp, trackers.contributions(vrrp.spec().name())))
                            .toList(),
                    all.get(STATUS_LIMIT.toMillis(), TimeUnit.MILLISECONDS),
                    engine.rejectedByInterface().get(STATUS_LIMIT.toMillis(), TimeUnit.MILLISECONDS),
                    trackers.all(),
                    notifier.totals(),
                    swarm.status(),
                    swarm.managers(),
                    peers.peersStatus(),
                    new AgentStatus.ProcessCounters(
                            reloads.get(),
                            reloadsRefused.get(),
                            AsyncLogAppender.dropped(),
                            events.fifoLost(),
                            events.socketLost(),
                            isHttpOpen(),
                            streams.refusals()),
                    timeline.latest());
        } catch (ExecutionException e) {
            throw (TimeoutException) new TimeoutException("the event loop has ended").initCause(e);
        }
    }

    private boolean isHttpOpen() {
        HttpApi api = http;
        return api == null || api.address() != null;
    }

    /** Whether the event loop answers. Blocks until the timeout if it does not. */
    boolean isWell() {
        return statusIfWell().isPresent();
    }

    /** The state each instance entered last. */
    Map<String, VrrpState> roles() {
        return config.vrrp().instances().stream()
                .map(InstanceConfig::spec)
                .collect(Collectors.toMap(InstanceSpec::name, transitions::state));
    }

    /** Sets the listener for possible role changes. It may run on the event loop, so it must not block. */
    void whenChanged(Runnable listener) {
        whenChanged = listener;
    }

    private Optional<AgentStatus> statusIfWell() {
        try {
            return Optional.of(status());
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    private ObjectNode statusForClient() throws ControlException, InterruptedException {
        try {
            return json(status());
        } catch (TimeoutException e) {
            throw new ControlException("the agent's event loop does not answer");
        }
    }

    private ObjectNode statusOfAll() throws ControlException, InterruptedException {
        try {
            AgentStatus status = status();
            return statusOfAll(status);
        } catch (TimeoutException e) {
            throw new ControlException("the agent's event loop does not answer");
        }
    }

    private ObjectNode whatIf(String lost) throws ControlException, InterruptedException {
        Placements placements = swarm.status()
                                .filter(seen -> seen.state() == SwarmState.HAS_LEADER)
                                .isPresent()
                        && DockerPlacements.read(config.swarm().dockerHost())
                                instanceof ApiReply.Ok<Placements>(Placements read)
                ? read
                : null;
        try {
            return WhatIf.forecast(List.of(lost.split(",", -1)), statusOfAll(), placements);
        } catch (IllegalArgumentException e) {
            throw new ControlException(String.valueOf(e.getMessage()));
        }
    }

    private ObjectNode askToProbe(InetAddress local, InetAddress remote, String request) throws IOException {
        return new AgentHttpClient(PEER_LIMIT, 16 << 10, 1)
                .get(local, remote, config.http().listen().getPort(), "/api/v1/probe", "Holdfast-Probe: " + request)
                .body();
    }

    private Optional<SwarmHealer> healer() {
        return swarm.healer();
    }

    private PeerReply managersAnswer(String from, PeerRequest request) {
        return swarm.answers().answer(from, request);
    }

    private List<InetAddress> configuredAgents() {
        return config.peers().agents().stream()
                .map(InetSocketAddress::getAddress)
                .toList();
    }

    /** For display: includes all hosts that were ever known. */
    private ObjectNode statusOfAll(AgentStatus status) throws InterruptedException {
        Set<InetAddress> known = new LinkedHashSet<>(others.addresses(status, List.of()));
        known.addAll(hosts.get().addresses());
        known.removeAll(others.local(status));
        ObjectNode all = gather(new ClusterStatusCollector(PEER_LIMIT), status, List.copyOf(known));
        hosts.get().describeSilent(all, config.vrrp().nodes());
        return ClusterProblems.addTo(all, Instant.now());
    }

    private ObjectNode gather(ClusterStatusCollector asker, AgentStatus status, List<InetAddress> agents)
            throws InterruptedException {
        return asker.gather(json(status), agents, config.http().listen().getPort());
    }

    /** For healing: does not use {@link KnownHosts}. Empty if the event loop does not answer. */
    private ObjectNode statusOf(List<InetAddress> more) throws InterruptedException {
        Optional<AgentStatus> own = statusIfWell();
        return own.isPresent()
                ? gather(
                        new ClusterStatusCollector(PEER_LIMIT, ClusterStatusCollector.BUDGET_TO_READ),
                        own.get(),
                        others.addresses(own.get(), more))
                : JsonNodeFactory.instance.objectNode();
    }

    /** The status as everybody may read it, with the addresses at which this agent can be asked. */
    private ObjectNode json(AgentStatus status) {
        ObjectNode node = StatusJson.of(status);
        ArrayNode addresses = node.putArray("addresses");
        List<InetAddress> own = others.own(status);
        own.forEach(address -> addresses.add(address.getHostAddress()));
        setup.addTo(node, config, own);
        return node;
    }

    /** On the event loop. */
    private void entered(InstanceSpec instance, VrrpState state) {
        String name = instance.name();
        mastership.entered(instance.id(), state);
        int priority = trackers.effective(name, instance.priority()).priority();
        NotifyEvent event = new NotifyEvent(name, NotifyEvent.State.of(state), priority);
        notifier.transition(event);
        events.publish(event);
        stateMayHaveChanged();
    }

    /** On the event loop. */
    private void groupEntered(String group, VrrpState state) {
        NotifyEvent event = NotifyEvent.ofGroup(group, state);
        notifier.transition(event);
        events.publish(event);
        stateMayHaveChanged();
    }

    private void tracked(String instance, EffectivePriority now) {
        CompletableFuture<Void> _ = engine.track(instance, now);
        priorityChanges.reckoned(config.vrrp(), instance, now.priority());
        stateMayHaveChanged();
    }

    private void stateMayHaveChanged() {
        StateFile file = stateFile;
        if (file != null) {
            file.changed();
        }
        whenChanged.run();
        cluster.changed();
    }

    private String stateLines() {
        Stream<String> instances = config.vrrp().instances().stream()
                .map(InstanceConfig::spec)
                .map(spec -> "INSTANCE " + spec.name() + " " + transitions.state(spec) + " "
                        + trackers.effective(spec.name(), spec.priority()).priority() + "\n");
        Stream<String> groups = config.vrrp().groups().stream()
                .map(group -> "GROUP " + group.name() + " " + transitions.groupState(group.name()) + " 0\n");
        return Stream.concat(instances, groups).collect(Collectors.joining());
    }

    private static Map<String, NotifyConfig> hooks(HoldfastConfig config) {
        Map<String, NotifyConfig> hooks = new HashMap<>();
        config.vrrp().instances().forEach(instance -> hooks.put(instance.name(), instance.hooks()));
        config.vrrp().groups().forEach(group -> hooks.put(NotifyEvent.groupSubject(group.name()), group.hooks()));
        return hooks;
    }

    private static void await(CompletableFuture<Void> done) {
        await(done, ENGINE_LIMIT);
    }

    private static void await(CompletableFuture<Void> done, Duration limit) {
        try {
            done.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw switch (e.getCause()) {
                case EngineException known -> known;
                case IllegalArgumentException known -> known;
                case null, default -> new EngineException("the engine failed: " + e.getCause(), e);
            };
        } catch (TimeoutException e) {
            throw new EngineException("the engine did not answer within " + limit.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new EngineException("interrupted while waiting for the engine", e);
        }
    }

    private static void giveBack(Closeable folder) {
        try {
            folder.close();
        } catch (IOException e) {
            LOG.warn("The lock of a folder can't be closed: {}", e.getMessage());
        }
    }

    private final class ClusterSource implements StatusPageFeed.Source {
        @Override
        public Optional<ObjectNode> own() {
            return statusIfWell().map(Agent.this::json);
        }

        @Override
        public Optional<ObjectNode> all() throws InterruptedException {
            Optional<AgentStatus> status = statusIfWell();
            return status.isEmpty() ? Optional.empty() : Optional.of(statusOfAll(status.get()));
        }
    }

    private final class AgentPages implements Pages {
        private static final String TEXT = "text/plain; charset=utf-8";

        @Override
        public Page metrics() {
            return new Page(
                    200,
                    "text/plain; version=0.0.4; charset=utf-8",
                    metrics.get().scrape());
        }

        @Override
        public Page health() {
            return statusIfWell().isPresent()
                    ? new Page(200, TEXT, "ok\n")
                    : new Page(503, TEXT, "the event loop does not answer\n");
        }

        @Override
        public Page readiness() {
            return applied ? new Page(200, TEXT, "ready\n") : new Page(503, TEXT, "not ready\n");
        }

        @Override
        public Page status() {
            return statusPage(Agent.this::json);
        }

        @Override
        public Page minimalStatus() {
            return statusPage(status -> StatusJson.minimal(json(status)));
        }

        private Page statusPage(Function<AgentStatus, ObjectNode> json) {
            return statusIfWell()
                    .map(status -> new Page(200, "application/json", json.apply(status) + "\n"))
                    .orElseGet(() ->
                            new Page(503, "application/json", "{\"error\":\"the event loop does not answer\"}\n"));
        }

        @Override
        public Page hosts(InetAddress from, String node) {
            hosts.get().heard(from, node);
            return new Page(200, "application/json", hosts.get().tell(config.node()) + "\n");
        }

        @Override
        public Page probe(InetAddress local, InetAddress from, String request) {
            return new Page(200, "application/json", probes.answer(local, from, request) + "\n");
        }

        @Override
        public Page cluster() {
            try {
                return cluster.complete(PEER_LIMIT.multipliedBy(2))
                        .map(version -> new Page(200, "application/json", version.json() + "\n"))
                        .orElseGet(() -> new Page(503, "application/json", "{\"error\":\"not known yet\"}\n"));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return new Page(503, "application/json", "{\"error\":\"the agent is leaving\"}\n");
            }
        }
    }
}
