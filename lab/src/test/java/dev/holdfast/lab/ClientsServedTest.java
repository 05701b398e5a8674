package dev.holdfast.lab;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests faults that only clients notice, on hosts that init and join have set up. The chaos soak test covers faults of
 * the routing mesh.
 */
@EndToEnd
@Tag("soak")
class ClientsServedTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @Test
    void leavesOwnerThatDropsOverlayPackets(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 1, 2);
        Dockerd owner = cluster.managers().getFirst();
        List<String> overlay = List.of("--network=backend", "--endpoint-mode=dnsrr");
        Swarm.createWebService(
                owner,
                "proxy",
                Stream.concat(overlay.stream(), Swarm.AT_PORT_80_OF_EACH_HOST.stream())
                        .toList());
        Swarm.createWebService(
                owner,
                "db",
                Stream.concat(overlay.stream(), Stream.of("--constraint=node.hostname==w2"))
                        .toList());
        AgentCluster joined = new AgentCluster();
        List<AgentProcess> agents =
                cluster.engines().stream().map(engine -> joined.add(engine, "")).toList();
        BooleanSupplier served = () -> cluster.gateway()
                .succeeds(
                        "sh",
                        "-c",
                        "curl -s -m 2 --noproxy '*' 'http://%s%sdb' | grep w2".formatted(VIP, WebPages.ASK));
        lab.awaitSoleOwner(owner.host(), VIP, LIMIT);
        waitFor("the database through the proxy", LIMIT).until(served::getAsBoolean);
        waitFor("the problems", LIMIT).until(agents.getLast()::problems, equalTo(List.of()));

        owner.host()
                .exec(
                        "nft",
                        "add table inet lab; add chain inet lab in { type filter hook input priority -10; };"
                                + " add rule inet lab in udp dport 4789 drop");
        Instant dropped = Instant.now();
        assertThat(served.getAsBoolean()).isFalse();

        waitFor("the problems", LIMIT).until(agents.getLast()::problems, equalTo(List.of("overlay-packets-lost")));
        waitFor("the database through another proxy", LIMIT).until(served::getAsBoolean);
        System.out.println(
                "Named and served again after " + dropped.until(Instant.now()).toSeconds() + " s");

        System.out.println(agents.getFirst().tryCommand("status").out());

        owner.docker("network", "create", "--driver=overlay", "--opt=encrypted", "secure");
        String doctor = agents.getFirst().tryCommand("doctor").out();
        System.out.println(doctor);
        assertThat(doctor.lines())
                .contains(
                        "Not tested: IP protocol 50 (ESP), which encrypted overlay networks need between the hosts (secure). To allow it in ufw, run: sudo ufw allow proto esp from NETWORK");
        doctor.lines()
                .filter(line -> line.strip().startsWith("sudo nft insert"))
                .forEach(line -> owner.host().exec("sh", "-c", line.replace("sudo ", "")));
        waitFor("the problems", LIMIT).until(agents.getLast()::problems, equalTo(List.of()));
        assertThat(owner.host().holds(VIP)).isFalse();
    }

    /** Docker picks the ingress subnet without looking at the hosts' own network. */
    @Test
    void printsCommandsThatMoveTheIngressNetworkOutOfTheHostsSubnet(Lab lab) {
        Dockerd manager = SwarmCluster.start(lab, 1, 0).managers().getFirst();
        runUntilItSucceeds(manager, "docker network rm ingress");
        runUntilItSucceeds(manager, "docker network create --driver overlay --ingress --subnet 10.77.0.0/24 ingress");
        Swarm.createWebService(manager, "page", List.of("--publish=80:80"));
        AgentProcess agent = new AgentCluster().add(manager, "");
        waitFor("the overlap to be reported", LIMIT)
                .until(() -> agent.problems().contains("subnet-overlap"));
        assertThat(agent.tryCommand("doctor").out()).contains("subnet-overlap");

        agent.tryCommand("status")
                .out()
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("sudo docker"))
                .map(line -> line.replaceFirst("^sudo ", ""))
                .forEach(command -> runUntilItSucceeds(manager, command));

        waitFor("the overlap to be resolved", LIMIT)
                .until(() -> !agent.problems().contains("subnet-overlap"));
        assertThat(manager.awaitGet("/networks/ingress")
                        .at("/IPAM/Config/0/Subnet")
                        .asText())
                .isEqualTo("10.255.0.0/24");
        assertThat(manager.awaitGet("/services/page")
                        .at("/Endpoint/Ports/0/PublishedPort")
                        .asInt())
                .isEqualTo(80);
    }

    /** Also answers yes to the command's questions. */
    private static void runUntilItSucceeds(Dockerd manager, String command) {
        String script = "yes | DOCKER_HOST=" + manager.url() + " " + command;
        waitFor(command, LIMIT).until(() -> manager.host().succeeds("sh", "-c", script));
    }
}
