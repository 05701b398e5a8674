package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs the package on hosts that run keepalived, and accepts the default at each prompt of {@code holdfast init}.
 * To try other files of the same form, set {@code -Dholdfast.switch.conf=FILE} and
 * {@code -Dholdfast.switch.notify=FILE}.
 */
@EndToEnd
@Tag("soak")
@Tag("release")
@Timeout(1200)
class SwitchFromKeepalivedTest {
    private static final Duration SOON = Polling.LIMIT;
    private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(4);
    private static final String NOTIFY = "/etc/keepalived/notify.sh";
    private static final String HOOK_LOG = "/var/log/qube/kpld.log";

    @TempDir
    private static Path directory;

    private static Path deb;
    private static Path root;

    @BeforeAll
    static void build() throws IOException {
        deb = DebianPackageTest.build("1.0.0", directory);
        root = DebianRoot.of("trixie", "keepalived", "net-tools");
    }

    @Test
    void forcesAfterTwoLostHostsButNotAfterOne(Lab lab) throws IOException {
        SwarmCluster swarm = SwarmCluster.start(lab, 3, 0);
        List<Debian> hosts = new ArrayList<>();
        for (Dockerd engine : swarm.managers()) {
            hosts.add(withKeepalived(Debian.bootWithDocker(engine, lab, root), 100 - 10 * hosts.size()));
        }
        Dockerd first = swarm.managers().get(0);
        Dockerd second = swarm.managers().get(1);
        Dockerd third = swarm.managers().get(2);
        lab.awaitSoleOwner(first.host(), Router.VIP, SOON);
        for (Debian host : hosts.reversed()) {
            assertThat(init(host)).contains("forces a new Swarm cluster", "skips this hook", "echo (notify.sh:");
            // This also proves that keepalived ran the hook, because rm fails if the log is missing.
            host.run("rm", HOOK_LOG).orThrow();
        }
        for (Debian host : hosts) {
            waitFor("the agent to see the Swarm", SOON)
                    .until(() ->
                            host.run("holdfast", "status", "localhost").out().contains("HAS_LEADER"));
        }
        lab.awaitSoleOwner(first.host(), Router.VIP, SOON);
        assertThat(swarm.awaitAllManagers(SOON)).isEqualTo(first);

        first.host().link().unplug();

        lab.awaitSoleOwner(second.host(), Router.VIP, SOON);
        SwarmCluster.awaitLeader(List.of(second, third), SOON);
        holdsFor("no forced recovery", Duration.ofSeconds(30), () -> swarm.forceCalls() == 0);
        first.host().link().plug();
        swarm.awaitAllManagers(RECOVERY_LIMIT);
        lab.awaitSoleOwner(first.host(), Router.VIP, RECOVERY_LIMIT);
        assertThat(swarm.forceCalls()).isZero();

        // Holdfast postpones a recovery while all services are running, so start one on the hosts that will be lost.
        Swarm.setAvailability(third, "m3", "pause");
        Swarm.createService(third, "app", 1);
        waitFor("app to run", SOON).until(() -> runsApp(first) || runsApp(second));
        Swarm.setAvailability(third, "m3", "active");
        SwarmCluster.Contents before = waitFor("the contents of the Swarm")
                .until(() -> SwarmCluster.Contents.of(third), SwarmCluster.Contents::hasEveryKind);
        holdsFor("the agents to have time to see it", Duration.ofSeconds(20), () -> !runsApp(third));

        first.host().link().unplug();
        second.host().link().unplug();

        lab.awaitSoleOwner(third.host(), Router.VIP, SOON);
        try {
            waitFor("app to run on the last host", RECOVERY_LIMIT).until(() -> runsApp(third) && Swarm.leads(third));
        } catch (ConditionTimeoutException e) {
            throw new LabException(
                    hosts.getLast().run("holdfast", "status", "localhost").out(), e);
        }
        assertThat(swarm.forceCalls()).isOne();
        waitFor("the contents of the Swarm").until(() -> SwarmCluster.Contents.of(third), equalTo(before));
        assertThat(hosts).noneMatch(host -> host.run("test", "-e", HOOK_LOG).ok());
    }

