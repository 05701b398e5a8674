package dev.holdfast.swarm.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Plan;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CurePolicyTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            # faults,       seconds, minutes since the force, reached, managers, circumstance, plan, reason
            NAME ADDRESS,   600,    5, 3, 3, none,       nothing-to-do,  as-it-should-be
            CONTAINER PORT, 600,    5, 3, 3, none,       nothing-to-do,  as-it-should-be
            TASKS NODE,     600,    5, 3, 3, none,       nothing-to-do,  as-it-should-be
            NETWORK,         29,    5, 1, 1, none,       wait,           settling
            NETWORK TASKS,   30,    5, 1, 1, none,       restart-engine, network-dead
            NETWORK,         30,   60, 1, 1, none,       nothing-to-do,  as-it-should-be
            OWN_GOSSIP,      30,    5, 1, 1, none,       restart-engine, gossip-dead
            LOAD_BALANCER,   30, 9000, 3, 3, none,       restart-engine, stale-load-balancer
            GOSSIP,          89,    5, 3, 3, none,       wait,           settling
            GOSSIP,          90,    5, 3, 3, none,       restart-engine, overlay-split
            GOSSIP,         119,    5, 3, 3, second,     wait,           settling
            GOSSIP,          90,    5, 3, 3, old result, wait,           settling
            GOSSIP OVERLAY,  90,    5, 3, 3, none,       refuse,         no-cure
            GOSSIP TASKS,    90,    5, 3, 3, none,       refuse,         restart-unsafe
            NETWORK,         30,    5, 2, 3, none,       refuse,         would-lose-quorum
            NETWORK,         30,    5, 2, 2, none,       refuse,         would-lose-quorum
            NETWORK,         30,    5, 1, 1, tried,      refuse,         no-cure
            NETWORK,         30,    5, 1, 1, no command, refuse,         network-dead
            NETWORK,         30,    5, 1, 1, risk,       refuse,         restart-unsafe
            NETWORK,         30,    5, 1, 1, autolock,   refuse,         restart-unsafe
            NETWORK,         30,    5, 1, 1, paused,     refuse,         restart-unsafe
            """)
    void onlyWhatTheForceLeftGetsARestart(
            String kinds, int seconds, int minutes, int reached, int all, String with, String kind, String reason) {
        long now = Duration.ofSeconds(seconds).toNanos();
        var faults = Arrays.stream(kinds.split(" "))
                .map(each -> new ServiceHealth.Fault(
                        CheckResult.of(CheckResult.Kind.valueOf(each), "", false, each),
                        0,
                        with.equals("old result") ? 0 : now))
                .toList();
        var managers = IntStream.rangeClosed(1, all)
                .mapToObj(i -> new Manager("m" + i, "", null, i <= reached ? "reachable" : "unreachable", i == 1))
                .toList();
        String id = with.equals("second") ? "m2" : "m1";
        var self = new SwarmNode(
                id, id, "manager", with.equals("paused") ? "pause" : "active", "ready", "", 1, Set.of(), null);
        var cluster = new ClusterFacts("c", with.equals("autolock"), 0, null, 0);
        var seen = new SwarmSnapshot(SwarmState.HAS_LEADER, "", null, id, "", managers, List.of(self), cluster, 0);
        Duration any = Duration.ZERO;
        List<String> command = with.equals("no command") ? List.of() : HealConfig.RESTART_BY_SYSTEMD;
        var heal = new HealConfig(HealMode.GUARDED, any, List.of(), any, any, 1, any, any, any, command);

        Plan plan = CurePolicy.decide(
                new ServiceHealth(1, faults),
                seen,
                heal,
                Duration.ofMinutes(minutes),
                () -> with.equals("tried"),
                () -> with.equals("risk") ? "a volume" : "",
                now);

        assertThat(plan.kind()).isEqualTo(kind);
        assertThat(plan.reasonLabel()).isEqualTo(reason);
    }
}
