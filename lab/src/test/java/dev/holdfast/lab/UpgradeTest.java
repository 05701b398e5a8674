package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Upgrades a running cluster from the package of an earlier release, one host at a time. {@code ./dev soak release}
 * builds those packages. A copy of the first host's old state directory is left beside each of them, from which the
 * fixtures of {@code StateMigrationTest} were taken.
 */
@EndToEnd
@Tag("soak")
@Tag("release")
class UpgradeTest {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Path RELEASES = Path.of("target/releases").toAbsolutePath();
    private static final String STATE = "/var/lib/holdfast";
    private static final String CONFIG = "/etc/holdfast/holdfast.conf";
    private static final String WITNESSES = "gateway,tcp:" + Lab.GATEWAY + ":8000";

    /** Longer than an agent waits before it resolves an alert whose problem it does not see. */
    private static final Duration RESOLVE_TIME = Duration.ofSeconds(100);

    private final List<AlertReceiver.Message> messages = new CopyOnWriteArrayList<>();
    private final List<Debian> hosts = new ArrayList<>();

    @Test
    void upgradesFromRc1AndSurvivesDamagedFiles(Lab lab) throws IOException {
        assertUpgradeLosesNothing("1.0.0-rc.1", lab);
        assertDamagedFilesNeverLoosenPolicy(settingsOf(hosts.getFirst()));
    }

    @Test
    void upgradesFromPreviousRelease(Lab lab) throws IOException {
        assertUpgradeLosesNothing("0.9.0", lab);
    }

    private void assertUpgradeLosesNothing(String release, Lab lab) throws IOException {
        SwarmCluster swarm = SwarmCluster.empty(lab, List.of("m1", "m2", "m3"), List.of());
        Dockerd manager = swarm.managers().getFirst();
        setUpOldCluster(swarm, RELEASES.resolve(release + ".deb"));
        pinDatabaseAndLoseItsHost(swarm);
        Swarm.createService(manager, "broken", List.of("--constraint=node.labels.ssd==yes"), "sleep", "9999");
        waitFor("the alert about the service", LIMIT).until(() -> countAlerts(AlertReceiver.Message::firing) > 0);
        Debian first = hosts.getFirst();
        Command.run(
                        "cp",
                        "-rT",
                        first.host().directory().resolve("debian/upper" + STATE).toString(),
                        RELEASES.resolve(release).toString())
                .orThrow();
        String settings = settingsOf(first);
        assertThat(settings).contains("manual", WITNESSES, AlertReceiver.URL);
        JsonNode placement = manager.awaitGet("/services/db").at("/Spec/TaskTemplate/Placement");
        List<String> history = historyOf(first);
        List<String> journals = hosts.stream().map(UpgradeTest::operationsOf).toList();
        messages.clear();

        Path current = buildCurrent(lab);
        for (Debian host : hosts.reversed()) {
            install(host, current);
            waitFor("the new agent on " + host.host(), LIMIT).until(() -> isConnected(host));
            SwarmTrial.pass(Duration.ofSeconds(20));
            for (Debian each : hosts) {
                assertThat(settingsOf(each))
                        .as("after the upgrade of %s", host.host())
                        .isEqualTo(settings);
            }
            assertThat(lab.ownersOf(Router.VIP)).hasSize(1);
            assertThat(on(host, "journalctl --unit holdfast")).doesNotContain("cannot read saved state");
            if (release.equals("0.9.0")) {
                assertThat(on(host, "holdfast status --json")).doesNotContain("agent-incompatible");
                assertThat(on(first, "holdfast status --json")).doesNotContain("agent-incompatible");
            }
        }

        SwarmTrial.pass(RESOLVE_TIME);
        assertThat(countAlerts(AlertReceiver.Message::firing)).isZero();
        assertThat(countAlerts(AlertReceiver.Message::resolved)).isZero();
        assertThat(historyOf(first)).containsAll(history);
        assertThat(hosts)
                .zipSatisfy(
                        journals, (host, old) -> assertThat(operationsOf(host)).startsWith(old));
        assertThat(manager.awaitGet("/services/db").at("/Spec/TaskTemplate/Placement"))
                .isEqualTo(placement);
        hosts.forEach(host -> System.out.println(on(host, "journalctl --unit holdfast | grep -E 'broken|Starting'")));
        manager.docker("node", "update", "--label-add=ssd=yes", "m1");
        // If the problem seemed to end and return during the upgrade, its alert stays open for five more minutes.
        waitFor("the old alert to be resolved", LIMIT.multipliedBy(2))
                .until(() -> countAlerts(AlertReceiver.Message::resolved) > 0);
        System.out.println("Notifications since the upgrade from " + release + " began: "
                + messages.stream().map(AlertReceiver.Message::title).toList());
    }

