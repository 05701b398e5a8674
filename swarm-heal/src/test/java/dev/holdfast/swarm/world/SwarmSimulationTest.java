package dev.holdfast.swarm.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.world.Harm.Kind;
import dev.holdfast.swarm.world.HealerOnHost.Setup;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The real loop with all its rules, in simulated clusters of 2 to 9 hosts, on a virtual clock. {@link Fault.Kind} and {@link Scenario.Trait}
 * say what goes wrong there, and {@link Kind} what must never come of it.
 */
class SwarmSimulationTest {
    private static final int USUAL = 50;
    private static final long FIRST = Long.getLong("holdfast.simulation.seed", 1);
    private static final int SCHEDULES = Integer.getInteger("holdfast.simulation.schedules", USUAL);
    private static final Setup GUARDED = Setup.COMPLETE;

    /** Small worlds in which a healer once did harm. */
    enum Found {
        /** The gateway answers on another network than the one that failed. */
        SWARM_NETWORK_OF_MASTER_FAILS("""
                world seed=1 managers=3 workers=0 networks=2 swarm=1 gateway=2 witness=0 channel=0
                address network=2 first=1
                CARD at=30 lasts=99999 host=1 network=1
                """),
        /** Both survivors have a virtual address. */
        TWO_MASTERS("""
                world seed=1 managers=4 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0
                address network=1 first=1
                address network=1 first=2
                POWER at=30 lasts=99999 host=3
                POWER at=30 lasts=99999 host=4
                """),
        /** The same, and they tell each other what they see. */
        TWO_MASTERS_THAT_TALK("""
                world seed=1 managers=5 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                address network=1 first=2
                POWER at=30 lasts=99999 host=3
                POWER at=30 lasts=99999 host=4
                POWER at=30 lasts=99999 host=5
                """),
        /** Another host heals while the MASTER stands still, and its clock with it. */
        MASTER_WAKES_UP("""
                world seed=1 managers=4 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0
                address network=1 first=1
                POWER at=30 lasts=99999 host=3
                POWER at=30 lasts=99999 host=4
                SUSPEND at=80 lasts=100 host=1
                """),
        /** The other manager returns while the last notes before the force are being written. */
        SLOW_DISK("""
                world seed=1 managers=2 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0
                address network=1 first=1
                SLOW_DISK at=0 lasts=99999 host=1
                POWER at=30 lasts=75 host=2
                """),
        /** A MASTER hears again just while the other one forces. */
        DEAF_UNTIL_THE_FORCE("""
                world seed=3 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0
                address network=1 first=1
                address network=1 first=2
                CARD at=36 lasts=99999 host=2 network=1
                SLOW_ENGINE at=296 lasts=99999 host=3
                DEAF at=555 lasts=105 host=1 network=1
                """),
        /** A service is at home again, on a manager that stays outside of raft. */
        PIN_IN_LIMBO("""
                world seed=1 managers=2 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0
                address network=1 first=1
                service VOLUME hosts=2
                with LIMBO
                with NO_REJOIN
                POWER at=20 lasts=120 host=2
                """),
        /** The port of a manager's old entry answers, because the same host has joined again. */
        OLD_ENTRY_ANSWERS("""
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=2
                REJOINED at=20 lasts=99999 host=2
                REJOINED at=21 lasts=99999 host=1
                POWER at=30 lasts=99999 host=3
                """),
        /** A task moves while the later MASTER has no power. */
        TASK_MOVED_UNSEEN("""
                world seed=30066 managers=4 workers=1 networks=1 swarm=1 gateway=1 witness=0 channel=0
                address network=1 first=2
                address network=1 first=5
                service STATELESS hosts=3
                SLOW_DISK at=0 lasts=99999 host=4
                SUSPEND at=20 lasts=68 host=5
                POWER at=40 lasts=86 host=3
                POWER at=64 lasts=99999 host=4
                SPLIT at=89 lasts=99999 hosts=2 network=1
                """);

        private final String world;

        Found(String world) {
            this.world = world;
        }
    }

    @Test
    void noWorldComesToHarm() {
        Worlds worlds = playAll(SCHEDULES);
        if (FIRST == 1 && SCHEDULES >= USUAL) {
            Set<Action> made = EnumSet.copyOf(worlds.calls.keySet());
            // Chance seldom brings the steps of a rejoin.
            Scenario rare = Scenario.parse("""
                    world managers=3
                    service ON_FAILURE hosts=1
                    service STATELESS hosts=3
                    with LIMBO
                    with STANDALONE
                    REJOINED at=10 lasts=1 host=2
                    STALE_LINK at=10 lasts=1 host=1
                    POWER at=120 lasts=100 host=23
                    """);
            for (int seed = 1; seed <= 60 && made.size() < Action.values().length; seed++) {
                Scenario world = rare.withSeed(seed);
                made.addAll(play(_ -> world, 1).calls.keySet());
            }
            assertThat(made).contains(Action.values());
        }
    }

    @ParameterizedTest
    @EnumSource
    void whatWasFoundDoesNotComeBack(Found found) {
        // The seed decides who is first by a moment. Every other time, the agents have a secret.
        for (int seed = 1; seed <= (SCHEDULES > USUAL ? 30 : 2); seed++) {
            String world = seed % 2 == 0 ? found.world : found.world.replace("channel=0", "channel=1");
            Scenario scenario = Scenario.parse(world).withSeed(seed);
            assertThat(Worlds.harm(scenario, GUARDED))
                    .as(() -> Worlds.story(scenario, GUARDED))
                    .isNull();
        }
    }

