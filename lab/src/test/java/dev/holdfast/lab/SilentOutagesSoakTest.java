package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the alerts for faults that no failed host or service gives away, one after another on a real Swarm of three
 * managers with the default settings.
 */
@EndToEnd
@Tag("soak")
class SilentOutagesSoakTest {
    private static final Duration LIMIT = Polling.LIMIT;

    private final SoftAssertions softly = new SoftAssertions();
    private final List<AlertReceiver.Message> notifications = new CopyOnWriteArrayList<>();
    private SwarmCluster cluster;
    private Machines machines;
    private Dockerd m1;
    private Dockerd m2;
    private Dockerd m3;

    @Test
    void alertsAboutEachFault(Lab lab) {
        cluster = SwarmCluster.empty(lab, List.of("m1", "m2", "m3"), List.of());
        m1 = cluster.managers().get(0);
        m2 = cluster.managers().get(1);
        m3 = cluster.managers().get(2);
        AlertReceiver.start(cluster.gateway(), lab, message -> {
            System.out.println(Instant.now() + " " + message);
            notifications.add(message);
        });
        machines = new Machines(cluster, FailoverTool.HOLDFAST, "--alerts", AlertReceiver.URL);

        softly.check(this::duplicateOverlayAddress);
        softly.check(this::blockGossipOnMaster);
        softly.check(this::stopDockerOnTwoManagers);
        softly.check(this::moveHostToItsOwnSwarm);
        softly.check(this::failCheckOnEveryHost);
        softly.assertAll();
    }

    /** After an attachment has timed out, Docker gives the container the subnet's first address without asking Swarm. */
    private void duplicateOverlayAddress() {
        m1.docker("network", "create", "--driver", "overlay", "--attachable", "net");
        createService(m2, "shop");
        m3.docker(
                "run", "--detach", "--name", "solo", "--network", "net", Dockerd.IMAGE, "/bin/busybox", "sleep", "1d");
        m3.docker("kill", "solo");
        Swarm.setAvailability(m1, "m3", "pause");
        assertThat(m3.dockerSucceeds("start", "solo")).isFalse();
        Swarm.setAvailability(m1, "m3", "active");
        createService(m3, "front");
        m3.docker("start", "solo");
        assertThat(addressOf(m3, "solo")).isEqualTo(addressOf(m2, "shop"));

        expectAlert("duplicate-overlay-address/solo", LIMIT, "shop.1.", "sudo docker restart solo   # on m3");
        m3.docker("restart", "--time", "0", "solo");
        awaitNoProblems();
    }

    private void blockGossipOnMaster() {
        Host master = machines.awaitVipOwner();
        master.exec("nft", """
                table inet gossip {
                  chain in { type filter hook input priority 0; meta l4proto { tcp, udp } th dport 7946 drop; }
                  chain out { type filter hook output priority 0; meta l4proto { tcp, udp } th dport 7946 drop; }
                }""");
        expectAlert("overlay-broken/" + master.name(), LIMIT, "port 7946");
        softly.assertThat(rootCauses()).containsExactly("overlay-broken/" + master.name());
        master.exec("nft", "delete table inet gossip");
        awaitNoProblems();
    }

    private void stopDockerOnTwoManagers() {
        m2.stop();
        m3.stop();
        expectAlert("swarm-no-leader/swarm", Duration.ofMinutes(1), "sudo systemctl start docker");
        m2.relaunch(cluster.lab());
        m3.relaunch(cluster.lab());
        cluster.awaitAllManagers(LIMIT);
        awaitNoProblems();
    }

    private void moveHostToItsOwnSwarm() {
        String oldNode = m2.nodeId();
        m2.docker("swarm", "leave", "--force");
        expectAlert("different-swarm/m2", LIMIT, "is in no Swarm", "Rejoin m2");
        m2.docker("swarm", "init", "--advertise-addr", m2.host().address());
        waitFor("the new Swarm to be reported", LIMIT)
                .until(() -> Machines.holdfast(m3.host(), "status").contains("m2 is in a different Swarm"));
        waitFor("the only problem", LIMIT).until(this::rootCauses, equalTo(List.of("different-swarm/m2")));
        softly.assertThat(machines.agent(m2).vrrpState("VI_1")).isEqualTo("FAULT");
        String status = Machines.holdfast(m3.host(), "status");
        System.out.println(status + Machines.holdfast(m2.host(), "status"));
        softly.assertThat(status)
                .contains("docker node demote " + oldNode, "docker node rm " + oldNode, "join-token manager")
                .doesNotContain("7946", "restart Docker");

        m1.docker("node", "demote", oldNode);
        waitFor("the old node to be removed", LIMIT).until(() -> m1.dockerSucceeds("node", "rm", oldNode));
        m2.docker("swarm", "leave", "--force");
        Swarm.join(m1, m2, "manager");
        awaitNoProblems();
        machines.agent(m2).awaitVrrpState("VI_1", "BACKUP", LIMIT);
    }

    /** Adds the check that the documentation recommends, although no host runs a proxy. */
    private void failCheckOnEveryHost() {
        for (Dockerd engine : cluster.managers()) {
            machines.agent(engine).reload(engine.host().read("holdfast.conf") + """

                    holdfast.vrrp {
                      checks.site { http = "http://127.0.0.1/", host = "shop.example.com", weight = -50 }
                      instances.VI_1 { track.checks = [site], preempt = true }
                    }
                    """);
        }
        expectAlert("health-check-fails/" + AgentCluster.VIP, LIMIT, "clients may get errors");
    }

    private void createService(Dockerd engine, String name) {
        String constraint = "--constraint=node.hostname==" + engine.host().name();
        Swarm.createWebService(m1, name, List.of("--endpoint-mode=dnsrr", "--network=net", constraint));
        waitFor(name + " to run", LIMIT).until(() -> engine.docker("ps").contains(name + ".1."));
    }

    private static String addressOf(Dockerd engine, String name) {
        String id = engine.docker("ps", "--quiet", "--filter", "name=" + name).strip();
        return engine.awaitGet("/containers/" + id + "/json")
                .at("/NetworkSettings/Networks/net/IPAddress")
                .asText();
    }

    private void expectAlert(String key, Duration limit, String... text) {
        Instant start = Instant.now();
        softly.assertThatCode(() -> {
                    AlertReceiver.Message alert = waitFor("an alert about " + key, limit)
                            .until(
                                    () -> notifications.stream()
                                            .filter(message -> message.critical()
                                                    && message.firing().contains(key))
                                            .findFirst()
                                            .orElse(null),
                                    notNullValue());
                    System.out.println("alert about " + key + " after " + start.until(Instant.now()));
                    assertThat(alert.text()).contains(text);
                })
                .doesNotThrowAnyException();
    }

    private List<String> rootCauses() {
        return machines.agent(m1)
                .cluster()
                .path("problems")
                .valueStream()
                .filter(problem -> !problem.path("severity").asText().equals("note"))
                .map(SilentOutagesSoakTest::keyOf)
                .toList();
    }

    private static String keyOf(JsonNode problem) {
        return problem.path("code").asText() + "/" + problem.path("subject").asText();
    }

    /** Also waits for the pending checks, which would otherwise find the next fault right away. */
    private void awaitNoProblems() {
        waitFor("the problems", LIMIT).until(this::rootCauses, equalTo(List.of()));
        waitFor("all checks to have run", LIMIT)
                .until(() -> machines.agent(m1).cluster().path("measured").asBoolean());
    }
}