    /** The old package stops the agent before the new one can do anything. */
    @Test
    void leavesOldBackupRunningIfItsFileHasARemovedKey(Lab lab) throws IOException {
        String removed = "holdfast.http.keepalived-metrics = true";
        Debian backup = Debian.boot(lab.host("a"), lab, DebianRoot.of("trixie"));
        Host master = lab.host("b");
        AgentProcess.start(master, Router.of(Router.Mode.V3_FAST, 200).holdfast(master));
        install(backup, RELEASES.resolve("1.0.0-rc.1.deb"));
        backup.write(CONFIG, Router.of(Router.Mode.V3_FAST, 100).holdfast(backup.host()) + removed + "\n");
        on(backup, "systemctl start holdfast");
        lab.awaitSoleOwner(master, Router.VIP, LIMIT);

        assertThat(install(backup, buildCurrent(lab)))
                .contains("keepalived-metrics", "the previous version keeps running");

        assertThat(backup.property("holdfast.service", "ActiveState")).isEqualTo("active");
    }

    private void setUpOldCluster(SwarmCluster swarm, Path deb) throws IOException {
        AlertReceiver.start(swarm.gateway(), swarm.lab(), messages::add);
        for (Dockerd engine : swarm.managers()) {
            Debian host = Debian.bootWithDocker(engine, swarm.lab(), DebianRoot.of("trixie"));
            hosts.add(host);
            on(host, "hostname " + engine.host().name());
            install(host, deb);
            on(
                    host,
                    hosts.size() == 1
                            ? "holdfast init --yes --vip " + Router.VIP
                            : "echo %s | holdfast join --token-file - %s"
                                    .formatted(
                                            on(hosts.getFirst(), "holdfast token")
                                                    .strip(),
                                            Router.VIP));
            on(host, "systemctl start holdfast");
            swarm.lab().awaitSoleOwner(hosts.getFirst().host(), Router.VIP, LIMIT);
        }
        Debian first = hosts.getFirst();
        waitFor("the agents to connect", LIMIT).until(() -> isConnected(first));
        set(first, "policy", "manual");
        set(hosts.getLast(), "witnesses", WITNESSES);
        set(first, "alerts", AlertReceiver.URL);
    }

    /** Retries, because the command gives an agent that has just started only five seconds. */
    private static void set(Debian host, String key, String value) {
        waitFor("the " + key + " to be set", LIMIT)
                .until(() -> host.run("holdfast", "set", key, value).ok());
    }

    /** Makes the agents pause and activate a node, which fills a journal. */
    private void pinDatabaseAndLoseItsHost(SwarmCluster swarm) {
        Dockerd manager = swarm.managers().getFirst();
        Dockerd home = swarm.managers().getLast();
        Swarm.createService(
                manager, "db", List.of("--constraint=node.hostname==m3", "--mount=src=db,dst=/data"), "sleep", "9999");
        waitFor("db to run", LIMIT).until(() -> !home.get("/containers/json").isEmpty());
        manager.docker("service", "update", "--detach", "--constraint-rm=node.hostname==m3", "db");
        waitFor("db to be pinned", LIMIT).until(() -> {
            var _ = hosts.getFirst().run("holdfast", "pin", "--all", "--yes");
            return manager.get("/services/db")
                    .at("/Spec/TaskTemplate/Placement")
                    .toString()
                    .contains("m3");
        });
        home.stop();
        awaitAvailability(manager, "pause");
        home.restart(swarm.lab());
        awaitAvailability(manager, "active");
    }

