package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.shop.Store.POSTGRES;
import static dev.holdfast.lab.shop.Store.REDIS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.chaos.ChaosCluster.Disturbance;
import dev.holdfast.lab.chaos.ContainerEvents.Container;
import dev.holdfast.lab.chaos.Evidence.DuplicateAddress;
import dev.holdfast.lab.chaos.Evidence.LeakedPort;
import dev.holdfast.lab.chaos.Evidence.LostForwardingEntry;
import dev.holdfast.lab.chaos.Evidence.Symptom;
import dev.holdfast.lab.chaos.Violation.LostWrites;
import dev.holdfast.lab.chaos.Violation.OpenAlert;
import dev.holdfast.lab.chaos.Violation.Other;
import dev.holdfast.lab.chaos.Violation.Overlap;
import dev.holdfast.lab.chaos.Violation.Route;
import dev.holdfast.lab.chaos.Violation.SecondServer;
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
    private static final String RESTART = "\"action\":\"restart-docker\"";

    static Stream<Arguments> overlaps() {
        String known = "two-quick-deploys";
        return Stream.of(
                row("two deploys", twoDeploys(), known),
                row("a second Redis server", twoDeploys().with(new SecondServer(REDIS, "h4")), known),
                row("writes lost by Redis", twoDeploys().with(new LostWrites(REDIS, 9, List.of("h4"))), known),
                row("two services", twoDeploys().overlap("shop_collector", "r2").alert(key("collector")), known),
                row("a pause long before", twoDeploys().operation(50, "h1", PAUSE_H4), known),
                row("a pause afterward", twoDeploys().operation(101, "h1", PAUSE_H4), known),
                row("a canceled pause", twoDeploys().operation(96, "h1", PAUSE_H4 + ",\"result\":\"canceled\""), known),
                row("a restart of another host", twoDeploys().operation(96, "h1", RESTART), known),
                row("a pause just before", twoDeploys().operation(70, "h1", PAUSE_H4), FAILED),
                row(
                        "an activation",
                        twoDeploys().operation(99, "h2", "\"action\":\"activate\",\"subject\":\"node4\""),
                        FAILED),
                row(
                        "a requeue",
                        twoDeploys().operation(99, "h2", "\"action\":\"requeue\",\"subject\":\"id1\""),
                        FAILED),
                row("a forced recovery", twoDeploys().operation(80, "h1", "\"action\":\"force\""), FAILED),
                row(
                        "a long restart",
                        twoDeploys().operation(80, "h4", RESTART + ",\"begun\":\"" + at(5) + "\""),
                        FAILED),
                row("a host that returned without a hold", twoDeploys().step(98, "mend h4"), FAILED),
                row("no alert", twoDeploys().withoutAlerts(), FAILED),
                row(
                        "an alert about another container",
                        twoDeploys().withoutAlerts().alert("volume-shared/shop_redis/x"),
                        FAILED),
                row("one deploy", redisOverlap().step(95, "deploy"), FAILED),
                row("two slow deploys", redisOverlap().step(30, "deploy").step(95, "deploy"), FAILED),
                row("a deploy afterward", redisOverlap().step(95, "deploy").step(105, "deploy"), FAILED),
                row("Redis on two hosts", twoDeploys().with(new LostWrites(REDIS, 9, List.of("h2", "h4"))), FAILED),
                row("a second Redis elsewhere", twoDeploys().with(new SecondServer(REDIS, "h2")), FAILED),
                row("a second PostgreSQL server", twoDeploys().with(new SecondServer(POSTGRES, "h4")), FAILED),
                row("writes lost by PostgreSQL", twoDeploys().with(new LostWrites(POSTGRES, 1, List.of("h4"))), FAILED),
                row("unreadable writes", twoDeploys().with(new Unreadable(REDIS)), FAILED),
                row("an unrelated violation", twoDeploys().with(new Other("h2 is ready, pause")), FAILED),
                row("lost writes alone", new Case().with(new LostWrites(REDIS, 9, List.of("h4"))), FAILED),
                row("a global update", globalUpdate("r1"), "global-service-update"),
                row("a task of the same release", globalUpdate("r0"), FAILED),
                row("a global update on a paused node", globalUpdate("r1").operation(90, "h1", PAUSE_H4), FAILED),
                row("a global update without an alert", globalUpdate("r1").withoutAlerts(), FAILED),
                row(
                        "a global update and lost writes",
                        globalUpdate("r1").with(new LostWrites(REDIS, 9, List.of("h4"))),
                        FAILED));
    }

    static Stream<Arguments> networkFaults() {
        return Stream.of(
                row("a lost entry", lostEntry("h2", "catalog"), "lost-forwarding-entry"),
                row("an entry on another host", lostEntry("h1", "catalog"), FAILED),
                row("an entry for another service", lostEntry("h2", "redis"), FAILED),
                row(
                        "a lost entry and a lost write",
                        lostEntry("h2", "catalog").with(new LostWrites(POSTGRES, 1, List.of("h1"))),
                        FAILED),
                row(
                        "two different faults",
                        twoDeploys().with(catalogAt("h2")).symptom(new LostForwardingEntry("h2", "catalog")),
                        FAILED),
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
    @MethodSource({"overlaps", "networkFaults"})
    void excusesOnlyWhatOneKnownFaultExplains(Case episode, String expected) {
        Verdict verdict = episode.judge();

        if (expected.equals(FAILED)) {
            assertThat(verdict.kind()).isEqualTo(Verdict.Kind.FAILED);
        } else {
            assertThat(verdict).isEqualTo(new Verdict(Verdict.Kind.KNOWN_DOCKER_FAULT, expected));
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

    private static Case redisOverlap() {
        return new Case().overlap("shop_redis", "r2").alert(key("redis"));
    }

    private static Case twoDeploys() {
        return redisOverlap().step(90, "deploy").step(95, "deploy");
    }

    private static Case globalUpdate(String release) {
        return new Case().step(95, "deploy").overlap("shop_collector", release).alert(key("collector"));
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

    private static String key(String service) {
        return "volume-shared/shop_" + service + "/0123456789ab";
    }

    private static Instant at(int second) {
        return Instant.ofEpochSecond(second);
    }

    /** Builds the violations and the evidence of an episode. */
    static final class Case {
        private final List<Violation> violations = new ArrayList<>();
        private final List<Disturbance> disturbances = new ArrayList<>();
        private final Map<String, List<JournalEntry>> operations = new HashMap<>();
        private final Set<String> alerts = new HashSet<>();
        private final Set<Symptom> symptoms = new HashSet<>();

        Case with(Violation violation) {
            violations.add(violation);
            return this;
        }

        Case overlap(String service, String newRelease) {
            Container earlier = new Container("0123456789abcdef", service, "r0", "id1", "node4");
            return with(new Overlap(
                    "h4", at(100), earlier, new Container("fedcba9876543210", service, newRelease, "id1", "node4")));
        }

        Case step(int second, String step) {
            disturbances.add(new Disturbance(at(second), Step.parse(step).getFirst()));
            disturbances.sort(Comparator.comparing(Disturbance::at));
            return this;
        }

        Case operation(int second, String host, String fields) {
            operations.put(host, JournalEntry.parse("{\"at\":\"" + at(second) + "\"," + fields + "}"));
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
            return Verdict.of(violations, () -> new Evidence(disturbances, operations, alerts::contains, symptoms));
        }
    }
}
