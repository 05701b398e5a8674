package dev.holdfast.lab.chaos;

import dev.holdfast.lab.chaos.Evidence.DuplicateAddress;
import dev.holdfast.lab.chaos.Evidence.LeakedPort;
import dev.holdfast.lab.chaos.Evidence.LostForwardingEntry;
import dev.holdfast.lab.chaos.Step.Verb;
import dev.holdfast.lab.chaos.Violation.LostWrites;
import dev.holdfast.lab.chaos.Violation.OpenAlert;
import dev.holdfast.lab.chaos.Violation.Overlap;
import dev.holdfast.lab.chaos.Violation.Route;
import dev.holdfast.lab.chaos.Violation.SecondServer;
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
 * The faults of Docker that the chaos test recognizes. Each one needs a recipe that reproduces it without Holdfast, or
 * an upstream issue, which docs/contributing/testing.md lists.
 */
enum KnownFault {
    /** When a service is updated twice in quick succession, Swarm does not wait for both earlier tasks to stop. */
    TWO_QUICK_DEPLOYS,
    /** During the rolling update of a global service, Swarm can start a node's new task beside the old one. */
    GLOBAL_SERVICE_UPDATE,
    /** After a gap in the gossip, a host fails to restore its forwarding entry for a task (moby/moby#53663). */
    LOST_FORWARDING_ENTRY,
    /** After a timed-out attachment, Docker gives a standalone container an overlay address that is in use. */
    DUPLICATE_OVERLAY_ADDRESS,
    /** A host port stays allocated if Docker dies while it is starting a container (moby/libnetwork#1790). */
    LEAKED_PORT;

    /** Two deploys only explain an overlap if both began at most this long before it. */
    private static final Duration QUICK = Duration.ofSeconds(60);

    /** Holdfast is a suspect if it acted this long before the event that triggered a fault, or at any time after it. */
    private static final Duration JUST_BEFORE = Duration.ofSeconds(30);

    /** The steps after which a host has old tasks, from which Holdfast is supposed to keep the new ones apart. */
    private static final Set<Verb> RETURNS = Set.of(Verb.MEND, Verb.PLUG, Verb.RESUME);

    private static final Set<Verb> CRASHES = Set.of(Verb.OFF, Verb.KILL_DOCKER);

    /** The actions that change the node of the agent that performs them, without naming it in the journal. */
    private static final Set<String> LOCAL_ACTIONS =
            Set.of("restart-docker", "leave", "join", "start-container", "stop-container", "attach");

    private static final String DUPLICATE_ALERT = "duplicate-overlay-address/" + ChaosCluster.STANDALONE;

    /** Returns the fault that explains every one of the violations by itself, if there is one. */
    static Optional<KnownFault> explaining(List<Violation> violations, Evidence evidence) {
        return Stream.of(values())
                .filter(fault -> !violations.isEmpty()
                        && violations.stream().allMatch(violation -> fault.explains(violation, violations, evidence)))
                .findFirst();
    }

    private boolean explains(Violation violation, List<Violation> all, Evidence evidence) {
        return switch (this) {
            case TWO_QUICK_DEPLOYS ->
                violation instanceof Overlap overlap
                        ? followsTwoDeploys(overlap, evidence)
                        : resultsFromOverlap(violation, all);
            case GLOBAL_SERVICE_UPDATE -> violation instanceof Overlap overlap && isGlobalUpdate(overlap, evidence);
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

    private static boolean followsTwoDeploys(Overlap overlap, Evidence evidence) {
        List<Instant> deploys = evidence.deploysBefore(overlap.at());
        return deploys.size() >= 2
                && deploys.get(1).plus(QUICK).isAfter(overlap.at())
                && isDockersOwn(overlap, deploys.get(1), evidence);
    }

    private static boolean isGlobalUpdate(Overlap overlap, Evidence evidence) {
        List<Instant> deploys = evidence.deploysBefore(overlap.at());
        return overlap.service().equals(ChaosCluster.GLOBAL_SERVICE)
                && !deploys.isEmpty()
                && isDockersOwn(overlap, deploys.getFirst(), evidence);
    }

    /** Returns whether an update caused the overlap, and Holdfast had no part in it but reported it. */
    private static boolean isDockersOwn(Overlap overlap, Instant deploy, Evidence evidence) {
        Instant from = deploy.minus(JUST_BEFORE);
        boolean changedByHoldfast = evidence.operations().entrySet().stream()
                .anyMatch(journal -> journal.getValue().stream()
                        .filter(operation -> operation.ranBetween(from, overlap.at()))
                        .anyMatch(operation -> affects(operation, journal.getKey(), overlap)));
        return !overlap.earlier().release().equals(overlap.later().release())
                && !changedByHoldfast
                && !evidence.wasDisturbed(overlap.host(), RETURNS, from, overlap.at())
                && overlap.alertKeys().stream().anyMatch(evidence.alerted());
    }

    private static boolean affects(JournalEntry operation, String agentHost, Overlap overlap) {
        return operation.action().equals("force")
                || (agentHost.equals(overlap.host()) && LOCAL_ACTIONS.contains(operation.action()))
                || Stream.of(overlap.later().nodeId(), overlap.later().serviceId(), overlap.service())
                        .anyMatch(operation.arguments()::contains);
    }

    /** Only Redis runs without the lock, so nothing excuses harm to PostgreSQL. */
    private static boolean resultsFromOverlap(Violation violation, List<Violation> all) {
        List<String> hosts = switch (violation) {
            case SecondServer second when second.store() == Store.REDIS -> List.of(second.host());
            case LostWrites lost when lost.store() == Store.REDIS -> lost.hosts();
            default -> List.of();
        };
        // If Redis has run on several hosts, it may have lost the writes by moving away from its volume.
        return all.stream()
                .anyMatch(other -> other instanceof Overlap overlap
                        && overlap.service().equals(ChaosCluster.nameOf(Store.REDIS))
                        && hosts.equals(List.of(overlap.host())));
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
