package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.agent.api.commands.StatusText;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.ClusterStatusText;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the output and prompts of {@code holdfast status}, {@code heal} and {@code completion}. The commands
 * talk to a real control socket that returns the canned JSON responses below.
 */
@Timeout(60)
class StatusAndHealCommandsTest {
    private static final String PREVIEW_WOULD_FORCE = """
            {"state": "NO_LEADER", "detail": "no leader, it says", "wouldForce": true, "advertise": "10.0.0.1",
             "reason": "quorum-lost", "explanation": "new cluster",
             "managers": [{"name": "b (10.0.0.2:2377)", "liveness": "silent"}],
             "overridden": [{"reason": "recovery-delay", "text": "the Swarm has no leader, but the recovery delay has not elapsed yet"}]}""";
    private static final String PREVIEW_REFUSED = """
            {"state": "HAS_LEADER", "detail": "2 managers", "wouldForce": false, "advertise": null,
             "reason": "has-leader", "explanation": "the Swarm has a leader", "managers": [], "overridden": []}""";
    private static final String OUTCOME_RECOVERED = """
            {"result": "success", "progress": "complete", "host": "a", "detail": "Docker answered m1", "reason": "quorum-lost", "explanation": ""}""";
    private static final String OUTCOME_FAILED = """
            {"result": "failure", "detail": "Docker answered 500", "reason": "quorum-lost", "explanation": ""}""";
    /** A Swarm without a leader, for which the agent would force a new cluster if its policy were not "observe". */
    private static final String SWARM = """
            {"state": "NO_LEADER", "detail": "it says", "since": "2020-01-01T00:00:00Z", "master": true,
             "policy": "observe",
             "plan": "would-force", "reason": "quorum-lost", "explanation": "new cluster", "attempts": 1,
             "lastForce": {"at": "2020-01-01T00:00:00Z", "result": "failure"},
             "repairs": [{"name": "rejoin", "plan": "wait", "reason": "grace", "explanation": "two minutes",
                          "waitingUntil": "2020-01-01T00:02:00Z"}],
             "refusals": {"witness-unreachable": 2}, "managers": []}""";

    private static final String HOST_STATUS = """
            {"node": "a", "version": "1", "instances": [
              {"name": "VI_1", "state": "MASTER", "since": "2020-01-01T00:00:00Z", "reason": "r", "priority": 100,
               "effectivePriority": 90, "vrid": 51, "addresses": ["10.0.0.70/24"], "heldAddresses": ["10.0.0.70/24"]}]}""";
    private static final String HEAL_STATUS = """
            {"node": "a", "swarm": %s}
            """.formatted(SWARM);
    /** This host "a" and its peer "b" are both MASTER, and a third host is unreachable. */
    private static final String CLUSTER_STATUS = """
            {"agents": [
              {"address": "this host", "status": %s},
              {"address": "10.0.0.2", "status": %s},
              {"address": "10.0.0.3", "error": "connection refused"}]}
            """.formatted(HOST_STATUS, HOST_STATUS.replace("\"a\"", "\"b\""));

    private static final String ESCAPE = "\u001b";
    private static final String GREEN = ESCAPE + "[32m";
    private static final String RED = ESCAPE + "[31m";
    private static final String RESET = ESCAPE + "[0m";
    private static final String CLEAR_SCREEN = ESCAPE + "[H" + ESCAPE + "[2J";

    private static final Clock CLOCK = Clock.fixed(Instant.parse("2020-01-02T12:00:00Z"), ZoneId.of("+01:00"));

    @TempDir
    private Path directory;

    private final ObjectMapper json = new ObjectMapper();
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final List<String> receivedCommands = new ArrayList<>();
    private String preview = PREVIEW_WOULD_FORCE;
    private String hostStatus = HOST_STATUS;
    private String outcome = OUTCOME_RECOVERED;
    private RunDir runDir;
    private ControlServer server;

    private volatile String agentZone = ZoneId.systemDefault().getId();

