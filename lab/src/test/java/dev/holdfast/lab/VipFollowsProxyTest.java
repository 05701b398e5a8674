package dev.holdfast.lab;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.Examples.ADDRESS;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the VIP follows a proxy through restarts and updates, on two managers and a worker with the configuration
 * that init and join write.
 */
@EndToEnd
@Tag("soak")
class VipFollowsProxyTest {
    private static final Duration SOON = Polling.LIMIT;

    /** Longer than an unresponsive port takes to cause a failover and a warning. */
    private static final Duration WATCH = Duration.ofSeconds(12);

    private SwarmCluster cluster;
    private Dockerd manager;
    private List<AgentProcess> agents;

    private void start(Lab lab) {
        cluster = SwarmCluster.start(lab, 2, 1);
        manager = cluster.managers().getFirst();
        manager.docker("service", "rm", "web");
        AgentCluster joined = new AgentCluster();
        agents =
                cluster.engines().stream().map(engine -> joined.add(engine, "")).toList();
    }

    private void deployOn(Dockerd engine, String name, int port, String... more) {
        List<String> options = new ArrayList<>(List.of(more));
        options.add("--publish=mode=host,target=80,published=" + port);
        options.add("--constraint=node.hostname==" + engine.host().name());
        Swarm.createWebService(manager, name, options);
        awaitPort(engine.host().address(), port);
    }

    private void awaitPort(String address, int port) {
        String url = "http://" + address + ":" + port + "/";
        waitFor(url, SOON).until(() -> cluster.gateway().succeeds("curl", "-s", "-m", "0.5", "--noproxy", "*", url));
    }

    private void assertNoVipWarning() {
        assertThat(agents.getFirst().cluster().toString())
                .doesNotContain(
                        "weight-too-small",
                        "ports-unreachable",
                        "service-unreachable",
                        "vip-claimed-twice",
                        "no-failover-target",
                        "port-not-at-vip");
    }

    @Test
    void returnsVipToOnlyProxy(Lab lab) {
        start(lab);
        Dockerd edge = cluster.engines().getLast();
        AgentProcess agent = agents.getLast();
        deployOn(edge, "proxy", 80);
        awaitPort(VIP, 80);
        deployOn(manager, "dns", 53, "--mode=global");
        holdsFor("the VIP stays", WATCH, () -> edge.host().holds(VIP));
        assertNoVipWarning();

        agent.terminate();
        agent.restart();
        agent.process().awaitLine("Peers: listening", SOON);
        awaitPort(VIP, 80);

        edge.stop();
        waitFor("the VIP to leave", SOON).until(() -> !edge.host().holds(VIP));
        edge.relaunch(lab);
        awaitPort(edge.host().address(), 80);
        awaitPort(VIP, 80);

        // Simulate a reboot that lasts until the other hosts' priority penalty has expired.
        agent.terminate();
        edge.stop();
        waitFor("the penalty to end", SOON)
                .until(() -> !agents.getFirst()
                        .status()
                        .toString()
                        .contains("another host is better able to serve the VIP"));
        edge.relaunch(lab);
        agent.restart();
        agent.process().awaitLine("Peers: listening", SOON);
        awaitPort(edge.host().address(), 80);
        awaitPort(VIP, 80);
    }

