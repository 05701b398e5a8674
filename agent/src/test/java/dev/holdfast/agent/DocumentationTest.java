package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cli.Cli;
import dev.holdfast.agent.cli.ExitCode;
import dev.holdfast.agent.config.ConfigLoader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What the documents show must work as it stands there. */
class DocumentationTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern HOCON = Pattern.compile("```hocon\\n(.*?)```", Pattern.DOTALL);
    private static final Pattern COMMAND_LINE =
            Pattern.compile("(?m)^(?:sudo )?holdfast ([a-z-][^\n]*)$|`(?:sudo )?holdfast ([a-z][^`\n]*)`");
    private static final Pattern SUBCOMMAND = Pattern.compile("(?m)^(?:sudo )?\\./dev (\\w+)");

    static Stream<String> configurations() throws IOException {
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            return Stream.concat(
                    Stream.of(ROOT.resolve("README.md")),
                    docs.filter(f -> f.toString().endsWith(".md")))
                    .flatMap(file -> HOCON.matcher(read(file)).results().map(block -> block.group(1)))
                    .toList()
                    .stream();
        }
    }

    @ParameterizedTest
    @MethodSource("configurations")
    void everyConfigurationInTheDocumentsLoads(String block, @TempDir Path folder) throws Exception {
        // A block without an instance of its own is added to what init writes.
        String base = block.contains("virtual-router-id") ? "" : """
                holdfast.vrrp.instances.VI_1 { interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"] }
                holdfast.peers.secret.file = "/etc/holdfast/holdfast.secret"
                """;
        Path file = Files.writeString(folder.resolve("holdfast.conf"), base + block);

        assertThat(ConfigLoader.loadForCheck(file).config().vrrp().instances()).isNotEmpty();
    }

    @Test
    void everyCommandOfTheReadmeExists() {
        String dev = read(ROOT.resolve("dev"));

        assertThat(SUBCOMMAND.matcher(read(ROOT.resolve("README.md"))).results())
                .isNotEmpty()
                .allSatisfy(command -> assertThat(dev).contains("\n  " + command.group(1) + ")"));
    }

    /** TutorialTest runs those of the tutorial. */
    @Test
    void theReadmeSetsHostsUpWithTheCommandsOfTheTutorial() {
        List<String> readme = commandsOnHosts("README.md");

        assertThat(readme).contains("sudo holdfast alerts test");
        assertThat(commandsOnHosts("docs/tutorial.md")).containsSubsequence(readme);
    }

    private static List<String> commandsOnHosts(String page) {
        return Pattern.compile("(?s)```sh\\n(# on .*?)```")
                .matcher(read(ROOT.resolve(page)))
                .results()
                .flatMap(block -> block.group(1).lines())
                .map(line -> line.replaceFirst(" +#.*", ""))
                .filter(line -> !line.isEmpty())
                .toList();
    }

    /** Every user replaces this file. If a package changes it too, dpkg stops with a question while the agent is down. */
    @Test
    void thePackagedConfigurationNeverChanges() {
        assertThat(ROOT.resolve("deploy/holdfast.conf"))
                .hasDigest("SHA-256", "ef96028c8301fad1afe80f61bddc357e67e9d6b1eb61e0e3cfbbfd36d9b353d7");
    }

    static Stream<String> commandLines() throws IOException {
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            return Stream.concat(
                    Stream.of(ROOT.resolve("README.md")),
                    docs.filter(f -> f.toString().endsWith(".md")))
                    .flatMap(file -> COMMAND_LINE.matcher(read(file)).results())
                    .map(line -> line.group(1) == null ? line.group(2) : line.group(1))
                    .map(line -> line.replaceFirst("\\s*(?:[#>|;]|&&).*", "").strip())
                    .distinct()
                    .toList()
                    .stream();
        }
    }

    /** In a block or between backquotes. What it then does, without a file or an agent, does not matter here. */
    @ParameterizedTest
    @MethodSource("commandLines")
    void everyCommandLineInTheDocumentsIsUnderstood(String line, @TempDir Path folder) {
        List<String> words = new ArrayList<>(List.of(line.split("\\s+", -1)));
        if (Stream.of("status", "heal", "handover", "dropped", "reload", "history", "alerts", "get")
                .anyMatch(line::startsWith)) {
            words.addAll(List.of("--run-dir", folder.toString()));
        }
        if (Stream.of("init", "join", "token", "sign", "forget", "address", "set", "maintenance")
                .anyMatch(line::startsWith)) {
            // It would look at this machine's network, and write.
            words.add("--help");
        }
        StringWriter messages = new StringWriter();
        Cli cli = new Cli((_, _, _) -> {}, new PrintWriter(new StringWriter()), new PrintWriter(messages));

        assertThat(cli.run(words.toArray(String[]::new)))
                .as("holdfast %s: %s", line, messages)
                .isNotEqualTo(ExitCode.USAGE);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
