package dev.holdfast.agent.monitoring.status.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.alerts.ScriptedCluster;
import dev.holdfast.agent.monitoring.alerts.ScriptedCluster.Host;
import dev.holdfast.agent.monitoring.status.format.ClusterStatusText;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.runtime.text.JsonCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the hosts, services and recovery steps that the status page and {@code holdfast status} show. */
class ClusterOverviewTest {
    private final ScriptedCluster cluster = new ScriptedCluster();
    private final Host cube03 = cluster.hosts().getLast();

    private void start(int seconds) {
        cluster.hosts().forEach(Host::join);
        cluster.hosts().forEach(host -> host.startAgent(false));
        cluster.run(seconds);
    }

    private String verboseStatus() {
        return ClusterStatusText.format(cube03.status(), /* verbose= */ true, cluster.clock());
    }

    @Test
    void followsARecoveryFromTheSafetyChecksToTheDrainedNodes() {
        cluster.swarm().deploy("db", "cube02").withData();
        cluster.swarm().deploy("files", "cube03").withData().pinnedTo("cube03");
        cluster.swarm().deploy("web", "cube01");
        start(60);
        assertThat(verboseStatus()).contains("""
                SERVICE  STATE    REPLICAS  HOSTS   DATA
                db       running  1/1       cube02  not pinned (cube02)
                files    running  1/1       cube03  pinned (cube03)
                web      running  1/1       cube01  -
                """);

        cluster.hosts().subList(0, 2).forEach(Host::losePower);
        cluster.run(25);
        assertThat(verboseStatus()).contains("""
                Docker cannot list the services right now. These are their last known hosts:
                SERVICE  STATE      REPLICAS  HOSTS   DATA
                db       host down  ?/1       cube02  not pinned (cube02)
                web      host down  ?/1       cube01  -
                files    unknown    ?/1       cube03  pinned (cube03)
                """);

        List<String> running = new ArrayList<>();
        for (int second = 0; second < 150; second++) {
            cube03.status().swarm().flatMap(SwarmOverview::recovery).stream()
                    .flatMap(recovery -> recovery.steps().stream())
                    .filter(step -> step.state() == SwarmOverview.Step.State.RUNNING)
                    .map(SwarmOverview.Step::title)
                    .filter(title -> running.isEmpty() || !running.getLast().equals(title))
                    .forEach(running::add);
            cluster.run(1);
        }
        assertThat(running)
                .doesNotHaveDuplicates()
                .containsSubsequence("Run the safety checks", "Force a new cluster", "Restart Docker");
        assertThat(verboseStatus())
                .doesNotContain("Quorum recovery on")
                .containsPattern("cube02 .* unreachable +manager +down +drain .*drained by Holdfast until it returns")
                .containsPattern("cube03 .* MASTER +leader +ready +active\n")
                .containsPattern("db +down +0/1 +- +temporary pin \\(cube02\\)");
    }

    @Test
    void listsAHundredServicesOnceInAFewKilobytes() {
        IntStream.range(0, 100).forEach(i -> cluster.swarm().deploy("stack_service" + i, "cube0" + (1 + i % 3)));
        start(20);

        ClusterReport report = cube03.status();

        assertThat(report.serviceList().orElseThrow().services()).hasSize(100);
        assertThat(JsonCodec.write(report.serviceList().orElseThrow()).length()).isBetween(8_000, 10_000);
        assertThat(ReportCodec.writeForPage(report, List.of()).json()).containsOnlyOnce("\"serviceList\"");
    }
}
