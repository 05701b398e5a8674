package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Router.Mode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests what {@code holdfast doctor} finds on real hosts, and that the commands it prints fix the problems. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
@Order(3)
class DoctorTest {
    private static String config(Host host, int priority, String more) {
        return """
                holdfast {
                  node = %s
                  %s
                  swarm.enabled = false
                }
                %s
                """.formatted(
                        host.name(),
                        Router.of(Mode.V3_FAST, priority).vrrpSection(host, "", ""),
                        more + AgentCluster.sameSecret(host));
    }

    private static Command.Output doctor(Host host, Path config) {
        return host.run(
                AgentProcess.executable().toString(),
                "doctor",
                "-c",
                config.toString(),
                "--run-dir",
                host.directory().resolve("run").toString());
    }

    /** Returns the finding codes, which appear in brackets at the end of each finding's first line. */
    private static List<String> findings(Command.Output output) {
        return output.out()
                .lines()
                .filter(line -> !line.startsWith(" ") && line.endsWith("]"))
                .map(line -> line.substring(line.lastIndexOf('[') + 1, line.length() - 1))
                .toList();
    }

    private static void healthy(Host host, Path config) {
        Command.Output output = doctor(host, config);
        assertThat(output.out())
                .as(output.err())
                .startsWith("No problems found")
                .contains(
                        "Not tested: traffic between the hosts (the agent is not running)",
                        "add --verbose to print the commands")
                .doesNotContain("ufw allow");
        assertThat(output.exit()).isZero();
    }

    /**
     * Asserts that doctor reports the finding, runs the suggested commands, and asserts that the host is then healthy.
     */
    private static void findsAndFixes(Host host, Path config, String finding) {
        Command.Output output = doctor(host, config);
        assertThat(findings(output)).as("%s%s", output.out(), output.err()).containsOnly(finding);
        assertThat(output.exit()).isEqualTo(1);
        runFixes(host, output);
        healthy(host, config);
    }

    private static void runFixes(Host host, Command.Output output) {
        output.out()
                .lines()
                .takeWhile(line -> !line.startsWith("Not tested"))
                .filter(line -> line.startsWith("    ") && !line.contains("holdfast doctor"))
                // Skip advice that is prose instead of a command. These hosts also have no Docker to start.
                .filter(line -> !line.endsWith(".") && !line.contains("start docker"))
                .map(line -> line.strip().replace("sudo ", "").replace(" && holdfast reload", ""))
                .forEach(command -> host.exec("sh", "-c", command));
    }

    @Test
    void printedRemediesFixFindings(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Path script = a.writeScript("check", "#!/bin/sh\n");
        String more = """
                holdfast.vrrp.scripts.up { command = ["%s"], interval = 1s }
                holdfast.vrrp.instances.VI_1.track.scripts = [up]
                """.formatted(script);
        Path config = a.write("holdfast.conf", config(a, 100, more));

        a.exec("chmod", "-x", script.toString());
        Command.Output notExecutable = doctor(a, config);
        assertThat(findings(notExecutable)).containsOnly("configuration");
        assertThat(notExecutable.out()).contains("chmod +x " + script);
        a.exec("chmod", "+x", script.toString());
        a.exec("ip", "link", "set", "eth0", "down");
        findsAndFixes(a, config, "interface-down");

        // An unrelated virtual router uses the same ID.
        String stranger = config(b, 100, "").replace(Router.VIP, "10.77.0.200");
        AgentProcess other = AgentProcess.start(b, stranger);
        other.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        findsAndFixes(a, config, "vrid-in-use");
    }

    /**
     * Starts an agent that needs every kind of traffic: multicast and unicast over IPv4 and IPv6, and the Swarm's
     * ports.
     */
    private static AgentProcess withAllTraffic(Host host, int priority, Host other) {
        Router.giveIpv6(host);
        // As in a Swarm, the kernel owns the port.
        host.exec("sh", "-c", "ip link add overlay up type vxlan id 4096 dstport 4789");
        String common = "interface = eth0, advert-interval = 100ms, priority = " + priority + ", virtual-router-id";
        return AgentProcess.launch(host, config(host, priority, """
                holdfast.swarm { enabled = true, docker-host = "unix:///nonexistent/docker.sock" }
                holdfast.vrrp.instances {
                  M6 { %1$s = 52, addresses = ["fd00:77::102/64"] }
                  U4 { %1$s = 53, addresses = ["10.77.0.103/24"], unicast.peers = ["%2$s"] }
                  U6 { %1$s = 54, addresses = ["fd00:77::104/64"], unicast { source = "%3$s", peers = ["%4$s"] } }
                }
                """.formatted(
                        common, other.address(), Router.ipv6(host), Router.ipv6(other))));
    }

