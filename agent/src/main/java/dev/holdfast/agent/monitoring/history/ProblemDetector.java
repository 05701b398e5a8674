package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.monitoring.history.Event.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares a {@link HostSnapshot} with the problems that are open in the history, and finds those that have
 * started or ended: lost hosts, a lost quorum, stopped services, and {@link Finding}s. An instance serves one
 * call of {@link #findChanges}:
 * <ol>
 * <li>The {@code detect} and {@code add} methods collect the problems that the snapshot shows, by key.
 * <li>A detected problem that is not recorded as open has started.
 * <li>A recorded problem that is not detected may have ended, or may be undetectable now: without a leader,
 * Docker lists neither nodes nor services. The {@code end} methods return empty to keep it open.
 * </ol>
 *
 * <p>Each change has a <em>debounce</em>, the time for which {@link EventDetector} must see it before recording
 * it, and an <em>age</em>, by which its event is backdated. A hidden event opens or closes a problem
 * without appearing in the history.
 */
final class ProblemDetector {
    private static final String QUORUM_KEY = "quorum";
    private static final String MANAGERS_REMOVED_KEY = "managers";

    /** Snapshots are five seconds apart, so this debounce requires one confirming snapshot. */
    private static final Duration SHORT_DEBOUNCE = Duration.ofSeconds(4);

    /** Outlasts the pause in the service checks after a node has joined or left. */
    private static final Duration MEDIUM_DEBOUNCE = Duration.ofSeconds(19);

    /** Outlasts a typical deployment or Raft election, and the interval between two polls of the other hosts. */
    private static final Duration LONG_DEBOUNCE = Duration.ofSeconds(44);

    /** A finished force still counts as current for this long, so that at least one snapshot includes it. */
    private static final Duration RECENT_FORCE = Duration.ofSeconds(8);

    /** Tasks that go missing within this time after the loss of a host are attributed to that loss. It outlasts a planned absence. */
    private static final Duration LOSS_ATTRIBUTION_WINDOW = Duration.ofMinutes(6);

    /** The kinds whose number of open problems is capped, because every service can cause one. */
    private static final Set<Kind> CAPPED_KINDS = EnumSet.of(Kind.ERROR, Kind.TO_DO);

    private static final int MAX_OPEN_PER_KIND = 20;

    /**
     * Findings that can only be detected while the Swarm has a leader, and that also occur briefly in normal
     * operation.
     */
    private static final Set<FindingCode> LEADER_ONLY_CODES = EnumSet.of(
            FindingCode.NODE_DOWN,
            FindingCode.NETWORK_BROKEN,
            FindingCode.SERVICE_UNREACHED,
            FindingCode.SERVICES_DEGRADED,
            FindingCode.WAITS_FOR_HOST,
            FindingCode.DATA_LEFT_BEHIND);

    /** The start or end of a problem, which is recorded once it has persisted for the debounce time. */
    record Change(LocalEvent event, Duration debounce) {}

    private final HostSnapshot snapshot;
    private final String self;
    private final Map<String, LogEntry> recordedProblems;
    private final List<String> unreachableHosts;
    private final Map<String, Change> detectedProblems = new LinkedHashMap<>();

    private ProblemDetector(HostSnapshot snapshot, Map<String, LogEntry> recordedProblems) {
        this.snapshot = snapshot;
        this.self = snapshot.self();
        this.recordedProblems = recordedProblems;
        this.unreachableHosts = snapshot.unreachableHosts();
    }

    /** Returns the problems that have started or ended, given the problems that are open in the history, by key. */
    static List<Change> findChanges(HostSnapshot snapshot, Map<String, LogEntry> recordedProblems) {
        ProblemDetector detector = new ProblemDetector(snapshot, recordedProblems);
        detector.detectLostHosts();
        snapshot.round().ifPresent(detector::detectSwarmProblems);
        snapshot.findings().forEach(detector::addFinding);
        List<Change> changes = new ArrayList<>(detector.findStarts());
        for (LogEntry recorded : recordedProblems.values()) {
            LocalEvent start = recorded.event();
            if (!detector.detectedProblems.containsKey(start.key())) {
                detector.findEnd(start).ifPresent(changes::add);
            }
        }
        return changes;
    }

    private List<Change> findStarts() {
        Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
        recordedProblems.values().forEach(entry -> counts.merge(entry.event().kind(), 1, Integer::sum));
        List<Change> starts = new ArrayList<>();
        for (Change change : detectedProblems.values()) {
            if (recordedProblems.containsKey(change.event().key())) {
                continue;
            }
            Kind kind = change.event().kind();
            int count = counts.merge(kind, 1, Integer::sum);
            if (!CAPPED_KINDS.contains(kind) || count <= MAX_OPEN_PER_KIND) {
                starts.add(change);
            }
        }
        return starts;
    }

    private void addProblem(Kind kind, String key, Description text, Duration age, Duration debounce) {
        addProblem(kind, key, Optional.of(text), age, debounce);
    }

    private void addProblem(Kind kind, String key, Optional<Description> text, Duration age, Duration debounce) {
        LocalEvent event = new LocalEvent(LocalEvent.Phase.START, kind, key, text, age);
        detectedProblems.putIfAbsent(event.key(), new Change(event, debounce));
    }

    private void detectLostHosts() {
        if (hasLostAllHostsAtOnce()) {
            Description text = Description.of(
                            self, self + " has lost contact with " + Excerpt.join(", ", unreachableHosts))
                    .and("They are down, or it is cut off.");
            addLostHost(LocalEvent.allHostsLostKey(self), unreachableHosts.getFirst(), text);
            return;
        }
        for (String host : unreachableHosts) {
            Description text = wasStopped(host)
                    ? Description.of(host, host + " is away").and("Its agent was stopped.")
                    : Description.of(host, host + " is lost").and(self + " hears nothing from it.");
            addLostHost(LocalEvent.hostLostKey(host), host, text);
        }
    }

    private boolean hasLostAllHostsAtOnce() {
        // In a cluster of two, only a link that is down suggests that the fault is on this side.
        boolean mayBeIsolated = unreachableHosts.size() > 1 || (snapshot.linkDown() && !unreachableHosts.isEmpty());
        return mayBeIsolated
                && !unreachableHosts.stream().allMatch(this::wasStopped)
                && unreachableHosts.equals(snapshot.members())
                && unreachableHosts.stream()
                        .noneMatch(host -> recordedProblems.containsKey(LocalEvent.hostLostKey(host)));
    }

    private void addLostHost(String key, String host, Description text) {
        if (wasStopped(host)) {
            // The debounce hides a quick restart of the agent, as in an upgrade.
            addProblem(Kind.HOST_LOST, key, text, Duration.ZERO, MEDIUM_DEBOUNCE);
            return;
        }
        // After a start or a partition, hosts reconnect one by one, so a host without a recent report gets more time.
        Optional<Duration> sinceLastReport = snapshot.timeSinceLastReport(host);
        boolean justLost = sinceLastReport
                .filter(time -> time.compareTo(MEDIUM_DEBOUNCE) < 0)
                .isPresent();
        addProblem(
                Kind.HOST_LOST,
                key,
                text,
                sinceLastReport.orElse(Duration.ZERO),
                justLost ? SHORT_DEBOUNCE : LONG_DEBOUNCE);
    }

    private boolean wasStopped(String host) {
        return snapshot.hosts()
                .findByName(host)
                .flatMap(KnownPeers.Peer::shutDownAt)
                .isPresent();
    }

    private void detectSwarmProblems(Round round) {
        World world = round.world();
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        Optional<ActionHistory.Entry> force = findCurrentForce(world.history());
        if (poll.isPresent() && world.docker().is(SwarmState.NO_LEADER) && snapshot.isSwarmLeaderless()) {
            Duration leaderlessFor = snapshot.now().since(poll.get().unchangedSince());
            // A force is about to end the loss of the quorum, which a debounce would then hide.
            addLostQuorum(round, leaderlessFor, force.isPresent() ? Duration.ZERO : quorumDebounce());
        } else if (!unreachableHosts.isEmpty() && !world.nodes().stream().allMatch(SwarmNode::isReady)) {
            // The quorum has survived the loss of a host, but the tasks on its node are gone.
            timeSinceFirstLoss()
                    .ifPresent(age -> addServiceOutage(findServicesWithMissingTasks(world), age, Duration.ZERO));
        }
        force.ifPresent(this::addEffectsOfForce);
    }

    private Optional<ActionHistory.Entry> findCurrentForce(ActionHistory history) {
        Optional<ActionHistory.Entry> justFinished = history.lastExecuted(Action.FORCE)
                .filter(entry ->
                        entry.mayHaveSucceeded() && entry.endedAt().isYoungerThan(RECENT_FORCE, snapshot.now()));
        return history.running().filter(entry -> entry.action() == Action.FORCE).or(() -> justFinished);
    }

    /** Allows more time on a host that has just started: a host that has not reported yet may have healed the Swarm. */
    private Duration quorumDebounce() {
        boolean allHaveReported = unreachableHosts.stream()
                .allMatch(host -> snapshot.timeSinceLastReport(host).isPresent());
        return allHaveReported ? SHORT_DEBOUNCE : MEDIUM_DEBOUNCE;
    }

    private void addLostQuorum(Round round, Duration leaderlessFor, Duration debounce) {
        World world = round.world();
        // Docker takes up to 45 s to notice a lost manager, so the event is backdated to a loss in the minute before.
        Duration age = recentLossAges()
                .filter(time -> time.compareTo(leaderlessFor) > 0
                        && time.minus(leaderlessFor).toMinutes() < 1)
                .min(Comparator.naturalOrder())
                .orElse(leaderlessFor);
        addProblem(
                Kind.QUORUM_LOST,
                QUORUM_KEY,
                Description.of(Finding.SWARM, "The Swarm has lost its quorum, as far as " + self + " can see"),
                age,
                debounce);
        detectHealRefusal(round.plan(Rules.FORCE));

        // An isolated host would report all remote tasks as lost. Witnesses, such as the gateway, rule isolation out.
        boolean connected =
                world.config().heal().effectiveWitnesses().stream().allMatch(witness -> isReachable(witness, world));
        if (connected) {
            Timestamp leaderLastSeen = world.docker().leaderSeenAt();
            Duration outageAge = timeSinceFirstLoss().orElse(snapshot.now().since(leaderLastSeen));
            addServiceOutage(Outage.of(world, leaderLastSeen).stoppedServices(), outageAge, debounce);
        }
    }

    private static List<String> findServicesWithMissingTasks(World world) {
        return ServiceHealth.of(world).stream()
                .flatMap(health -> health.faults().stream())
                .filter(fault -> fault.concernsTaskCount() && fault.state() == CheckResult.State.FAILED)
                .flatMap(fault -> fault.service().stream())
                .toList();
    }

    /** Opens hidden problems for the managers and tasks that a force removes, so that their return gets an event. */
    private void addEffectsOfForce(ActionHistory.Entry force) {
        Duration age = snapshot.now().since(force.startedAt());
        addProblem(Kind.FORCED, MANAGERS_REMOVED_KEY, /* text= */ Optional.empty(), age, Duration.ZERO);
        if (!force.operation().tasks().isEmpty()) {
            addProblem(
                    Kind.SERVICES_DOWN,
                    LocalEvent.SERVICE_OUTAGE_KEY,
                    /* text= */ Optional.empty(),
                    age,
                    Duration.ZERO);
        }
    }

    private static boolean isReachable(Witness witness, World world) {
        return world.result(new Query.ProbeWitness(witness))
                .filter(answer -> answer.outcome() == Witness.Outcome.ANSWERED)
                .isPresent();
    }

    private Optional<Duration> timeSinceFirstLoss() {
        return recentLossAges().max(Comparator.naturalOrder());
    }

    /**
     * Returns how long ago each recently lost host failed, assuming that it ran for a second after its last report.
     */
    private Stream<Duration> recentLossAges() {
        return unreachableHosts.stream()
                .flatMap(host -> snapshot.timeSinceLastReport(host).stream())
                .filter(time -> time.compareTo(LOSS_ATTRIBUTION_WINDOW) < 0)
                .map(time -> time.minusSeconds(1));
    }

    private void addServiceOutage(List<String> services, Duration age, Duration debounce) {
        List<String> unreported = services.stream()
                .distinct()
                .filter(service -> !hasOwnError(service))
                .toList();
        if (!unreported.isEmpty()) {
            addProblem(
                    Kind.SERVICES_DOWN,
                    LocalEvent.SERVICE_OUTAGE_KEY,
                    Description.of(
                            Excerpt.join(", ", unreported),
                            "Services have lost tasks: " + Excerpt.join(", ", unreported)),
                    age,
                    debounce);
        }
    }

    /** Returns whether the service is reported as a separate problem, and so is left out of the general outage. */
    private boolean hasOwnError(String service) {
        boolean expected = snapshot.findings().stream()
                .anyMatch(finding -> !finding.isProblem()
                        && finding.code().isServiceFault()
                        && finding.subject().equals(service));
        return expected
                || hasFinding(FindingCode.WAITS_FOR_HOST, service)
                || LEADER_ONLY_CODES.stream()
                        .anyMatch(code -> recordedProblems.containsKey(code.label() + "/" + service));
    }

    private boolean hasFinding(FindingCode code, String service) {
        return snapshot.findings().stream()
                .anyMatch(finding -> finding.code() == code && finding.subject().equals(service));
    }

    /** Adds why the healer does not force. Its routine waits, for the hold time or for fresh data, are no problem. */
    private void detectHealRefusal(Plan plan) {
        switch (plan) {
            case Plan.Refuse _ -> addRefusal(plan, "does not heal the Swarm", SHORT_DEBOUNCE);
            case Plan.WouldAct _ -> addRefusal(plan, "would heal the Swarm, but its policy is observe", SHORT_DEBOUNCE);
            case Plan.Wait _
            when !isRoutineWait(plan) -> addRefusal(plan, "does not heal the Swarm yet", MEDIUM_DEBOUNCE);
            default -> {}
        }
    }

    private static boolean isRoutineWait(Plan plan) {
        return plan.reason() == Reason.HOLD || plan.reason() == Reason.STALE_EVIDENCE;
    }

    private void addRefusal(Plan plan, String verbPhrase, Duration debounce) {
        String key = "heal/" + plan.reasonLabel() + "@" + self;
        Description text = Description.of(self, self + " " + verbPhrase);
        addProblem(
                Kind.REFUSED,
                key,
                plan instanceof Plan.WouldAct ? text : text.because(plan.explanation()),
                Duration.ZERO,
                debounce);
    }

    private void addFinding(Finding finding) {
        FindingCode code = finding.code();
        Kind kind = switch (code) {
            case FORCED_BY_OTHERS, QUORUM_OVERRULED -> Kind.FORCED;
            case REPAIR_REFUSED -> Kind.REFUSED;
            default -> code.severity() == FindingCode.Severity.ERROR ? Kind.ERROR : Kind.TO_DO;
        };
        boolean isWarning = kind == Kind.TO_DO;
        // The hosts tend to have the same warnings, and hear the same strangers. Those keys omit the host.
        String key = isWarning || code == FindingCode.ADVERTS_REFUSED
                ? code.label() + "/" + finding.subject()
                : finding.key();
        // An outage causes many warnings that end with it, so no new warning is opened meanwhile.
        boolean warningDuringOutage = isWarning && (!unreachableHosts.isEmpty() || snapshot.isSwarmLeaderless());
        if ((!finding.isProblem() || isCoveredByOtherEvent(finding) || warningDuringOutage)
                && !recordedProblems.containsKey(key)) {
            return;
        }
        Description text = code == FindingCode.SWARM_NO_LEADER
                ? Description.of(self, self + " has no contact with a leader of the Swarm")
                : new Description(finding.subject(), finding.title(), finding.detail(), Optional.empty());
        Duration debounce = isWarning ? LONG_DEBOUNCE : debounceFor(finding);
        addProblem(kind, key, text, ageOf(finding), debounce);
    }

    private Duration ageOf(Finding finding) {
        // Swarm is slow to mark a node as down, so a service's wait for its data node is detected late. Backdate the
        // wait to the loss of the host, unless an open outage already covers that time.
        if (finding.code() == FindingCode.WAITS_FOR_HOST
                && !recordedProblems.containsKey(LocalEvent.SERVICE_OUTAGE_KEY)) {
            return timeSinceFirstLoss().orElse(Duration.ZERO);
        }
        return Duration.ZERO;
    }

    private static Duration debounceFor(Finding finding) {
        return switch (finding.code()) {
            case DOCKER_DOWN, WAITS_FOR_HOST -> MEDIUM_DEBOUNCE;
            case SWARM_NO_LEADER -> LONG_DEBOUNCE;
            default -> {
                boolean foundByComparingHosts = finding.host().isEmpty();
                yield LEADER_ONLY_CODES.contains(finding.code()) || foundByComparingHosts
                        ? LONG_DEBOUNCE
                        : SHORT_DEBOUNCE;
            }
        };
    }

    private boolean isCoveredByOtherEvent(Finding finding) {
        return switch (finding.code()) {
            case HOST_UNREACHABLE -> true;
            case SWARM_NO_LEADER -> recordedProblems.containsKey(QUORUM_KEY);
            case NODE_DOWN -> !unreachableHosts.isEmpty() || snapshot.anyPeerReports(SwarmState.DOCKER_DOWN);
            case SERVICES_DEGRADED -> hasFinding(FindingCode.WAITS_FOR_HOST, finding.subject());
            default -> false;
        };
    }

    /** Returns the end of an open problem that is no longer detected, or empty if its state is unknown. */
    private Optional<Change> findEnd(LocalEvent start) {
        String key = start.key();
        return switch (start.kind()) {
            case HOST_LOST -> endHostLoss(start);
            case QUORUM_LOST -> endQuorumLoss(key);
            case SERVICES_DOWN -> snapshot.isSwarmLeaderless() ? Optional.empty() : endServiceOutage(start);
            case FORCED ->
                key.equals(MANAGERS_REMOVED_KEY)
                        ? endManagerRemoval()
                        : ended(Kind.FORCED, key, /* text= */ Optional.empty(), LONG_DEBOUNCE);
            case TO_DO -> endWarning(start);
            case ERROR -> endError(start);
            default -> ended(start.kind(), key, /* text= */ Optional.empty(), LONG_DEBOUNCE);
        };
    }

    private Optional<Change> endHostLoss(LocalEvent start) {
        String key = start.key();
        if (start.isAboutLossOfAllHosts()) {
            Optional<Description> text = unreachableHosts.equals(snapshot.members())
                    ? Optional.empty()
                    : Optional.of(Description.of(self, self + " hears other hosts again"));
            // A starting agent has no members until its peer channel is open.
            return ended(Kind.HOST_BACK, key, text, snapshot.members().isEmpty() ? MEDIUM_DEBOUNCE : Duration.ZERO);
        }
        String host = start.subject();
        boolean removedFromCluster = !snapshot.members().contains(host);
        if (removedFromCluster) {
            return ended(Kind.HOST_BACK, key, /* text= */ Optional.empty(), MEDIUM_DEBOUNCE);
        }
        return ended(Kind.HOST_BACK, key, Description.of(host, host + " is back"), Duration.ZERO);
    }

    private Optional<Change> endQuorumLoss(String key) {
        if (snapshot.isSwarmLeaderless()) {
            return Optional.empty();
        }
        boolean hasLeader = snapshot.anyPeerReports(SwarmState.HAS_LEADER)
                || snapshot.world().filter(World::hasLeader).isPresent();
        // If no host has a leader, this host has left the Swarm, which ends the problem without a recovery.
        Optional<Description> text = hasLeader
                ? Optional.of(Description.of(Finding.SWARM, "The Swarm has a leader again, as " + self + " sees"))
                : Optional.empty();
        return ended(Kind.QUORUM_BACK, key, text, Duration.ZERO);
    }

    private Optional<Change> endWarning(LocalEvent start) {
        if (snapshot.isSwarmLeaderless()) {
            return Optional.empty();
        }
        return ended(Kind.DONE, start.key(), describeEnd(start), LONG_DEBOUNCE);
    }

    private Optional<Change> endError(LocalEvent start) {
        if (snapshot.isSwarmLeaderless() && LEADER_ONLY_CODES.contains(start.code())) {
            return Optional.empty();
        }
        String key = start.key();
        String subject = start.subject();
        if (!start.isAboutWaitForDataNode()) {
            return ended(Kind.ERROR_OVER, key, describeEnd(start), MEDIUM_DEBOUNCE);
        }
        if (hasFinding(FindingCode.SERVICES_DEGRADED, subject)) {
            // The service no longer waits for its node, but still lacks tasks, so its clients are still waiting.
            return Optional.empty();
        }
        return ended(
                Kind.ERROR_OVER,
                key,
                Description.of(subject, subject + " no longer waits for its host"),
                MEDIUM_DEBOUNCE);
    }

    /** Ends the problem that a force has opened, once every node with the manager role is a healthy Raft member. */
    private Optional<Change> endManagerRemoval() {
        List<SwarmNode> managers = snapshot.world().stream()
                .flatMap(world -> world.nodes().stream())
                .filter(SwarmNode::isManagerByRole)
                .toList();
        if (snapshot.isSwarmLeaderless()
                || !managers.stream().allMatch(node -> node.manager().isPresent() && node.isHealthy())) {
            return Optional.empty();
        }
        String names = Excerpt.join(
                ", ", managers.stream().map(SwarmNode::name).sorted().toList());
        Optional<Description> text = managers.size() < 2
                ? Optional.empty()
                : Optional.of(Description.of(names, "All managers are back (" + names + ")"));
        return ended(Kind.MANAGERS_BACK, MANAGERS_REMOVED_KEY, text, MEDIUM_DEBOUNCE);
    }

    /** Ends the outage once the services run again, apart from those that are reported as separate problems. */
    private Optional<Change> endServiceOutage(LocalEvent start) {
        Optional<ServiceHealth> checked =
                snapshot.world().filter(World::hasLeader).flatMap(ServiceHealth::of);
        if (checked.isEmpty()) {
            // This host is no longer a manager, so it cannot check the services.
            return ended(
                    Kind.SERVICES_BACK, LocalEvent.SERVICE_OUTAGE_KEY, /* text= */ Optional.empty(), LONG_DEBOUNCE);
        }
        ServiceHealth health = checked.get();
        List<String> failingServices = health.faults().stream()
                .flatMap(fault -> fault.service().stream())
                .distinct()
                .toList();
        boolean checksComplete = health.isKnown()
                && health.faults().stream()
                        .noneMatch(fault ->
                                fault.state() == CheckResult.State.NOT_KNOWN_YET && !fault.concernsConnectivity());
        boolean allFailing = failingServices.size() >= Math.max(1, health.services());
        boolean failuresReportedSeparately = failingServices.stream().allMatch(this::hasOwnError);
        if (!checksComplete || !health.isNetworkUp() || allFailing || !failuresReportedSeparately) {
            return Optional.empty();
        }
        String exceptions = failingServices.isEmpty() ? "" : " but " + Excerpt.join(", ", failingServices);
        return ended(
                Kind.SERVICES_BACK,
                LocalEvent.SERVICE_OUTAGE_KEY,
                Description.of(
                        failingServices.isEmpty()
                                ? start.description().map(Description::subject).orElse("the services on " + self)
                                : "the other services",
                        "All services" + exceptions + " run again"),
                MEDIUM_DEBOUNCE);
    }

    private static Optional<Change> ended(Kind kind, String key, Description text, Duration debounce) {
        return ended(kind, key, Optional.of(text), debounce);
    }

    private static Optional<Change> ended(Kind kind, String key, Optional<Description> text, Duration debounce) {
        return Optional.of(new Change(new LocalEvent(LocalEvent.Phase.END, kind, key, text, Duration.ZERO), debounce));
    }

    private static Optional<Description> describeEnd(LocalEvent start) {
        return start.description()
                .map(problem -> Description.of(problem.subject(), "No longer true: \"" + problem.title() + "\""));
    }
}
