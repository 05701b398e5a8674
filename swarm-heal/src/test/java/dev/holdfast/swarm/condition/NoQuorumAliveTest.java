package dev.holdfast.swarm.condition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.condition.Situation.Evidence;
import dev.holdfast.swarm.condition.Situation.PeerEvidence;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.ForceAttempts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The condition that no quorum lives or can form, as {@link Conditions#all} shows it. */
class NoQuorumAliveTest {

    /** {@return why nothing is forced, null if the managers are no hindrance} */
    private static @Nullable Reason refusal(RaftMembership membership, Map<Endpoint, Evidence.Sighting> sightings) {
        Situation situation = new Situation(
                true,
                HealConfig.defaults(),
                0L,
                null,
                null,
                0,
                null,
                membership,
                null,
                new Evidence(0, sightings, Set.of(), List.of()),
                PeerEvidence.NONE,
                Outage.unknown(0, 0),
                new AdvertiseAddress.Usable(Swarms.ip("10.0.0.1")),
                ForceAttempts.NONE,
                0);
        Plan objection = Conditions.all(situation).stream()
                .filter(checked -> checked.sentence().startsWith("Too few managers answer"))
                .findFirst()
                .orElseThrow()
                .objection();
        return objection == null ? null : objection.reason();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9})
    void theGateIsOpenIfAndOnlyIfNoQuorumLivesOrCanForm(int count) {
        List<Manager> all = Swarms.managers(count, 0);
        for (int others = 0; others < 1 << (count - 1); others++) {
            Map<Endpoint, Evidence.Sighting> sightings = new HashMap<>();
            for (int i = 2; i <= count; i++) {
                boolean alive = (others & 1 << (i - 2)) != 0;
                sightings.put(Swarms.endpoint(i), alive ? Swarms.answered(0) : Evidence.Sighting.NEVER);
            }
            int alive = Integer.bitCount(others);
            Reason expected = 2 * alive > count
                    ? Reason.QUORUM_WITHOUT_US
                    : 2 * (alive + 1) > count ? Reason.QUORUM_STILL_POSSIBLE : null;
            assertThat(refusal(RaftMembership.of("m1", all, List.of()), sightings))
                    .as("%d others of %d alive", alive, count)
                    .isEqualTo(expected);
        }
    }

    @Test
    void whicheverListIsTrueTheGateIsSafeForIt() {
        for (long seed = 1; seed <= 2_000; seed++) {
            Random random = new Random(seed);
            List<Manager> pool = Swarms.managers(7, 0);
            List<Manager> byLeader = pick(pool, random);
            List<Manager> byEngine = pick(pool, random);
            Map<Endpoint, Evidence.Sighting> sightings = new HashMap<>();
            for (int i = 2; i <= 7; i++) {
                sightings.put(Swarms.endpoint(i), random.nextBoolean() ? Swarms.answered(0) : Evidence.Sighting.NEVER);
            }
            Reason refusal = refusal(RaftMembership.of("m1", byLeader, byEngine), sightings);
            for (List<Manager> truth : List.of(byLeader, byEngine)) {
                long alive = truth.stream()
                        .filter(m -> m.id().equals("m1")
                                || sightings.get(m.endpoint()).everAnswered())
                        .count();
                if (truth.size() > 1 && 2 * alive > truth.size()) {
                    assertThat(refusal).as("seed %d", seed).isNotNull();
                }
            }
        }
    }

    @Test
    void aListThatNamesOnlyThisNodeIsNoSwarmOfOne() {
        RaftMembership membership = RaftMembership.of("m1", Swarms.managers(2, 2), Swarms.managers(1, 0));
        assertThat(membership.views()).hasSize(1);
        assertThat(refusal(membership, Map.of(Swarms.endpoint(2), Evidence.Sighting.NEVER)))
                .isNull();
    }

    @Test
    void aManagerThatOneListHasAtAnotherAddressMayBeAliveThere() {
        Manager moved = new Manager("m2", "host2", Swarms.endpoint(9), "", false);
        RaftMembership membership =
                RaftMembership.of("m1", Swarms.managers(2, 2), List.of(Swarms.manager(1, false), moved));
        assertThat(refusal(membership, Map.of(Swarms.endpoint(2), Evidence.Sighting.NEVER)))
                .isEqualTo(Reason.QUORUM_STILL_POSSIBLE);
    }

    @Test
    void anAddressThatOneListLacksComesFromTheOther() {
        Manager nameless = new Manager("m2", "", null, "", false);
        RaftMembership membership =
                RaftMembership.of("m1", List.of(Swarms.manager(1, false), nameless), Swarms.managers(2, 0));
        assertThat(membership.others()).extracting(Manager::endpoint).containsExactly(Swarms.endpoint(2));
    }

    /** m1 and some others. */
    private static List<Manager> pick(List<Manager> pool, Random random) {
        List<Manager> picked = new ArrayList<>();
        for (Manager m : pool) {
            if (m.id().equals("m1") || random.nextBoolean()) {
                picked.add(m);
            }
        }
        return picked;
    }
}
