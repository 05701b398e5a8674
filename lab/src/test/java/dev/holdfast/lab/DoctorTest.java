package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.Router.Mode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What {@code holdfast doctor} finds on real hosts, and that the commands it prints mend it. */
@EndToEnd
class DoctorTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    private static String config(Host host, int priority, String more) {
        return """
                holdfast {
                  node = %s
                  %s
                  swarm.enabled = false
                }
                %s
                """.formatted(host.name(), Router.of(Mode.V3_FAST, priority).vrrpSection(host, "", ""), more);
    }

    private static Command.Output doctor(Host host, Path config) {
        return host.run(
                AgentProcess.executable().toString(),
                "doctor",
                "-c",
                config.toString(),
                "--run-dir",
                host.folder().resolve("run").toString());
    }

    /** The names in brackets at the ends of the findings' first lines. */
    private static List<String> findings(Command.Output output) {
        return output.out()
                .lines()
                .filter(line -> !line.startsWith(" ") && line.endsWith("]"))
                .map(line -> line.substring(line.lastIndexOf('[') + 1, line.length() - 1))
                .toList();
    }

    private static void healthy(Host host, Path config) {
        Command.Output output = doctor(host, config);
        assertThat(output.out().lines())
                .as("%s%s", output.out(), output.err())
                .singleElement()
                .asString()
                .startsWith("Nothing to complain about");
        assertThat(output.exit()).isZero();
    }

    /** Has the finding, runs the command below it, and is healthy then. */
    private static void findsAndMends(Host host, Path config, String finding) {
        Command.Output output = doctor(host, config);
        assertThat(findings(output)).as("%s%s", output.out(), output.err()).containsOnly(finding);
        assertThat(output.exit()).isEqualTo(1);
        List<String> commands = new ArrayList<>();
        output.out()
                .lines()
                .filter(line -> line.startsWith(" "))
                .map(line -> line.strip().replace(" && systemctl reload holdfast", ""))
                .forEach(commands::add);
        commands.forEach(command -> host.exec("sh", "-c", command));
        healthy(host, config);
    }

    @Test
    void whatItPrintsMendsWhatItFinds(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Path script = a.writeScript("check", "#!/bin/sh\n");
        String more = """
                holdfast.vrrp.scripts.up { command = ["%s"], interval = 1s }
                holdfast.vrrp.instances.VI_1.track.scripts = [up]
                """.formatted(script);
        Path config = a.write("holdfast.conf", config(a, 100, more));
        healthy(a, config);

        Firewall.drop(a, Firewall.Way.INPUT);
        findsAndMends(a, config, "firewall-drops");
        Firewall.open(a);
        a.exec("iptables", "-A", "OUTPUT", "-p", "112", "-d", "224.0.0.18", "-j", "DROP");
        findsAndMends(a, config, "firewall-drops");
        a.exec("iptables", "-F");

        a.exec("chmod", "-x", script.toString());
        findsAndMends(a, config, "script-not-executable");
        a.exec("ip", "link", "set", "eth0", "down");
        findsAndMends(a, config, "interface-down");

        // Somebody else's virtual router with the same id.
        String stranger = config(b, 100, "").replace(Router.VIP, "10.77.0.200");
        AgentProcess other = AgentProcess.start(b, stranger);
        other.awaitVrrpState(Router.INSTANCE, "MASTER", SOON);
        findsAndMends(a, config, "vrid-in-use");
    }

    /** The lab has no radio, so the commands get a /sys that says what the kernel says of a Wi-Fi card. */
    @Test
    void initAndDoctorKnowWiFi(Lab lab) {
        Host a = lab.host("a");
        String holdfast = "mount -t tmpfs tmpfs /sys/class/net && mkdir -p /sys/class/net/eth0/wireless && "
                + AgentProcess.executable();
        Path config = a.write("holdfast.conf", config(a, 100, ""));

        assertThat(findings(a.run("unshare", "--mount", "sh", "-c", holdfast + " doctor -c " + config)))
                .containsExactly("wifi-settings");
        assertThat(a.exec("unshare", "--mount", "sh", "-c", holdfast + " init --output - --vip " + Router.VIP))
                .contains("down-timer-adverts = 8");
    }

    /** Nobody names them: they are known from the adverts and from each other. */
    @Test
    void agentsAreHeldAgainstEachOther(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        AgentProcess agentA = AgentProcess.start(a, config(a, 100, ""));
        AgentProcess agentB = AgentProcess.start(b, config(b, 100, ""));
        Path config = b.folder().resolve("holdfast.conf");
        Await.until(
                "one MASTER",
                SOON,
                () -> agentA.vrrpState(Router.INSTANCE).equals("MASTER")
                        != agentB.vrrpState(Router.INSTANCE).equals("MASTER"));
        Await.untilEqual("the finding", SOON, () -> findings(doctor(b, config)), List.of("duplicate-priority"));
        agentB.reload(config(b, 90, ""));
        lab.awaitSoleHolder(a, Router.VIP, SOON);
        Await.until("nothing to complain about", SOON, () -> doctor(b, config).ok());

        Await.until("b to know a for good", SOON, () -> Files.exists(b.folder().resolve("state/hosts.json")));
        Firewall.drop(b, Firewall.Way.INPUT);
        agentB.awaitVrrpState(Router.INSTANCE, "MASTER", SOON);
        Await.until(
                "both findings",
                SOON,
                () -> findings(doctor(b, config)).containsAll(List.of("two-masters", "firewall-drops")));
        Firewall.open(b);
        lab.awaitSoleHolder(a, Router.VIP, SOON);
        Await.until("nothing to complain about", SOON, () -> doctor(b, config).ok());

        // One of them got another version: neither obeys the other, and each says why.
        agentB.reload(
                config(b, 90, "holdfast.vrrp.instances." + Router.INSTANCE + " { version = 2, advert-interval = 1s }"));
        agentB.awaitVrrpState(Router.INSTANCE, "MASTER", SOON);
        for (AgentProcess agent : List.of(agentA, agentB)) {
            Await.until(
                    "the reason on " + agent.host().name(),
                    SOON,
                    () -> agent.command("status").contains("another version of VRRP"));
        }
    }

    @Test
    void aHostThatFallsSilentIsMissedUntilItIsForgotten(Lab lab) {
        List<AgentProcess> agents = new ArrayList<>();
        for (String name : List.of("a", "b", "c")) {
            Host host = lab.host(name);
            agents.add(AgentProcess.start(host, config(host, 200 - 10 * agents.size(), "")));
        }
        AgentProcess master = agents.getFirst();
        for (AgentProcess agent : agents) {
            Await.until(
                    agent.host().name() + " to know all",
                    Duration.ofSeconds(40),
                    () -> agent.command("status")
                                    .lines()
                                    .filter(line -> line.contains(" of " + Router.INSTANCE))
                                    .count()
                            == 3);
        }
        agents.get(1).process().kill();
        Await.until("b to be missed", SOON, () -> master.command("status").contains("b is not responding"));
        master.restart();
        Await.until("b to be missed still", SOON, () -> master.command("status").contains("b is not responding"));
        master.command("forget", "b");
        assertThat(master.command("status")).doesNotContain("b is not responding");
    }
}
