package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.world.Agent;
import dev.holdfast.swarm.world.Harm;
import dev.holdfast.swarm.world.Harm.Kind;
import dev.holdfast.swarm.world.Scenario;
import dev.holdfast.swarm.world.Scenarios;
import dev.holdfast.swarm.world.Shrinker;
import dev.holdfast.swarm.world.World;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Real healers in simulated clusters of 2 to 7 managers, on a virtual clock: hosts and engines die and return, networks split, MASTERs change
 * and are several, disks and engines are slow, clocks jump. {@link Kind} says what must never come of it.
 */
@Execution(ExecutionMode.CONCURRENT)
class SwarmSimulationTest {

    private static final long FIRST = Long.getLong("holdfast.simulation.seed", 1);
    private static final int SCHEDULES = Integer.getInteger("holdfast.simulation.schedules", 600);

    /** The worlds behind the figures in docs/healing-quorum.md. */
    private static final int COMPARED = 2_000;

    /** For how long the healer waits for the others while every service runs, seconds. */
    private static final int PATIENCE = Integer.getInteger("holdfast.simulation.patience", 600);

    /** Small worlds in which a healer once did harm. */
    enum Found {
        /** The gateway answers on another network than the one that failed. */
        SWARM_NETWORK_OF_MASTER_FAILS("""
                world seed=1 managers=3 workers=0 networks=2 swarm=1 gateway=2 witness=0 channel=0 promises=0
                address network=2 first=1
                CARD at=30 lasts=99999 host=1 network=1
                """),
        /** Both survivors have a virtual address. */
        TWO_MASTERS("""
                world seed=1 managers=4 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0 promises=0
                address network=1 first=1
                address network=1 first=2
                POWER at=30 lasts=99999 host=3
                POWER at=30 lasts=99999 host=4
                """),
        /** The same, and they tell each other what they see. */
        TWO_MASTERS_THAT_TALK("""
                world seed=1 managers=5 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1 promises=0
                address network=1 first=1
                address network=1 first=2
                POWER at=30 lasts=99999 host=3
                POWER at=30 lasts=99999 host=4
                POWER at=30 lasts=99999 host=5
                """),
        /** Another host heals while the MASTER stands still, and its clock with it. */
        MASTER_WAKES_UP("""
                world seed=1 managers=4 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0 promises=0
                address network=1 first=1
                POWER at=30 lasts=99999 host=3
                POWER at=30 lasts=99999 host=4
                SUSPEND at=80 lasts=100 host=1
                """),
        /** The other manager returns while the last notes before the force are being written. */
        SLOW_DISK("""
                world seed=1 managers=2 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0 promises=0
                address network=1 first=1
                SLOW_DISK at=0 lasts=99999 host=1
                POWER at=30 lasts=75 host=2
                """),
        /** A MASTER hears again just while the other one forces. */
        DEAF_UNTIL_THE_FORCE("""
                world seed=3 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=0 promises=0
                address network=1 first=1
                address network=1 first=2
                CARD at=36 lasts=99999 host=2 network=1
                SLOW_ENGINE at=296 lasts=99999 host=3
                DEAF at=555 lasts=105 host=1 network=1
                """),
        /** A task moves while the later MASTER has no power. */
        TASK_MOVED_UNSEEN("""
                world seed=30066 managers=4 workers=1 networks=1 swarm=1 gateway=1 witness=0 channel=0 promises=0
                address network=1 first=2
                address network=1 first=5
                service hosts=3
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
        playAll(HealMode.GUARDED, SCHEDULES);
    }

    @Test
    void promisesNeedNoWitness() {
        playAll(HealMode.QUORUM, Math.max(1, SCHEDULES / 4));
    }

    @ParameterizedTest
    @EnumSource
    void whatWasFoundDoesNotComeBack(Found found) {
        // The seed decides who is first by a moment. Every other time, the agents have a secret.
        Set<Kind> harm = EnumSet.noneOf(Kind.class);
        for (int seed = 1; seed <= 30; seed++) {
            String world = seed % 2 == 0 ? found.world : found.world.replace("channel=0", "channel=1");
            Harm done = play(Scenario.parse(world.replace("seed=1 ", "seed=" + seed + " ")), HealMode.GUARDED);
            if (done != null) {
                harm.add(done.kind());
            }
        }
        assertThat(harm).isEmpty();
    }

    @Test
    void aHealerThatNeverActsIsFound() {
        assertThat(harm(HealMode.OBSERVE)).containsOnly(Kind.UNHEALED);
    }

    @Test
    void aHealerThatAsksNoWitnessIsFound() {
        assertThat(harm(HealMode.EAGER).anyMatch(Kind.LIVING_QUORUM::equals)).isTrue();
    }

    /** The two faults that this simulation was built for: two MASTERs, and a Swarm network that fails alone. */
    @ParameterizedTest
    @CsvSource({"24, 1, TWO_FORCES", "279, 0, LIVING_QUORUM"})
    void aHealerThatDoesNotAskTheOthersIsFound(long seed, int channel, Kind kind) {
        assertThat(play(
                        Scenario.parse(Scenarios.of(seed, false).toString().replace("channel=0", "channel=" + channel)),
                        HealerOnHost.uninformed(Duration.ofSeconds(PATIENCE))))
                .extracting(Harm::kind)
                .isEqualTo(kind);
    }

    @Test
    void aHealerWithoutPatienceIsFound() {
        assertThat(LongStream.rangeClosed(1, 200)
                        .mapToObj(seed ->
                                play(Scenarios.of(seed, false), HealerOnHost.with(HealMode.GUARDED, Duration.ZERO)))
                        .anyMatch(harm -> harm != null && harm.kind() == Kind.NEEDLESS))
                .isTrue();
    }

    /** The same worlds, all with the channel, under both policies. This is why the promises exist. */
    @Test
    @Tag("soak")
    void promisesPreventHarmThatTheOtherConditionsDoNot() {
        assertThat(wrongForces(HealMode.QUORUM)).isLessThan(wrongForces(HealMode.GUARDED));
    }

    /** Counts every harmful force, also those that the agent could not know better. */
    private static int wrongForces(HealMode mode) {
        int forces = 0;
        int wrong = 0;
        for (long seed = FIRST; seed < FIRST + COMPARED; seed++) {
            try (World world = new World(
                    Scenarios.of(seed, true), HealerOnHost.with(mode, Duration.ofSeconds(PATIENCE)), PATIENCE, false)) {
                wrong += world.play() != null || world.isBadLuck() ? 1 : 0;
                forces += world.forces();
            }
        }
        System.out.printf("%s: %d worlds, %d forces, %d of them wrong%n", mode.label(), COMPARED, forces, wrong);
        return wrong;
    }

    /** {@return what this policy does wrong, with one network and one MASTER} */
    private static Stream<Kind> harm(HealMode mode) {
        return LongStream.rangeClosed(1, 2_000)
                .parallel()
                .mapToObj(seed -> Scenarios.of(seed, false))
                .filter(s -> s.networks() == 1 && s.addresses().size() == 1)
                .map(s -> play(s, mode))
                .flatMap(Stream::ofNullable)
                .map(Harm::kind);
    }

    /** Plays as many worlds, and fails with the first that comes to harm. */
    private static void playAll(HealMode mode, int count) {
        AtomicInteger forces = new AtomicInteger();
        AtomicInteger badLuck = new AtomicInteger();
        LongStream.range(FIRST, FIRST + count)
                .parallel()
                .mapToObj(seed -> {
                    Scenario scenario = Scenarios.of(seed, mode == HealMode.QUORUM);
                    try (World world = new World(
                            scenario, HealerOnHost.with(mode, Duration.ofSeconds(PATIENCE)), PATIENCE, false)) {
                        Harm harm = world.play();
                        forces.addAndGet(world.forces());
                        badLuck.addAndGet(world.isBadLuck() ? 1 : 0);
                        return harm == null ? null : scenario;
                    }
                })
                .flatMap(Stream::ofNullable)
                .findFirst()
                .ifPresent(scenario -> explain(scenario, mode));
        System.out.printf(
                "%s: %d worlds, %d forces, %d of them wrong for a reason that no agent could see%n",
                mode.label(), count, forces.get(), badLuck.get());
        // Otherwise the worlds would prove nothing.
        assertThat(forces.get()).isGreaterThanOrEqualTo(count / 20);
        assertThat(badLuck.get()).isLessThanOrEqualTo(1 + count / 50);
    }

    private static Harm play(Scenario scenario, HealMode mode) {
        return play(scenario, HealerOnHost.with(mode, Duration.ofSeconds(PATIENCE)));
    }

    private static Harm play(Scenario scenario, Agent.Starter healers) {
        try (World world = new World(scenario, healers, PATIENCE, false)) {
            return world.play();
        }
    }

    /** Fails with all that it takes to understand this. */
    private static void explain(Scenario scenario, HealMode mode) {
        Harm harm = play(scenario, mode);
        Scenario smallest = Shrinker.shrink(scenario, smaller -> {
            Harm same = play(smaller, mode);
            return same != null && same.kind() == harm.kind();
        });
        try (World world = new World(smallest, HealerOnHost.with(mode, Duration.ofSeconds(PATIENCE)), PATIENCE, true)) {
            world.play();
            throw new AssertionError(
                    """
                    seed %d: %s

                    The smallest world that shows it:
                    %s

                    What happens there:
                    %s
                    Again: mvn -pl swarm-heal test -Dtest=SwarmSimulationTest -Dholdfast.simulation.seed=%d -Dholdfast.simulation.schedules=1 -Dholdfast.simulation.patience=%d
                    """.formatted(scenario.seed(), harm, smallest, world.story(), scenario.seed(), PATIENCE));
        }
    }
}