    private static void awaitAvailability(Dockerd manager, String availability) {
        waitFor("the availability of m3", LIMIT)
                .until(() -> manager.get("/nodes/m3").at("/Spec/Availability").asText(), equalTo(availability));
    }

    /** Damages each file in turn while no other agent is running. In the end, the others restore the settings. */
    private void assertDamagedFilesNeverLoosenPolicy(String settings) {
        hosts.forEach(host -> on(host, "systemctl stop holdfast"));
        Debian first = hosts.getFirst();
        List<String> files = new ArrayList<>(
                on(first, "cp -a " + STATE + " /intact && ls /intact").lines().toList());
        assertThat(files).contains("members", "memory.json", "join-tokens", "format", "history.jsonl");
        files.add("*");
        for (String file : files) {
            for (String damage : List.of(
                    "truncate -s $(($(stat -c %s $f) / 2)) $f", "truncate -s 0 $f", "head -c 4096 /dev/urandom >$f")) {
                on(first, """
                        systemctl stop holdfast
                        cd %s && rm -f * && cp -a /intact/. .
                        for f in %s; do %s; done
                        systemctl start holdfast
                        """.formatted(STATE, file, damage));
                assertThat(on(first, "holdfast get policy").strip())
                        .as("the policy after %s on %s", damage, file)
                        .isEqualTo(file.equals("members") || file.equals("*") ? "observe" : "manual");
            }
        }
        assertThat(on(first, "holdfast status --json")).contains("settings-unreliable");
        on(
                first,
                "systemctl stop holdfast && cp -a /intact/. %1$s && : >%1$s/members && systemctl start holdfast"
                        .formatted(STATE));
        waitFor("the alert about the damaged file", LIMIT)
                .until(() -> messages.stream()
                        .anyMatch(message -> message.firing().contains("settings-unreliable/members")));
        hosts.forEach(host -> on(host, "systemctl start holdfast"));
        waitFor("the restored settings", LIMIT).until(() -> settingsOf(first), equalTo(settings));
        waitFor("the problem to end", LIMIT)
                .until(() -> !on(first, "holdfast status --json").contains("settings-unreliable"));
    }

    private static Path buildCurrent(Lab lab) {
        return DebianPackageTest.build(AgentProcess.version().replace("holdfast ", ""), lab.directory());
    }

    private long countAlerts(Function<AlertReceiver.Message, List<String>> keys) {
        return messages.stream()
                .flatMap(message -> keys.apply(message).stream())
                .filter(key -> key.endsWith("/broken"))
                .count();
    }

    private static boolean isConnected(Debian host) {
        return host.run("holdfast", "status")
                        .out()
                        .lines()
                        .filter(line -> line.matches("m\\d .*  (MASTER|BACKUP)\\b.*"))
                        .count()
                == 3;
    }

    private static String settingsOf(Debian host) {
        return on(host, "for key in policy witnesses alerts; do holdfast get $key; done");
    }

    /** Returns when each event happened, because its wording may differ between versions. */
    private static List<String> historyOf(Debian host) {
        return List.of(on(host, "holdfast history --json | grep '\"\\(at\\|time\\)\"' | tr -d ,")
                .split("\n", -1));
    }

    private static String operationsOf(Debian host) {
        return on(host, "grep -s '\"call\"' " + STATE + "/heal-journal.jsonl | sed s/cancelled/canceled/");
    }

    /** Uses apt, which refuses a version that does not sort above the installed one. */
    private static String install(Debian host, Path deb) throws IOException {
        Files.copy(
                deb,
                host.host().directory().resolve("debian/upper").resolve(deb.getFileName()),
                StandardCopyOption.REPLACE_EXISTING);
        return on(host, "apt-get install -y /" + deb.getFileName() + " 2>&1");
    }

    private static String on(Debian host, String script) {
        return host.run("sh", "-ec", script).orThrow().out();
    }
}
