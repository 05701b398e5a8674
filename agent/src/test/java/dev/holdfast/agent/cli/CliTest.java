package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.runtime.ConfigSupplier;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests argument parsing, help, exit codes, and the commands that need no running agent. Instead of starting an
 * agent, {@code holdfast run} records the instances and directories that it would have used.
 */
class CliTest {
    private static final String VALID_CONFIG = """
            holdfast.vrrp.instances.VI_1 {
              interface = eth0
              virtual-router-id = 51
              addresses = ["10.0.0.70/24"]
            }
            """;
    private static final String KEEPALIVED_CONFIG = """
            vrrp_instance VI_1 {
                state MASTER
                interface eth0
                virtual_router_id 51
                priority 101
                advert_int 1
                virtual_ipaddress {
                    10.0.0.70/24
                }
            }
            """;

    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    /** One entry per instance that {@code holdfast run} would start: "NAME PRIORITY in RUN_DIR and STATE_DIR". */
    private final List<String> started = new ArrayList<>();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    frobnicate                      | unknown command 'frobnicate'
                    staus                           | did you mean status?
                    help staus                      | did you mean status?
                    alerts tests                    | did you mean test?
                    start                           | sudo systemctl start holdfast
                    stop                            | sudo systemctl stop holdfast
                    restart                         | sudo systemctl restart holdfast
                    logs                            | sudo journalctl -u holdfast
                    run extra                       | extra
                    run -c                          | -c
                    check -c a --keepalived-conf b  | mutually exclusive
                    check -c a -c b                 | expected only one match
                    check -c a b                    | specify the file either as an argument or with an option, not both
                    check -c a --config-id b        | only works with --keepalived-conf
                    status --yaml                   | --yaml
                    import                          | FILE
                    heal                            | missing subcommand
                    heal force                      | force
                    status --watch --json           | --watch cannot be combined with --json
                    completion                      | missing subcommand
                    init                            | --vip ADDRESS[/PREFIX] is required
                    init --vip 10.0.0               | is not an IPv4 or IPv6 address
                    set witnesses 10.0.0.1 10.0.0.2 | separate them with commas
                    whatif --lose a b               | separate them with commas
                    address allow 10.0.0.80/33      | prefix length 33
                    version --yaml                  | --yaml
                    """)
    void explainsUsageErrorInTwoLines(String line, String expectedMessage) {
        assertThat(run(line.split(" "))).isEqualTo(ExitCode.USAGE);
        assertThat(err.toString()).contains(expectedMessage);
        assertThat(err.toString().lines()).hasSize(2).last().asString().startsWith("Try 'holdfast");
        assertThat(out.toString()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--help", "-h", "help", "run --help", "check -h", "import --help", "status --help"})
    void printsHelpToStdout(String line) {
        assertThat(run(line.split(" "))).isEqualTo(ExitCode.DONE);
        assertThat(out.toString()).startsWith("Usage: holdfast");
        assertThat(err.toString()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "help status, status --help",
        "help heal now, heal now --help",
        "--help run, run --help",
        "heal -h now, heal now --help"
    })
    void treatsHelpCommandLikeHelpOption(String line, String equivalentLine) {
        assertThat(run(line.split(" "))).isEqualTo(ExitCode.DONE);
        String help = out.toString();
        out.getBuffer().setLength(0);
        assertThat(run(equivalentLine.split(" "))).isEqualTo(ExitCode.DONE);
        assertThat(help)
                .isEqualTo(out.toString())
                .startsWith("Usage: holdfast " + equivalentLine.replace(" --help", ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"version", "--version"})
    void printsVersion(String line) {
        assertThat(run(line)).isEqualTo(ExitCode.DONE);
        assertThat(out.toString()).matches("holdfast \\d+\\.\\d+\\.\\d+(-rc\\.\\d+)?\\R");
    }

    @Test
    void checkAcceptsValidFile() throws IOException {
        Path file = write("holdfast.conf", VALID_CONFIG);
        assertThat(run("check", "-c", file.toString())).isEqualTo(ExitCode.DONE);
        assertThat(out.toString()).startsWith(file + ": valid, 1 instance, ");
    }

    @ParameterizedTest
    @CsvSource({"file = /no/such/key, CONFIGURATION", "credential = key, DONE"})
    void strictCheckFailsForMissingKeyFileButNotForCredential(String source, ExitCode strictExitCode)
            throws IOException {
        String authentication =
                "holdfast.vrrp.instances.VI_1.authentication { type = hmac, keys.1 { %s } }".formatted(source);
        String file = write("holdfast.conf", VALID_CONFIG + authentication).toString();
        assertThat(run("check", file)).isEqualTo(ExitCode.DONE);
        err.getBuffer().setLength(0);
        assertThat(run("check", "--strict", file)).isEqualTo(strictExitCode);
        assertThat(err.toString().contains("cannot be read here")).isEqualTo(strictExitCode != ExitCode.DONE);
    }

    @Test
    void checkDetectsFormatOfPositionalFile() throws IOException {
        for (Path file : List.of(write("holdfast.conf", VALID_CONFIG), write("keepalived.conf", KEEPALIVED_CONFIG))) {
            out.getBuffer().setLength(0);
            assertThat(run("check", file.toString())).isEqualTo(ExitCode.DONE);
            assertThat(out.toString()).startsWith(file + ": valid, 1 instance, ");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "advert_int = 1, advert-interval",
        "unicast_peer = [], unicast.peers",
        "virtual_ipaddress = [], addresses",
        "use_vmac = on, virtual-mac"
    })
    void suggestsHoldfastKeyForKeepalivedKeyword(String line, String holdfastKey) throws IOException {
        Path file = write("holdfast.conf", VALID_CONFIG.replace("interface = eth0", "interface = eth0\n" + line));
        assertThat(run("check", file.toString())).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(err.toString()).contains("the Holdfast equivalent is " + holdfastKey + "\n");
    }

    @Test
    void printsEachConfigurationErrorOnItsOwnLine() throws IOException {
        Path file = write("holdfast.conf", VALID_CONFIG.replace("51", "300").replace("10.0.0.70/24", "10.0.0.700/24"));
        for (String command : List.of("check", "run")) {
            err.getBuffer().setLength(0);
            assertThat(run(command, "-c", file.toString())).isEqualTo(ExitCode.CONFIGURATION);
            assertThat(err.toString().lines())
                    .hasSize(2)
                    .allSatisfy(line -> assertThat(line).startsWith("error: " + file + ":"))
                    .anySatisfy(line -> assertThat(line).contains("virtual-router-id", "300", "1..255"))
                    .anySatisfy(line -> assertThat(line).contains("addresses", "10.0.0.700/24"));
            assertThat(out.toString()).isEmpty();
        }
    }

    @Test
    void prefixesMessagesWithJournalPriority() throws IOException {
        Path file = write("keepalived.conf", KEEPALIVED_CONFIG.replace("virtual_router_id", "virtual_routr_id"));
        new Cli(
                        this::recordStart,
                        new Output(
                                new PrintWriter(out),
                                Cli.withJournalPriorities(new PrintWriter(err)),
                                Terminal.NON_INTERACTIVE))
                .run("run", "--keepalived-conf", file.toString());
        assertThat(err.toString().lines())
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).matches("<4>warning: .*|<3>error: .*"));
    }

    @Test
    void suggestsInitForFileWithOnlyComments() throws IOException {
        Path file = write("holdfast.conf", "# nothing yet\n");
        assertThat(run("check", "-c", file.toString())).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(err.toString()).contains("holdfast init");
    }

    @Test
    void reportsMissingFileAsConfigurationError() {
        for (String option : List.of("-c", "--keepalived-conf")) {
            err.getBuffer().setLength(0);
            assertThat(run("check", option, directory.resolve("nowhere.conf").toString()))
                    .isEqualTo(ExitCode.CONFIGURATION);
            assertThat(err.toString()).contains("nowhere.conf").doesNotContain("\tat ");
        }
    }

    @Test
    void importPrintsValidConfiguration() throws IOException {
        assertThat(run("import", write("keepalived.conf", KEEPALIVED_CONFIG).toString()))
                .isEqualTo(ExitCode.DONE);
        Path imported = write("holdfast.conf", out.toString());
        assertThat(run("check", "-c", imported.toString())).isEqualTo(ExitCode.DONE);
    }

    @Test
    void selectsConditionalLinesByConfigId() throws IOException {
        Path file =
                write("keepalived.conf", KEEPALIVED_CONFIG.replace("priority 101", "@one priority 7\n@two priority 8"));
        String conf = file.toString();
        assertThat(run("run", "--keepalived-conf", conf, "--config-id", "one")).isEqualTo(ExitCode.DONE);
        assertThat(run("check", "--keepalived-conf", conf, "--config-id", "two"))
                .isEqualTo(ExitCode.DONE);
        assertThat(started).singleElement().asString().startsWith("VI_1 7 in ");
        out.getBuffer().setLength(0);
        assertThat(run("import", "--config-id", "two", conf)).isEqualTo(ExitCode.DONE);
        assertThat(out.toString()).contains("priority = 8");
    }

    @Test
    void printsTypoWarningAlongWithResultingError() throws IOException {
        Path file = write("keepalived.conf", KEEPALIVED_CONFIG.replace("virtual_router_id", "virtual_routr_id"));
        for (String[] command : List.of(
                new String[] {"check", "--keepalived-conf", file.toString()},
                new String[] {"import", file.toString()})) {
            err.getBuffer().setLength(0);
            assertThat(run(command)).isEqualTo(ExitCode.CONFIGURATION);
            assertThat(err.toString().lines())
                    .anySatisfy(line ->
                            assertThat(line).startsWith("warning: ").contains("did you mean virtual_router_id?"))
                    .anySatisfy(
                            line -> assertThat(line).startsWith("error: ").contains("virtual_router_id is missing"));
        }
    }

    @Test
    void runPassesConfigurationAndDirectoriesToAgent() throws IOException {
        Path file = write("keepalived.conf", KEEPALIVED_CONFIG);
        assertThat(run("run", "--keepalived-conf", file.toString(), "--run-dir", "/tmp/r", "--state-dir", "/tmp/s"))
                .isEqualTo(ExitCode.DONE);
        assertThat(run("run", "-c", write("holdfast.conf", VALID_CONFIG).toString()))
                .isEqualTo(ExitCode.DONE);
        assertThat(started)
                .containsExactly("VI_1 101 in /tmp/r and /tmp/s", "VI_1 100 in /run/holdfast and /var/lib/holdfast");
    }

    @Test
    void reportsStartupFailureInOneLine() throws IOException {
        Cli cli = CliFixtures.nonInteractive(
                (_, _, _) -> {
                    throw new StartupException("CAP_NET_RAW is missing\nsecond line");
                },
                new PrintWriter(out),
                new PrintWriter(err));
        assertThat(cli.run("run", "-c", write("holdfast.conf", VALID_CONFIG).toString()))
                .isEqualTo(ExitCode.FAILED);
        assertThat(err.toString()).isEqualTo("holdfast: CAP_NET_RAW is missing second line" + System.lineSeparator());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status",
                "status --json",
                "status --all",
                "set policy observe",
                "set alerts.url off",
                "get",
                "maintenance on",
                "maintenance off",
                "heal now",
                "heal now --yes"
            })
    void failsWhenNoAgentIsRunning(String line) {
        List<String> words = new ArrayList<>(List.of(line.split(" ")));
        words.addAll(List.of("--run-dir", directory.toString()));
        assertThat(run(words.toArray(String[]::new))).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString())
                .isEqualTo("holdfast: no agent is running with --run-dir " + directory + System.lineSeparator());
    }

    private ExitCode run(String... args) {
        return CliFixtures.nonInteractive(this::recordStart, new PrintWriter(out), new PrintWriter(err))
                .run(args);
    }

    private void recordStart(ConfigSupplier source, Path runDir, Path stateDir) throws ConfigException {
        LoadedConfig loaded = source.load();
        loaded.config()
                .vrrp()
                .specs()
                .forEach(spec ->
                        started.add(spec.name() + " " + spec.priority() + " in " + runDir + " and " + stateDir));
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    @Test
    void helpListsEveryCommandOnceWithCommonCommandsFirst() {
        assertThat(run("help")).isEqualTo(ExitCode.DONE);
        assertThat(out.toString())
                .containsPattern("Common Commands:\n  status ")
                .containsSubsequence("Common Commands:", "Setup Commands:");
        CliFixtures.nonInteractive(new PrintWriter(out), new PrintWriter(err))
                .buildRootSpec()
                .subcommands()
                .keySet()
                .forEach(name -> assertThat(out.toString()).containsOnlyOnce("\n  " + name + " "));
    }

    @ParameterizedTest
    @ValueSource(strings = {"alerts.command", "swarm.heal.restart-docker", "hold"})
    void setRejectsKeysThatAreNotClusterWide(String key) {
        assertThat(run("set", key, "/bin/true")).isEqualTo(ExitCode.USAGE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"set Witnesses 10.0.0.1 , 10.0.0.2, gateway", "whatif --lose a, b", "address allow 10.0.0.80/24"
            })
    void acceptsOrdinarySpellings(String line) {
        assertThat(run((line + " --run-dir " + directory).split(" "))).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString()).contains("no agent is running");
    }

    @ParameterizedTest
    @ValueSource(strings = {"hello world", "", "global_defs {\n}", VALID_CONFIG})
    void rejectsImportWithoutInstance(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("keepalived.conf"), text);

        assertThat(run("import", file.toString())).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(err.toString()).contains("vrrp_instance was not found");
        assertThat(out.toString()).isEmpty();
    }

    @Test
    void loadsKeepalivedConfWithLatin1CommentButNotPassword() throws IOException {
        Path file = directory.resolve("keepalived.conf");
        Files.writeString(file, "! caf\u00e9\n" + KEEPALIVED_CONFIG, StandardCharsets.ISO_8859_1);
        assertThat(run("check", file.toString())).isEqualTo(ExitCode.DONE);

        String password = "authentication {\nauth_type PASS\nauth_pass caf\u00e9\n}";
        Files.writeString(file, KEEPALIVED_CONFIG.replace("advert_int 1", password), StandardCharsets.ISO_8859_1);
        assertThat(run("check", file.toString())).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(err.toString()).contains("valid UTF-8");
    }
}
