package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the arithmetic of {@link NoQuorumAlive}, which refuses a forced recovery while enough managers are alive to
 * elect a leader. The agent runs on m1, and knows two lists of managers: that of the last leader, and that of its own
 * Docker daemon.
 *
 * <p>To enumerate the cases, a set of other managers is written as a bit mask: bit 0 stands for m2, bit 1 for m3, and
 * so on.
 */
class NoQuorumAliveTest {
    private static final int SUBSETS_OF_SIX_MANAGERS = 1 << 6;

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9})
    void objectsExactlyIfQuorumExistsOrCanForm(int count) {
        // Each bit of the mask stands for one of the other managers.
        for (int aliveMask = 0; aliveMask < 1 << (count - 1); aliveMask++) {
            int alive = Integer.bitCount(aliveMask);
            Optional<Reason> objection =
                    quorumObjection(FakeCluster.managers(count), /* byDocker= */ List.of(), aliveMask);
            if (isMajority(alive, count)) {
                assertThat(objection).contains(Reason.OTHERS_MAY_HAVE_QUORUM);
            } else if (isMajority(alive + 1, count)) {
                assertThat(objection).contains(Reason.QUORUM_STILL_POSSIBLE);
            } else {
                assertThat(objection).isEmpty();
            }
        }
    }

    @Test
    void objectsIfEitherManagerListAllowsQuorum() {
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            int byLeader = random.nextInt(SUBSETS_OF_SIX_MANAGERS);
            int byDocker = random.nextInt(SUBSETS_OF_SIX_MANAGERS);
            int alive = random.nextInt(SUBSETS_OF_SIX_MANAGERS);
            if (allowsQuorum(byLeader, alive) || allowsQuorum(byDocker, alive)) {
                assertThat(quorumObjection(managersIn(byLeader), managersIn(byDocker), alive))
                        .isPresent();
            }
        }
    }

    private static boolean isMajority(int votes, int members) {
        return 2 * votes > members;
    }

    /** Returns whether m1 and the live managers of a non-empty list form a majority. */
    private static boolean allowsQuorum(int listMask, int aliveMask) {
        return listMask != 0 && isMajority(Integer.bitCount(listMask & aliveMask) + 1, Integer.bitCount(listMask) + 1);
    }

    /** Returns m1 and the managers in the bit mask, whose lowest bit stands for m2. */
    private static List<Manager> managersIn(int mask) {
        return IntStream.rangeClosed(1, 9)
                .filter(n -> n == 1 || (mask & (1 << (n - 2))) != 0)
                .mapToObj(n -> FakeCluster.follower(n))
                .toList();
    }

    /** Evaluates the condition on m1, which saw the first list while it had a leader and sees the second list now. */
    private static Optional<Reason> quorumObjection(List<Manager> byLeader, List<Manager> byDocker, int aliveMask) {
        WorldBuilder builder = new WorldBuilder()
                .withDocker(new SnapshotBuilder(HAS_LEADER)
                        .nodeId("m1")
                        .managers(byLeader)
                        .build())
                .withDocker(new SnapshotBuilder(NO_LEADER)
                        .nodeId("m1")
                        .managers(byDocker)
                        .build());
        List<Manager> aliveManagers = managersIn(aliveMask);
        for (Manager manager : FakeCluster.managers(/* count= */ 9)) {
            builder.stub(
                    new Query.ProbeManager(manager.endpoint().orElseThrow()),
                    new ProbeHistory.ProbeResult(
                            aliveManagers.contains(manager) ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT,
                            List.of(),
                            Optional.empty()));
        }
        return new NoQuorumAlive().findObjection(builder.world()).map(Plan::reason);
    }
}
