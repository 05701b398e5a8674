package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.shop.Store.POSTGRES;
import static dev.holdfast.lab.shop.Store.REDIS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.chaos.ChaosCluster.Change;
import dev.holdfast.lab.chaos.ChaosCluster.Disturbance;
import dev.holdfast.lab.chaos.ContainerEvents.Container;
import dev.holdfast.lab.chaos.Evidence.DuplicateAddress;
import dev.holdfast.lab.chaos.Evidence.LeakedPort;
import dev.holdfast.lab.chaos.Evidence.LostForwardingEntry;
import dev.holdfast.lab.chaos.Evidence.QuarantineEnd;
import dev.holdfast.lab.chaos.Evidence.Symptom;
import dev.holdfast.lab.chaos.Violation.DiscardedChange;
import dev.holdfast.lab.chaos.Violation.LostWrites;
import dev.holdfast.lab.chaos.Violation.OpenAlert;
import dev.holdfast.lab.chaos.Violation.Other;
import dev.holdfast.lab.chaos.Violation.Overlap;
import dev.holdfast.lab.chaos.Violation.Route;
import dev.holdfast.lab.chaos.Violation.SecondServer;
import dev.holdfast.lab.chaos.Violation.StartWithoutData;
import dev.holdfast.lab.chaos.Violation.TaskCount;
import dev.holdfast.lab.chaos.Violation.Unreachable;
import dev.holdfast.lab.chaos.Violation.Unreadable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Times are in seconds. Every overlap is on h4 at 100 s, which is also when the standalone container starts. */
class VerdictTest {
    private static final String FAILED = "failed";
    private static final String PAUSE_H4 = "\"action\":\"pause\",\"call\":{\"nodeIds\":[\"node4\"]}";
    private static final String PIN = "\"action\":\"pin\",\"result\":\"success\",\"call\":{\"service\":\"shop_redis\"}";
    private static final String UNPIN = PIN.replace("pin", "unpin");
    private static final String RESTART = "\"action\":\"restart-docker\"";

    static Stream<Arguments> overlaps() {
        String known = "overlap";
        String activation = "\"action\":\"activate\",\"subject\":\"node4\"";
        String requeue = "\"action\":\"requeue\",\"subject\":\"id1\"";
        String longRestart = RESTART + ",\"begun\":\"" + at(5) + "\"";
        return Stream.of(
                row("no cause at all", overlap(), known),
                row("a second Redis server", overlap().with(new SecondServer(REDIS, "h4")), known),
                row("two services", overlap().overlap("shop_collector"), known),
                row("a pause long before", overlap().operation(39, "h1", PAUSE_H4), known),
                row("a pause afterward", overlap().operation(101, "h1", PAUSE_H4), known),
                row("a canceled pause", overlap().operation(96, "h1", PAUSE_H4 + ",\"result\":\"canceled\""), known),
                row("a restart of another host", overlap().operation(96, "h1", RESTART), known),
                row("a return long before", overlap().step(10, "cut h4").step(39, "mend h4"), known),
                row("another host is away", overlap().step(90, "cut h1"), known),
                row("a departure afterward", overlap().step(101, "cut h4"), known),
                row(
                        "a pause on the other side",
                        overlap().step(10, "partition h1").operation(80, "h1", PAUSE_H4),
                        known),
                row(
                        "a pause on the same side",
                        overlap().step(10, "partition h1").operation(80, "h2", PAUSE_H4),
                        FAILED),
                row(
                        "a pause before a partition",
                        overlap().operation(80, "h1", PAUSE_H4).step(90, "partition h1"),
                        FAILED),
                row("a pause just before", overlap().operation(41, "h1", PAUSE_H4), FAILED),
                row("an activation", overlap().operation(99, "h2", activation), FAILED),
                row("a requeue", overlap().operation(99, "h2", requeue), FAILED),
                row("a forced recovery", overlap().operation(80, "h1", "\"action\":\"force\""), FAILED),
                row("a long restart", overlap().operation(45, "h4", longRestart), FAILED),
                row("a return just before", overlap().step(10, "cut h4").step(41, "mend h4"), FAILED),
                row("a host that is still away", overlap().step(10, "partition h1 h4"), FAILED),
                row("writes lost by Redis", overlap().with(new LostWrites(REDIS, 9)), FAILED),
                row("a second Redis elsewhere", overlap().with(new SecondServer(REDIS, "h2")), FAILED),
                row("a second PostgreSQL server", overlap().with(new SecondServer(POSTGRES, "h4")), FAILED),
                row("unreadable writes", overlap().with(new Unreadable(REDIS)), FAILED),
                row("an unrelated violation", overlap().with(new Other("h2 is ready, pause")), FAILED));
    }

