package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the event history through a series of failures, on three hosts that init and join have set up. */
@EndToEnd
@Tag("soak")
class HistoryTest {
    private static final Duration SOON = Polling.LIMIT;
    private static final String MOVED = "vip-moved address/" + AgentCluster.VIP;

    /** {@return the kind and key of each event} */
    private static List<String> lines(AgentProcess agent) {
        return agent.cluster()
                .path("history")
                .valueStream()
                .map(event ->
                        event.path("kind").asText() + " " + event.path("key").asText())
                .toList();
    }

    private static void awaitLines(AgentProcess agent, String line, int times) {
        waitFor(line + " on " + agent.host(), SOON)
                .until(() -> Collections.frequency(lines(agent), line), equalTo(times));
    }

    private static void awaitSameHistory(List<AgentProcess> agents) {
        waitFor("the number of distinct histories", SOON)
                .until(
                        () -> agents.stream()
                                .map(agent -> agent.cluster().path("history"))
                                .distinct()
                                .count(),
                        equalTo(1L));
    }

    @Test
    void hostsAgreeOnHistoryAfterPowerLoss(Lab lab) {
        AgentCluster cluster = new AgentCluster();
        AgentProcess a = cluster.add(lab.host("a"), "");
        lab.awaitSoleOwner(a.host(), AgentCluster.VIP, SOON);
        AgentProcess b = cluster.add(lab.host("b"), "");
        AgentProcess c = cluster.add(lab.host("c"), "");
        List<AgentProcess> all = List.of(a, b, c);
        all.forEach(agent -> awaitLines(a, "agent-started agent/" + agent.host().name(), 1));
        awaitSameHistory(all);

        // The MASTER dies, and learns later what it has missed.
        a.host().link().cut();
        a.process().kill();
        awaitLines(c, "host-lost host-unreachable/a", 1);
        awaitLines(c, MOVED, 2);
        a.host().link().restore();
        a.restart();
        awaitLines(a, "host-back host-unreachable/a", 1);
        awaitSameHistory(all);
        assertThat(a.command("history"))
                .containsSubsequence(
                        "a is down",
                        AgentCluster.VIP + " failed over from a to b in",
                        "ended uncleanly",
                        "a is reachable again after");

        // An isolated host claims the VIP, but no client can see that, so it is not a failover.
        c.host().link().cut();
        awaitLines(b, "host-lost host-unreachable/c", 1);
        c.host().link().restore();
        awaitLines(c, "host-back host-unreachable/c", 1);
        assertThat(b.command("history"))
                .contains("c claimed " + AgentCluster.VIP + " while it was isolated")
                .doesNotContain("b is down");
        awaitSameHistory(all);

        List<String> before = lines(a);
        all.forEach(agent -> agent.process().kill());
        c.host().exec("rm", "state/history.jsonl");
        all.forEach(AgentProcess::restart);
        awaitLines(c, "agent-started agent/c", 2);
        awaitSameHistory(all);
        assertThat(lines(c)).startsWith(before.toArray(String[]::new));
        assertThat(c.json("history", "--json").path("events").size()).isGreaterThan(before.size());
    }
}
