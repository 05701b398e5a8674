package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that {@link SpecArchive} finds the changes that Docker drops when the unreachable ("lost") manager m3 forces a
 * new cluster and returns with its older state. Each {@code scan} shows the archive the Swarm's objects at one point in
 * time. Objects are given by name and version.
 */
class SpecArchiveTest {
    private static final Optional<Instant> FORCE_TIME = Optional.of(Instant.ofEpochSecond(9));
    // What the agent knows at each stage. A query has the cluster ID, the lost managers, the time at which a forced
    // recovery was detected, and whether the changes that it dropped still need an operator's attention.
    private static final Query.FindDroppedChanges ALL_PRESENT =
            new Query.FindDroppedChanges(Optional.of("c"), List.of(), Optional.empty(), false);
    private static final Query.FindDroppedChanges M3_LOST =
            new Query.FindDroppedChanges(Optional.of("c"), List.of("m3"), Optional.empty(), false);
    private static final Query.FindDroppedChanges FORCED =
            new Query.FindDroppedChanges(Optional.of("c"), List.of(), FORCE_TIME, true);
    private static final Query.FindDroppedChanges DISMISSED =
            new Query.FindDroppedChanges(Optional.of("c"), List.of(), FORCE_TIME, false);

    private static final SwarmObject API_V1 = service("api", 1);
    private static final SwarmObject API_V2 = service("api", 2);
    private static final SwarmObject DB = service("db", 1);
    private static final SwarmObject WEB = service("web", 1);
    private static final SwarmObject KEY_V1 = secret("key", 1);
    private static final SwarmObject KEY_V2 = secret("key", 2);

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory());
    private SpecArchive archive = new SpecArchive(fixture.environment());
    /** The content of every object's spec. */
    private String specJson = "password";

    private record SwarmObject(DroppedChange.Kind kind, String name, int version, Optional<Integer> previousVersion) {
        SwarmObject updatedTo(int next) {
            return new SwarmObject(kind, name, next, Optional.of(version));
        }

        /** A secret that is created again always gets a new fingerprint. */
        SwarmObject redeployed() {
            return kind.isSecret() ? secret(name, 9) : this;
        }
    }

    /** The Swarm's objects at each stage. Until the recovery, a stage that is not set equals the stage before it. */
    static final class Scenario {
        private final List<SwarmObject> initial;
        private List<SwarmObject> justBeforeLoss;
        private List<SwarmObject> duringLoss;
        private List<SwarmObject> afterForce = List.of();

        private Scenario(List<SwarmObject> initial) {
            this.initial = initial;
            this.justBeforeLoss = initial;
            this.duringLoss = initial;
        }

        private Scenario justBeforeLoss(SwarmObject... objects) {
            justBeforeLoss = List.of(objects);
            return duringLoss(objects);
        }

        private Scenario duringLoss(SwarmObject... objects) {
            duringLoss = List.of(objects);
            return this;
        }

        private Scenario afterForce(SwarmObject... objects) {
            afterForce = List.of(objects);
            return this;
        }
    }

    static Stream<Arguments> scenarios() {
        return Stream.of(
                Arguments.argumentSet(
                        "drops nothing without changes", initially(API_V1, DB).afterForce(API_V1, DB), ""),
                Arguments.argumentSet(
                        "lists changes in redeploy order",
                        initially(API_V1, DB).duringLoss(API_V2, WEB, KEY_V1).afterForce(API_V1, DB),
                        "db removed; key created; api changed; web created"),
                Arguments.argumentSet(
                        "ignores changes made by the lost manager",
                        initially(API_V1, DB).afterForce(API_V2, WEB),
                        ""),
                Arguments.argumentSet(
                        "ignores a change made on both sides",
                        initially(API_V1).duringLoss(API_V2).afterForce(API_V2),
                        ""),
                Arguments.argumentSet(
                        "reports a conflicting change",
                        initially(API_V1).duringLoss(API_V2).afterForce(service("api", 3)),
                        "api changed"),
                Arguments.argumentSet(
                        "reports a change from just before the loss",
                        initially(API_V1).justBeforeLoss(API_V2).afterForce(API_V1),
                        "api changed"),
                Arguments.argumentSet(
                        "ignores a change that still reached the lost manager",
                        initially(API_V1).justBeforeLoss(API_V2).afterForce(API_V2),
                        ""),
                Arguments.argumentSet(
                        "ignores a change that reached the lost manager and was then updated there",
                        initially(API_V1).justBeforeLoss(API_V2).afterForce(API_V2.updatedTo(3)),
                        ""),
                Arguments.argumentSet(
                        "reports a dropped rollback of a change from just before the loss, even after a pin",
                        initially(API_V1)
                                .justBeforeLoss(API_V1.updatedTo(2))
                                .duringLoss(API_V1.updatedTo(1))
                                .afterForce(API_V1.updatedTo(2)),
                        "api changed"),
                Arguments.argumentSet(
                        "reports a dropped rollback to a version that no scan has seen",
                        initially(service("api", 0))
                                .justBeforeLoss(API_V1.updatedTo(2))
                                .duringLoss(API_V2.updatedTo(1))
                                .afterForce(API_V1.updatedTo(2)),
                        "api changed"),
                Arguments.argumentSet(
                        "reports a change that the lost manager had missed before its own update",
                        initially(API_V1).justBeforeLoss(API_V2).afterForce(API_V1.updatedTo(3)),
                        "api changed"),
                Arguments.argumentSet(
                        "reports a dropped rollback",
                        initially(API_V1.updatedTo(2))
                                .duringLoss(API_V2.updatedTo(1))
                                .afterForce(API_V1.updatedTo(2)),
                        "api changed"),
                Arguments.argumentSet(
                        "reports a dropped rollback that was followed by a pin",
                        initially(API_V1.updatedTo(2))
                                .duringLoss(API_V1.updatedTo(1))
                                .afterForce(API_V1.updatedTo(2)),
                        "api changed"),
                Arguments.argumentSet(
                        "reports a dropped rollback of a new service that was followed by a pin",
                        initially(DB)
                                .justBeforeLoss(DB, API_V1.updatedTo(2))
                                .duringLoss(DB, API_V1.updatedTo(1))
                                .afterForce(DB, API_V1.updatedTo(2)),
                        "api created"),
                Arguments.argumentSet(
                        "ignores an update that left the spec unchanged",
                        initially(API_V1).duringLoss(API_V1.updatedTo(1)).afterForce(API_V2),
                        ""),
                Arguments.argumentSet(
                        "ignores a setting that was changed and then changed back",
                        initially(settings(1))
                                .justBeforeLoss(settings(2))
                                .duringLoss(settings(1))
                                .afterForce(settings(1)),
                        ""),
                Arguments.argumentSet(
                        "reports a replaced secret",
                        initially(API_V1, KEY_V1).duringLoss(API_V1, KEY_V2).afterForce(API_V1, KEY_V1),
                        "key changed"),
                Arguments.argumentSet(
                        "reports a secret that was replaced twice",
                        initially(KEY_V1)
                                .justBeforeLoss(KEY_V2)
                                .duringLoss(secret("key", 3))
                                .afterForce(KEY_V1),
                        "key changed"),
                Arguments.argumentSet(
                        "reports a secret whose second replacement alone was dropped",
                        initially(KEY_V1)
                                .justBeforeLoss(KEY_V2)
                                .duringLoss(secret("key", 3))
                                .afterForce(KEY_V2),
                        "key changed"),
                Arguments.argumentSet(
                        "reports a secret that was removed and then recreated",
                        initially(API_V1, KEY_V1)
                                .justBeforeLoss(API_V1)
                                .duringLoss(API_V1, KEY_V2)
                                .afterForce(API_V1, KEY_V1),
                        "key changed"),
                Arguments.argumentSet(
                        "ignores a service that was created and then removed",
                        initially(API_V1)
                                .justBeforeLoss(API_V1, DB)
                                .duringLoss(API_V1)
                                .afterForce(API_V1),
                        ""));
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void reportsDroppedChangesAcrossRestartsUntilRedeployed(Scenario scenario, String expected) throws IOException {
        scan(ALL_PRESENT, scenario.initial);
        scan(ALL_PRESENT, scenario.justBeforeLoss);
        assertThat(fileExists()).isFalse();

        // While m3 is lost, the archive must survive restarts, and its changes must not expire.
        scan(M3_LOST, scenario.justBeforeLoss);
        restartAgent();
        fixture.clock.advance(Duration.ofDays(1));
        scan(M3_LOST, scenario.duringLoss);
        // The lost manager is back with its state, but the agent has not detected the forced recovery yet.
        scan(M3_LOST, scenario.afterForce, "m3");

        // Once the recovery is detected, the dropped changes are reported, even after another restart.
        restartAgent();
        assertThat(scan(FORCED, scenario.afterForce, "m3")).isEqualTo(expected);
        restartAgent();
        assertThat(scan(FORCED, scenario.afterForce, "m3")).isEqualTo(expected);

        // The operator restores the objects as they were before the recovery.
        List<SwarmObject> redeployed =
                scenario.duringLoss.stream().map(SwarmObject::redeployed).toList();
        assertThat(scan(FORCED, redeployed, "m3")).isEmpty();
        assertThat(fileExists()).isFalse();
    }

    @Test
    void deletesFileWhenManagerReturnsWithoutForce() throws IOException {
        scan(M3_LOST, List.of(API_V1));
        assertThat(fileExists()).isTrue();
        assertThat(scan(ALL_PRESENT, List.of(API_V1), "m3")).isEmpty();
        assertThat(fileExists()).isFalse();
    }

    @Test
    void listsChangeBeyondSizeLimitWithoutSpecUntilDismissed() throws IOException {
        // The archive holds about a million characters, so only the first of these specs fits.
        specJson = "x".repeat(600_000);
        List<SwarmObject> afterForce = List.of(API_V1, DB, WEB);
        // The archive's first scan happens during the loss, so it records every object as changed.
        scan(M3_LOST, List.of(API_V2, service("db", 2), WEB));
        assertThat(scan(FORCED, afterForce)).isEqualTo("api changed; db changed");
        assertThat(archive.findSpec("service api")).contains(new Secret(specJson));
        assertThat(archive.findSpec("service db")).isEmpty();
        assertThat(scan(DISMISSED, afterForce)).isEmpty();
        assertThat(fileExists()).isFalse();
    }

    /** Runs the query on a Swarm with the given objects, and returns the dropped changes as text. */
    @SuppressWarnings("unchecked")
    private String scan(Query.FindDroppedChanges query, List<SwarmObject> objects, String... healthyNodeIds) {
        fixture.stubs.put("readSpecs", arguments -> {
            objects.stream().map(this::toSpec).forEach((Consumer<Spec>) arguments[0]);
            return new ApiReply.Ok<>(Set.of(healthyNodeIds));
        });
        return archive.scanAndUpdate(query, fixture.reconciler.world())
                .map(changes -> changes.stream()
                        .map(change -> change.name() + " " + change.type().label())
                        .collect(Collectors.joining("; ")))
                .describe();
    }

    private Spec toSpec(SwarmObject object) {
        return new Spec(
                object.kind(),
                object.name(),
                "v" + object.version(),
                object.previousVersion().map(version -> "v" + version),
                Optional.of(new Secret(specJson)));
    }

    private void restartAgent() {
        archive = new SpecArchive(fixture.environment());
    }

    private boolean fileExists() throws IOException {
        return fixture.stateDirectory.read(SpecArchive.FILE).isPresent();
    }

    private static Scenario initially(SwarmObject... objects) {
        return new Scenario(List.of(objects));
    }

    private static SwarmObject service(String name, int version) {
        return new SwarmObject(DroppedChange.Kind.SERVICE, name, version, Optional.empty());
    }

    private static SwarmObject settings(int version) {
        return new SwarmObject(DroppedChange.Kind.SWARM, "settings", version, Optional.empty());
    }

    private static SwarmObject secret(String name, int version) {
        return new SwarmObject(DroppedChange.Kind.SECRET, name, version, Optional.empty());
    }
}