    static Stream<Arguments> deploysAgainstPins() {
        String known = "deploy-before-pin";
        return Stream.of(
                row("a deploy in an outage", lostPin().step(10, "off h4"), known),
                row("a deploy on the minority", lostPin().step(10, "partition h2"), known),
                row("an overlap besides", lostPin().step(10, "partition h2").overlap("x"), "overlap, " + known),
                row(
                        "an unpin on the other side",
                        lostPin().step(10, "partition h2").operation(50, "h1", UNPIN),
                        known),
                row("a pin from a recovery", forcedAndDeployed("\"pins\":[{\"service\":\"shop_redis\"}]"), known),
                row("a recovery without a pin", forcedAndDeployed("\"emptiedServices\":[\"shop_redis\"]"), FAILED),
                row("a pin that was removed", lostPin().step(10, "off h4").operation(50, "h1", UNPIN), FAILED),
                row("no outage", lostPin(), FAILED),
                row("a start long after the restoration", pinnedAndDeployed(70).operation(71, "h2", PIN), FAILED),
                row("a late restoration", pinnedAndDeployed(95).operation(120, "h2", PIN), FAILED),
                row(
                        "a restoration on the other side",
                        pinnedAndDeployed(95).step(12, "partition h2").operation(101, "h1", PIN),
                        FAILED),
                row("a deploy before the outage", lostPin().step(97, "off h4"), FAILED),
                row("a lost write", lostPin().step(10, "off h4").with(new LostWrites(REDIS, 1)), FAILED),
                row("no deploy", emptyRedis().operation(15, "h2", PIN).operation(101, "h2", PIN), FAILED),
                row("no pin before", emptyRedis().step(95, "deploy").operation(101, "h2", PIN), FAILED),
                row("no pin afterward", pinnedAndDeployed(95), FAILED),
                row("a deploy long before", pinnedAndDeployed(30).operation(101, "h2", PIN), FAILED));
    }

    static Stream<Arguments> discardedChanges() {
        String known = "change-after-comparison";
        return Stream.of(
                row("just after the quarantine", discarded(104, "h2").quarantineEnd(100, "h1"), known),
                row("after the last report", discarded(98, "h2").quarantineEnd(100, "h1"), known),
                row("during the partition", discarded(60, "h2").quarantineEnd(100, "h1"), FAILED),
                row("just before the partition ends", discarded(93, "h2").quarantineEnd(100, "h1"), FAILED),
                row("long after the quarantine", discarded(115, "h2").quarantineEnd(100, "h1"), FAILED),
                row("on the forced side", discarded(104, "h1").quarantineEnd(100, "h1"), FAILED),
                row(
                        "a quarantine that ends in the partition",
                        discarded(84, "h2").quarantineEnd(80, "h1"),
                        FAILED),
                row("no quarantine", discarded(104, "h2"), FAILED));
    }

    static Stream<Arguments> networkFaults() {
        return Stream.of(
                row("a lost entry", lostEntry("h2", "catalog"), "lost-forwarding-entry"),
                row("an entry on another host", lostEntry("h1", "catalog"), FAILED),
                row("an entry for another service", lostEntry("h2", "redis"), FAILED),
                row(
                        "a lost entry and a lost write",
                        lostEntry("h2", "catalog").with(new LostWrites(POSTGRES, 1)),
                        FAILED),
                row(
                        "two different faults",
                        overlap().with(catalogAt("h2")).symptom(new LostForwardingEntry("h2", "catalog")),
                        "overlap, lost-forwarding-entry"),
                row("a duplicate address", duplicate("catalog"), "duplicate-overlay-address"),
                row(
                        "its open alert",
                        duplicate("catalog").with(new OpenAlert("duplicate-overlay-address/standalone")),
                        "duplicate-overlay-address"),
                row("another open alert", duplicate("catalog").with(new OpenAlert("node-down/h2")), FAILED),
                row("another service's address", duplicate("collector"), FAILED),
                row("an unreported duplicate", duplicate("catalog").withoutAlerts(), FAILED),
                row(
                        "a start by Holdfast",
                        duplicate("catalog").operation(99, "h3", "\"action\":\"start-container\""),
                        FAILED),
                row("a leaked port", leakedPort().step(10, "off h2"), "leaked-port"),
                row("a leak without a crash", leakedPort().step(10, "off h1").step(11, "cut h2"), FAILED),
                row("an unreported leak", leakedPort().step(10, "off h2").withoutAlerts(), FAILED),
                row("a leak and another host", leakedPort().step(10, "off h2").with(catalogAt("h1")), FAILED),
                row(
                        "a leak on the MASTER",
                        leakedPort()
                                .step(10, "off h2")
                                .with(new Unreachable("catalog", Route.VIP, "h2", List.of("h2"))),
                        FAILED));
    }

