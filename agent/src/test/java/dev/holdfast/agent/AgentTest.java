package dev.holdfast.agent;

import static dev.holdfast.agent.Fixtures.readOrEmpty;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.cli.Cli;
import dev.holdfast.agent.cli.CliFixtures;
import dev.holdfast.agent.cli.ExitCode;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.format.HostStatusText;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how {@link Agent} connects its components, with a real configuration file, control socket and HTTP
 * server, and a {@link FakeVrrpEngine} in place of the network.
 *
 * <p>Each test starts with one instance, VI_1, at priority 100. Its hook appends every transition to a log file, and
 * its tracker script lowers the priority by 30 while the file {@code unhealthy} exists. Its password, "s3cret", must
 * never appear in any output. Self-healing is off.
 *
 * <p>The fake engine starts each instance as BACKUP. It always reports three advertisements rejected for a wrong
 * password, a VIP conflict with 02:00:00:00:00:07, and a clock difference of one hour to 10.0.0.61.
 */
@Timeout(60)
class AgentTest {
    /** VRRP priorities end at 255. */
    private static final int INVALID_PRIORITY = 300;

    /** No other test binds this address, so the chosen port stays free until the agent listens. */
    private static final String HTTP_HOST = "127.0.0.51";

    @TempDir
    private Path directory;

    private final AtomicReference<FakeVrrpEngine> engine = new AtomicReference<>();
    private Path configFile;
    private Path hookLog;
    private int port;
    private Agent agent;

