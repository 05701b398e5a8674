package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.containsString;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Router.Mode;
import dev.holdfast.vrrp.election.TransitionReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the Debian package on a lab host that boots Debian with a real systemd. Where a test needs a second host, that
 * host runs a plain agent process.
 */
@EndToEnd
@Tag("soak")
@Tag("release")
class DebianPackageTest {
    private static final Duration SOON = Polling.LIMIT;
    private static final String UNIT = "holdfast.service";
    private static final String CONFIG = "/etc/holdfast/holdfast.conf";
    private static final String QUARANTINE = "/usr/lib/holdfast/bin/holdfast-quarantine";
    private static final String FILL_TMP = "mount -t tmpfs -o nr_inodes=1 tmpfs /tmp";

    @TempDir
    private static Path directory;

    private static Path first;
    private static Path second;

    @BeforeAll
    static void build() throws IOException {
        first = build("1.0.0", "one");
        second = build("1.0.1", "two");
    }

    private static Path build(String version, String subdirectory) throws IOException {
        return build(version, Files.createDirectories(directory.resolve(subdirectory)));
    }

    static Path build(String version, Path target) {
        Path image = AgentProcess.executable().getParent().getParent();
        String name = Command.run(
                        Duration.ofMinutes(15),
                        List.of(
                                "env",
                                "SOURCE_DATE_EPOCH=1767225600",
                                "XZ_LEVEL=0",
                                Path.of("..", "deploy", "deb", "build")
                                        .toAbsolutePath()
                                        .toString(),
                                image.toString(),
                                version,
                                target.toString()))
                .orThrow()
                .out()
                .strip();
        return Path.of(name);
    }

    private static Debian boot(Host host, Lab lab) {
        return Debian.boot(host, lab, DebianRoot.of("trixie"));
    }

    static String install(Debian debian, Path deb) throws IOException {
        return debian.run("dpkg", "--install", copy(debian, deb)).orThrow().out();
    }

    /** Copies a package to the host, and returns its path there. */
    private static String copy(Debian debian, Path deb) throws IOException {
        Path copy = debian.host().directory().resolve("debian/upper").resolve(deb.getFileName());
        if (!Files.exists(copy)) {
            Files.copy(deb, copy);
        }
        return "/" + deb.getFileName();
    }

    private static void harden(Debian debian) {
        debian.run(
                        "install",
                        "-Dm644",
                        "-t",
                        "/etc/systemd/system/holdfast.service.d",
                        "/usr/share/holdfast/hardening.conf")
                .orThrow();
        debian.run("systemctl", "daemon-reload").orThrow();
    }

    private static String journal(Debian debian) {
        return journal(debian, "debug");
    }

    private static String journal(Debian debian, String level) {
        return debian.run("journalctl", "--unit", UNIT, "--priority", level, "--output", "cat", "--no-pager")
                .out();
    }

    private static void systemctl(Debian debian, String verb) {
        Command.Output output = debian.run("systemctl", verb, UNIT);
        assertThat(output.ok())
                .as(() -> "systemctl " + verb + ": " + output.err() + journal(debian))
                .isTrue();
    }

    private static void await(Debian debian, String property, String value) {
        waitFor(
                        property + " of the service to be " + value + ", which is " + debian.property(UNIT, property)
                                + "\n" + journal(debian),
                        SOON)
                .until(() -> debian.property(UNIT, property), equalTo(value));
    }

    @Test
    void buildsReproduciblePackage() throws IOException {
        assertThat(build("1.0.0", "again")).hasSameBinaryContentAs(first);
    }