    @Test
    void followsStandaloneProxyAndReportsOnlyAnUnintendedStop(Lab lab) {
        start(lab);
        Dockerd edge = cluster.engines().getLast();
        AgentProcess agent = agents.getLast();
        edge.host().write("compose.yml", """
                version: "3.8"
                services:
                  traefik:
                    image: %s
                    command: [/bin/busybox, httpd, -f, -h, /]
                    stop_signal: SIGKILL
                    restart: always
                    ports: ["80:80"]
                """.formatted(Dockerd.IMAGE));
        Examples.compose(edge, "up -d");
        awaitPort(edge.host().address(), 80);
        awaitPort(VIP, 80);

        reboot(edge, agent, lab);
        awaitPort(edge.host().address(), 80);
        awaitPort(VIP, 80);

        Examples.compose(edge, "up -d --force-recreate");
        Examples.compose(edge, "stop");
        holdsFor("the VIP stays, without an error", WATCH, () -> edge.host().holds(VIP) && !isProxyReported());
        assertThat(agent.log()).doesNotContain("proxy-stopped");
        Examples.compose(edge, "down");

        // Dokploy runs its proxy like this.
        manager.docker("network", "create", "--driver=overlay", "--attachable", "proxy");
        runProxy(edge, "traefik", "--restart=always", "--network=proxy");
        reboot(edge, agent, lab);
        awaitPort(edge.host().address(), 80);
        awaitPort(VIP, 80);
        edge.docker("rm", "--force", "traefik");
        assertThat(agent.log()).doesNotContain("proxy-stopped");

        runProxy(edge, "caddy", "--restart=no");
        edge.docker("exec", "-d", "caddy", "/bin/busybox", "touch", "/crash");
        waitFor("the crash to be reported", SOON).until(this::isProxyReported);
        edge.docker("start", "caddy");
        waitFor("the error to end", SOON).until(() -> !isProxyReported());

        agent.terminate();
        edge.restart(lab);
        agent.restart();
        waitFor("the proxy that a power failure has stopped to be reported", SOON)
                .until(this::isProxyReported);
        edge.docker("rm", "caddy");
        waitFor("the error to end", SOON).until(() -> !isProxyReported());
    }

    /** Runs a standalone web server that exits when the file /crash appears, and waits until it answers at the VIP. */
    private void runProxy(Dockerd engine, String name, String... options) {
        List<String> command = new ArrayList<>(List.of("run", "-d", "--name", name, "-p", "80:80"));
        command.addAll(List.of(options));
        String script = "trap exit TERM; httpd -h /; until rm /crash; do sleep 1; done; exit 1";
        command.addAll(List.of(Dockerd.IMAGE, "/bin/busybox", "sh", "-c", script));
        engine.docker(command.toArray(String[]::new));
        awaitPort(VIP, 80);
    }

    private static void reboot(Dockerd engine, AgentProcess agent, Lab lab) {
        agent.terminate();
        engine.stop();
        waitFor("the VIP to leave", SOON).until(() -> !engine.host().holds(VIP));
        engine.relaunch(lab);
        engine.awaitAnswer();
        agent.restart();
        agent.process().awaitLine("Peers: listening", SOON);
    }

    private boolean isProxyReported() {
        return agents.getFirst().problems().contains("proxy-stopped");
    }

    @Test
    void sharesVipBetweenPerHostServices(Lab lab) {
        start(lab);
        Dockerd second = cluster.engines().getLast();
        agents.getFirst().command("address", "allow", ADDRESS);
        deployOn(manager, "dns1", 53, "--container-label=holdfast.address=" + ADDRESS);
        lab.awaitSoleOwner(manager.host(), ADDRESS, SOON);
        deployOn(second, "dns2", 53, "--container-label=holdfast.address=" + ADDRESS);
        holdsFor("the VIP stays", WATCH, () -> manager.host().holds(ADDRESS));
        assertNoVipWarning();

        manager.host().link().unplug();
        awaitPort(ADDRESS, 53);
    }

    @Test
    void vipLeavesUnlabeledProxyDuringItsRollingUpdate(Lab lab) {
        start(lab);
        List<String> options = new ArrayList<>(Swarm.AT_PORT_80_OF_EACH_HOST);
        options.addAll(List.of("--network=backend", "--update-delay=5s", "--stop-signal=KILL"));
        Swarm.createService(manager, "proxy", options, "sh", "-c", "hostname >/index.html; sleep 2; httpd -f -h /");
        cluster.engines().forEach(engine -> awaitPort(engine.host().address(), 80));

        awaitPort(VIP, 80);
        VipWatch watch = lab.watch(VIP);

        Swarm.update(manager, "proxy", SOON);

        // Every host serves again after its own restart, so the VIP only moves if the agent reacts before that.
        assertThat(watch.ownerships().stream().map(VipWatch.Ownership::host).distinct())
                .hasSizeGreaterThan(1);
        awaitPort(VIP, 80);
        assertNoVipWarning();
    }
}
