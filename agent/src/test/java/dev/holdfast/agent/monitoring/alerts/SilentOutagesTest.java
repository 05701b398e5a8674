package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.alerts.ScriptedCluster.Host;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the alerts for faults that planned work, or the consequences of the fault itself, could hide. */
class SilentOutagesTest {
    private static final String LOST_QUORUM = "swarm-no-leader/swarm";

    private final ScriptedCluster cluster = new ScriptedCluster();
    private final Host cube01 = cluster.hosts().get(0);
    private final Host cube02 = cluster.hosts().get(1);
    private final Host cube03 = cluster.hosts().get(2);

    enum Outage {
        NONE,
        DOCKER,
        REBOOT,
        MAINTENANCE,
        POWER;

        void begin(Host host) {
            switch (this) {
                case NONE -> {}
                case DOCKER -> host.setDocker(false);
                case REBOOT -> host.shutDown();
                case MAINTENANCE -> {
                    host.setMaintenance(true);
                    host.setDocker(false);
                }
                case POWER -> host.losePower();
            }
        }
    }

    @BeforeEach
    void start() {
        cluster.swarm().deploy("shop_web", "cube01");
        cluster.hosts().forEach(Host::join);
        cluster.hosts().forEach(host -> host.startAgent(false));
        cluster.run(180);
    }

    @ParameterizedTest
    @CsvSource({
        // cube02, seconds until the others follow, cube03, cube01
        "DOCKER,      20,  DOCKER,      NONE",
        "DOCKER,      0,   DOCKER,      DOCKER",
        "DOCKER,      140, DOCKER,      NONE",
        "DOCKER,      20,  REBOOT,      NONE",
        "DOCKER,      140, MAINTENANCE, NONE",
        "REBOOT,      20,  DOCKER,      NONE",
        "REBOOT,      20,  REBOOT,      NONE",
        "REBOOT,      20,  DOCKER,      DOCKER",
        "MAINTENANCE, 20,  DOCKER,      NONE",
        "MAINTENANCE, 20,  MAINTENANCE, NONE",
        "POWER,       40,  DOCKER,      NONE",
        "POWER,       0,   POWER,       DOCKER",
    })
    void reportsALostQuorumWithinAMinute(Outage second, int seconds, Outage third, Outage first) {
        second.begin(cube02);
        cluster.run(seconds);
        assertThat(firing()).doesNotContain(LOST_QUORUM);
        third.begin(cube03);
        first.begin(cube01);
        cluster.run(60);

        assertThat(firing()).as(cluster.transcript()).contains(LOST_QUORUM);
    }

    @Test
    void reportsALostQuorumWithinAMinuteAlthoughAllManagersRun() {
        cluster.swarm().setRaftBlocked(true);
        cluster.run(60);

        assertThat(firing()).as(cluster.transcript()).contains(LOST_QUORUM);
    }

    @Test
    void staysSilentWhileDockerRestartsOnOneHostAfterAnother() {
        for (Host host : List.of(cube02, cube03, cube01)) {
            host.setDocker(false);
            cluster.run(25);
            host.setDocker(true);
            cluster.run(15);
        }
        cluster.run(300);

        assertThat(cluster.transcript()).isEmpty();
    }

    @Test
    void givesDockerTimeToStartAfterAPowerFailure() {
        cluster.hosts().forEach(Host::losePower);
        cluster.run(60);
        cluster.hosts().forEach(host -> host.startAgent(true));
        cluster.run(60);
        cluster.hosts().forEach(host -> host.setDocker(true));
        cluster.run(300);

        assertThat(firing()).isEmpty();
    }

    @Test
    void reportsAHostInItsOwnSwarmAsOneError() throws IOException {
        cluster.swarm().createOwnSwarm("cube02");
        cluster.run(300);

        assertThat(cluster.urgentTitles()).containsExactly("cube02 is in a different Swarm");
        assertThat(cluster.messageCount()).as(cluster.transcript()).isOne();
        for (Host host : cluster.hosts()) {
            List<Finding> problems = host.status().problems();
            assertThat(problems).filteredOn(Finding::isProblem).hasSize(1);
            cluster.write(
                    host.name() + "$ holdfast status",
                    String.join("\n", problems.getFirst().remedy()));
        }
        new GoldenFile("incident-own-swarm.txt")
                .assertMatches(cluster.transcript().stripTrailing() + "\n");
    }

    @Test
    void reportsAHostThatHasLeftTheSwarmAsOneError() throws IOException {
        cluster.swarm().leave("cube02");
        cluster.run(300);

        assertThat(cluster.urgentTitles()).containsExactly("cube02 has left the Swarm");
        assertThat(cluster.messageCount()).as(cluster.transcript()).isOne();
        cluster.write(
                "cube01$ holdfast status",
                String.join("\n", cube01.status().problems().getFirst().remedy()));
        new GoldenFile("incident-left-swarm.txt")
                .assertMatches(cluster.transcript().stripTrailing() + "\n");
    }

    @Test
    void keepsAnOpenErrorInTheTitleOfAResolution() {
        cube02.losePower();
        cube03.losePower();
        cluster.run(60);
        cube02.startAgent(true);
        cube02.setDocker(true);
        cluster.run(300);

        assertThat(cluster.messages().getLast().title())
                .as(cluster.transcript())
                .isEqualTo("Resolved: cube02 is reachable again (still open: cube03 is down)");
    }

    @Test
    void doesNotMistakeTheLeaderOfAnotherSwarmForAQuorum() {
        cluster.swarm().createOwnSwarm("cube02");
        cluster.run(300);
        cube03.setDocker(false);
        cluster.run(60);

        assertThat(firing()).as(cluster.transcript()).contains(LOST_QUORUM);
    }

    private List<String> firing() {
        return cluster.messages().stream()
                .flatMap(message -> message.firing().stream())
                .toList();
    }
}