    @Test
    void staysStoppedWithoutConfigurationAndPurgesCleanly(Lab lab) throws IOException {
        Debian debian = boot(lab.host("a"), lab);

        assertThat(install(debian, first)).contains("To create a cluster, run: sudo holdfast init\n");

        systemctl(debian, "start");
        waitFor("systemctl status to show the next step", SOON)
                .until(() -> debian.run("systemctl", "status", UNIT)
                        .out()
                        .contains("To create a cluster, run: sudo holdfast init\n"));
        assertThat(debian.run("systemctl", "is-enabled", UNIT).out()).isEqualTo("enabled\n");
        assertThat(debian.property(UNIT, "ActiveState")).isEqualTo("inactive");
        assertThat(debian.property(UNIT, "NRestarts")).isEqualTo("0");
        assertThat(debian.run("holdfast", "version").out()).startsWith("holdfast ");

        debian.run("dpkg", "--purge", "holdfast").orThrow();
        assertThat(debian.run("find", "/", "-xdev", "-name", "*holdfast*", "-not", "-name", "*.deb")
                        .out())
                .isEmpty();
    }

    /** The stand-in for Docker records what it finds when it starts and stops, and is never ready until told so. */
    @Test
    void restoresQuarantineBeforeDockerStartsAndRunsAgentUntilDockerStops(Lab lab) throws IOException {
        Debian debian = boot(lab.host("a"), lab);
        install(debian, first);
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(debian.host()));
        debian.write("/var/lib/holdfast/quarantine.blocks", "192.0.2.7 2377\n2001:db8::7 2377\n");
        debian.write("/etc/systemd/system/docker.service", """
                [Service]
                Type=oneshot
                RemainAfterExit=yes
                ExecStart=/bin/sh -c '{ ip rule; ip -6 rule; } >/run/rules; until [ -e /run/ready ]; do sleep 0.1; done'
                ExecStop=/bin/sh -c 'systemctl is-active holdfast >/run/agent-state; true'
                """);
        debian.write("/etc/systemd/system/up.target", "[Unit]\nWants=docker.service holdfast.service\n");
        debian.write(
                "/etc/systemd/system/down.target",
                "[Unit]\nConflicts=docker.service holdfast.service\nAfter=docker.service\n");
        debian.run("systemctl", "daemon-reload").orThrow();

        debian.run("systemctl", "start", "--no-block", "up.target").orThrow();
        await(debian, "ActiveState", "active");
        assertThat(debian.property("docker.service", "ActiveState")).isEqualTo("activating");
        assertThat(debian.run("cat", "/run/rules").out()).contains("to 192.0.2.7 ", "to 2001:db8::7 ");
        assertThat(debian.run(QUARANTINE, "end").err()).contains("stop the agent first");

        debian.write("/run/ready", "");
        waitFor("the shutdown order to apply", SOON)
                .until(() -> debian.property("holdfast-shutdown.target", "ActiveState"), equalTo("active"));
        debian.run("systemctl", "start", "down.target").orThrow();
        assertThat(debian.run("cat", "/run/agent-state").out()).isEqualTo("inactive\n");