    @Test
    void reportsNothingWithoutDockerUntilKeepalivedIsReenabled(Lab lab) throws IOException {
        Debian host = Debian.boot(lab.host("a"), lab, root);
        host.write("/etc/keepalived/keepalived.conf", conf(100).replaceFirst("notify \".*", ""));
        init(host);
        lab.awaitSoleOwner(host.host(), Router.VIP, SOON);

        assertThat(host.run("holdfast", "status").out())
                .contains("MASTER")
                .doesNotContain("error", "Docker is not responding");
        assertThat(host.run("holdfast", "doctor").out()).doesNotContain("error", "docker-", "keepalived-conflict");

        host.run("systemctl", "enable", "keepalived").orThrow();
        assertThat(host.run("holdfast", "doctor").out()).contains("keepalived is still enabled");
    }

    @Test
    void tracksLaterSwarmWithoutEdit(Lab lab) throws IOException {
        Dockerd engine = Dockerd.start(lab.host("a"), lab);
        engine.stop();
        Debian host = Debian.bootWithDocker(engine, lab, root);
        host.write("/etc/keepalived/keepalived.conf", conf(100).replaceFirst("notify \".*", ""));
        init(host);
        lab.awaitSoleOwner(host.host(), Router.VIP, SOON);

        engine.restart(lab);
        Swarm.ofManagers(List.of(engine));
        waitFor("the agent to see the Swarm", SOON)
                .until(() -> host.run("holdfast", "status", "localhost").out().contains("HAS_LEADER"));
        assertThat(host.run("journalctl", "--unit", "holdfast").out())
                .contains("Entering MASTER")
                .doesNotContain("Entering FAULT");

        engine.stop();
        waitFor("the VIP to leave", SOON).until(() -> !host.host().holds(Router.VIP));
    }

    private static boolean runsApp(Dockerd engine) {
        return engine.get("/containers/json").toString().contains("\"/app.1.");
    }

    private static String conf(int priority) throws IOException {
        return Files.readString(Path.of(System.getProperty(
                        "holdfast.switch.conf", "../agent/src/test/resources/keepalived/production.conf")))
                .replace("wlan0", "eth0")
                .replace("192.168.37.5/22", Router.VIP + "/24")
                .replace("priority 100", "priority " + priority)
                .replace("state MASTER", priority == 100 ? "state MASTER" : "state BACKUP");
    }

    private static Debian withKeepalived(Debian host, int priority) throws IOException {
        String other = System.getProperty("holdfast.switch.notify");
        host.write("/etc/keepalived/keepalived.conf", conf(priority));
        host.write(NOTIFY, other != null ? Files.readString(Path.of(other)) : """
                #!/bin/sh
                echo "$*" >> %s
                [ "$3" = MASTER ] || exit 0
                docker node ls | grep -q Leader || docker swarm init --force-new-cluster --advertise-addr eth0
                """.formatted(HOOK_LOG));
        host.run(
                        "sh",
                        "-ec",
                        "docker node ls; chmod +x " + NOTIFY
                                + "; mkdir /var/log/qube; systemctl enable --now keepalived")
                .orThrow();
        return host;
    }

    /** Installs the package and returns what init said. script(1) gives it a terminal. */
    private static String init(Debian host) throws IOException {
        DebianPackageTest.install(host, deb);
        String output = host.run("sh", "-c", "printf '\\n\\n\\n' | script -qec 'holdfast init' /dev/null")
                .orThrow()
                .out();
        assertThat(host.property("keepalived", "UnitFileState")).as(output).isEqualTo("disabled");
        assertThat(host.property("keepalived", "ActiveState")).isEqualTo("inactive");
        assertThat(host.property("holdfast", "ActiveState")).isEqualTo("active");
        return output;
    }
}
