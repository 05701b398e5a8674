package dev.holdfast.swarm.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.world.Harm.Kind;
import dev.holdfast.swarm.world.HealerOnHost.Setup;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The real loop with all its rules, in simulated clusters of 2 to 9 hosts, on a virtual clock. {@link Fault.Kind} and {@link Scenario.Trait}
 * say what goes wrong there, and {@link Kind} what must never come of it.
 */
class SwarmSimulationTest {
    private static final int USUAL = 80;
    private static final long FIRST = Long.getLong("holdfast.simulation.seed", 1);
    private static final int SCHEDULES = Integer.getInteger("holdfast.simulation.schedules", USUAL);
    private static final Setup GUARDED = Setup.of(HealMode.GUARDED);

    /** What chance seldom brings: an overruled majority that must join again, and a node that stays stopped. */
    private static final List<String> RARE = List.of("""
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                with LIMBO
                with STANDALONE
                with GOOD_CHANNEL
                PAIR at=20 lasts=130 host=1 other=2 network=1
                PAIR at=20 lasts=130 host=1 other=3 network=1
                CONFIG at=90 lasts=400 host=2
                """, """
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                with DEAD_NETWORKS
                with CRASHES
                POWER at=20 lasts=99999 host=2
                POWER at=20 lasts=99999 host=3
                """);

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
            for (int seed = 1; seed <= 60 && made.size() < Action.values().length; seed++) {
                for (String rare : RARE) {
                    Scenario world = Scenario.parse(rare).withSeed(seed);
                    made.addAll(play(_ -> world, 1).calls.keySet());
                }
            }
            assertThat(made).contains(Action.values());
        }
    }

    @ParameterizedTest
    @EnumSource
    void whatWasFoundDoesNotComeBack(Found found) {
        // The seed decides who is first by a moment. Every other time, the agents have a secret.
        for (int seed = 1; seed <= (SCHEDULES > USUAL ? 30 : 4); seed++) {
            String world = seed % 2 == 0 ? found.world : found.world.replace("channel=0", "channel=1");
            Scenario scenario = Scenario.parse(world).withSeed(seed);
            assertThat(Worlds.harm(scenario, GUARDED))
                    .as(() -> Worlds.story(scenario, GUARDED))
                    .isNull();
        }
    }

    /** The agent crashes right before both cures of a dead network, or before three starts of a service. */
    @ParameterizedTest
    @ValueSource(longs = {3047, 5604})
    void aCureThatWasOnlyAnnouncedDoesNotCount(long seed) {
        assertThat(Worlds.harm(recorded(seed), GUARDED)).isNull();
    }

    /** The agent ends for good around its force, and a worker could take the services of both managers. */
    @Test
    void pinsDoNotDependOnTheAgent() {
        int byWatchdog = 0;
        for (int seed = 1; seed <= 12; seed++) {
            Scenario scenario = Scenario.parse("""
                    world seed=1 managers=2 workers=1 networks=1 swarm=1 gateway=1 witness=0 channel=1
                    address network=1 first=1
                    service VOLUME hosts=1
                    service VOLUME hosts=2
                    service STATELESS hosts=2
                    POWER at=20 lasts=99999 host=2
                    AGENT at=77 lasts=99999 host=1
                    """).withSeed(seed);
            String story = Worlds.story(scenario, GUARDED);
            assertThat(Worlds.harm(scenario, GUARDED)).as(story).isNull();
            byWatchdog += story.contains("has its watchdog PIN") ? 1 : 0;
        }
        assertThat(byWatchdog).isPositive();
    }

    /** The MASTER has no engine. Two hosts report the same version, and only one has the last change. */
    @Test
    void theHostWithTheLastChangeIsAskedToHeal() {
        assertThat(Worlds.harm(recorded(10773), GUARDED)).isNull();
    }

    /** An agent dies while its node is stopped, and another host heals before it is back. */
    @Test
    void anAgentHearsTheOthersBeforeItStartsItsNode() {
        assertThat(Worlds.harm(recorded(201356), GUARDED)).isNull();
    }

    /** Each once came to harm. */
    @ParameterizedTest(name = "{1}")
    @CsvSource(textBlock = """
            403862, the network fails for seconds while a new node gets its labels
            432620, four crashes while a container is started
            519460, a container is started while its engine is going down
            516624, a host with a stopped node reaches only a part of the others' new quorum
            903340, one host starts its stopped node while another one forces
            435276, a host with a stopped node is cut off from the others' new quorum
            """)
    void aWorldThatWasMendedStaysSo(long seed, String story) {
        assertThat(Worlds.harm(recorded(seed), GUARDED)).as(story).isNull();
    }

    @Test
    void aWorldIsTheSameEachTime() {
        for (long seed = 1; seed <= 5; seed++) {
            Scenario scenario = Scenarios.of(seed);
            assertThat(Worlds.story(Scenario.parse(scenario.toString()), GUARDED))
                    .isEqualTo(Worlds.story(scenario, GUARDED));
        }
    }

    /** For each check of the gate, a world that comes to harm without it. None shows {@code JOURNAL}: the executor makes no call that it can't write down. */
    enum Unchecked {
        /** A join that hangs is given up at once. */
        GRACE(Kind.HASTY, """
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                with LIMBO
                with GOOD_CHANNEL
                POWER at=20 lasts=90 host=2
                POWER at=20 lasts=90 host=3
                SLOW_DISK at=300 lasts=1 host=1
                """),
        /** A manager leaves the Swarm although rejoining is off. */
        SWITCH(Kind.SWITCHED_OFF, """
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                with NO_REJOIN
                with LIMBO
                with GOOD_CHANNEL
                POWER at=20 lasts=150 host=2
                POWER at=20 lasts=150 host=3
                """),
        /** A link can't be removed, and the agent crashes between its tries. */
        LIMIT(Kind.OVER_LIMIT, """
                world seed=1 managers=2 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                with CRASHES
                REFUSALS at=1 lasts=99999 host=1
                STALE_LINK at=1 lasts=99999 host=1
                AGENT at=300 lasts=2 host=1
                """),
        /** The others return while the host stands still, right after its last look. */
        FRESH(Kind.LIVING_QUORUM, """
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                SLOW_DISK at=70 lasts=99999 host=1
                POWER at=20 lasts=65 host=2
                POWER at=20 lasts=65 host=3
                PAUSE at=78 lasts=30 host=1
                """),
        /** One of two managers restarts its engine. */
        QUORUM(Kind.QUORUM_COST, """
                world seed=1 managers=2 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                service STATELESS hosts=2
                with INGRESS
                POWER at=20 lasts=110 host=2
                GOSSIP at=140 lasts=99999 host=1
                SLOW_DISK at=400 lasts=1 host=2
                """),
        /** An engine is restarted after the pins of the force are gone. */
        DATA(Kind.PARTED_FROM_DATA, """
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                service STATELESS hosts=2
                service VOLUME hosts=1
                with INGRESS
                POWER at=20 lasts=110 host=2
                POWER at=20 lasts=110 host=3
                GOSSIP at=250 lasts=99999 host=1
                AGENT at=260 lasts=2 host=1
                SLOW_DISK at=450 lasts=1 host=2
                """),
        /** Two hosts that have both forced once restart their engines together. */
        TURN(Kind.QUORUM_COST, """
                world seed=1 managers=3 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                service STATELESS hosts=2
                with INGRESS
                with GOOD_CHANNEL
                POWER at=20 lasts=130 host=2
                POWER at=20 lasts=130 host=3
                POWER at=260 lasts=130 host=1
                POWER at=260 lasts=130 host=3
                ENGINE at=460 lasts=25 host=2
                GOSSIP at=500 lasts=99999 host=1
                GOSSIP at=500 lasts=99999 host=2
                AGENT at=510 lasts=2 host=1
                AGENT at=510 lasts=2 host=2
                SLOW_DISK at=700 lasts=1 host=3
                """),
        /** The policy changes during the hold. */
        OBSERVE(Kind.NOT_OBSERVING, """
                world seed=1 managers=2 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                POWER at=20 lasts=99999 host=2
                OBSERVE at=60 lasts=99999 host=1
                """),
        /** A node leaves although the leader's agent can't pin its service. */
        CONSENT(Kind.PARTED_FROM_DATA, """
                world seed=1 managers=4 workers=0 networks=1 swarm=1 gateway=1 witness=0 channel=1
                address network=1 first=1
                service VOLUME hosts=2
                with LIMBO
                with GOOD_CHANNEL
                POWER at=20 lasts=99999 host=3
                POWER at=20 lasts=99999 host=4
                BY_HAND at=50 lasts=99999 host=1
                READ_ONLY at=100 lasts=150 host=1
                """);

        private final Kind harm;
        private final String world;

        Unchecked(Kind harm, String world) {
            this.harm = harm;
            this.world = world;
        }
    }

    @ParameterizedTest
    @EnumSource
    void aGateWithoutOneCheckIsFound(Unchecked check) {
        Setup spoilt = GUARDED.without(Gate.Check.valueOf(check.name()));
        if (check == Unchecked.SWITCH) {
            // The gate never asks for consent to an action that is switched off, so that check would stop it too.
            spoilt = spoilt.without(Gate.Check.CONSENT);
        }
        Scenario shown = firstWith(check.harm, Scenario.parse(check.world)::withSeed, spoilt);
        assertThat(Worlds.harm(shown, GUARDED))
                .as(() -> Worlds.story(shown, GUARDED))
                .isNull();
    }

    @Test
    void aHealerThatNeverActsIsFound() {
        firstWith(Kind.UNHEALED, Scenarios::plain, Setup.of(HealMode.OBSERVE));
    }

    /** The two faults that this simulation was built for: two MASTERs, and a Swarm network that fails alone. */
    @ParameterizedTest
    @CsvSource({"TWO_MASTERS_THAT_TALK, TWO_FORCES", "SWARM_NETWORK_OF_MASTER_FAILS, LIVING_QUORUM"})
    void aHealerThatDoesNotAskTheOthersIsFound(Found found, Kind harm) {
        firstWith(harm, Scenario.parse(found.world)::withSeed, GUARDED.withoutNews());
    }

    @Test
    void aHealerWithoutPatienceIsFound() {
        firstWith(
                Kind.NEEDLESS,
                Scenario.parse(Found.TWO_MASTERS_THAT_TALK.world + "service STATELESS hosts=1")::withSeed,
                GUARDED.withoutPatience());
    }

    /** {@return a world that once came to harm} It is kept as text, because a seed changes its meaning with the generator. */
    private static Scenario recorded(long seed) {
        try (InputStream text = SwarmSimulationTest.class.getResourceAsStream("/worlds/" + seed + ".txt")) {
            return Scenario.parse(new String(text.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@return the first world that these agents bring to that harm} Fails if there is none. */
    private static Scenario firstWith(Kind harm, LongFunction<Scenario> worlds, Setup spoilt) {
        return LongStream.rangeClosed(1, 30)
                .mapToObj(worlds)
                .filter(world -> Worlds.harm(world, spoilt) == harm)
                .findFirst()
                .orElseThrow(() -> new AssertionError(
                        "no world shows " + harm + ", for example:\n" + Worlds.story(worlds.apply(1), spoilt)));
    }

    private static Worlds playAll(int count) {
        Worlds worlds = play(Scenarios::of, count);
        // Otherwise the worlds would prove nothing.
        assertThat(worlds.calls.getOrDefault(Action.FORCE, 0)).isGreaterThanOrEqualTo(count / 20);
        // How often an engine refuses is the scenarios' choice.
        for (Excuse excuse : EnumSet.complementOf(EnumSet.of(Excuse.PINS_REFUSED))) {
            assertThat(worlds.excuses.getOrDefault(excuse, 0)).as(excuse.name()).isLessThanOrEqualTo(1 + count / 50);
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
