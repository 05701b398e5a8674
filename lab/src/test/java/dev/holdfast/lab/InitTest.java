package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Router.Mode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests what {@code holdfast init} detects on real hosts, and that it never leads to two owners of the VIP. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
@Order(3)
class InitTest {
    private static final String FILE = "first.conf";

    private static Command.Output init(Host host, String vip, String... more) {
        Path file = host.directory().resolve(FILE);
        List<String> command = new ArrayList<>(
                List.of(AgentProcess.executable().toString(), "init", "--vip", vip, "--output", file.toString()));
        command.addAll(List.of(more));
        return host.run(command.toArray(String[]::new));
    }

    private static void assertDone(Command.Output output) {
        assertThat(output.exit()).as(output.err()).isZero();
    }

    private static void assertRefused(Command.Output output, String why) {
        assertThat(output.exit()).isEqualTo(1);
        assertThat(output.err()).contains(why);
    }

    @Test
    void suggestsJoinBesideRunningCluster(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        assertThat(init(a, Router.VIP).orThrow().out()).contains("holdfast join " + Router.VIP, "holdfast token");
        AgentProcess.start(a, a.read(FILE));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        // init recognizes an agent by this port, which opens late on a busy machine.
        waitFor("the agents' port")
                .until(() -> a.run("ss", "-Hltn", "sport = :9652").out().contains("9652"));

        assertRefused(init(b, Router.VIP), "sudo holdfast join " + Router.VIP);
        assertThat(b.read(FILE)).isEmpty();
        assertRefused(init(a, Router.VIP), "--force");
        assertRefused(
                init(a, Router.VIP, "--force"), "Holdfast is already running on this host and owns " + Router.VIP);
        // With a different VIP, init must notice that the default virtual router ID is taken.
        assertDone(init(b, "10.77.0.200"));
        assertThat(b.read(FILE)).contains("virtual-router-id = 52");
    }

    @Test
    void joinsKeepalivedWithPassword(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Keepalived keepalived = Keepalived.start(a, Router.of(Mode.V2_PASS, 100).keepalived(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        assertDone(init(b, Router.VIP));
        assertThat(b.exec("stat", "-c", "%a", FILE)).isEqualToIgnoringNewLines("600");
        takesOverFrom(keepalived, a, b, lab);
    }

    @Test
    void findsOwnerOfVipOutsideSubnet(Lab lab) {
        lab.host("a").exec("ip", "addr", "add", "10.78.0.10/32", "dev", "eth0");
        assertRefused(init(lab.host("b"), "10.78.0.10/32", "--interface", "eth0"), "address-taken");
    }

    @Test
    void cannotDetermineOwnerWithoutLink(Lab lab) {
        Host a = lab.host("a");
        a.link().unplug();
        waitFor("a to lose its link")
                .until(() -> a.exec("ip", "link", "show", "eth0").contains("NO-CARRIER"));
        assertRefused(init(a, Router.VIP), "no-link");
        assertDone(init(a, Router.VIP, "--force"));
    }

    @Test
    void joinsUnicastKeepalived(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host stranger = lab.host("c");
        Keepalived keepalived =
                Keepalived.start(a, Router.of(Mode.V3_UNICAST, 100, b).keepalived(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        assertRefused(init(stranger, Router.VIP), "address-taken");
        assertRefused(init(b, Router.VIP), "peers-unknown");
        assertThat(b.read(FILE)).isEmpty();
        assertDone(init(b, Router.VIP, "--peers", a.address() + "," + b.address()));
        takesOverFrom(keepalived, a, b, lab);
    }

    private static void takesOverFrom(Keepalived keepalived, Host a, Host b, Lab lab) {
        AgentProcess agent = AgentProcess.start(b, b.read(FILE));
        waitFor("the MASTER that b follows")
                .until(() -> agent.status().at("/instances/0/master/address").asText(), equalTo(a.address()));
        assertThat(lab.ownersOf(Router.VIP)).containsExactly(a);
        assertThat(agent.status().at("/instances/0/rejected")).isEmpty();
        keepalived.stop();
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
    }

    @Test
    @ResourceLock("engines")
    void findsSwarmNodes(Lab lab) {
        Dockerd engine = Dockerd.launch(lab.host("a"), lab);
        engine.awaitReady();
        Swarm.ofManagers(List.of(engine));
        Host host = engine.host();
        // Add a second network that the Swarm does not use.
        host.exec("ip", "link", "add", "lan", "up", "type", "veth", "peer", "name", "lan-peer");
        host.exec("ip", "link", "set", "lan-peer", "up");
        waitFor("lan to have a link")
                .until(() -> host.exec("ip", "link", "show", "lan").contains("state UP"));
        host.exec("ip", "addr", "add", "10.78.0.11/24", "dev", "lan");
        assertThat(host.run(
                                "env",
                                "DOCKER_HOST=" + engine.url(),
                                AgentProcess.executable().toString(),
                                "init",
                                "--vip",
                                "10.78.0.100",
                                "--peers",
                                "swarm",
                                "--output",
                                "-")
                        .err())
                .contains("does not list an address for every node on the network of lan");
        Command.Output printed = host.run(
                "env",
                "DOCKER_HOST=" + engine.url(),
                AgentProcess.executable().toString(),
                "init",
                "--vip",
                Router.VIP,
                "--output",
                "-");
        assertDone(printed);
        assertThat(printed.out())
                .contains("track.swarm = auto")
                .contains("#unicast.peers = [\"" + host.address() + "\"]")
                .contains("holdfast set ");
    }
}
