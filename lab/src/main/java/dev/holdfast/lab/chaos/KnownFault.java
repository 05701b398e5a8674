package dev.holdfast.lab.chaos;

import dev.holdfast.lab.chaos.ChaosCluster.Change;
import dev.holdfast.lab.chaos.Evidence.DuplicateAddress;
import dev.holdfast.lab.chaos.Evidence.LeakedPort;
import dev.holdfast.lab.chaos.Evidence.LostForwardingEntry;
import dev.holdfast.lab.chaos.Step.Verb;
import dev.holdfast.lab.chaos.Violation.DiscardedChange;
import dev.holdfast.lab.chaos.Violation.OpenAlert;
import dev.holdfast.lab.chaos.Violation.Overlap;
import dev.holdfast.lab.chaos.Violation.Route;
import dev.holdfast.lab.chaos.Violation.SecondServer;
import dev.holdfast.lab.chaos.Violation.StartWithoutData;
import dev.holdfast.lab.chaos.Violation.TaskCount;
import dev.holdfast.lab.chaos.Violation.Unreachable;
import dev.holdfast.lab.shop.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The violations that the chaos test counts separately instead of failing the episode: faults that plain Docker has
 * too, and the races that the documentation admits. docs/contributing/testing.md lists the evidence for each. None of
 * them excuses a lost write or a second PostgreSQL server.
 */
enum KnownFault {
    /** Swarm starts a task beside its predecessor, on a host that was not away and without Holdfast's involvement. */
    OVERLAP,
    /** After a gap in the gossip, a host fails to restore its forwarding entry for a task (moby/moby#53663). */
    LOST_FORWARDING_ENTRY,
    /** After a timed-out attachment, Docker gives a standalone container an overlay address that is in use. */
    DUPLICATE_OVERLAY_ADDRESS,
    /** A host port stays allocated if Docker dies while it is starting a container (moby/libnetwork#1790). */
    LEAKED_PORT,
    /** A deploy removes a temporary pin, and Swarm starts the task before Holdfast has restored the pin. */
    DEPLOY_BEFORE_PIN,
    /** The majority accepts a change just after Holdfast has found it unchanged and ended the quarantine. */
    CHANGE_AFTER_COMPARISON;

    /** An absence, a deploy or an action of Holdfast counts as a possible cause for this long. */
    private static final Duration JUST_BEFORE = Duration.ofMinutes(1);

    /** Two events only count as a race if they are at most this far apart. */
    private static final Duration RACE_WINDOW = Duration.ofSeconds(10);

    private static final Set<Verb> CRASHES = Set.of(Verb.OFF, Verb.KILL_DOCKER);

    /** The actions that change the node of the agent that performs them, without naming it in the journal. */
    private static final Set<String> LOCAL_ACTIONS =
            Set.of("restart-docker", "leave", "join", "start-container", "stop-container", "attach");

    private static final String DUPLICATE_ALERT = "duplicate-overlay-address/" + ChaosCluster.STANDALONE;

    /** Returns the fault that explains one of an episode's violations, if there is one. */
    static Optional<KnownFault> explaining(Violation violation, List<Violation> all, Evidence evidence) {
        return Stream.of(values())
                .filter(fault -> fault.explains(violation, all, evidence))
                .findFirst();
    }

    private boolean explains(Violation violation, List<Violation> all, Evidence evidence) {
        return switch (this) {
            case OVERLAP ->
                violation instanceof Overlap overlap
                        ? isDockersOwn(overlap, evidence)
                        : resultsFromOverlap(violation, all);
            case DEPLOY_BEFORE_PIN -> violation instanceof StartWithoutData start && followsDeploy(start, evidence);
            case CHANGE_AFTER_COMPARISON ->
                violation instanceof DiscardedChange discarded && followsComparison(discarded.change(), evidence);
            case LOST_FORWARDING_ENTRY ->
                violation instanceof Unreachable unreachable
                        && unreachable.hosts().stream()
                                .map(host -> new LostForwardingEntry(host, unreachable.service()))
                                .anyMatch(evidence.symptoms()::contains);
            case DUPLICATE_OVERLAY_ADDRESS ->
                evidence.symptomsOf(DuplicateAddress.class).stream()
                        .anyMatch(duplicate -> resultsFrom(duplicate, violation) && isDockersOwn(duplicate, evidence));
            case LEAKED_PORT ->
                evidence.symptomsOf(LeakedPort.class).stream()
                        .filter(leak -> evidence.wasDisturbed(leak.host(), CRASHES, Instant.MIN, Instant.MAX))
                        .anyMatch(leak -> resultsFrom(leak, violation, evidence));
        };
    }

    /** Returns whether this is a race that Holdfast has lost, rather than a fault of Docker's. */
    boolean isRace() {
        return this == DEPLOY_BEFORE_PIN || this == CHANGE_AFTER_COMPARISON;
    }

