package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.cli.init.PolicyChoice;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.host.HostFindings;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/**
 * Tests the interactive parts of {@code holdfast init}: prompts, the import of a keepalived.conf, and the
 * service start.
 */
class InitCommandTest {
    private static final String KEEPALIVED = """
            vrrp_instance VI_1 {
              interface eth0
              virtual_router_id 51
              virtual_ipaddress {
                10.0.0.70/24
              }
            }
            """;

    /**
     * A terminal that records each question and returns the given answers, followed by the end of input. An empty
     * answer accepts the default.
     */
    private record ScriptedTerminal(Queue<String> answers, List<String> questions) implements Terminal {
        ScriptedTerminal(String... answers) {
            this(new ArrayDeque<>(List.of(answers)), new ArrayList<>());
        }

        @Override
        public boolean isInteractive() {
            return true;
        }

        @Override
        public boolean hasColors() {
            return false;
        }

        @Override
        public Optional<String> askSecret(String question) {
            return ask(question);
        }

        @Override
        public Optional<String> ask(String question) {
            questions.add(question);
            return Optional.ofNullable(answers.poll());
        }

        @Override
        public boolean sleep(Duration duration) {
            return false;
        }
    }

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({
        // answer, prompt allowed, default file, expect start
        "'',  true,  true,  true", // the default answer is yes
        "no,  true,  true,  false",
        "yes, false, true,  false", // the question is never asked
        "yes, true,  false, false" // the service would not read the file
    })
    void startsServiceOnlyAfterConfirmation(
            String answer, boolean promptAllowed, boolean defaultFile, boolean expectStart) throws Exception {
        List<String> calls = new ArrayList<>();
        new ServiceStarter(
                        new Output(new PrintWriter(out), new PrintWriter(err), new ScriptedTerminal(answer)),
                        calls::add)
                .offerToStart(defaultFile ? DefaultPaths.CONFIG_FILE : directory, promptAllowed);

        assertThat(calls.contains("restart holdfast")).isEqualTo(expectStart);
        assertThat(out.toString()).contains(expectStart ? "Holdfast is running" : "To start Holdfast");
    }

    @Test
    void importsKeepalivedConfiguration() throws Exception {
        Path script = Files.writeString(directory.resolve("notify.sh"), "docker swarm init --force-new-cluster\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        Path keepalived = Files.writeString(
                directory.resolve("keepalived.conf"),
                KEEPALIVED.replace("interface eth0", "interface eth0\n  notify \"" + script + "\""));
        Path file = directory.resolve("etc/holdfast.conf");

        assertThat(init(acceptingImport(), keepalived, file)).isEqualTo(ExitCode.DONE);

        // The script would break a healthy Swarm, so init must warn about it without a separate "holdfast check".
        assertThat(err.toString())
                .contains("skips this hook")
                .containsOnlyOnce(script + ":1 forces a new Swarm cluster");
        assertThat(out.toString()).contains("Wrote " + file, "systemctl disable --now keepalived");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        assertThat(ConfigLoader.loadForCheck(file).config().vrrp().specs())
                .singleElement()
                .satisfies(spec -> assertThat(spec.virtualRouterId()).isEqualTo(51));
    }

    @Test
    void omitsTrackScriptThatDoesNotExist() throws Exception {
        Path keepalived = Files.writeString(
                directory.resolve("keepalived.conf"),
                "vrrp_script gone {\nscript /no/such\n}\n"
                        + KEEPALIVED.replace("interface eth0", "interface eth0\ntrack_script {\ngone\n}"));
        Path file = directory.resolve("holdfast.conf");

        assertThat(init(acceptingImport(), keepalived, file)).isEqualTo(ExitCode.DONE);

        assertThat(ConfigLoader.loadForCheck(file).config().vrrp().scripts()).isEmpty();
        assertThat(err.toString()).contains("/no/such does not exist");
    }

    @Test
    void initAndCheckRejectScriptThatStopsKeepalived() throws Exception {
        Path script =
                Files.writeString(directory.resolve("web.sh"), "#!/bin/sh\npgrep nginx || systemctl stop keepalived\n");
        Path keepalived = Files.writeString(
                directory.resolve("keepalived.conf"),
                "vrrp_script web {\nscript \"/bin/sh " + script + "\"\n}\n"
                        + KEEPALIVED.replace("interface eth0", "interface eth0\ntrack_script {\nweb\n}"));
        Path file = directory.resolve("holdfast.conf");
        CheckCommand check =
                new CheckCommand(new Output(new PrintWriter(out), new PrintWriter(err), Terminal.NON_INTERACTIVE));

        assertThat(init(acceptingImport(), keepalived, file)).isEqualTo(ExitCode.CONFIGURATION);
        assertThat(err.toString()).contains("error: ", script + ":2 stops keepalived", "`exit 1`", "without a weight");
        assertThat(file).doesNotExist();
        assertThat(check.run(new CommandLine(check.spec()).parseArgs(keepalived.toString())))
                .isEqualTo(ExitCode.CONFIGURATION);
        assertThat(ConfigLoader.loadForCheck(keepalived).warningsOnThisHost().stream()
                        .flatMap(warning -> HostFindings.ofWarning(warning, "").stream()))
                .anyMatch(problem -> problem.code() == FindingCode.SCRIPT_INCOMPATIBLE);
    }

