package dev.holdfast.agent.monitoring.alerts;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.HookCounters;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.history.AddressMove;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.history.SimulatedHistory;
import dev.holdfast.agent.monitoring.problems.ProblemTracker;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.address.AddressPolicy;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.quarantine.QuarantineState;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.rules.PlanLog;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.policy.RiseFall;
import dev.holdfast.vrrp.wire.RejectReason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the real self-healing rules, findings, reports, event logs and alert policies of cube01, cube02 and cube03 on a
 * virtual clock. Only the edges are scripted: VRRP, the peer channel, and Docker ({@link ScriptedSwarm}). At first
 * cube01 owns the VIP, and cube02 leads the Swarm.
 */
public final class ScriptedCluster {
    private static final String RECEIVER = "alerts.url";
    private static final String DNS = "10.0.0.53";
    private static final Duration FINAL_CHECK = Duration.ofSeconds(5);
    private static final Duration HISTORY_CATCH_UP = Duration.ofSeconds(30);
    private static final Duration STEP = Duration.ofMillis(2_500);

    private Timestamp now = new Timestamp(0, Instant.parse("2026-03-02T09:57:00Z"));
    private final ScriptedSwarm swarm = new ScriptedSwarm(now);
    private final List<Host> hosts = swarm.nodes.stream().map(Host::new).toList();
    private final StringBuilder transcript = new StringBuilder();
    private final StringBuilder log = new StringBuilder();
    private final List<String> urgentTitles = new ArrayList<>();
    private final List<AlertMessage> messages = new ArrayList<>();
    private BiConsumer<AlertMessage, Host> listener = (_, _) -> {};
    private boolean strayAdvertisements;

    public ScriptedSwarm swarm() {
        return swarm;
    }

    public List<Host> hosts() {
        return hosts;
    }

    /** Returns the delivered messages and the test's own entries, in order. */
    public String transcript() {
        return transcript.toString();
    }

    /** Returns what cube03 has logged about problems and repairs. */
    public String log() {
        return log.toString();
    }

    public int messageCount() {
        return messages.size();
    }

    List<AlertMessage> messages() {
        return messages;
    }

    /** Passes each message and its sender to the listener, at the moment of the delivery. */
    void onDelivery(BiConsumer<AlertMessage, Host> newListener) {
        listener = newListener;
    }

    public List<String> urgentTitles() {
        return urgentTitles;
    }

    public void write(String heading, String text) {
        transcript.append(timeOfDay() + " " + heading + "\n" + text.indent(4).replaceAll(" +\n", "\n") + "\n");
    }

    private String timeOfDay() {
        return String.format(Locale.ROOT, "%tT", now.wall().atZone(ZoneOffset.UTC));
    }

    public Clock clock() {
        return Clock.fixed(now.wall(), ZoneOffset.UTC);
    }

    /** Steps the wall clock of all hosts, as NTP does. */
    void stepClocks(Duration step) {
        now = new Timestamp(now.nanos(), now.wall().plus(step));
    }

    public void setStrayAdvertisements(boolean on) {
        strayAdvertisements = on;
    }

    public void run(int seconds) {
        List<Host> running = hosts.stream().filter(host -> host.agentRuns).toList();
        for (int elapsed = 0; elapsed < seconds; elapsed += 5) {
            for (int step = 0; step < 2; step++) {
                now = now.plus(STEP);
                swarm.advanceTo(now);
                running.forEach(Host::receiveHeartbeats);
                running.forEach(Host::elect);
                running.forEach(Host::reconcile);
            }
            running.forEach(Host::checkHost);
            running.forEach(Host::checkCluster);
        }
    }

    private void deliver(AlertMessage message, Host sender) {
        boolean urgent = message.level() == Event.Level.ERROR;
        write((urgent ? "CRITICAL: " : "NOTIFICATION: ") + message.title(), message.text());
        messages.add(message);
        listener.accept(message, sender);
        if (urgent) {
            urgentTitles.add(message.title());
        }
    }

