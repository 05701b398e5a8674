package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.quarantine.Evidence.Activity;
import dev.holdfast.swarm.core.quarantine.OldManager.Status;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the {@link QuarantineMachine} on one host. Managers are named by one digit, and a string of digits is a set of
 * them. Manager 1 has forced a new cluster, with a log that ended at term 5, index 100.
 */
final class QuarantineFixture {

    static final LogPosition LOG_END = new LogPosition(5, 100);
    static final String BASELINE = "web=1 db=1";

    /** A report that a test can edit. */
    static final class Report {
        final String id;
        String members;
        String reachable;
        Optional<String> leader = Optional.empty();
        Optional<String> contents = Optional.of(BASELINE);
        Map<String, ManagerReport.Replicas> stateful = Map.of();
        Optional<LogPosition> logEnd = Optional.of(LOG_END);
        long epoch;
        boolean discarded;
        boolean keepsNode;
        Quarantine stored = Quarantine.NONE;

        Report(String id, String members) {
            this.id = id;
            this.members = members;
            this.reachable = members;
        }

        Report ledBy(String leaderId, String reachableMembers) {
            leader = Optional.of(leaderId);
            reachable = reachableMembers;
            logEnd = Optional.of(new LogPosition(6, 90));
            return this;
        }

        ManagerReport build() {
            List<Manager> managers = digits(members)
                    .map(member -> new Manager(
                            member,
                            Optional.of("host" + member),
                            Optional.of(endpoint(member)),
                            Optional.of(reachable.contains(member) ? Reachability.REACHABLE : Reachability.UNREACHABLE),
                            leader.equals(Optional.of(member))))
                    .toList();
            return new ManagerReport(
                    "host" + id,
                    Optional.of(id).filter(_ -> !discarded || keepsNode),
                    Set.of(endpoint(id).host()),
                    discarded,
                    epoch,
                    logEnd,
                    managers,
                    leader.map(leaderId ->
                            new ManagerReport.Side(leaderId, contents.map(QuarantineFixture::contents), stateful)),
                    stored.forks(),
                    stored.decision());
        }
    }

    final Report own;
    final List<Report> others = new ArrayList<>();
    final Map<String, PortOutcome> ports = new HashMap<>();
    final Set<String> removedNodes = new HashSet<>();
    String readyNodes = "";
    Activity activity = Activity.IN_SWARM;
    Optional<Long> minEpochToJoin = Optional.empty();
    Set<String> awaitedForcers = Set.of();
    Optional<String> yieldObstacle = Optional.empty();
    QuarantineState state;
    private Timestamp now = new Timestamp(0, Instant.EPOCH);

    QuarantineFixture(Report own, Quarantine quarantine) {
        this.own = own;
        this.state = QuarantineState.of(quarantine);
    }

    /** Returns manager 1 after it has forced a new cluster. */
    static QuarantineFixture forced(String lost, String survivors) {
        Report own = new Report("1", "1").ledBy("1", "1");
        own.epoch = 1;
        return new QuarantineFixture(
                own, Quarantine.NONE.withFork(fork("1", lost, survivors, LOG_END, BASELINE), 2377));
    }

    static Fork fork(String forcer, String lost, String survivors, LogPosition logEnd, String baseline) {
        List<OldManager> managers = digits(lost + survivors)
                .map(id -> new OldManager(
                        id,
                        "host" + id,
                        endpoint(id),
                        Set.of(endpoint(id).host()),
                        lost.contains(id) ? Status.LOST : Status.SURVIVOR))
                .toList();
        return Fork.begin(
                Long.parseLong(forcer),
                forcer,
                Optional.of(endpoint(forcer)),
                1,
                Optional.of(logEnd),
                Optional.of(contents(baseline)),
                (managers.size() + 1) / 2 + 1,
                managers);
    }

    /** Parses objects such as {@code web=1 db=2}, in which the number stands for the spec. */
    static SwarmContents contents(String objects) {
        return SwarmContents.of(new SwarmInventory(Stream.of(objects.split(" ", -1))
                .map(object -> new SwarmInventory.Item(
                        "service",
                        "",
                        object.substring(0, object.indexOf('=')),
                        Long.toHexString(new SplittableRandom(object.hashCode()).nextLong())))
                .toList()));
    }

    private static Stream<String> digits(String ids) {
        return ids.chars().mapToObj(Character::toString);
    }

    private static Endpoint endpoint(String id) {
        return new Endpoint("10.0.0." + id, 2377);
    }

    Report report(String id, String members) {
        Report report = new Report(id, members);
        others.add(report);
        return report;
    }

    /** Advances the machine once a second. */
    QuarantineFixture run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            now = now.plus(Duration.ofSeconds(1));
            Map<Endpoint, Timed<PortOutcome>> probes = new HashMap<>();
            quarantine()
                    .blockedManagers()
                    .forEach(manager -> probes.put(
                            manager.endpoint(), Timed.at(now, ports.getOrDefault(manager.id(), PortOutcome.SILENT))));
            own.stored = quarantine();
            Set<String> listed =
                    digits("12345").filter(id -> !removedNodes.contains(id)).collect(Collectors.toSet());
            state = QuarantineMachine.next(
                    state,
                    new Evidence(
                            now,
                            own.build(),
                            activity,
                            minEpochToJoin,
                            awaitedForcers,
                            2377,
                            own.leader.map(_ -> listed),
                            digits(readyNodes).map(id -> endpoint(id).host()).collect(Collectors.toSet()),
                            others.stream().map(Report::build).toList(),
                            probes,
                            yieldObstacle));
        }
        own.stored = quarantine();
        return this;
    }

    Quarantine quarantine() {
        return state.quarantine();
    }

    /** Returns the blocked managers. */
    String blocked() {
        return quarantine().blockedManagers().stream()
                .map(OldManager::id)
                .sorted()
                .collect(Collectors.joining());
    }

    /** Returns {@code yields}, {@code releases}, or the situation in which the block continues. */
    String outcome() {
        if (quarantine().isYielding()) {
            return "yields";
        }
        return state.situation().kind() == Situation.Kind.NONE
                ? "releases"
                : state.situation().kind().label();
    }
}