    @Test
    void warnsThatLoadBalancingWillStop() throws Exception {
        Path keepalived = Files.writeString(
                directory.resolve("keepalived.conf"), KEEPALIVED + "virtual_server 10.0.0.70 80 {\n}\n");

        assertThat(init(acceptingImport(), keepalived, directory.resolve("holdfast.conf")))
                .isEqualTo(ExitCode.DONE);

        assertThat(out.toString()).contains("keepalived also provides load balancing");
    }

    @Test
    void restoresKeepalivedIfHoldfastFailsToStart() throws Exception {
        List<String> calls = new ArrayList<>();
        Output output = new Output(new PrintWriter(out), new PrintWriter(err), Terminal.NON_INTERACTIVE);

        KeepalivedSwitch.Systemctl failsToStartHoldfast = call -> {
            calls.add(call);
            return !call.equals("restart holdfast");
        };

        ExitCode result = new KeepalivedSwitch(output, failsToStartHoldfast).run();

        assertThat(result).isEqualTo(ExitCode.FAILED);
        assertThat(calls).endsWith("disable --now holdfast", "enable keepalived", "start keepalived");
    }

    /** Returns a terminal that accepts the default answer, yes, to the offer to import the keepalived.conf, and the default policy. */
    private static Terminal acceptingImport() {
        return new ScriptedTerminal("", "");
    }

    private ExitCode init(Terminal terminal, Path keepalived, Path file, String... options) {
        InitCommand init =
                new InitCommand(new Output(new PrintWriter(out), new PrintWriter(err), terminal), keepalived);
        List<String> arguments = new ArrayList<>(List.of("--output", file.toString()));
        arguments.addAll(List.of(options));
        return init.run(new CommandLine(init.spec()).parseArgs(arguments.toArray(String[]::new)));
    }

    @Test
    void writesAndPrintsChosenPolicyWithoutOverridingTheCluster() throws Exception {
        Path keepalived = Files.writeString(directory.resolve("keepalived.conf"), KEEPALIVED);
        Path file = directory.resolve("holdfast.conf");

        assertThat(init(acceptingImport(), keepalived, file, "--policy", "manual"))
                .isEqualTo(ExitCode.DONE);

        assertThat(out.toString())
                .startsWith(new PolicyChoice(RecoveryPolicy.MANUAL).describe(Optional.empty()) + "Wrote " + file);
        HoldfastConfig config = ConfigLoader.loadForCheck(file).config();
        assertThat(config.swarm().heal().policy()).isEqualTo(RecoveryPolicy.MANUAL);
        assertThat(config.local().overridden()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"'', GUARDED", "manual, MANUAL", "observe, OBSERVE"})
    void explainsTheTradeOffAndAsksForThePolicyUntilItIsValid(String answer, RecoveryPolicy expected) throws Exception {
        Path keepalived = Files.writeString(directory.resolve("keepalived.conf"), KEEPALIVED);
        Path file = directory.resolve("holdfast.conf");
        ScriptedTerminal terminal = new ScriptedTerminal("yes", "brave", answer);

        assertThat(init(terminal, keepalived, file)).isEqualTo(ExitCode.DONE);

        String question = "Recovery policy (guarded, manual, or observe to only report problems) [guarded]: ";
        assertThat(terminal.questions()).containsSequence(question, question);
        assertThat(err.toString()).contains("""
                the policy must be guarded, manual or observe
                """);
        assertThat(ConfigLoader.loadForCheck(file).config().swarm().heal().policy())
                .isEqualTo(expected);
    }

    @Test
    void rejectsUnknownPolicyBeforeWritingAnything() throws Exception {
        Path keepalived = Files.writeString(directory.resolve("keepalived.conf"), KEEPALIVED);
        Path file = directory.resolve("holdfast.conf");

        assertThatThrownBy(() -> init(acceptingImport(), keepalived, file, "--policy", "brave"))
                .hasMessage("the policy must be guarded, manual or observe");
        assertThat(file).doesNotExist();
    }

    @Test
    void repeatsOnlyTheQuestionWithInvalidAnswer() {
        // Two invalid addresses, a valid one, and an unknown interface. The input ends at the fifth question.
        ScriptedTerminal terminal = new ScriptedTerminal("10.0.0", "224.0.0.18/24", "192.0.2.70/24", "nosuch0");
        Path file = directory.resolve("holdfast.conf");

        assertThatThrownBy(() -> init(terminal, directory.resolve("none"), file))
                .hasMessageContaining("nothing was written");

        assertThat(terminal.questions()).hasSize(5);
        assertThat(terminal.questions().subList(0, 3)).allMatch(question -> question.startsWith("Virtual IP"));
        assertThat(terminal.questions().subList(3, 5)).allMatch(question -> question.startsWith("Network interface"));
        assertThat(err.toString())
                .contains(
                        "\"10.0.0\" is not an IPv4",
                        "is a multicast address",
                        "this host has no interface named nosuch0");
        assertThat(file).doesNotExist();
    }
}
