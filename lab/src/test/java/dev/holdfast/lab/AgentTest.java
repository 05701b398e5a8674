package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.Router.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests the agent as a real process: trackers, hooks and configuration reloads. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class AgentTest {

    private static AgentProcess start(Host host, int priority) {
        return AgentProcess.start(host, Router.tolerant(Mode.V3_FAST, priority).holdfast(host));
    }

    @Test
    void servesStatusOnAllEndpoints(Lab lab) {
        Host a = lab.host("a");
        AgentProcess agent = start(a, 200);
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agent.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        assertThat(agent.httpStatus("/healthz")).isEqualTo(200);
        assertThat(agent.httpStatus("/readyz")).isEqualTo(200);
        assertThat(agent.status().toString()).contains("VI_1", "MASTER", Router.VIP);
        assertThat(agent.command("status")).contains(Router.VIP, "MASTER");
        assertThat(agent.command("status", "localhost")).containsPattern("(?m)^VI_1 +MASTER ");
        assertThat(agent.command("status", "--json")).contains("VI_1", "MASTER");
        waitFor("the state file").until(() -> agent.stateFile().contains("INSTANCE VI_1 MASTER 200"));
        assertThat(agent.metric("holdfast_vrrp_transitions_total", "vrrp_instance", "VI_1", "to", "MASTER"))
                .isOne();
        double sent = agent.metric("holdfast_vrrp_advertisements_sent_total");
        waitFor("advertisements to be counted")
                .until(() -> agent.metric("holdfast_vrrp_advertisements_sent_total") > sent);
    }

    @Test
    void faultsAndReleasesOnFailingScriptWithoutWeight(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Path healthy = a.write("healthy", "");
        AgentProcess agentA = startTracked(a, 200, healthy, 0);
        start(b, 100);
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        delete(healthy);
        agentA.process().awaitLine("(VI_1) Entering FAULT STATE", LIMIT);
        agentA.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        assertThat(a.holds(Router.VIP)).isFalse();
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);

        a.write("healthy", "");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agentA.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
    }

    @Test
    void returningHostStaysBackupUntilHealthIsKnown(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        start(b, 100);
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
        Path healthy = a.directory().resolve("healthy");
        VipWatch watch = lab.watch(Router.VIP);
        Instant before = Instant.now();
        AgentProcess agent = AgentProcess.start(
                a,
                Router.tolerant(Mode.V3_FAST, 200).holdfast(a, "track { scripts = [slow] }", """
                        scripts.slow { command = ["/bin/sh", "-c", "sleep 3; test -e %s"], interval = 1s, timeout = 20s, rise = 1, fall = 1 }
                        """.formatted(healthy)));
        agent.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        assertThat(watch.longestOverlapSince(before)).isZero();
        assertThat(b.holds(Router.VIP)).isTrue();

        a.write("healthy", "");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
    }

    @Test
    void faultsWhileTrackedInterfaceIsDown(Lab lab) {
        Host a = lab.host("a");
        a.exec("ip", "link", "add", "uplink", "type", "veth", "peer", "name", "far");
        a.exec("ip", "link", "set", "uplink", "up");
        a.exec("ip", "link", "set", "far", "up");
        AgentProcess agent = AgentProcess.start(
                a, Router.of(Router.Mode.V3_FAST, 200).holdfast(a, "track { interfaces = [uplink] }", ""));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        a.exec("ip", "link", "set", "far", "down");
        agent.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        assertThat(a.holds(Router.VIP)).isFalse();
        agent.process().awaitLine("Interface uplink is DOWN: no carrier", LIMIT);
        a.exec("ip", "link", "set", "far", "up");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        a.exec("ip", "link", "delete", "uplink");
        agent.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        waitFor("the status to report the missing interface")
                .until(() -> agent.status().toString().contains("no such interface"));
    }

    @Test
    void movesVipOnFailingScriptWithNegativeWeight(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Sniffer sniffer = lab.sniff();
        Path healthy = a.write("healthy", "");
        AgentProcess agentA = startTracked(a, 200, healthy, -150);
        start(b, 100);
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        delete(healthy);
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
        agentA.awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);
        waitFor("a to advertise its lower priority")
                .until(() -> sniffer.advertisements().stream()
                        .anyMatch(advertisement ->
                                advertisement.source().equals(a.address()) && advertisement.priority() == 50));

        a.write("healthy", "");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
    }

    private static AgentProcess startTracked(Host host, int priority, Path healthy, int weight) {
        return AgentProcess.start(
                host,
                Router.of(Mode.V3_FAST, priority)
                        .holdfast(
                                host,
                                "track { scripts = [healthy] }",
                                "scripts.healthy { command = [\"/usr/bin/test\", \"-e\", \"%s\"], interval = 200ms, "
                                                .formatted(healthy)
                                        + "timeout = 2s, rise = 1, fall = 2, weight = %d, user = nobody }"
                                                .formatted(weight)));
    }

    private static void delete(Path file) {
        try {
            Files.delete(file);
        } catch (java.io.IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @Test
    void runsHooksInOrderWithKeepalivedArguments(Lab lab) {
        Host a = lab.host("a");
        Path notify = a.writeScript("notify.sh", "#!/bin/sh\necho \"$@\" >> " + a.directory() + "/notified\n");
        Path stop = a.writeScript("stop.sh", "#!/bin/sh\necho stop \"$@\" >> " + a.directory() + "/notified\n");
        AgentProcess agent = AgentProcess.start(
                a,
                Router.of(Mode.V3_FAST, 200)
                        .holdfast(a, "notify { any = [\"%s\"], stop = [\"%s\"] }".formatted(notify, stop), ""));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        waitFor("the MASTER hook").until(() -> a.read("notified").contains("MASTER"));
        assertThat(agent.terminate()).isZero();
        assertThat(a.read("notified").lines())
                .containsSubsequence("INSTANCE VI_1 BACKUP 200", "INSTANCE VI_1 MASTER 200", "stop");
    }

    @Test
    void runsScriptsLikeKeepalived(Lab lab) throws IOException {
        Host a = lab.host("a");
        String notified = a.directory() + "/notified";
        Path open = a.writeScript("open.sh", "#!/bin/sh\necho open >> " + notified + "\n");
        Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxrwxrwx"));
        Path check = a.writeScript("check.sh", "#!/bin/sh\necho no service >&2\n[ ! -e " + a.directory() + "/bad ]\n");
        Path slow = a.writeScript("slow.sh", "#!/bin/sh\necho master >> " + notified + "\nsleep 120\n");
        Path fault = a.writeScript("fault.sh", "#!/bin/sh\necho fault >> " + notified + "\n");
        AgentProcess agent = AgentProcess.startWithKeepalivedConf(
                a, """
                        global_defs {
                          enable_script_security
                          script_user nobody
                        }
                        vrrp_script check {
                          script "%s"
                          user root
                        }
                        vrrp_instance VI_1 {
                          interface %s
                          virtual_router_id 51
                          virtual_ipaddress { %s/24 }
                          track_script { check }
                          notify "%s" root
                          notify_backup "/bin/sh -c 'id -un >&2; exit 1'"
                          notify_master "%s" root
                          notify_fault "%s" root
                        }
                        """.formatted(check, a.interfaceName(), Router.VIP, open, slow, fault));
        agent.process().awaitLine("hook /bin/sh for BACKUP failed: exit status 1: nobody", LIMIT);
        agent.process().awaitLine("not run as root: any user can change " + open, LIMIT);
        waitFor("the slow MASTER hook to start").until(() -> a.read("notified").contains("master"));
        a.write("bad", "");
        agent.process().awaitLine("Script check is DOWN: exit status 1: no service", LIMIT);
        waitFor("the FAULT hook to run concurrently")
                .until(() -> a.read("notified").contains("fault"));
        assertThat(a.read("notified")).doesNotContain("open");
    }

    @Test
    void ignoresReloadOfInvalidFile(Lab lab) {
        Host a = lab.host("a");
        VipWatch watch = lab.watch(Router.VIP);
        Router router = Router.tolerant(Mode.V3_FAST, 150);
        AgentProcess agent = AgentProcess.start(a, router.holdfast(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agent.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);

        agent.reload(router.holdfast(a).replace("priority = 150", "priority = 1500"));
        waitFor("the rejection in the log")
                .until(() -> Pattern.compile("priority.*1500|1500.*priority")
                        .matcher(agent.log())
                        .find());
        agent.process().awaitLine("holdfast.conf", LIMIT);
        agent.process().awaitLine("1..255", LIMIT);
        assertThat(agent.vrrpState(Router.INSTANCE)).isEqualTo("MASTER");

        agent.reload("holdfast { this is not { a configuration");
        waitFor("the second rejection")
                .until(() -> agent.log()
                                .lines()
                                .filter(line -> line.contains("holdfast.conf"))
                                .count()
                        >= 2);
        assertThat(agent.process().isAlive()).isTrue();

        agent.reload(router.holdfast(a).replace("priority = 150", "priority = 180"));
        waitFor("the new priority").until(() -> agent.stateFile().contains("INSTANCE VI_1 MASTER 180"));
        assertThat(watch.ownerships())
                .as("the VIP never moved")
                .hasSize(1)
                .allSatisfy(ownership -> assertThat(ownership.to()).isEmpty());
    }
}