    /** Configures a fence check, which confirms only the hosts on which Docker is not running. */
    void enableFenceCheck() {
        hosts.forEach(host -> host.apply(new Observation.ConfigReloaded(config(List.of("/bin/is-powered-off")))));
    }

    /** Partitions the network, so that only the given host can reach the witness and the receiver. */
    void partitionWithGateway(Host host) {
        host.setConnected(false);
        swarm.aloneWithGateway = Optional.of(host.node);
    }

    void endPartition() {
        hosts.forEach(host -> host.setConnected(true));
        swarm.aloneWithGateway = Optional.empty();
    }

    private static SwarmConfig config(List<String> fenceCheck) {
        HealConfig usual = HealConfig.defaults();
        HealConfig heal = new HealConfig(
                usual.policy(),
                usual.recoveryDelay(),
                usual.witnesses(),
                fenceCheck,
                usual.backoffMin(),
                usual.backoffMax(),
                usual.bootGrace(),
                usual.patience(),
                HealConfig.RESTART_BY_SYSTEMD,
                usual.rejoin());
        return new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, Optional.empty(), heal, Set.of());
    }

    private MemberList members() {
        return new MemberList(
                hosts.stream()
                        .filter(host -> host.generation > 0)
                        .map(Host::member)
                        .toList(),
                MemberList.Signing.REQUIRED,
                List.of(),
                List.of());
    }

    /** One machine and its agent. */
    public final class Host {
        private final ScriptedSwarm.Node node;
        private final InstanceSpec spec;
        private final SimulatedHistory history;
        private final Map<String, KnownPeers.Peer> heard = new TreeMap<>();
        private World world = World.initial(now, config(/* fenceCheck= */ List.of()), PersistentState.INITIAL);
        private Round round;
        private AlertPolicy policy;
        private HostReport report;
        private ProblemTracker tracker;
        private Optional<Host> owner = Optional.empty();
        private VrrpState state;
        private Timestamp stateSince;
        private long generation;
        private Optional<Member.Absence> absence = Optional.empty();
        private boolean agentRuns;
        private boolean linkDown;
        private boolean maintenance;
        private boolean outdone;
        private boolean slow;
        private boolean lacksMeasurement;
        private boolean openingChannel;

        private Host(ScriptedSwarm.Node node) {
            this.node = node;
            this.spec = InstanceSpec.builder("VI_1", "eth0", 70)
                    .priority(100 - 10 * swarm.nodes.indexOf(node))
                    .preempt(false)
                    .addresses(List.of(VipAddress.parse("10.0.0.70/24")))
                    .build();
            this.history = new SimulatedHistory(node.name, () -> now);
        }

        public String name() {
            return node.name;
        }

        public void join() {
            MemberList before = members();
            generation = 1;
            absence = Optional.of(new Member.Absence(true, now.wall().toEpochMilli()));
            hosts.stream()
                    .filter(host -> host.agentRuns)
                    .forEach(host -> ChangeNotices.noticesByKey(
                                    new Membership.Change(before, members(), true, List.of(host.name())))
                            .forEach(host.history::recordNotice));
        }

        public void forget() {
            generation = 2;
        }

        public void startAgent(boolean justBooted) {
            agentRuns = true;
            heard.clear();
            tracker = new ProblemTracker();
            owner = Optional.empty();
            state = VrrpState.BACKUP;
            stateSince = now;
            List<ActionHistory.Entry> journal = world.history().entries();
            world = World.initial(now, world.config(), world.persistentState());
            journal.forEach(entry -> apply(new Observation.ActionRecorded(entry)));
            policy = new AlertPolicy(RECEIVER, () -> new InetSocketAddress(9651), now);
            tracker.resume(history.recordStart(justBooted), now);
        }

        public void stopAgent() {
            history.recordStop();
            absence = Optional.of(new Member.Absence(false, now.wall().toEpochMilli()));
            others().filter(this::reaches).forEach(other -> {
                other.history.syncWith(history);
                other.heard.computeIfPresent(name(), (_, peer) -> peer.withShutdown(now));
            });
            agentRuns = false;
        }

        /** Kills the agent without a shutdown announcement, while Docker keeps running. */
        public void killAgent() {
            agentRuns = false;
        }

        /** The heartbeats of a slow host arrive, but its status does not. */
        public void setSlow(boolean on) {
            slow = on;
        }

        /** Until its peer channel is open, a starting agent does not know the other members. */
        void setOpeningChannel(boolean on) {
            openingChannel = on;
        }

        /** Makes the host report that it does not know yet whether the services work. */
        public void setLacksMeasurement(boolean on) {
            lacksMeasurement = on;
        }

        public void setDocker(boolean running) {
            node.setRunning(running);
        }

        public void losePower() {
            agentRuns = false;
            setDocker(false);
        }

        public void shutDown() {
            stopAgent();
            losePower();
        }

        public void boot() {
            setDocker(true);
            startAgent(true);
        }

        /** Unlike {@link #setConnected}, this also changes the carrier. */
        public void setPlugged(boolean plugged) {
            linkDown = !plugged;
            setConnected(plugged);
        }

        public void setConnected(boolean connected) {
            node.connected = connected;
        }

        public void setMaintenance(boolean on) {
            maintenance = on;
            history.recordMaintenance(on);
        }

        /** Applies the priority penalty that a host gets when another one is better able to serve the VIP. */
        public void applyServicePenalty() {
            outdone = true;
        }

        public void setDnsContainer(Claimant.State health) {
            node.claimants = List.of(new Claimant(
                    "dnsmasq",
                    "dnsmasq",
                    Optional.empty(),
                    Optional.of(DNS),
                    /* inherited= */ false,
                    /* essential= */ true,
                    health,
                    false,
                    List.of(new Claimant.Binding(InetAddress.ofLiteral("0.0.0.0"), 53, false))));
        }

        public List<Event> events() {
            return history.events();
        }

        /**
         * Returns the report that {@code holdfast status} would get, with the other hosts' reports passed through the
         * real codec.
         */
        public ClusterReport status() {
            return collect(host -> {
                try {
                    return ReportCodec.readPeerReport(host.name(), JsonCodec.write(host.report));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }

        private Member member() {
            return new Member(
                    name(),
                    generation,
                    0,
                    new Member.Details(List.of(node.address), 9652, List.of(), spec.priority(), true),
                    maintenance,
                    absence);
        }

        private Stream<Host> others() {
            return hosts.stream().filter(host -> !openingChannel && !equals(host) && host.generation == 1);
        }

        boolean reaches(Host other) {
            return equals(other) || (other.agentRuns && node.connected && other.node.connected);
        }

        private void apply(Observation observation) {
            world = world.update(observation);
        }

        private void receiveHeartbeats() {
            if (others().anyMatch(this::reaches)) {
                absence = Optional.empty();
            }
            others().filter(this::reaches).forEach(other -> {
                Heartbeat latest = HeartbeatFactory.create(other.name(), other.world);
                heard.merge(other.name(), KnownPeers.Peer.of(latest, now), (peer, _) -> peer.withReport(latest, now));
            });
            Map<InetAddress, String> names =
                    others().collect(Collectors.toMap(host -> InetAddress.ofLiteral(host.node.address), Host::name));
            apply(new Observation.Tick(
                    now,
                    new KnownPeers(
                            false, names.size() + 1, List.copyOf(heard.values()), Set.copyOf(names.values()), names)));
        }

        private boolean isFit() {
            return !linkDown && !maintenance && !node.drainedByUser;
        }

        private boolean servesDns() {
            return isFit() && node.claimants.stream().anyMatch(claimant -> claimant.state() == Claimant.State.READY);
        }

        private void elect() {
            Optional<Host> previous = owner;
            owner = hosts.stream()
                    .filter(host -> reaches(host) && host.isFit())
                    .min(Comparator.comparing((Host host) -> host.outdone)
                            .thenComparing(host -> host.state != VrrpState.MASTER));
            boolean master = owner.equals(Optional.of(this));
            VrrpState next = master ? VrrpState.MASTER : isFit() ? VrrpState.BACKUP : VrrpState.FAULT;
            if (next != state) {
                if (master) {
                    recordMove(true, previous.map(this::takeoverReason).orElse(TransitionReason.MASTER_DOWN), previous);
                } else if (state == VrrpState.MASTER) {
                    recordMove(
                            false,
                            linkDown ? TransitionReason.INTERFACE_DOWN : TransitionReason.HIGHER_PRIORITY,
                            owner);
                }
                state = next;
                stateSince = now;
                apply(new Observation.MastershipChanged(master));
            }
            if (hosts.stream().anyMatch(host -> !host.node.claimants.isEmpty())) {
                boolean first = hosts.stream()
                        .filter(host -> reaches(host) && host.servesDns())
                        .findFirst()
                        .equals(Optional.of(this));
                var role = first
                        ? AddressReport.ElectionRole.HOLDER
                        : servesDns() ? AddressReport.ElectionRole.STANDBY : AddressReport.ElectionRole.OUT;
                apply(new Observation.RoutersChanged(
                        name(),
                        List.of(new AddressReport.Router(
                                DNS, AddressReport.Kind.SERVICE, role, Optional.of(node.address)))));
            }
        }

        private TransitionReason takeoverReason(Host previous) {
            return reaches(previous) || heard.get(previous.name()).shutDownAt().isPresent()
                    ? TransitionReason.MASTER_RESIGNED
                    : TransitionReason.MASTER_DOWN;
        }

        private void recordMove(boolean taken, TransitionReason reason, Optional<Host> peer) {
            history.recordMove(
                    new AddressMove(
                            spec.addresses(),
                            taken,
                            reason,
                            peer.map(host -> IpAddress.parse(host.node.address)),
                            Duration.ofMillis(3_600),
                            List::of,
                            now.nanos()),
                    world.peers());
        }

        private void reconcile() {
            world.history()
                    .running(Action.FORCE)
                    .filter(_ -> swarm.hasVotesForQuorum(node))
                    .filter(entry -> entry.startedAt().isYoungerThan(FINAL_CHECK, now))
                    .ifPresent(entry -> apply(new Observation.ActionRecorded(entry.end(Result.CANCELED, "", now))));
            world.history().running().stream()
                    .filter(entry -> entry.startedAt().hasReachedAge(ScriptedSwarm.durationOf(entry.operation()), now))
                    .forEach(entry -> {
                        Optional<String> error = swarm.findError(entry.action());
                        if (error.isEmpty()) {
                            swarm.execute(node, entry.operation());
                        }
                        Result result = error.isEmpty() ? Result.SUCCESS : Result.FAILURE;
                        apply(new Observation.ActionRecorded(entry.end(result, error.orElse(""), now)));
                    });
            if (round != null) {
                round.pollIntervals().forEach((key, interval) -> poll(key.query(), interval));
            }
            apply(new Observation.AddressesAssessed(AddressPolicy.evaluate(world)));
            Round previous = round;
            round = Round.evaluate(world, Gate.ALL);
            apply(round.toObservation());
            round.plans().forEach((rule, plan) -> {
                if (!(plan instanceof Plan.Act) && previous != null && !plan.isSameDecision(previous.plan(rule))) {
                    PlanLog.lineFor(rule, plan, world).ifPresent(this::log);
                }
            });
            for (Plan plan : round.plans().values()) {
                if (plan instanceof Plan.Act act && world.history().running().isEmpty()) {
                    log(PlanLog.lineFor(act, world));
                    apply(new Observation.ActionRecorded(ActionHistory.Entry.begin(now.nanos(), act, now)));
                }
            }
            world.history()
                    .running(Action.FORCE)
                    .ifPresent(entry -> round = round.withPlans(Map.of(Rules.FORCE, entry.act())));
        }

        boolean hasForced() {
            return world.history().lastExecuted(Action.FORCE).isPresent();
        }

        /** Sets what the quarantine shows, without blocking anything. */
        void setQuarantine(Situation.Kind kind, String... otherSide) {
            Situation situation = new Situation(kind, List.of(otherSide), List.of(), List.of(), Optional.empty());
            var quarantine =
                    new QuarantineState(Quarantine.NONE, Map.of(), Optional.empty(), situation, Optional.of(now));
            apply(new Observation.QuarantineChanged(
                    new QuarantineTracking(quarantine, Baseline.UNKNOWN, Quarantine.NONE, Optional.empty())));
        }

        boolean isRestartingDocker() {
            return world.history().running(Action.RESTART_DOCKER).isPresent();
        }

        /** Stops the agent before it learns the result of restarting Docker, as happens to an agent in a container. */
        void stopWithDocker() {
            ActionHistory.Entry restart = world.history().running().getFirst();
            stopAgent();
            swarm.execute(node, restart.operation());
            apply(new Observation.ActionRecorded(restart.end(Result.UNKNOWN, "", restart.startedAt())));
        }

        private void log(String line) {
            if (equals(hosts.getLast())) {
                log.append(timeOfDay() + " " + line + "\n");
            }
        }

        /**
         * Runs a query if it is due. A changed result is delivered immediately, as it would be after a Docker event.
         */
        @SuppressWarnings("unchecked")
        private <T> void poll(Query<T> query, Duration interval) {
            Optional<Object> answer = query instanceof Query.GetPeerReport(String agent)
                    ? Optional.of(Optional.ofNullable(heard.get(agent))
                            .filter(peer -> peer.reportedAt().equals(now))
                            .map(KnownPeers.Peer::report))
                    : swarm.answer(node, query);
            answer.filter(value -> world.queryResults()
                            .get(query)
                            .filter(last -> last.value().equals(value)
                                    && last.receivedAt().isYoungerThan(interval.minus(STEP), now))
                            .isEmpty())
                    .ifPresent(value -> apply(new Observation.QueryCompleted<>(query, (T) value, now, now)));
        }

        private AgentSnapshot.Instance instance() {
            List<String> faults = isFit()
                    ? List.of()
                    : List.of(
                            linkDown ? "interface eth0 has no carrier" : maintenance ? "maintenance" : "node drained");
            var stranger = new InstanceStatus.RejectedSender(
                    IpAddress.parse("10.0.0." + (100 + now.wall().getEpochSecond() % 29)), RejectReason.HMAC_MISSING);
            var penalty = new TrackerEffect(
                    new TrackerStatus(
                            "services",
                            TrackerKind.SWARM,
                            RiseFall.State.DOWN,
                            /* forbidsPreemption= */ false,
                            Optional.empty()),
                    -EffectivePriority.TrackerState.MAX_WEIGHT,
                    -EffectivePriority.TrackerState.MAX_WEIGHT,
                    false);
            return new AgentSnapshot.Instance(
                    new InstanceStatus(
                            spec,
                            state,
                            stateSince.wall(),
                            linkDown ? TransitionReason.INTERFACE_DOWN : TransitionReason.STARTED,
                            outdone ? 1 : spec.priority(),
                            owner.map(host -> IpAddress.parse(host.node.address)),
                            100,
                            state == VrrpState.MASTER ? spec.addresses() : List.of(),
                            faults,
                            0,
                            0,
                            0,
                            0,
                            Map.of(),
                            strayAdvertisements ? List.of(stranger) : List.of(),
                            List.of(),
                            0,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            Map.of()),
                    outdone ? List.of(penalty) : List.of());
        }

        private PlannedWork plannedWork() {
            return PlannedWork.of(maintenance, members(), world.peers(), now);
        }

        private void checkHost() {
            others().filter(this::reaches).forEach(other -> history.syncWith(other.history));
            AgentSnapshot status = new AgentSnapshot(
                    name(),
                    "1.0.0",
                    new AgentSnapshot.Configuration("/etc/holdfast/holdfast.conf", List.of(), Optional.empty()),
                    List.of(instance()),
                    new EngineStatus(List.of(), Optional.empty()),
                    Map.of(),
                    List.of(),
                    new HookCounters.Totals(Map.of(), Map.of(), Map.of(), List.of()),
                    Optional.of(new HealerStatus(round, Map.of(), Map.of())),
                    new PeersStatus(
                            true,
                            "",
                            openingChannel ? 0 : world.peers().memberCount(),
                            List.of(),
                            Map.of(),
                            Map.of(),
                            Map.of(),
                            false),
                    new AlertStatus(List.of(RECEIVER), 0, 0, Map.of()),
                    List.of(),
                    plannedWork(),
                    new AgentSnapshot.ProcessCounters(0, 0, 0, true, Map.of(), List.of()),
                    List.of());
            report = HostReport.of(
                    status,
                    new HostReport.Network(
                            List.of(node.address), Map.of("eth0", List.of(node.address + "/24")), Optional.empty()));
            if (lacksMeasurement) {
                Finding note = Finding.of(FindingCode.CHECK_PENDING, Finding.SWARM);
                JsonNode tree = JsonCodec.toTree(report);
                tree.withArrayProperty("problems").add(JsonCodec.toTree(note));
                report = Reports.read(tree, HostReport.class);
            }
            // Like the real recorder, wait for another host's log at first.
            if (others().anyMatch(this::reaches)
                    || world.transientState().startedAt().hasReachedAge(HISTORY_CATCH_UP, now)) {
                history.recordRepairs(round);
            }
        }

        private ClusterReport collect(Function<Host, HostReport> reportOf) {
            Stream<ClusterReport.Agent> peers = others().map(other -> reaches(other) && !other.slow
                    ? ClusterReport.Agent.responding(Optional.of(other.node.address), reportOf.apply(other), 0)
                    : unreachable(other));
            return ClusterReport.of(
                    Stream.concat(Stream.of(ClusterReport.Agent.local(Optional.of(report))), peers)
                            .toList(),
                    now.wall());
        }

        private ClusterReport.Agent unreachable(Host other) {
            var peer = new PeersStatus.Peer(
                    Optional.of(other.name()),
                    Optional.of(other.node.address + ":9652"),
                    /* member= */ true,
                    /* connected= */ reaches(other),
                    world.peers()
                            .findByName(other.name())
                            .map(known -> now.since(known.reportedAt()).toSeconds()),
                    /* master= */ false,
                    Optional.empty(),
                    Optional.empty());
            return Presence.withoutReport(peer, "no answer", plannedWork(), now.wall());
        }

        private void checkCluster() {
            Problems problems = tracker.update(collect(host -> host.report), history.openAlerts(), now);
            problems.transitions().forEach(transition -> log(transition.logLine()));
            history.recordTransitions(problems);
            others().filter(this::reaches).forEach(other -> history.syncWith(other.history));
            Optional<AlertPolicy.Draft> draft = policy.evaluate(problems, history.alertHistory(RECEIVER), now);
            if (!swarm.reachesGateway(node) && (policy.needsProbe() || draft.isPresent())) {
                policy.onFailure(now);
            } else if (draft.isPresent()) {
                draft.get().message().ifPresent(message -> deliver(message, this));
                policy.onDelivered(draft.get());
                history.recordDelivery(RECEIVER, draft.get().receipt());
            }
        }
    }
}
