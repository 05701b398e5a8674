package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.hasItem;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the fence check on a real Swarm of three managers. The manager m1 reaches the witness throughout, so without the
 * check it would force a new cluster in each of the partitions. The fence device is a web server that serves each host's
 * power state.
 */
@EndToEnd
@Tag("soak")
class FenceCheckSoakTest {
    private static final Duration LIMIT = Duration.ofMinutes(4);

    private final List<AlertReceiver.Message> notifications = new CopyOnWriteArrayList<>();

    private SwarmCluster cluster;
    private Host device;
    private Dockerd survivor;
    private List<Dockerd> majority;
    private AgentProcess agent;

    @Test
    void blocksRecoveryInPartitionsButNotAfterPowerFailure(Lab lab) {
        startCluster(lab);

        partitionAndDeploy("with-device", List.of(survivor.host(), cluster.gateway(), device));
        waitFor("a critical alert", LIMIT)
                .until(() -> notifications.stream()
                        .anyMatch(message -> message.critical()
                                && message.firing().toString().contains("fence-check-failed")));
        restoreAndExpectService("with-device");

        partitionAndDeploy("without-device", List.of(survivor.host(), cluster.gateway()));
        restoreAndExpectService("without-device");

        moveServiceOffSurvivor();
        majority.forEach(engine -> device.write(engine.host().name(), "off"));
        majority.forEach(this::powerOff);
        survivor.awaitForceCall(LIMIT);
        SwarmCluster.awaitLeader(List.of(survivor), LIMIT);
        waitFor("the service to run again", LIMIT).until(this::survivorRunsService);
        assertThat(cluster.forceCalls()).isOne();
        assertThat(device.read("confirmed").lines())
                .as("one run for each lost manager")
                .containsExactlyInAnyOrderElementsOf(majority.stream()
                        .map(engine ->
                                engine.host().name() + " " + engine.host().address())
                        .toList());
    }

    private void startCluster(Lab lab) {
        cluster = SwarmCluster.empty(lab, List.of("m1", "m2", "m3"), List.of());
        survivor = cluster.managers().getFirst();
        majority = cluster.managers().subList(1, 3);
        AlertReceiver.start(cluster.gateway(), lab, notifications::add);
        device = lab.host("device");
        cluster.managers().forEach(engine -> device.write(engine.host().name(), "on"));
        String config = AlertReceiver.CONFIG + "holdfast.swarm.heal.fence-check = [\"" + startDevice() + "\"]\n";
        AgentCluster agents = new AgentCluster();
        agent = agents.add(survivor, config);
        majority.forEach(engine -> agents.add(engine, config));
        Swarm.createService(survivor, "app", 1);
    }

    /** Starts the fence device, and returns the script that queries it. */
    private Path startDevice() {
        device.start("httpd", "busybox", "httpd", "-f", "-h", device.directory().toString());
        return device.writeScript("is-powered-off", """
                #!/bin/sh
                [ "$(curl -s --noproxy '*' http://%s/$1)" = off ] && echo "$1 $2" >>%s/confirmed
                """.formatted(device.address(), device.directory()));
    }

    /** A recovery is only urgent if the lost hosts ran a service. */
    private void moveServiceOffSurvivor() {
        Swarm.setAvailability(survivor, "m1", "drain");
        waitFor("the service to leave m1", LIMIT)
                .until(() -> !survivorRunsService()
                        && majority.stream()
                                .anyMatch(engine -> engine.docker("ps").contains("app.1")));
        Swarm.setAvailability(survivor, "m1", "active");
        SwarmTrial.pass(Duration.ofSeconds(15));
    }

    private boolean survivorRunsService() {
        return survivor.get("/containers/json").toString().contains("app.1");
    }

    private void partitionAndDeploy(String service, List<Host> minority) {
        moveServiceOffSurvivor();
        cluster.network().split(List.of(minority, SwarmCluster.hosts(majority)));
        Swarm.createService(SwarmCluster.awaitLeader(majority, LIMIT), service, 0);
        waitFor("the fence check to block the recovery", LIMIT)
                .until(() -> agent.status().at("/swarm/reason").asText(), equalTo("fence-check-failed"));
    }

    private void restoreAndExpectService(String service) {
        cluster.network().restore();
        cluster.awaitAllManagers(LIMIT);
        agent.awaitSwarmState("HAS_LEADER", LIMIT);
        assertThat(cluster.forceCalls()).isZero();
        waitFor("the services of m1").until(() -> Swarm.services(survivor), hasItem(service));
    }

    private void powerOff(Dockerd engine) {
        engine.host().link().cut();
        engine.kill();
    }
}