    /** The agent ends for good around its force, and a worker could take the services of both managers. */
    @Test
    void pinsDoNotDependOnTheAgent() {
        int byWatchdog = 0;
        for (int seed = 1; seed <= 4; seed++) {
            Scenario scenario = Scenario.parse("""
                    world seed=1 managers=2 workers=1 networks=1 swarm=1 gateway=1 witness=0 channel=1
                    address network=1 first=1
                    service VOLUME hosts=1
                    service VOLUME hosts=2
                    service STATELESS hosts=2
                    POWER at=20 lasts=99999 host=2
                    AGENT at=58 lasts=99999 host=1
                    """).withSeed(seed);
            String story = Worlds.story(scenario, GUARDED);
            assertThat(Worlds.harm(scenario, GUARDED)).as(story).isNull();
            byWatchdog += story.contains("has its watchdog PIN") ? 1 : 0;
        }
        assertThat(byWatchdog).isPositive();
    }

    static Stream<Scenario> regressions() {
        return paragraphs("regressions").map(Scenario::parse);
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("regressions")
    void aWorldThatWasMendedStaysSo(Scenario world) {
        assertThat(Worlds.harm(world, GUARDED))
                .as(() -> Worlds.story(world, GUARDED))
                .isNull();
    }

    @Test
    void aWorldIsTheSameEachTime() {
        for (long seed = 1; seed <= 2; seed++) {
            Scenario scenario = Scenarios.of(seed);
            assertThat(Worlds.story(Scenario.parse(scenario.toString()), GUARDED))
                    .isEqualTo(Worlds.story(scenario, GUARDED));
        }
    }

    /** A world from {@code safeguards.txt}, and the harm that it comes to without that safeguard. */
    record Proof(String safeguard, Kind harm, Scenario world) {
        static Proof parse(String text) {
            String[] words = text.split("\\s+", 3);
            return new Proof(words[0], Kind.valueOf(words[1]), Scenario.parse(words[2]));
        }

        @Override
        public String toString() {
            return safeguard;
        }
    }

    static Stream<Proof> proofs() {
        return paragraphs("safeguards").map(Proof::parse);
    }

    @Test
    void everySafeguardHasAWorld() {
        // The executor makes no call that it can't write down, so the gate's check of the journal only names the
        // reason.
        assertThat(proofs().map(Proof::safeguard).distinct())
                .containsExactlyElementsOf(Setup.safeguards()
                        .filter(name -> !name.equals(Gate.Check.JOURNAL.name()))
                        .toList());
    }

    /** No excuse counts here: with the safeguard, the harm must not happen at all. */
    @ParameterizedTest
    @MethodSource("proofs")
    void aWorldComesToHarmOnlyWithoutItsSafeguard(Proof proof) {
        Setup without = new Setup(proof.safeguard());
        // Some harms are races, and the seed decides who wins.
        Scenario shown = LongStream.range(0, 30)
                .mapToObj(i -> proof.world().withSeed(proof.world().seed() + i))
                .filter(world -> Worlds.damage(world, without).contains(proof.harm()))
                .findFirst()
                .orElseThrow(() -> new AssertionError(
                        "no world shows " + proof.harm() + ", for example:\n" + Worlds.story(proof.world(), without)));
        try (Simulation world = new Simulation(shown, GUARDED, Worlds.PATIENCE, true)) {
            assertThat(world.play()).as(world::story).isNull();
            assertThat(world.damage()).as(world::story).doesNotContain(proof.harm());
        }
    }

    /** {@return the worlds of a file, without its comments} They are text, because a seed changes its meaning with the generator. */
    private static Stream<String> paragraphs(String file) {
        try (InputStream text = SwarmSimulationTest.class.getResourceAsStream("/worlds/" + file + ".txt")) {
            return Stream.of(new String(text.readAllBytes(), StandardCharsets.UTF_8)
                    .replaceAll("(?m)^#.*\n", "")
                    .strip()
                    .split("\n\n+"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Worlds playAll(int count) {
        Worlds worlds = play(Scenarios::of, count);
        // Otherwise the worlds would prove nothing.
        assertThat(worlds.calls.getOrDefault(Action.FORCE, 0)).isGreaterThanOrEqualTo(count / 20);
        for (Excuse excuse : Excuse.values()) {
            assertThat(worlds.excuses.getOrDefault(excuse, 0))
                    .as(excuse.name())
                    .isLessThanOrEqualTo(3 + count * excuse.maxPercent / 100);
        }
        return worlds;
    }

    /** Plays as many worlds, and fails with the story of the first that comes to harm. */
    private static Worlds play(LongFunction<Scenario> scenarios, int count) {
        Worlds worlds = Worlds.play(FIRST, count, scenarios, GUARDED);
        assertThat(worlds.harmed.stream().map(Scenario::seed).toList())
                .as(() ->
                        "The smallest world that shows the first harm:%n%s%nAgain: -Dholdfast.simulation.seed=%d -Dholdfast.simulation.schedules=1"
                                .formatted(
                                        Worlds.explain(worlds.harmed.getFirst(), GUARDED),
                                        worlds.harmed.getFirst().seed()))
                .isEmpty();
        return worlds;
    }
}
