package dev.holdfast.lab;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.Examples.ADDRESS;
import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that service VIPs follow their containers, using the shipped examples and the configuration that init and join
 * write.
 */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class ServiceVipTest {
    /** Longer than an unresponsive port takes to cause a failover. */
    private static final Duration WATCH = Duration.ofSeconds(20);

    @Test
    void dnsmasqGetsVipWithoutSwarm(Lab lab) {
        Host client = lab.gateway();
        Dockerd a = Dockerd.launch(lab.host("a"), lab);
        Dockerd b = Dockerd.launch(lab.host("b"), lab);
        AgentCluster joined = new AgentCluster();
        AgentProcess first = joined.add(
                a,
                "holdfast.vrrp { checks.dns { dns = nas.home.arpa, weight = 1 }, instances.VI_1.track.checks = [dns] }");
        Stream.of(a, b).parallel().forEach(engine -> {
            engine.awaitReady();
            Examples.composeDnsmasq(engine);
        });
        first.process().awaitLine("nas.home.arpa resolves", LIMIT);
        awaitStatus(first, "sudo holdfast address allow " + ADDRESS);
        assertThat(lab.ownersOf(ADDRESS)).isEmpty();
        assertThat(first.tryCommand("address", "allow", Lab.GATEWAY).err()).contains("address-in-use");
        assertThat(first.tryCommand("address", "allow", "10.77.0.255").err()).contains("other-network");

        first.command("address", "allow", ADDRESS);
        awaitNameServer(a, client, lab);
        AgentProcess second = joined.add(b, "");
        waitFor("two ready hosts")
                .until(() -> second.metric("holdfast_service_vip_ready_hosts", "vip", ADDRESS, "service", "dns") == 2);
        a.docker("stop", Examples.awaitHealthy(a));
        awaitNameServer(b, client, lab);
        assertThat(lab.ownersOf(VIP)).containsExactly(a.host());
        assertThat(first.tryCommand("status").out()).contains(ADDRESS).doesNotContain("FAULT");

        first.command("address", "remove", ADDRESS);
        waitFor("the VIP to be removed").until(() -> lab.ownersOf(ADDRESS).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {ADDRESS, VIP})
    @Tag("soak")
    void pausedUnhealthyOrStoppingContainerLosesVip(String address, Lab lab) {
        Dockerd a = Dockerd.launch(lab.host("a"), lab);
        Dockerd b = Dockerd.launch(lab.host("b"), lab);
        AgentCluster joined = new AgentCluster();
        AgentProcess first = joined.add(
                a,
                "holdfast.vrrp.instances.VI_1.unicast.peers = [\"%s\"]"
                        .formatted(a.host().address()));
        AgentProcess away = joined.add(b, "");
        away.terminate();
        first.command("address", "allow", address);
        away.restart();
        for (Dockerd engine : List.of(a, b)) {
            engine.awaitReady();
            engine.docker(
                    "run",
                    "-d",
                    "--name=app",
                    "--network=host",
                    "--label=holdfast.address=" + address,
                    "--stop-signal=SIGUSR1",
                    "--health-cmd=test ! -e /sick",
                    "--health-interval=1s",
                    "--health-retries=1",
                    Dockerd.IMAGE,
                    "/bin/busybox",
                    "sleep",
                    "1000");
            Examples.awaitHealthy(engine);
            lab.awaitSoleOwner(a.host(), address, LIMIT);
        }
        a.docker("kill", "-s", "HUP", "app");
        holdsFor(
                "a reload moves nothing",
                Duration.ofSeconds(4),
                () -> lab.ownersOf(address).equals(List.of(a.host())));

        a.docker("pause", "app");
        lab.awaitSoleOwner(b.host(), address, LIMIT);
        a.docker("unpause", "app");
        b.docker("exec", "app", "busybox", "touch", "/sick");
        lab.awaitSoleOwner(a.host(), address, LIMIT);
        b.docker("exec", "app", "busybox", "rm", "/sick");
        // The container ignores the signal, like a program that takes a long time to stop.
        a.docker("kill", "-s", "USR1", "app");
        lab.awaitSoleOwner(b.host(), address, LIMIT);
    }

    private static void awaitNameServer(Dockerd engine, Host client, Lab lab) {
        lab.awaitSoleOwner(engine.host(), ADDRESS, LIMIT);
        assertThat(client.exec("busybox", "nslookup", "-type=a", "nas.home.arpa.", ADDRESS))
                .contains("192.168.1.20");
        String container = Examples.awaitHealthy(engine);
        waitFor("the client in the log")
                .until(() -> Command.run("docker", "-H", engine.url(), "logs", container)
                        .err()
                        .contains("from " + client.address()));
    }

    private static void awaitStatus(AgentProcess agent, String text) {
        waitFor(text + " in the status").until(() -> agent.cluster().toString().contains(text));
    }

    @Test
    @Tag("soak")
    void nginxKeepsClientsAndVip(Lab lab) throws Exception {
        NginxSite site = new NginxSite(lab);
        List<AgentProcess> agents = site.startAgents();
        Dockerd manager = site.engines().getFirst();
        Swarm.createWebService(
                manager,
                "rival",
                List.of(
                        "--mode",
                        "global",
                        "--publish=published=81,target=80,mode=host",
                        "--container-label",
                        "holdfast.address=" + ADDRESS));
        Swarm.createWebService(manager, "slip", List.of("--replicas", "0", "--label", "holdfast.address=" + ADDRESS));
        awaitStatus(agents.getFirst(), "vip-claimed-twice");
        awaitStatus(agents.getFirst(), "vip-label-misplaced");
        // The rival's containers also count as ready, and would keep the VIP on a host without nginx.
        manager.docker("service", "rm", "rival");
        site.engines()
                .forEach(engine -> waitFor("the rival to end")
                        .until(() ->
                                engine.docker("ps", "-q", "--filter=name=rival").isBlank()));

        try (Browser browser = Browser.start(manager.host())) {
            browser.open("http://127.0.0.1:9651/");
            waitFor("the VIP on the page")
                    .until(() -> Stream.of(ADDRESS, Examples.NGINX, "m1, m2, w1")
                            .allMatch(browser.text("#addresses")::contains));
        }

        // The update moves the VIP up to three times, and each move can break one request in flight.
        assertThat(site.update().failed()).isLessThanOrEqualTo(3);
        assertThat(site.client().page()).endsWith(" sees " + Lab.GATEWAY);
        assertThat(site.drain().failed()).isLessThanOrEqualTo(1);

        Host deaf = site.owner().host();
        site.client().during(() -> deaf.exec("sysctl", "-w", "net.ipv4.ip_forward=0"));
        assertThat(lab.ownersOf(ADDRESS)).doesNotContain(deaf);
        deaf.exec("sysctl", "-w", "net.ipv4.ip_forward=1");

        site.loseQuorum();
        Dockerd crashed = site.owner();
        site.crash();
        assertThat(site.owner()).isNotSameAs(crashed);
    }

    @Test
    @Tag("soak")
    void leavesHostWhosePortIsReachableOnlyLocally(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 1, 1);
        Dockerd manager = cluster.managers().getFirst();
        Host worker = cluster.workers().getFirst().host();
        Swarm.createWebService(manager, "page", Swarm.AT_PORT_80_OF_EACH_HOST);
        AgentCluster joined = new AgentCluster();
        AgentProcess preferred = joined.add(manager, AgentCluster.PREEMPT);
        joined.add(cluster.workers().getFirst(), "");
        lab.awaitSoleOwner(manager.host(), VIP, LIMIT);

        manager.host().exec("sysctl", "-w", "net.ipv4.ip_forward=0");
        lab.awaitSoleOwner(worker, VIP, LIMIT);
        awaitStatus(preferred, "port 80");

        // The handover must not prevent the host from preempting once it has recovered.
        manager.host().exec("sysctl", "-w", "net.ipv4.ip_forward=1");
        lab.awaitSoleOwner(manager.host(), VIP, LIMIT);
        manager.host().exec("sysctl", "-w", "net.ipv4.ip_forward=0");
        lab.awaitSoleOwner(worker, VIP, LIMIT);

        preferred.terminate();
        preferred.restart();
        holdsFor("the VIP stays away", WATCH, () -> !preferred.log().contains("Entering MASTER"));
        manager.host().exec("sysctl", "-w", "net.ipv4.ip_forward=1");
        lab.awaitSoleOwner(manager.host(), VIP, LIMIT);

        List.of(manager.host(), worker).forEach(host -> host.exec("sysctl", "-w", "net.ipv4.ip_forward=0"));
        holdsFor(
                "a port that is dead everywhere moves nothing",
                WATCH,
                () -> lab.ownersOf(VIP).equals(List.of(manager.host())));
    }
}