    @BeforeEach
    void serve() throws IOException {
        runDir = RunDir.acquire(directory.resolve("run"));
        server = ControlServer.open(
                runDir,
                Map.of(
                        "heal-preview",
                        _ -> respond("heal-preview", preview),
                        "heal-now",
                        _ -> respond("heal-now", outcome),
                        "status",
                        _ -> respond("status", hostStatus),
                        "status-text",
                        _ -> respond("status-text", CLUSTER_STATUS),
                        "status-all",
                        _ -> respond("status-all", CLUSTER_STATUS)));
    }

    @Test
    void statusFormatsTheReportItselfIfTheAgentHasAnotherTimeZone() {
        agentZone = "Pacific/Chatham";
        assertThat(run(Terminal.NON_INTERACTIVE, "status")).isEqualTo(ExitCode.DONE);
        assertThat(receivedCommands).containsExactly("status-text", "status-all");
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
        runDir.close();
    }

    /** Records the command, and returns the canned JSON with defaults for the fields that it omits. */
    private Object respond(String command, String text) {
        receivedCommands.add(command);
        try {
            JsonNode tree = json.readTree(text);
            return switch (command) {
                case "status" -> Reports.withHostDefaults(tree);
                case "status-text" -> {
                    StatusText ready = StatusText.of(Reports.cluster(tree, Instant.now()), /* verbose= */ false);
                    yield new StatusText(ready.lines(), ready.hasError(), agentZone);
                }
                case "status-all" -> Reports.cluster(tree, Instant.now());
                default -> Reports.withSwarmDefaults(tree);
            };
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A terminal that gives the same input at every prompt, and ends {@code --watch} after a number of refreshes. */
    private record FakeTerminal(Optional<String> input, boolean hasColors, AtomicInteger refreshesLeft)
            implements Terminal {
        @Override
        public boolean isInteractive() {
            return true;
        }

        @Override
        public Optional<String> askSecret(String question) {
            return ask(question);
        }

        @Override
        public Optional<String> ask(String question) {
            return input;
        }

        @Override
        public boolean sleep(Duration duration) {
            return refreshesLeft.decrementAndGet() > 0;
        }
    }

    private static Terminal answering(String answer) {
        return new FakeTerminal(Optional.of(answer), /* hasColors= */ false, new AtomicInteger(1));
    }

    private static Terminal withoutInput(int refreshes) {
        return new FakeTerminal(Optional.empty(), /* hasColors= */ false, new AtomicInteger(refreshes));
    }

    private static Terminal withColors() {
        return new FakeTerminal(Optional.empty(), /* hasColors= */ true, new AtomicInteger(1));
    }

    private ExitCode run(Terminal terminal, String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.addAll(List.of("--run-dir", runDir.path().toString()));
        return new Cli((_, _, _) -> {}, new Output(new PrintWriter(out), new PrintWriter(err), terminal))
                .run(line.toArray(String[]::new));
    }

    @Test
    void healNowShowsPreviewAndRequiresExplicitYes() {
        assertThat(run(Terminal.NON_INTERACTIVE, "heal", "now")).isEqualTo(ExitCode.FAILED);
        assertThat(run(answering("y"), "heal", "now")).isEqualTo(ExitCode.FAILED);
        assertThat(run(withoutInput(/* refreshes= */ 1), "heal", "now")).isEqualTo(ExitCode.FAILED);
        assertThat(receivedCommands).containsOnly("heal-preview");
        assertThat(err.toString()).contains("the recovery was not confirmed");
        assertThat(out.toString())
                .contains("10.0.0.1", "b (10.0.0.2:2377): unreachable", "[recovery-delay]", "Overridden safety check");

        assertThat(run(answering("yes"), "heal", "now")).isEqualTo(ExitCode.DONE);
        assertThat(run(Terminal.NON_INTERACTIVE, "heal", "now", "--yes")).isEqualTo(ExitCode.DONE);
        assertThat(receivedCommands).filteredOn("heal-now"::equals).hasSize(2);
        assertThat(out.toString()).contains("The Swarm has recovered", "The services are restarting");
    }

    @Test
    void healNowNamesTheLossesBeforeItAsks() {
        preview = preview.replaceFirst("\\{", "{\"losses\": [\"Restarting Docker deletes scratch.\"], ");
        assertThat(run(answering("no"), "heal", "now")).isEqualTo(ExitCode.FAILED);
        assertThat(out.toString()).contains("Restarting Docker deletes scratch.");
    }

    @Test
    void healNowFailsIfOverlayNetworkStaysDown() {
        outcome = "{\"result\": \"success\", \"progress\": \"network-down\", \"host\": \"a\", \"detail\": \"200\"}";
        assertThat(run(Terminal.NON_INTERACTIVE, "heal", "now", "--yes")).isEqualTo(ExitCode.FAILED);
        assertThat(out.toString()).contains("stops the service containers on this host", "restarts Docker");
        assertThat(err.toString())
                .contains("its overlay networks did not come up")
                .doesNotContain("canceled");
    }

    @Test
    void healNowSucceedsIfOnlyTheRestartOfItsContainerIsLeft() {
        outcome = OUTCOME_RECOVERED.replace("complete", "restart-due");
        assertThat(run(Terminal.NON_INTERACTIVE, "heal", "now", "--yes")).isEqualTo(ExitCode.DONE);
        assertThat(out.toString()).endsWith("""
                a is now the Swarm's leader. To complete the recovery, Holdfast is about to restart Docker, which \
                also restarts Holdfast's container. To follow the progress, run: holdfast status
                """);
    }

    @Test
    void healNowStopsAfterPreviewIfForceIsRefused() {
        preview = PREVIEW_REFUSED;
        assertThat(run(answering("yes"), "heal", "now", "--yes")).isEqualTo(ExitCode.FAILED);
        assertThat(receivedCommands).containsExactly("heal-preview");
        assertThat(out.toString()).contains("This host cannot force a new cluster: ", "[has-leader]");
    }

    @Test
    void healNowFailsIfForceFails() {
        outcome = OUTCOME_FAILED;
        assertThat(run(Terminal.NON_INTERACTIVE, "heal", "now", "--yes")).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString()).contains("the forced recovery failed", "500");
    }

    @Test
    void statusOfOneHostExplainsItsRecoveryDecision() {
        hostStatus = HEAL_STATUS;
        assertThat(run(Terminal.NON_INTERACTIVE, "status", "localhost")).isEqualTo(ExitCode.DONE);
        assertThat(out.toString())
                .contains(
                        "Swarm: NO_LEADER for ",
                        "VRRP role: MASTER\n",
                        "Policy: observe\n",
                        "Recovery decision: would force [quorum-lost]: new cluster\n",
                        "Action: Forcing a new cluster restarts Docker and its containers. If the other managers"
                                + " are really down, enable automatic recovery with"
                                + " sudo holdfast set policy guarded",
                        "Forced recoveries: 1 consecutive; the last one was ",
                        "Actions blocked since the agent started: witness-unreachable 2\n",
                        "Repairs:\n  rejoin: wait, two minutes [grace]\n    until: 20");
    }

    @Test
    void statusListsVipsAndHostsInAddressOrder() throws IOException {
        // The JSON is in UTC, and the table in CLOCK's zone, UTC+1. The clock of "b" is an hour ahead, so its 13:00Z
        // is really 12:00Z. "c" is not next for 10.0.0.70, because "b" has the higher priority.
        JsonNode cluster = json.readTree("""
                {"agents": [
                  {"address": "this host", "status": {"node": "a", "interfaces": {"eth0": ["10.0.0.10/24"]},
                   "swarm": {"state": "DOCKER_DOWN"}, "instances": [
                    {"name": "VI_1", "interface": "eth0", "state": "MASTER", "since": "2020-01-02T11:50:00.5Z", "effectivePriority": 100,
                     "addresses": ["10.0.0.70/24", "10.0.0.9/24"], "excludedAddresses": ["fd00::70/64"]},
                    {"name": "VI_2", "state": "FAULT", "faults": ["interface eth1 is down"], "effectivePriority": 100,
                     "addresses": ["10.0.0.71/24"], "master": null}]}},
                  {"address": "10.0.0.2", "clockSkewSeconds": 3600, "status": {"node": "b",
                   "swarm": {"master": true, "state": "HAS_LEADER", "leader": "b", "policy": "guarded"}, "instances": [
                    {"name": "VI_1", "state": "BACKUP", "effectivePriority": 90, "addresses": ["10.0.0.9/24", "10.0.0.70/24"],
                     "excludedAddresses": ["fd00::70/64"], "master": {"address": "10.0.0.1"}},
                    {"name": "VI_2", "state": "MASTER", "since": "2020-01-01T13:00:00Z", "addresses": ["10.0.0.71/24"]}]}},
                  {"address": "10.0.0.3", "status": {"node": "c", "instances": [
                    {"name": "VI_1", "state": "BACKUP", "effectivePriority": 80, "addresses": ["10.0.0.70/24"]}]}},
                  {"address": "10.0.0.4", "error": "connection refused"}]}""");

        List<ClusterReport.Agent> agents =
                Reports.cluster(cluster, Instant.EPOCH).agents();
        assertThat(ClusterStatusText.format(
                        new ClusterReport(agents, List.of(), List.of(), Optional.empty(), Instant.EPOCH),
                        /* verbose= */ false,
                        CLOCK))
                .isEqualTo("""
                VIP        OWNER  SINCE                                     NEXT
                10.0.0.9   a      9 min ago (12:50:00 UTC+01:00)            b
                10.0.0.70  a      9 min ago (12:50:00 UTC+01:00)            b
                10.0.0.71  b      24 h ago (2020-01-01 13:00:00 UTC+01:00)  none known
                fd00::70   a      9 min ago (12:50:00 UTC+01:00)            b

                HOST      ADDRESS    VRRP                          ROLE     STATUS  AVAILABILITY  DETAILS
                b         10.0.0.2   BACKUP (VI_1), MASTER (VI_2)  manager  -       -
                c         10.0.0.3   BACKUP                        -        -       -
                10.0.0.4  10.0.0.4   unreachable                   -        -       -             connection refused
                a         10.0.0.10  MASTER (VI_1), FAULT (VI_2)   -        -       -             interface eth1 is down; Docker is not responding

                Swarm: leader b
                Policy: guarded
                """);
    }

    @Test
    void statusPrintsProblemOfSeveralHostsOnceWithRemedy() throws IOException {
        String problem = """
                "problems": [{"code": "swarm-no-leader", "severity": "error", "subject": "swarm"}]""";
        JsonNode cluster = json.readTree("""
                {"agents": [{"address": "this host", "status": {"node": "a", %1$s}}, {"address": "b", "status": {"node": "b", %1$s}}]}
                """.formatted(problem));

        assertThat(ClusterStatusText.format(Reports.cluster(cluster, CLOCK.instant()), /* verbose= */ false, CLOCK))
                .endsWith("""

                        error: The Swarm has no leader [swarm-no-leader]
                            Running containers are not affected, but Swarm cannot start or reschedule tasks.
                            Check that the managers are up, and that they can reach each other on TCP port 2377.
                        """);
    }

    @Test
    void statusShowsAllHostsByDefault() {
        for (String[] line : new String[][] {{}, {"status"}, {"status", "--all"}}) {
            out.getBuffer().setLength(0);
            assertThat(run(Terminal.NON_INTERACTIVE, line)).isEqualTo(ExitCode.DONE);
            assertThat(out.toString())
                    .contains("a and b", "unreachable", "connection refused")
                    .doesNotContain(ESCAPE);
        }
        assertThat(receivedCommands).containsOnly("status-text");
    }

    @Test
    void statusColorsStatesAtTerminal() {
        assertThat(run(withColors(), "status")).isEqualTo(ExitCode.DONE);
        assertThat(out.toString()).contains(GREEN + "MASTER" + RESET, RED + "unreachable" + RESET);
        assertThat(receivedCommands).containsOnly("status-text");
    }

    @Test
    void statusSelectsHostByNameOrAddress() {
        for (String host : List.of("b", "10.0.0.2")) {
            out.getBuffer().setLength(0);
            assertThat(run(Terminal.NON_INTERACTIVE, "status", host)).isEqualTo(ExitCode.DONE);
            assertThat(out.toString()).startsWith("b: holdfast 1\n").contains("VI_1, last transition: r\n");
        }
        assertThat(receivedCommands).containsOnly("status-all");
    }

    @Test
    void statusQueriesOnlyThisHostForLocalhostAndJson() {
        assertThat(run(Terminal.NON_INTERACTIVE, "status", "localhost")).isEqualTo(ExitCode.DONE);
        assertThat(run(Terminal.NON_INTERACTIVE, "status", "--json")).isEqualTo(ExitCode.DONE);
        assertThat(receivedCommands).containsExactly("status", "status");
    }

    @Test
    void statusFailsForUnreachableOrUnknownHost() {
        assertThat(run(Terminal.NON_INTERACTIVE, "status", "10.0.0.3")).isEqualTo(ExitCode.FAILED);
        assertThat(run(Terminal.NON_INTERACTIVE, "status", "d")).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString())
                .contains(
                        "10.0.0.3 is unreachable: connection refused",
                        "unknown host d; the cluster's hosts are: a, b, 10.0.0.3");
    }