    @BeforeEach
    void start() throws Exception {
        configFile = directory.resolve("holdfast.conf");
        hookLog = directory.resolve("notify.log");
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.ofLiteral(HTTP_HOST))) {
            port = free.getLocalPort();
        }
        writeConfig(100, "VI_1");
        agent = launch(directory.resolve("run"));
    }

    @AfterEach
    void stop() {
        if (!engine.get().stopped) {
            agent.stop();
        }
    }

    @Test
    void enablesRealTimeSchedulingByDefault() {
        assertThat(engine.get().realTime).isTrue();
    }

    @Test
    void publishesTransitionToStateFileHooksAndStatus() throws Exception {
        engine.get().enter("VI_1", VrrpState.MASTER, TransitionReason.MASTER_DOWN);
        await().until(() -> readStateFile().equals("INSTANCE VI_1 MASTER 100\n"));
        await().until(() -> readOrEmpty(hookLog).equals("INSTANCE VI_1 BACKUP 100\nINSTANCE VI_1 MASTER 100\n"));
        JsonNode status = fetchStatus();
        assertThat(status.at("/instances/0/state").asText()).isEqualTo("MASTER");
        assertThat(status.at("/instances/0/rejected/auth_data").asLong()).isEqualTo(3);
        assertThat(status.at("/instances/0/vipConflicts/0/mac").asText()).isEqualTo("02:00:00:00:00:07");
        assertThat(HostStatusText.format(Reports.read(status, HostReport.class), Clock.systemUTC()))
                .contains(
                        " and another device are both using VIP 10.0.0.70 [vip-conflict]\n",
                        "    Clients may reach either of them. The other device has the MAC address 02:00:00:00:00:07.\n",
                        "    Signed VRRP advertisements show that the clock of 10.0.0.61 is 3600 s behind this host's, or old advertisements are"
                                + " being replayed.\n",
                        "  advertisements rejected since the agent started: auth_data 3\n");
        assertThat(status.at("/swarm").isNull()).isTrue();
        assertThat(status.toString()).doesNotContain("s3cret");
    }

    @Test
    void publishesSyncGroupTransitionToHooksAndStatus() throws Exception {
        // The group has the same name as its member, and the two must not be confused.
        Files.writeString(configFile, readOrEmpty(configFile) + """
                holdfast.vrrp {
                  groups.VI_1 {
                    members = [VI_1]
                    notify.master = [["/bin/sh", "-c", "echo master $* >>%s", "sh"]]
                    notify.any = [["/bin/sh", "-c", "echo $* >>%s", "sh"]]
                    notify.wait = 1m
                  }
                }
                """.formatted(hookLog, hookLog));
        agent.reload();
        engine.get().enterGroupState("VI_1", VrrpState.MASTER);
        await().until(() -> readStateFile().equals("INSTANCE VI_1 BACKUP 100\nGROUP VI_1 MASTER 0\n"));
        // The member's hook and the group's hooks run concurrently, so the member's line is ignored.
        await().until(() ->
                readOrEmpty(hookLog).replace("INSTANCE VI_1 BACKUP 100\n", "").equals("master\nGROUP VI_1 MASTER 0\n"));
        JsonNode status = fetchStatus();
        assertThat(status.at("/groups/0/state").asText()).isEqualTo("MASTER");
        assertThat(status.at("/groups/0/members/0").asText()).isEqualTo("VI_1");
        String hookRuns = "holdfast_notify_group_runs_total{group=\"VI_1\",result=\"success\"} 2.0";
        await().ignoreExceptions().until(() -> httpGet("/metrics").body().contains(hookRuns));
        assertThat(status.at("/startsAt").isNull()).isTrue();
        assertThat(HostStatusText.format(Reports.read(status, HostReport.class), Clock.systemUTC()))
                .containsPattern("""
                        GROUP +STATE +SINCE +MEMBERS
                        VI_1 +MASTER +\\d+ \\w+ ago \\(2026-01-0. .*\\) +VI_1
                        """);
        awaitHttp();
        assertThat(httpGet("/metrics").body()).contains("holdfast_vrrp_group_state{group=\"VI_1\"} 2.0");
    }

    @Test
    void showsEndOfStartupDelayInStatus() throws Exception {
        engine.get().startsAt = Optional.of(Instant.parse("2026-01-02T03:05:00.5Z"));
        assertThat(HostStatusText.format(Reports.read(fetchStatus(), HostReport.class), Clock.systemUTC()))
                .containsPattern("No instance becomes MASTER before 2026-01-0. ..:05:00 \\S+ \\(startup-delay\\)\n");
    }

    @Test
    void lowersPriorityWhenTrackerFails() throws IOException {
        await().until(() -> engine.get().trackedPriorities.get("VI_1").priority() == 100);
        Files.createFile(directory.resolve("unhealthy"));
        await().until(() -> engine.get().trackedPriorities.get("VI_1").priority() == 70);
        await().until(() -> readStateFile().equals("INSTANCE VI_1 BACKUP 70\n"));
    }

    @Test
    void reloadStartsNewInstancesAndStopsRemovedOnes() throws IOException {
        writeConfig(180, "VI_2", /* virtualRouterId= */ 52);
        agent.reload();
        assertThat(engine.get().specs()).extracting(InstanceSpec::name).containsExactly("VI_2");
        await().until(() -> readStateFile().equals("INSTANCE VI_2 BACKUP 180\n"));
        await().until(() -> readOrEmpty(hookLog)
                .lines()
                .toList()
                .containsAll(
                        List.of("INSTANCE VI_1 BACKUP 100", "INSTANCE VI_1 STOP 100", "INSTANCE VI_2 BACKUP 180")));
    }

    @Test
    void keepsRoleOfRenamedInstance() throws IOException {
        engine.get().enter("VI_1", VrrpState.MASTER, TransitionReason.MASTER_DOWN);
        // The interface and the virtual router ID stay the same, so this is the same router.
        writeConfig(100, "Gateway");
        agent.reload();
        await().until(() -> readStateFile().equals("INSTANCE Gateway MASTER 100\n"));
        assertThat(agent.components().vrrpEvents.roles()).isEqualTo(Map.of("Gateway", VrrpState.MASTER));
    }

    @Test
    void keepsConfigurationWhenReloadedFileIsInvalidOrMissing() throws Exception {
        var before = engine.get().specs();
        writeConfig(INVALID_PRIORITY, "VI_1");
        agent.reload();
        assertThat(engine.get().specs()).isEqualTo(before);
        assertThat(fetchStatus().at("/process/reloadsRefused").asLong()).isEqualTo(1);
        Files.delete(configFile);
        agent.reload();
        assertThat(fetchStatus().at("/process/reloadsRefused").asLong()).isEqualTo(2);
        assertThat(engine.get().specs()).isEqualTo(before);
    }

    @Test
    void reloadCommandPrintsErrorsOrAppliesFile() throws Exception {
        StringWriter printed = new StringWriter();
        Cli cli = CliFixtures.nonInteractive(new PrintWriter(printed), new PrintWriter(printed));
        String[] reload = {"reload", "--run-dir", directory.resolve("run").toString()};

        writeConfig(INVALID_PRIORITY, "VI_2");
        assertThat(cli.run(reload)).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(printed.toString())
                .contains("error: " + configFile, "priority = 300 is not accepted", "The reload failed");
        assertThat(problemCodes()).contains("configuration-rejected");

        writeConfig(120, "VI_2");
        assertThat(cli.run(reload)).isEqualTo(ExitCode.DONE);
        assertThat(fetchStatus().at("/instances/0/name").asText()).isEqualTo("VI_2");
        assertThat(problemCodes()).doesNotContain("configuration-rejected");
    }

    @Test
    void statusCheckFailsOnErrorsButNotOnUndeliveredAlerts() throws Exception {
        assertThat(runCommand("alerts test"))
                .as("no receiver is configured yet")
                .isEqualTo(ExitCode.FAILED);
        // Remove all instances, because the fake engine reports a VIP conflict (an error) for each.
        Files.writeString(
                configFile, "holdfast { vrrp = null, alerts.command = /usr/bin/false }", StandardOpenOption.APPEND);
        assertThat(runCommand("reload")).isEqualTo(ExitCode.DONE);
        assertThat(runCommand("alerts test")).isEqualTo(ExitCode.FAILED);
        assertThat(problemCodes()).contains("alerts-failing");
        assertThat(runCommand("status --check localhost")).isEqualTo(ExitCode.DONE);

        // Undelivered alerts were only a warning. A rejected configuration is an error.
        writeConfig(INVALID_PRIORITY, "VI_2");
        assertThat(runCommand("reload")).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(runCommand("status")).isEqualTo(ExitCode.DONE);
        assertThat(runCommand("status --check")).isEqualTo(ExitCode.FAILED);
        assertThat(runCommand("status --check --json localhost")).isEqualTo(ExitCode.FAILED);
    }

    /** Runs a command that must succeed, and returns what it has printed. */
    private String outputOf(String line) {
        StringWriter printed = new StringWriter();
        assertThat(runCommand(line, new PrintWriter(printed))).isEqualTo(ExitCode.DONE);
        return printed.toString();
    }

    private ExitCode runCommand(String line) {
        return runCommand(line, new PrintWriter(new StringWriter()));
    }

    private ExitCode runCommand(String line, PrintWriter output) {
        return CliFixtures.nonInteractive(output, output)
                .run(Stream.concat(
                                Stream.of(line.split(" ")),
                                Stream.of("--run-dir", directory.resolve("run").toString()))
                        .toArray(String[]::new));
    }

    @Test
    void reportsInvalidFileUntilFixedEvenWithoutReload() throws Exception {
        writeConfig(INVALID_PRIORITY, "VI_2");
        await().until(() -> problemCodes().contains("configuration-rejected"));

        writeConfig(120, "VI_2");
        await().until(() -> !problemCodes().contains("configuration-rejected"));
        assertThat(fetchStatus().at("/instances/0/name").asText()).isEqualTo("VI_1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "holdfast.vrrp.scripts.s = \"/usr/bin/redis-cli -a SECRET ping\"",
                "holdfast.vrrp.checks.c.http = \"localhost/api?auth=SECRET\"",
                "holdfast.vrrp.instances.VI_2.notify.any = [[\"/usr/bin/curl -u SECRET\"]]",
                "holdfast.SECRET = 1",
                "redis-cli -a SECRET ping"
            })
    void keepsInvalidConfigurationLineOutOfStatus(String line) throws Exception {
        writeConfig(120, "VI_2");
        Files.writeString(configFile, Files.readString(configFile) + "\n" + line + "\n");
        var _ = runCommand("reload");

        await().until(() -> problemCodes().stream().anyMatch(code -> code.startsWith("configuration")));
        assertThat(fetchStatus().toString()).doesNotContain("SECRET");
    }

    private List<String> problemCodes() throws Exception {
        return fetchStatus().path("problems").findValuesAsText("code");
    }

    @Test
    void keepsConfigurationWhenEngineRejectsReload() throws Exception {
        engine.get().applyFailure = Optional.of(new IllegalArgumentException("twice the same router"));
        writeConfig(180, "VI_2");
        agent.reload();
        assertThat(fetchStatus().at("/process/reloadsRefused").asLong()).isEqualTo(1);
        assertThat(fetchStatus().at("/instances/0/name").asText()).isEqualTo("VI_1");
        engine.get().enter("VI_1", VrrpState.MASTER, TransitionReason.MASTER_DOWN);
        await().until(() -> readOrEmpty(hookLog).endsWith("INSTANCE VI_1 MASTER 100\n"));
    }

    @Test
    void stopRunsStopHooksAndReleasesRunDir() throws Exception {
        agent.stop();
        assertThat(engine.get().stopped).isTrue();
        assertThat(readOrEmpty(hookLog)).endsWith("INSTANCE VI_1 STOP 100\n");
        assertThat(readStateFile()).isEqualTo("INSTANCE VI_1 INIT 100\n");
        assertThat(directory.resolve("run/control.sock")).doesNotExist();
        // This would throw if the directory were still locked.
        agent = launch(directory.resolve("run"));
    }

    @Test
    void servesHealthStatusAndMetricsOverHttp() throws Exception {
        awaitHttp();
        assertThat(httpGet("/healthz").statusCode()).isEqualTo(200);
        assertThat(httpGet("/api/v1/status").body()).contains("\"VI_1\"").doesNotContain("s3cret");
        assertThat(httpGet("/metrics").body()).contains("holdfast_vrrp_state{").doesNotContain("s3cret");
    }

    @Test
    void exportsTimersAndProcessMetrics() throws Exception {
        Files.writeString(
                configFile,
                "holdfast.swarm { enabled = true, docker-host = \"unix:///no/docker\" }",
                StandardOpenOption.APPEND);
        agent.reload();
        await().ignoreExceptions()
                .untilAsserted(() -> assertThat(httpGet("/metrics").body())
                        .contains(
                                "holdfast_tracker_check_duration_seconds_count{kind=\"script\",name=\"health\"",
                                "holdfast_docker_request_duration_seconds_count{endpoint=\"/info\"",
                                "jvm_gc_memory_allocated_bytes_total",
                                "process_cpu_usage",
                                "process_files_open_files"));
    }

    @Test
    void removesTimerOfCheckThatReloadHasRemoved() throws Exception {
        String timer = "holdfast_tracker_check_duration_seconds";
        await().ignoreExceptions().until(() -> httpGet("/metrics").body().contains(timer));

        Files.writeString(configFile, "holdfast.vrrp.instances.VI_1.track.scripts = []", StandardOpenOption.APPEND);
        agent.reload();

        await().until(() -> !httpGet("/metrics").body().contains(timer));
    }

    @Test
    void recordsEachChangeOfMaintenanceInHistory() {
        outputOf("maintenance on");
        outputOf("maintenance on");
        outputOf("maintenance off");

        assertThat(outputOf("history"))
                .containsOnlyOnce("entered maintenance mode")
                .containsOnlyOnce("left maintenance mode");
    }

    @Test
    void getShowsPortOfAlertUrlButNoSecrets() throws IOException {
        Files.writeString(
                configFile,
                "holdfast.alerts.url = \"http://me:s3cret@127.0.0.1:9/s3cret?key=s3cret\"",
                StandardOpenOption.APPEND);
        agent.reload();

        assertThat(outputOf("get")).contains("http://127.0.0.1:9/...").doesNotContain("s3cret");
    }

    @Test
    void reportsHungEventLoopOnEveryEndpoint() throws Exception {
        awaitHttp();
        engine.get().hung = true;
        assertThat(httpGet("/healthz").statusCode()).isEqualTo(503);
        assertThat(httpGet("/api/v1/status").statusCode()).isEqualTo(503);
        assertThat(httpGet("/metrics").body()).contains("holdfast_up 0.0").doesNotContain("holdfast_vrrp_state");
        assertThatThrownBy(this::fetchStatus).hasMessage("the agent's event loop is not responding");
    }

    @Test
    void statusCommandPrintsInstanceTable() {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Cli cli = CliFixtures.nonInteractive(
                (_, _, _) -> {
                    throw new AssertionError("the status command must not start an agent");
                },
                new PrintWriter(out),
                new PrintWriter(err));
        assertThat(cli.run(
                        "status",
                        "localhost",
                        "--run-dir",
                        directory.resolve("run").toString()))
                .isEqualTo(ExitCode.DONE);
        assertThat(err.toString()).isEmpty();
        assertThat(out.toString()).containsPattern("""
                        INSTANCE +STATE +SINCE +PRIORITY +INTERFACE +VRID +VIPS +MASTER
                        VI_1 +BACKUP +\\d+ \\w+ ago \\(.*\\) +100 +eth0 +51 +10\\.0\\.0\\.70/24 +-
                        """);
    }

    @Test
    void rejectsSecondAgentWithSameRunDir() {
        assertThatThrownBy(() -> launch(directory.resolve("run")))
                .isInstanceOf(StartupException.class)
                .hasMessage("another agent is running with the run-dir " + directory.resolve("run"));
    }

    @Test
    void skipsForceNewClusterHookOnceAutomaticRecoveryIsEnabled() throws Exception {
        Path hookMarker = directory.resolve("ran");
        // The hook adds one line to the marker per run. It exits before the Docker command, which is only there for the
        // agent to detect. Under the policy "observe", the agent does not recover the Swarm, so the hook may run.
        Files.writeString(configFile, readOrEmpty(configFile) + """
                holdfast.swarm { enabled = true, docker-host = "unix:///no/engine", heal.policy = observe }
                holdfast.vrrp.instances.VI_1.notify.master = ["/bin/sh -c 'echo >> %s; exit; docker swarm init --force-new-cluster'"]
                """.formatted(hookMarker));
        agent.reload();
        engine.get().enter("VI_1", VrrpState.MASTER, TransitionReason.MASTER_DOWN);
        await().until(() -> readOrEmpty(hookMarker).equals("\n"));

        // Under "guarded", the agent recovers the Swarm itself, so becoming MASTER again must not add a second line.
        Files.writeString(configFile, readOrEmpty(configFile).replace("policy = observe", "policy = guarded"));
        agent.reload();
        engine.get().enter("VI_1", VrrpState.BACKUP, TransitionReason.MASTER_DOWN);
        engine.get().enter("VI_1", VrrpState.MASTER, TransitionReason.MASTER_DOWN);

        await().until(() -> fetchStatus().toString().contains("Holdfast handles quorum recovery itself"));
        assertThat(readOrEmpty(hookMarker)).isEqualTo("\n");
    }

    @Test
    void rejectsSecondAgentWithSameStateDirWhenSwarmIsEnabled() throws Exception {
        Files.writeString(configFile, Files.readString(configFile).replace("swarm.enabled = false", """
                swarm.docker-host = "unix://%s\"""".formatted(
                        directory.resolve("no-engine"))));
        agent.reload();
        Path state = directory.resolve("state");
        assertThatThrownBy(() -> launch(directory.resolve("other")))
                .isInstanceOf(StartupException.class)
                .hasMessage(
                        "another agent is running with the state-dir " + state
                                + ". Stop the other agent first, because a host needs either the package or the container, not both");
        // Stopping the first agent releases the lock.
        agent.stop();
        agent = launch(directory.resolve("other"));
    }

    @Test
    void releasesRunDirWhenEngineFailsToStart() throws Exception {
        assertThatThrownBy(() -> Agent.start(
                        () -> ConfigLoader.load(configFile),
                        directory.resolve("other"),
                        directory.resolve("state"),
                        _ -> {
                            throw new EngineException("CAP_NET_RAW is missing");
                        }))
                .isInstanceOf(StartupException.class)
                .hasMessage("CAP_NET_RAW is missing");
        agent.stop();
        // This would throw if the failed start had kept the lock.
        agent = launch(directory.resolve("other"));
    }

    private Agent launch(Path runDir) throws ConfigException, StartupException {
        return Agent.start(() -> ConfigLoader.load(configFile), runDir, directory.resolve("state"), listener -> {
            FakeVrrpEngine fake = new FakeVrrpEngine(listener);
            engine.set(fake);
            return fake;
        });
    }

    private void writeConfig(int priority, String name) throws IOException {
        writeConfig(priority, name, 51);
    }

    private void writeConfig(int priority, String name, int virtualRouterId) throws IOException {
        Files.writeString(configFile, """
                holdfast {
                  http.listen = "%s:%d"
                  vrrp.instances.%s {
                    interface = eth0
                    virtual-router-id = %d
                    priority = %d
                    addresses = ["10.0.0.70/24"]
                    authentication { type = pass, password = "s3cret" }
                    track.scripts = [health]
                    notify.any = [["/bin/sh", "-c", "echo $* >>%s", "sh"]]
                    notify.wait = 1m
                  }
                  vrrp.scripts.health {
                    command = ["/bin/sh", "-c", "! test -e %s"], interval = 50ms, timeout = 5s, weight = -30
                  }
                  swarm.enabled = false
                }
                """.formatted(
                        HTTP_HOST, port, name, virtualRouterId, priority, hookLog, directory.resolve("unhealthy")));
    }

    private String readStateFile() {
        return readOrEmpty(directory.resolve("run/state"));
    }

    private JsonNode fetchStatus() throws ControlException {
        return new ControlClient(directory.resolve("run"), Duration.ofSeconds(30)).send("status", JsonNode.class);
    }

    /** Waits for the HTTP server, which the agent opens in the background. */
    private void awaitHttp() {
        await().ignoreExceptions().until(() -> httpGet("/readyz").statusCode() == 200);
    }

    private HttpResponse<String> httpGet(String path) throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(
                    HttpRequest.newBuilder(URI.create("http://" + HTTP_HOST + ":" + port + path))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }
}