        debian.run(QUARANTINE, "end").orThrow();
        assertThat(debian.run("sh", "-c", "ip rule; ip -6 rule").out()).doesNotContain("blackhole");
    }

    /** Exercises every feature that the hardening drop-in could break. */
    @Test
    void runsConfiguredServiceWithHardening(Lab lab) throws IOException {
        Host a = lab.host("a");
        Debian debian = boot(a, lab);
        install(debian, first);
        harden(debian);
        // A typical keepalived notify script, which writes to a log under /var/log.
        debian.write("/etc/keepalived/notify.sh", """
                #!/bin/bash
                NODE="$2"
                STATE="$3"
                LOGFILE="/var/log/qube/kpld.log"
                echo "$(date) - EVENT: $1 NODE: $NODE STATE: $STATE" >> "$LOGFILE"
                """);
        debian.run("chmod", "755", "/etc/keepalived/notify.sh").orThrow();
        debian.run("mkdir", "-p", "/var/log/qube", "/home/docker/swarm").orThrow();
        // During an upgrade, this helper belongs to another version of Java.
        debian.run("rm", "/usr/lib/holdfast/runtime/lib/jspawnhelper").orThrow();
        debian.write(
                "/etc/holdfast/vrrp.key", "hex:000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n");
        debian.run("chmod", "600", "/etc/holdfast/vrrp.key").orThrow();
        debian.write(
                "/etc/systemd/system/holdfast.service.d/key.conf",
                "[Service]\nLoadCredential=vrrp-key:/etc/holdfast/vrrp.key\n");
        debian.run("systemctl", "daemon-reload").orThrow();
        debian.run(
                        "setpriv",
                        "--reuid=nobody",
                        "--clear-groups",
                        "sh",
                        "-c",
                        "sleep 1000 < /dev/null > /dev/null 2>&1 &")
                .orThrow();
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(a, """
                promote-secondaries = true
                authentication { type = hmac, keys { 1 { credential = "vrrp-key" } } }
                track { scripts = [who, slow, cgroup, home, sleeper] }
                notify.any = ["/etc/keepalived/notify.sh"]
                """, """
                scripts.who { command = ["/usr/bin/sh", "-c", "test $(id -un) = nobody"], user = nobody, interval = 1s }
                scripts.slow { command = ["/usr/bin/sleep", "900"], user = nobody, interval = 1s, timeout = 1s, weight = -1 }
                scripts.cgroup { command = ["/usr/bin/sh", "-c", "echo $$ >/sys/fs/cgroup/holdfast-watchdog/cgroup.procs"], interval = 1s }
                scripts.home { command = ["/usr/bin/test", "-d", "/home/docker/swarm"], interval = 1s }
                scripts.sleeper { command = ["/bin/pidof", "sleep"], interval = 1s }
                """));

        systemctl(debian, "start");

        assertThat(debian.property(UNIT, "ActiveState")).isEqualTo("active");
        lab.awaitSoleOwner(a, Router.VIP, SOON);
        await(debian, "StatusText", "VI_1 MASTER");
        waitFor("the hook to run", SOON)
                .until(() -> debian.run("cat", "/var/log/qube/kpld.log")
                        .out()
                        .contains(" - EVENT: INSTANCE NODE: VI_1 STATE: MASTER\n"));
        // The agent must be able to kill a timed-out script that runs as another user.
        waitFor("the slow script to be killed", SOON)
                .until(() -> journal(debian).contains("Script slow is DOWN"));
        assertThat(debian.run("cat", "/proc/sys/net/ipv4/conf/eth0/promote_secondaries")
                        .out())
                .isEqualTo("1\n");
        // The scheduling policy is field 41 of stat in proc(5). Strip the first two fields, because the program name
        // may contain spaces.
        String policies = debian.run(
                        "sh",
                        "-c",
                        "sed 's/.*) //' /proc/" + debian.property(UNIT, "MainPID") + "/task/*/stat | cut -d ' ' -f 39")
                .out();
        assertThat(policies.lines()).as("the policies of all threads").contains("2");
        assertThat(journal(debian, "warning").lines())
                .isNotEmpty()
                .allSatisfy(
                        line -> assertThat(line).containsAnyOf("slow", "To create a cluster, run: sudo holdfast init"));
        // Only the agent can read the credential.
        systemctl(debian, "reload");
        // The journal adds its own timestamps, so the agent must omit them.
        assertThat(journal(debian).lines()).anySatisfy(line -> assertThat(line).startsWith("(VI_1) Entering MASTER"));
    }

    @Test
    void reportsFailedReloadAndRestartsAfterAnyExit(Lab lab) throws IOException {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Debian debian = boot(a, lab);
        install(debian, first);
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(a));
        AgentProcess.start(b, Router.of(Mode.V3_FAST, 150).holdfast(b));
        systemctl(debian, "start");
        lab.awaitSoleOwner(a, Router.VIP, SOON);
        String process = debian.property(UNIT, "MainPID");

        debian.write(CONFIG, Router.of(Mode.V3_FAST, 999).holdfast(a));
        assertThat(debian.run("systemctl", "reload", UNIT).ok()).isFalse();
        waitFor("the error").until(() -> journal(debian, "err"), containsString("priority = 999 is not accepted"));
        waitFor("the problem to fire")
                .until(() -> debian.run("curl", "-s", "127.0.0.1:9651/metrics")
                        .out()
                        .lines()
                        .anyMatch(line -> line.matches(".*code=\"configuration-rejected\".* 1\\.0")));
        waitFor("the agent to reject it too", SOON)
                .until(() -> journal(debian, "err").contains("keeping the previous configuration"));
        assertThat(a.holds(Router.VIP)).isTrue();
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 100).holdfast(a));
        systemctl(debian, "reload");
        lab.awaitSoleOwner(b, Router.VIP, SOON);
        await(debian, "StatusText", "VI_1 BACKUP");
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(a));
        systemctl(debian, "reload");
        lab.awaitSoleOwner(a, Router.VIP, SOON);
        assertThat(debian.property(UNIT, "MainPID")).isEqualTo(process);
        assertThat(debian.property(UNIT, "ActiveState")).isEqualTo("active");

        debian.run("systemctl", "kill", "--signal=STOP", "--kill-whom=main", UNIT)
                .orThrow();
        await(debian, "NRestarts", "1");
        await(debian, "ActiveState", "active");
        lab.awaitSoleOwner(a, Router.VIP, SOON);

        assertRestartsAfterAnyExit(debian);
        lab.awaitSoleOwner(a, Router.VIP, SOON);

        // An invalid configuration is reported once, and systemd does not retry the start.
        debian.write(CONFIG, "holdfast { no-such-key = 1 }\n");
        assertThat(debian.run("systemctl", "restart", UNIT).ok()).isFalse();
        await(debian, "ActiveState", "failed");
        assertThat(debian.property(UNIT, "ExecMainStatus")).isEqualTo("3");
        lab.awaitSoleOwner(b, Router.VIP, SOON);
    }

    private static void assertRestartsAfterAnyExit(Debian debian) throws IOException {
        int restarts = 1;
        for (String signal : List.of("KILL", "ABRT")) {
            debian.run("systemctl", "kill", "--signal=" + signal, "--kill-whom=main", UNIT)
                    .orThrow();
            restarts++;
            await(debian, "NRestarts", Integer.toString(restarts));
            await(debian, "ActiveState", "active");
        }
        // With too little memory, the agent exits with status 1. It must still be restarted beyond systemd's default
        // limit of five starts in ten seconds.
        String dropIn = "/etc/systemd/system/holdfast.service.d/memory.conf";
        debian.write(
                dropIn, "[Service]\nEnvironment=\"HOLDFAST_JAVA_OPTS=-Xms6m -Xmx6m -Xmn2500k -XX:SurvivorRatio=1\"\n");
        debian.run("systemctl", "daemon-reload").orThrow();
        debian.run("systemctl", "restart", "--no-block", UNIT).orThrow();
        waitFor("it to fail six times", SOON).until(() -> Integer.parseInt(debian.property(UNIT, "NRestarts")) >= 6);
        await(debian, "ExecMainStatus", "1");
        debian.run("rm", dropIn).orThrow();
        debian.run("systemctl", "daemon-reload").orThrow();
        await(debian, "ActiveState", "active");
    }

    @Test
    void upgradeKeepsConfigurationAndHandsOverVip(Lab lab) throws IOException {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host client = lab.host("client");
        Debian debian = boot(a, lab);
        install(debian, first);
        String config = Router.of(Mode.V2_MULTICAST, 200).holdfast(a);
        debian.write(CONFIG, config);
        AgentProcess other =
                AgentProcess.start(b, Router.of(Mode.V2_MULTICAST, 100).holdfast(b));
        systemctl(debian, "start");
        lab.awaitSoleOwner(a, Router.VIP, SOON);
        other.awaitVrrpState(Router.INSTANCE, "BACKUP", SOON);
        Probe probe = new Probe(client, Router.VIP, List.of(a, b));
        lab.closeWithLab(probe);
        waitFor("a to answer", SOON).until(() -> probe.currentResponder(), equalTo(Optional.of("a")));
        int logged = other.process().lines().size();

        install(debian, second);

        assertThat(debian.run("dpkg-query", "--show", "--showformat=${Version}", "holdfast")
                        .out())
                .isEqualTo("1.0.1");
        assertThat(debian.run("cat", CONFIG).out()).isEqualTo(config);
        lab.awaitSoleOwner(a, Router.VIP, SOON);
        waitFor("a to answer again", SOON).until(() -> probe.currentResponder(), equalTo(Optional.of("a")));
        assertThat(other.process().linesFrom(logged))
                .map(LabProcess.Line::text)
                .filteredOn(line -> line.contains("Entering MASTER"))
                .singleElement()
                .asString()
                .contains(TransitionReason.MASTER_RESIGNED.text());
        waitFor("the journal").until(() -> journal(debian), containsString("stopped (" + b.address() + " took over"));

        debian.run("dpkg", "--purge", "holdfast").orThrow();
        lab.awaitSoleOwner(b, Router.VIP, SOON);
        assertThat(debian.run("ls", "-d", "/etc/holdfast", "/var/lib/holdfast", "/run/holdfast")
                        .out())
                .isEmpty();
    }

    /** Without a terminal, dpkg's prompt about a modified configuration file would abort the installation. */
    @Test
    void dpkgDoesNotPromptForEditedConfiguration(Lab lab) throws IOException {
        Debian debian = boot(lab.host("a"), lab);
        String config = Router.of(Mode.V3_FAST, 100).holdfast(debian.host());
        debian.run("mkdir", "/etc/holdfast").orThrow();
        debian.write(CONFIG, config);

        install(debian, first);

        assertThat(debian.run("cat", CONFIG).out()).isEqualTo(config);
        lab.awaitSoleOwner(debian.host(), Router.VIP, SOON);
    }

    @Test
    void upgradeRestartsDisabledAgentAndReportsStoppedOne(Lab lab) throws IOException {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Debian debian = boot(a, lab);
        install(debian, first);
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 100).holdfast(a));
        AgentProcess.start(b, Router.of(Mode.V3_FAST, 200).holdfast(b));
        lab.awaitSoleOwner(b, Router.VIP, SOON);
        systemctl(debian, "disable");
        systemctl(debian, "start");

        install(debian, second);
        assertThat(debian.property(UNIT, "ActiveState")).isEqualTo("active");

        systemctl(debian, "stop");
        assertThat(install(debian, second)).contains("To start it, run: sudo systemctl start holdfast\n");
        assertThat(debian.property(UNIT, "ActiveState")).isEqualTo("inactive");
    }

    /** Up to version 253, systemd needs free space in /tmp to set up the sandbox. Debian 12 has version 252. */
    @Test
    void retriesStartThatFailedOnFullTmp(Lab lab) throws IOException {
        Debian debian = Debian.boot(lab.host("a"), lab, DebianRoot.of("bookworm", "dnf", "rpm"));
        install(debian, first);
        harden(debian);
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(debian.host()));
        debian.run("sh", "-c", FILL_TMP).orThrow();

        assertThat(debian.run("systemctl", "start", UNIT).ok()).isFalse();

        debian.run("mount", "-o", "remount,nr_inodes=1000", "/tmp").orThrow();
        lab.awaitSoleOwner(debian.host(), Router.VIP, SOON);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mv /etc/holdfast/key /etc/holdfast/key.old",
                "chown nobody /etc/holdfast && chmod 700 /etc/holdfast",
                "rm /etc/holdfast/holdfast.conf",
                FILL_TMP
            })
    void upgradeLeavesLastOwnerRunningIfNoAgentCouldStart(String damage, Lab lab) throws IOException {
        Host a = lab.host("a");
        Debian debian = Debian.boot(a, lab, DebianRoot.of("bookworm", "dnf", "rpm"));
        install(debian, first);
        harden(debian);
        debian.write("/etc/holdfast/key", "hex:" + "5a".repeat(32));
        debian.run("chmod", "600", "/etc/holdfast/key").orThrow();
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(a, """
                authentication { type = hmac, keys { 1 { file = "/etc/holdfast/key" } } }
                """, ""));
        systemctl(debian, "start");
        lab.awaitSoleOwner(a, Router.VIP, SOON);
        String process = debian.property(UNIT, "MainPID");
        debian.run("sh", "-ec", damage).orThrow();

        install(debian, second);

        assertThat(debian.property(UNIT, "MainPID")).isEqualTo(process);
        assertThat(a.holds(Router.VIP)).isTrue();
    }

    /**
     * If a directory that a drop-in names is missing, Debian 13's systemd skips the start, as if there were no
     * configuration.
     */
    @Test
    void upgradeWarnsAboutMissingDirectoryInDropIn(Lab lab) throws IOException {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Debian debian = boot(a, lab);
        install(debian, first);
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 100).holdfast(a));
        AgentProcess.start(b, Router.of(Mode.V3_FAST, 200).holdfast(b));
        lab.awaitSoleOwner(b, Router.VIP, SOON);
        systemctl(debian, "start");
        debian.write("/etc/systemd/system/holdfast.service.d/path.conf", "[Service]\nReadWritePaths=/srv/vip\n");
        String process = debian.property(UNIT, "MainPID");

        assertThat(debian.run("dpkg", "--install", "/" + first.getFileName())
                        .orThrow()
                        .err())
                .contains("the previous version keeps running");
        assertThat(debian.property(UNIT, "MainPID")).isEqualTo(process);
    }

    @Test
    void purgeKeepsFilesOfUnpackagedAgent(Lab lab) throws IOException {
        Debian debian = boot(lab.host("a"), lab);
        install(debian, first);
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(debian.host()));
        debian.run("sh", "-ec", """
                cp -a /usr/lib/holdfast /opt/
                dpkg --remove holdfast
                systemd-run --service-type=notify /opt/holdfast/bin/holdfast run --run-dir /run/other
                """).orThrow();
        lab.awaitSoleOwner(debian.host(), Router.VIP, SOON);

        assertThat(debian.run("dpkg", "--purge", "holdfast").orThrow().err())
                .contains("a Holdfast agent is still running");

        debian.run("ls", CONFIG, "/var/lib/holdfast").orThrow();
    }

    /** If no other host can take over, an upgrade must not leave the VIP down for longer than a restart does. */
    @Test
    void keepsVipOfOnlyHostUntilNewVersionIsReady(Lab lab) throws IOException {
        Host a = lab.host("a");
        Debian debian = boot(a, lab);
        install(debian, first);
        debian.write(CONFIG, Router.of(Mode.V3_FAST, 200).holdfast(a));
        systemctl(debian, "start");
        lab.awaitSoleOwner(a, Router.VIP, SOON);
        String process = debian.property(UNIT, "MainPID");

        debian.run("dpkg", "--unpack", copy(debian, second)).orThrow();

        assertThat(debian.property(UNIT, "MainPID")).isEqualTo(process);
        assertThat(a.holds(Router.VIP)).isTrue();

        debian.run("dpkg", "--configure", "holdfast").orThrow();

        assertThat(debian.property(UNIT, "MainPID")).isNotEqualTo(process);
        lab.awaitSoleOwner(a, Router.VIP, SOON);
    }
}