    @Test
    void watchRequiresTerminalAndRefreshesUntilStopped() {
        assertThat(run(Terminal.NON_INTERACTIVE, "status", "--watch")).isEqualTo(ExitCode.FAILED);
        assertThat(receivedCommands).isEmpty();
        assertThat(run(withoutInput(/* refreshes= */ 3), "--watch")).isEqualTo(ExitCode.DONE);
        assertThat(receivedCommands).containsExactly("status-text", "status-text", "status-text");
        assertThat(out.toString()).startsWith(CLEAR_SCREEN);
    }

    @Test
    void completionScriptPassesWordsUpToCursor() throws Exception {
        Cli cli = CliFixtures.nonInteractive(new PrintWriter(out), new PrintWriter(err));
        assertThat(cli.run("completion", "bash")).isEqualTo(ExitCode.DONE);
        Path script = Files.writeString(directory.resolve("completion"), out.toString());
        // Simulates pressing Tab after "set po", with echo in the place of holdfast.
        Process bash = new ProcessBuilder(
                        "bash",
                        "-c",
                        ". \"$1\" && COMP_WORDS=(echo set po later) COMP_CWORD=2 && _holdfast && echo \"${COMPREPLY[*]}\"",
                        "bash",
                        script.toString())
                .redirectErrorStream(true)
                .start();
        assertThat(new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .isEqualTo("__complete set po\n");
        assertThat(bash.waitFor()).isZero();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            he_                                     | heal help
            help ma_                                | maintenance
            maintenance _                           | off on
            history --s_                            | --since
            set _                                   | alerts policy witnesses
            set policy _                            | guarded manual observe
            get policy _                            | ''
            maintenance on --run-dir RUN _          | 10.0.0.3 a b
            handover --run-dir RUN --to = b_        | b
            handover --run-dir RUN _                | VI_1
            whatif --run-dir RUN --lose a,b_        | a,b
            status --run-dir /nonexistent _         | ''
            """)
    void completesLastWord(String line, String suggestions) {
        Cli cli = CliFixtures.nonInteractive(new PrintWriter(out), new PrintWriter(err));
        cli.run(("__complete "
                        + line.replace("_", "").replace("RUN", runDir.path().toString()))
                .split(" ", -1));
        assertThat(String.join(" ", out.toString().lines().toList())).isEqualTo(suggestions);
    }

    @Test
    void paintsWarningsAndErrorsDifferently() {
        PrintWriter colored = Cli.withColors(new PrintWriter(err));
        List.of("warning: a\u001b", "holdfast: b", "Starting...").forEach(colored::println);
        assertThat(err.toString())
                .isEqualTo("\u001b[33mwarning: a?\u001b[0m\n\u001b[1;31mholdfast: b\u001b[0m\nStarting...\n");
    }
}
