package dev.holdfast.lab;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.containsString;

import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Does an operator's work from one manager, and checks what Holdfast says about faults that people report. */
@EndToEnd
@Tag("soak")
class OperatorSoakTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void maintainsOtherHostsFromOneManager(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 2, 1);
        Dockerd worker = cluster.workers().getFirst();
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST);
        AgentProcess desk = machines.agent(cluster.managers().getLast());
        AgentProcess onWorker = machines.agent(worker);

        assertThat(desk.command("handover", "--to", "w1")).contains("w1 took over " + VIP);
        lab.awaitSoleOwner(worker.host(), VIP, LIMIT);
        assertThat(onWorker.tryCommand("maintenance", "on", "m1").err()).contains("not-a-manager");
        assertThat(desk.command("maintenance", "on", "w1")).contains("w1 is in maintenance mode", VIP + " is on m1");
        assertThat(desk.tryCommand("handover", "--to", "w1").err()).contains("w1 cannot own");

        machines.shutDown(worker);
        assertThat(desk.tryCommand("maintenance", "off", "w1").err()).contains("w1 is unreachable");
        machines.powerOn(List.of(worker));
        waitFor("w1 to return", LIMIT)
                .until(() -> desk.tryCommand("maintenance", "off", "w1").ok());
        waitFor("w1 to take over", LIMIT)
                .until(() -> desk.tryCommand("handover", "--to", "w1").ok());
        holdsFor(
                "w1 to keep the VIP", Duration.ofSeconds(8), () -> worker.host().holds(VIP));

        assertThat(onWorker.command("handover", "--to", "m2")).contains("m2 took over");
        assertThat(desk.command("maintenance", "on", "m1")).contains("m1 is in maintenance mode");
        assertThat(desk.command("maintenance", "off", "m1")).contains("m1 is no longer");
        System.out.println(desk.command("history", "--since", "1h") + desk.command("status"));
        assertThat(desk.json("history", "-n", "2", "--json").path("events")).hasSize(2);
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void movesVipOffHostThatCannotServe(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 3, 0);
        Dockerd first = cluster.managers().getFirst();
        List<String> overlay = List.of("--network=backend", "--endpoint-mode=dnsrr");
        Swarm.createWebService(
                first,
                "proxy",
                Stream.concat(overlay.stream(), Swarm.AT_PORT_80_OF_EACH_HOST.stream())
                        .toList());
        Swarm.createWebService(
                first,
                "db",
                Stream.concat(overlay.stream(), Stream.of("--constraint=node.hostname==m3"))
                        .toList());
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST);
        Callable<Boolean> served = () -> cluster.gateway()
                .succeeds(
                        "sh",
                        "-c",
                        "curl -s -m 2 --noproxy '*' 'http://%s%sdb' | grep m3".formatted(VIP, WebPages.ASK));
        lab.awaitSoleOwner(first.host(), VIP, LIMIT);
        waitFor("the database through the proxy", LIMIT).until(served);

        first.host()
                .exec(
                        "nft",
                        "add table inet lab; add chain inet lab in { type filter hook input priority -10; };"
                                + " add chain inet lab out { type filter hook output priority -10; };"
                                + " add rule inet lab in th dport 7946 drop; add rule inet lab out th dport 7946 drop");
        Instant blocked = Instant.now();
        Dockerd second = cluster.managers().get(1);
        lab.awaitSoleOwner(second.host(), VIP, LIMIT);
        waitFor("the database through another proxy", LIMIT).until(served);
        System.out.println(
                "Served again " + blocked.until(Instant.now()).toSeconds() + " s after the gossip was blocked");

        second.docker(
                "pause", second.docker("ps", "--quiet", "--filter=name=proxy").strip());
        lab.awaitSoleOwner(cluster.managers().getLast().host(), VIP, LIMIT);
        waitFor("the database through the last proxy", LIMIT).until(served);
        assertThat(machines.agent(second).log()).contains("its container is paused");
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void namesPeersAndManagersThatHaveLeft(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 3, 0);
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST);
        Dockerd survivor = cluster.managers().getFirst();
        AgentProcess agent = machines.agent(survivor);
        lab.awaitSoleOwner(survivor.host(), VIP, LIMIT);
        for (int i = 0; i < 4; i++) {
            survivor.host().link().cut();
            holdsFor("a second MASTER to appear", Duration.ofMillis(4_500), () -> true);
            survivor.host().link().restore();
            holdsFor("no conflict", Duration.ofMillis(2_500), () -> !agent.log().contains("VIP conflict"));
        }
        Host other = cluster.managers().getLast().host();
        lab.awaitSoleOwner(survivor.host(), VIP, LIMIT);
        other.exec("ip", "address", "add", VIP + "/32", "dev", "lo");
        waitFor("the conflict", LIMIT)
                .until(() -> agent.report("status"), containsString("m1 and m3 are both using VIP"));
        other.exec("ip", "address", "del", VIP + "/32", "dev", "lo");
        cluster.awaitAllManagers(LIMIT);

        agent.command("set", "policy", "manual");
        cluster.managers().subList(1, 3).forEach(engine -> engine.docker("swarm", "leave", "--force"));
        String status = waitFor("the cause", LIMIT)
                .until(() -> agent.report("status"), containsString("m2 and m3 have left the Swarm"));
        System.out.println(status);
        assertThat(status)
                .contains("sudo holdfast heal now", "sudo holdfast forget m2")
                .doesNotContain("2377");
        waitFor("the command to come first", LIMIT)
                .until(() ->
                        agent.report("status").startsWith("Holdfast is waiting for you:\n    sudo holdfast heal now"));

        Command.Output healed = waitFor("the recovery", LIMIT)
                .until(() -> agent.tryCommand(LIMIT, "heal", "now", "--yes"), output -> output.ok());
        System.out.println(healed.err() + agent.report("status"));
        assertThat(healed.err()).contains("Force a new cluster", "Restart Docker");
    }
}
