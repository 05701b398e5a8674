package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A bad night on three hosts that init and join have set up. */
@EndToEnd
@Tag("soak")
class HistoryTest {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final String MOVED = "address-moved address/" + AgentCluster.VIP;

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
        Await.untilEqual(line + " on " + agent.host(), SOON, () -> Collections.frequency(lines(agent), line), times);
    }

    private static void awaitSameStory(List<AgentProcess> agents) {
        Await.untilEqual(
                "different stories",
                SOON,
                () -> agents.stream()
                        .map(agent -> agent.cluster().path("history"))
                        .distinct()
                        .count(),
                1L);
    }

    private static AgentProcess withAlerts(AgentCluster cluster, Host host) {
        return cluster.add(
                host,
                "holdfast.alerts.command = [\"/bin/sh\", \"-c\", \"printenv HOLDFAST_TEXT >> %s\"]\n"
                        .formatted(host.write("sent", "")));
    }

    @Test
    void allHostsTellTheSameStoryAlsoAfterAPowerLoss(Lab lab) {
        AgentCluster cluster = new AgentCluster();
        AgentProcess a = cluster.add(lab.host("a"), "");
        lab.awaitSoleHolder(a.host(), AgentCluster.VIP, SOON);
        AgentProcess b = withAlerts(cluster, lab.host("b"));
        AgentProcess c = withAlerts(cluster, lab.host("c"));
        List<AgentProcess> all = List.of(a, b, c);
        all.forEach(agent -> awaitLines(a, "agent-started agent/" + agent.host().name(), 1));
        awaitSameStory(all);

        // The MASTER dies, and learns later what it has missed.
        a.host().link().cut();
        a.process().kill();
        awaitLines(c, "host-lost host/a", 1);
        awaitLines(c, MOVED, 2);
        a.host().link().mend();
        a.restart();
        awaitLines(a, "host-back host/a", 1);
        awaitSameStory(all);
        assertThat(a.command("history"))
                .containsSubsequence(
                        "a is lost",
                        "b takes " + AgentCluster.VIP + " from a",
                        "clients waited up to",
                        "ended without a stop",
                        "a is back, after");

        // Each side of a cut tells what it saw.
        c.host().link().cut();
        awaitLines(b, "host-lost host/c", 1);
        awaitLines(c, "host-lost alone/c", 1);
        c.host().link().mend();
        awaitLines(b, "host-back alone/c", 1);
        awaitLines(c, "host-back host/c", 1);
        Await.until("c to give way", SOON, () -> a.command("history").contains("c leaves"));
        awaitSameStory(all);

        List<String> before = lines(a);
        all.forEach(agent -> agent.process().kill());
        c.host().exec("rm", "state/history.jsonl");
        all.forEach(AgentProcess::restart);
        awaitLines(c, "agent-started agent/c", 2);
        awaitSameStory(all);
        assertThat(lines(c)).startsWith(before.toArray(String[]::new));
        assertThat(c.json("history", "--json").path("events").size()).isGreaterThan(before.size());
        // Host a has no alerts, so the others send its events.
        assertThat(b.host().read("sent") + c.host().read("sent"))
                .containsOnlyOnce("a is lost")
                .containsOnlyOnce("a is back")
                .containsOnlyOnce("c is lost");
    }
}