    /** The race is between the deploy and the pin's restoration, so it does not explain a pin that was never there. */
    private static boolean followsDeploy(StartWithoutData start, Evidence evidence) {
        String service = ChaosCluster.nameOf(start.store());
        return evidence.deploysBetween(start.at().minus(JUST_BEFORE), start.at()).stream()
                .filter(deploy -> evidence.wasAway(ChaosCluster.homeOf(start.store()), deploy, deploy)
                        || evidence.wasAway(start.host(), deploy, deploy))
                .filter(deploy -> evidence.wasPinned(service, start.host(), deploy))
                .flatMap(deploy -> evidence.findNextPin(service, start.host(), deploy).stream())
                .anyMatch(restored -> restored.ranBetween(
                        start.at().minus(RACE_WINDOW), start.at().plus(RACE_WINDOW)));
    }

    private static boolean followsComparison(Change change, Evidence evidence) {
        return evidence.quarantineEnds().stream()
                .filter(end -> end.at().until(change.at()).abs().compareTo(RACE_WINDOW) <= 0)
                .anyMatch(end -> Stream.of(end.at(), change.at())
                        .allMatch(at -> evidence.wereReunited(end.host(), change.host(), at)));
    }

    private static boolean isDockersOwn(Overlap overlap, Evidence evidence) {
        Instant from = overlap.at().minus(JUST_BEFORE);
        boolean changedByHoldfast = evidence.operations().entrySet().stream()
                .anyMatch(journal -> journal.getValue().stream()
                        .filter(operation -> operation.ranBetween(from, overlap.at()))
                        // An operation on the other side of a partition changes another copy of the Swarm.
                        .filter(operation -> !evidence.wereSeparated(
                                journal.getKey(), overlap.host(), operation.begun(), overlap.at()))
                        .anyMatch(operation -> affects(operation, journal.getKey(), overlap)));
        return !changedByHoldfast && !evidence.wasAway(overlap.host(), from, overlap.at());
    }

    private static boolean affects(JournalEntry operation, String agentHost, Overlap overlap) {
        return operation.action().equals("force")
                || (agentHost.equals(overlap.host()) && LOCAL_ACTIONS.contains(operation.action()))
                || Stream.of(overlap.later().nodeId(), overlap.later().serviceId(), overlap.service())
                        .anyMatch(operation.arguments()::contains);
    }

    /** Redis runs without the lock, so two of its containers are also two servers. */
    private static boolean resultsFromOverlap(Violation violation, List<Violation> all) {
        return violation instanceof SecondServer second
                && second.store() == Store.REDIS
                && all.stream()
                        .anyMatch(other -> other instanceof Overlap overlap
                                && overlap.service().equals(ChaosCluster.nameOf(Store.REDIS))
                                && overlap.host().equals(second.host()));
    }

    /** Holdfast has a workaround for this fault, so it is to blame if it started the container itself. */
    private static boolean isDockersOwn(DuplicateAddress duplicate, Evidence evidence) {
        Instant start = duplicate.startedAt();
        return evidence.alerted().test(DUPLICATE_ALERT)
                && evidence.operations().getOrDefault(ChaosCluster.STANDALONE_HOST, List.of()).stream()
                        .filter(operation -> operation.ranBetween(start.minus(JUST_BEFORE), start))
                        .map(JournalEntry::action)
                        .noneMatch(action -> LOCAL_ACTIONS.contains(action) || action.equals("clear-attachment"));
    }

    private static boolean resultsFrom(DuplicateAddress duplicate, Violation violation) {
        return switch (violation) {
            case Unreachable unreachable ->
                unreachable.route() == Route.STANDALONE_CONTAINER
                        || unreachable.service().equals(duplicate.service())
                        || duplicate.service().equals(ChaosCluster.PROXY);
            case OpenAlert alert -> alert.key().equals(DUPLICATE_ALERT);
            default -> false;
        };
    }

    /** A leaked port does not excuse an outage at the VIP, which Holdfast should have moved to another host. */
    private static boolean resultsFrom(LeakedPort leak, Violation violation, Evidence evidence) {
        if (leak.container().equals(ChaosCluster.STANDALONE)) {
            return violation instanceof Unreachable unreachable && unreachable.route() == Route.STANDALONE_CONTAINER;
        }
        return switch (violation) {
            case Unreachable unreachable ->
                unreachable.route() == Route.HOST_ADDRESS && unreachable.entry().equals(leak.host());
            case TaskCount count ->
                count.service().equals(ChaosCluster.PREFIX + leak.container())
                        && count.running() == count.expected() - 1
                        && evidence.alerted().test("service-degraded/" + count.service());
            default -> false;
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