    /** Runs doctor until it reports exactly the expected packet loss, because a busy agent may respond too late. */
    private static Command.Output awaitLost(AgentProcess agent, String... expected) {
        List<Command.Output> outputs = new ArrayList<>();
        waitFor("the lost packets")
                .until(
                        () -> {
                            outputs.add(agent.tryCommand("doctor"));
                            return lost(outputs.getLast());
                        },
                        equalTo(Stream.of(expected).sorted().toList()));
        return outputs.getLast();
    }

    private static List<String> lost(Command.Output output) {
        return output.out()
                .replaceAll(" \\[firewall-drops]\n +", ". ")
                .lines()
                .filter(line -> line.contains("do not reach")
                        || line.startsWith("Not tested")
                        || line.endsWith("[host-not-joined]")
                        || line.endsWith("[host-unreachable]"))
                .map(line -> line.replaceAll("^error: [^(]*(?=\\()| \\[.*]$", ""))
                .sorted()
                .toList();
    }

    @Test
    void measuresEachDirectionBetweenAgents(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host c = lab.host("c");
        AgentProcess agentA = withAllTraffic(a, 200, b);
        AgentProcess agentB = withAllTraffic(b, 100, a);
        // This keepalived never advertises during the test. Its log shows whether doctor's probes disturb other
        // routers.
        Keepalived bystander = Keepalived.start(
                c,
                new Router(Mode.V2_MULTICAST, 1, List.of(), 255_000)
                        .keepalived(c)
                        .replace("virtual_router_id 51", "virtual_router_id 99"));
        agentA.awaitUp();
        agentB.awaitUp();
        agentA.awaitVrrpState("M6", "MASTER", LIMIT);
        waitFor("the channel")
                .until(() -> agentA.status().at("/peers/connected").asInt() == 1);
        int logged = bystander.process().lines().size();

        a.exec("nft", """
                table inet wall {
                  chain in {
                    type filter hook input priority 0; policy drop
                    ct state invalid drop
                    meta l4proto tcp ct state established accept
                    iif lo accept; meta l4proto ipv6-icmp accept
                    ip daddr 224.0.0.18 accept; ip6 daddr fd00:77::/64 accept
                    tcp dport 7946 accept; udp dport 7946 accept
                    tcp dport 2377 reject with tcp reset
                  }
                }""");
        a.exec("iptables", "-A", "OUTPUT", "-p", "udp", "--dport", "7946", "-j", "DROP");
        b.exec("iptables", "-A", "OUTPUT", "-d", "224.0.0.18", "-j", "DROP");
        b.exec("iptables", "-A", "INPUT", "-p", "tcp", "--dport", "7946", "-j", "REJECT");
        b.exec("iptables", "-A", "INPUT", "-p", "udp", "-m", "conntrack", "--ctstate", "INVALID", "-j", "DROP");
        String intoA = " from b do not reach a. They are dropped by the firewall on a or by the network.";
        Command.Output output = awaitLost(
                agentA,
                "(IP protocol 112, ff02::12)" + intoA,
                "(IP protocol 112, unicast)" + intoA,
                "(9652/tcp)" + intoA,
                "(2377/tcp)" + intoA,
                "(4789/udp)" + intoA,
                "(7946/udp) from a do not reach b. An outbound firewall rule on a drops them.",
                "(IP protocol 112, 224.0.0.18) from b do not reach a. An outbound firewall rule on b drops them.",
                "(7946/tcp) from a do not reach b. They are dropped by the firewall on b or by the network.");
        assertThat(output.out()).contains("# run this on b to get the command");

        // The printed commands open a's firewall, so only the new faults remain.
        runFixes(a, output);
        b.exec("iptables", "-F");
        b.exec("ip6tables", "-A", "INPUT", "-p", "112", "-s", Router.ipv6(a), "-j", "DROP");
        b.exec("ip", "link", "set", "eth0", "mtu", "1400");
        waitFor("two MASTERs")
                .until(() -> agentA.cluster()
                        .path("problems")
                        .findValuesAsText("code")
                        .contains("two-masters"));
        output = awaitLost(
                agentA,
                "(IP protocol 112, unicast) from a do not reach b. They are dropped by the firewall on b or by the network.",
                "(4789/udp) from a do not reach b, but small ones do");
        assertThat(findings(output)).contains("two-masters", "firewall-drops", "large-packets-lost");

        assertThat(bystander.process().linesFrom(logged))
                .noneMatch(line -> line.text().matches("(?i).*(packet|invalid|vrid|received).*"));
        assertThat(agentB.metric("holdfast_vrrp_unmatched_packets_total", "reason", "unknown_vrid"))
                .isZero();
    }

