package dev.holdfast.swarm.core.force;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.reason.Reason;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Verifies that no safeguard against a wrong {@code docker swarm init --force-new-cluster} is untested: every
 * {@link ForceCondition} and every related {@link Reason} must decide the plan in at least one test of this package.
 *
 * <p>To be independent of the order of the tests, this test runs them again by reflection. A new class with {@link
 * ClusterTest} methods must be added to {@link #replayClusterTests}.
 */
@Tag("slow")
class ForceCoverageTest {
    @Test
    void coversEveryConditionAndReason() throws ReflectiveOperationException {
        Set<Reason> reasons = new HashSet<>();
        Set<ForceCondition> conditions = new HashSet<>();
        for (FakeCluster cluster : replayClusterTests()) {
            reasons.addAll(cluster.reasons);
            conditions.addAll(cluster.decidingConditions);
        }
        reasons.addAll(reasonsInParameterizedTests());

        // The enum declares the reasons of the forced recovery rule in one block.
        Set<Reason> forceReasons = EnumSet.range(Reason.HAS_LEADER, Reason.DATA_AT_RISK);
        // This reason lies in the range, but belongs to another rule.
        forceReasons.remove(Reason.PEER_CHANNEL_MISSING);
        assertThat(reasons).containsAll(forceReasons);
        assertThat(conditions).containsAll(ForceConditions.ALL);
    }

    /** Runs every {@link ClusterTest} and returns the clusters, which have recorded their decisions. */
    private static List<FakeCluster> replayClusterTests() throws ReflectiveOperationException {
        List<FakeCluster> clusters = new ArrayList<>();
        List<Object> suites = List.of(
                new ForceConditionsTest(),
                new RecoveryDelayTest(),
                new ForceQuorumTest(),
                new ForceDelaysTest(),
                new ForceBackoffTest(),
                new HealNowTest(),
                new FenceCheckTest(),
                new MastershipAdviceTest(),
                new RaftStateIsNewestTest(),
                new HealerSelectionTest(),
                new RaftStateVersionTest(),
                new ForecasterTest());
        for (Object suite : suites) {
            for (Method method : suite.getClass().getDeclaredMethods()) {
                ClusterTest test = method.getAnnotation(ClusterTest.class);
                if (test != null) {
                    FakeCluster cluster = FakeCluster.withManagers(test.managers());
                    method.invoke(suite, cluster);
                    clusters.add(cluster);
                }
            }
        }
        return clusters;
    }

    /** Returns the expected reasons in the last column of the CSV tables of {@link ForceConditionsTest}. */
    private static List<Reason> reasonsInParameterizedTests() {
        List<Reason> reasons = new ArrayList<>();
        for (Method method : ForceConditionsTest.class.getDeclaredMethods()) {
            CsvSource table = method.getAnnotation(CsvSource.class);
            if (table != null && List.of(method.getParameterTypes()).getLast() == Reason.class) {
                for (String row : table.value()) {
                    reasons.add(Reason.valueOf(
                            row.substring(row.lastIndexOf(',') + 1).strip()));
                }
            }
        }
        return reasons;
    }
}