    @ParameterizedTest
    @MethodSource({"overlaps", "deploysAgainstPins", "discardedChanges", "networkFaults"})
    void excusesOnlyWhatKnownFaultsExplain(Case episode, String expected) {
        Verdict verdict = episode.judge();

        if (expected.equals(FAILED)) {
            assertThat(verdict.kind()).isEqualTo(Verdict.Kind.FAILED);
        } else {
            Verdict.Kind kind = expected.matches(".*(deploy-before-pin|change-after-comparison)")
                    ? Verdict.Kind.DOCUMENTED_RACE
                    : Verdict.Kind.KNOWN_DOCKER_FAULT;
            assertThat(verdict).isEqualTo(new Verdict(kind, expected));
        }
    }

    @Test
    void passesWithoutViolationsWhateverTheSymptoms() {
        assertThat(new Case().symptom(new LostForwardingEntry("h2", "catalog")).judge())
                .isEqualTo(new Verdict(Verdict.Kind.PASSED, ""));
    }

    private static Arguments row(String name, Case episode, String expected) {
        return Arguments.argumentSet(name, episode, expected);
    }

    private static Case overlap() {
        return new Case().overlap("shop_redis");
    }

    private static Case emptyRedis() {
        return new Case().step(10, "off h4").with(new StartWithoutData(REDIS, "h2", at(100)));
    }

    private static Case pinnedAndDeployed(int second) {
        return emptyRedis().operation(15, "h2", PIN).step(second, "deploy");
    }

    private static Case forcedAndDeployed(String call) {
        return emptyRedis()
                .operation(15, "h2", "\"action\":\"force\",\"result\":\"success\",\"call\":{" + call + "}")
                .step(95, "deploy")
                .operation(101, "h2", PIN);
    }

    /** A deploy removes the pin of Redis, which starts on h2 before the pin is back. */
    private static Case lostPin() {
        return new Case()
                .operation(15, "h2", PIN)
                .step(95, "deploy")
                .with(new StartWithoutData(REDIS, "h2", at(100)))
                .operation(101, "h2", PIN);
    }

    private static Case discarded(int second, String host) {
        return new Case()
                .step(10, "partition h1")
                .step(95, "reunite")
                .with(new DiscardedChange(new Change("r1", host, at(second))));
    }

    private static Case lostEntry(String host, String service) {
        return new Case().with(catalogAt("h2")).symptom(new LostForwardingEntry(host, service));
    }

    private static Case duplicate(String service) {
        return new Case()
                .with(catalogAt("h2"))
                .symptom(new DuplicateAddress(service, at(100)))
                .alert("duplicate-overlay-address/standalone");
    }

    private static Case leakedPort() {
        return new Case()
                .with(catalogAt("h2"))
                .with(new TaskCount("shop_web", 3, 4))
                .symptom(new LeakedPort("h2", "web"))
                .alert("service-degraded/shop_web");
    }

    private static Violation catalogAt(String host) {
        return new Unreachable("catalog", Route.HOST_ADDRESS, host, List.of(host));
    }

    private static Instant at(int second) {
        return Instant.ofEpochSecond(second);
    }

    /** Builds the violations and the evidence of an episode. */
    static final class Case {
        private final List<Violation> violations = new ArrayList<>();
        private final List<Disturbance> disturbances = new ArrayList<>();
        private final Map<String, List<JournalEntry>> operations = new HashMap<>();
        private final List<QuarantineEnd> quarantineEnds = new ArrayList<>();
        private final Set<String> alerts = new HashSet<>();
        private final Set<Symptom> symptoms = new HashSet<>();

        Case with(Violation violation) {
            violations.add(violation);
            return this;
        }

        Case overlap(String service) {
            Container earlier = new Container("0123456789abcdef", service, "id1", "node4");
            return with(
                    new Overlap("h4", at(100), earlier, new Container("fedcba9876543210", service, "id1", "node4")));
        }

        Case step(int second, String step) {
            disturbances.add(new Disturbance(at(second), Step.parse(step).getFirst()));
            disturbances.sort(Comparator.comparing(Disturbance::at));
            return this;
        }

        Case operation(int second, String host, String fields) {
            operations
                    .computeIfAbsent(host, _ -> new ArrayList<>())
                    .addAll(JournalEntry.parse("{\"at\":\"" + at(second) + "\"," + fields + "}"));
            return this;
        }

        Case quarantineEnd(int second, String host) {
            quarantineEnds.add(new QuarantineEnd(host, at(second)));
            return this;
        }

        Case alert(String key) {
            alerts.add(key);
            return this;
        }

        Case withoutAlerts() {
            alerts.clear();
            return this;
        }

        Case symptom(Symptom symptom) {
            symptoms.add(symptom);
            return this;
        }

        Verdict judge() {
            return Verdict.of(
                    violations,
                    () -> new Evidence(disturbances, operations, quarantineEnds, alerts::contains, symptoms));
        }
    }
}