    @Test
    void printsFirewallCommandsOnRequest(Lab lab) {
        Host a = lab.host("a");
        Path config = a.write("holdfast.conf", config(a, 100, ""));

        assertThat(a.exec("sh", "-c", AgentProcess.executable() + " doctor --verbose --run-dir run -c " + config))
                .contains(
                        "source address=NETWORK port port=9652 protocol=tcp",
                        "ufw allow from NETWORK to any port 9652");
    }

    /** The lab has no Wi-Fi, so the commands run with a /sys that imitates a wireless interface. */
    @Test
    void initAndDoctorDetectWiFi(Lab lab) {
        Host a = lab.host("a");
        String holdfast = "mount -t tmpfs tmpfs /sys/class/net && mkdir -p /sys/class/net/eth0/wireless && "
                + AgentProcess.executable();
        Path config = a.write("holdfast.conf", config(a, 100, ""));

        Command.Output doctor = a.run("unshare", "--mount", "sh", "-c", holdfast + " doctor -c " + config);

        assertThat(findings(doctor)).containsExactly("wifi-settings");
        // The configuration advertises ten times per second.
        assertThat(doctor.out()).contains("{ down-timer-adverts = 80, vip-lifetime = 2s }");
        assertThat(a.exec("unshare", "--mount", "sh", "-c", holdfast + " init --output - --vip " + Router.VIP))
                .contains("down-timer-adverts = 8");
    }

    /** The configurations list no peers, so the agents must find each other through their advertisements. */
    @Test
    void comparesSettingsBetweenAgents(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        AgentProcess agentA = AgentProcess.start(a, config(a, 100, ""));
        AgentProcess agentB = AgentProcess.start(b, config(b, 100, ""));
        Path config = b.directory().resolve("holdfast.conf");
        waitFor("one MASTER")
                .until(() -> agentA.vrrpState(Router.INSTANCE).equals("MASTER")
                        != agentB.vrrpState(Router.INSTANCE).equals("MASTER"));
        waitFor("the finding").until(() -> findings(doctor(b, config)), equalTo(List.of("configuration")));
        agentB.reload(config(b, 90, ""));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        waitFor("doctor to find no problems").until(() -> doctor(b, config).ok());

        // With different VRRP versions, each agent rejects the other's advertisements and reports why.
        agentB.reload(
                config(b, 90, "holdfast.vrrp.instances." + Router.INSTANCE + " { version = 2, advert-interval = 1s }"));
        agentB.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        for (AgentProcess agent : List.of(agentA, agentB)) {
            waitFor("the reason on " + agent.host().name())
                    .until(() -> agent.command("status").contains("a different VRRP version"));
        }
    }

    @Test
    void reportsSilentHostUntilItIsForgotten(Lab lab) {
        List<AgentProcess> agents = new ArrayList<>();
        for (String name : List.of("a", "b", "c")) {
            Host host = lab.host(name);
            agents.add(AgentProcess.start(host, config(host, 200 - 10 * agents.size(), "")));
        }
        AgentProcess master = agents.getFirst();
        for (AgentProcess agent : agents) {
            waitFor(agent.host().name() + " to list all hosts")
                    .until(() -> agent.command("status")
                                    .lines()
                                    .filter(line -> line.matches("[abc] +\\S+ +(MASTER|BACKUP)\\b.*"))
                                    .count()
                            == 3);
        }
        agents.get(1).process().kill();
        waitFor("b to be reported as down").until(() -> master.command("status").contains("b is down"));
        master.restart();
        waitFor("b to still be reported as down")
                .until(() -> master.command("status").contains("b is down"));
        master.command("forget", "b");
        waitFor("b to be forgotten").until(() -> !master.command("status").contains("b is down"));
    }
}
