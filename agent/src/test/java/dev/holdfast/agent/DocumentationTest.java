package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cli.Cli;
import dev.holdfast.agent.cli.CliFixtures;
import dev.holdfast.agent.cli.ExitCode;
import dev.holdfast.keepalived.ConfigLoader;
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

/** Checks that the configurations and command lines shown in the README and in {@code docs} are valid. */
class DocumentationTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern HOCON_BLOCK = Pattern.compile("```hocon\\n(.*?)```", Pattern.DOTALL);
    /** Captures the arguments of a command that starts a line (group 1) or is inline code (group 2). */
    private static final Pattern COMMAND_LINE =
            Pattern.compile("(?m)^(?:sudo )?holdfast ([a-z-][^\n]*)$|`(?:sudo )?holdfast ([a-z][^`\n]*)`");

    private static final Pattern DEV_COMMAND = Pattern.compile("\\./dev (?!help)([a-z][a-z-]*)");
    private static final Pattern FILE_LINK = Pattern.compile("]\\((?!https:)([^)#]+)");

    /** Returns the text of the README and of every Markdown page. */
    private static List<String> pages() throws IOException {
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            Stream<Path> markdown = files.filter(file -> file.toString().endsWith(".md"));
            return Stream.concat(Stream.of(ROOT.resolve("README.md")), markdown)
                    .map(DocumentationTest::read)
                    .toList();
        }
    }

    static Stream<String> configurations() throws IOException {
        return pages().stream()
                .flatMap(page -> HOCON_BLOCK.matcher(page).results())
                .map(block -> block.group(1));
    }

    @ParameterizedTest
    @MethodSource("configurations")
    void loadsEveryDocumentedConfiguration(String block, @TempDir Path directory) throws Exception {
        // A snippet that defines no instance is appended to a minimal configuration.
        String base = block.contains("virtual-router-id") ? "" : """
                holdfast.vrrp.instances.VI_1 { interface = eth0, virtual-router-id = 51, addresses = ["192.168.1.70/24"] }
                holdfast.peers.secret.file = "/etc/holdfast/holdfast.secret"
                """;
        Path file = Files.writeString(directory.resolve("holdfast.conf"), base + block);

        assertThat(ConfigLoader.loadForCheck(file).config().vrrp().instances()).isNotEmpty();
    }

    @Test
    void usesOnlyExistingDevCommands() throws IOException {
        assertThat(pages().stream().flatMap(page -> DEV_COMMAND.matcher(page).results()))
                .isNotEmpty()
                .allSatisfy(command ->
                        assertThat(ROOT.resolve("scripts/" + command.group(1))).isRegularFile());
    }

    /**
     * Docker assigns 10.0.0.0/24 to the ingress network by default. If the hosts are in the same subnet, ports that are
     * published through the routing mesh are unreachable.
     */
    @Test
    void examplesAvoidIngressSubnet() throws IOException {
        assertThat(pages().stream().flatMap(String::lines)).noneMatch(line -> line.contains("10.0.0."));
    }

    @Test
    void instructionsRunDockerWithSudo() throws IOException {
        try (Stream<Path> howTos = Files.list(ROOT.resolve("docs/how-to"))) {
            assertThat(Stream.concat(howTos, Stream.of(ROOT.resolve("README.md"), ROOT.resolve("docs/tutorial.md")))
                            .flatMap(page -> read(page).lines()))
                    .noneMatch(line -> line.matches("(\\w+=\\S+ )?docker .*"));
        }
    }

    /** The build of the documentation site checks the links on all other pages. */
    @Test
    void readmeLinksOnlyToExistingFiles() {
        assertThat(FILE_LINK.matcher(read(ROOT.resolve("README.md"))).results().map(link -> link.group(1)))
                .isNotEmpty()
                .allSatisfy(file -> assertThat(ROOT.resolve(file)).exists());
    }

    /** The lab's {@code TutorialTest} runs the tutorial's commands, and so covers the README's too. */
    @Test
    void readmeSetupCommandsAppearInTutorial() {
        List<String> readme = commandsOnHosts("README.md");

        assertThat(readme).contains("sudo holdfast alerts test");
        assertThat(commandsOnHosts("docs/tutorial.md")).containsSubsequence(readme);
    }

    /** Returns the lines of the shell blocks that start with "# on HOST", without trailing comments. */
    private static List<String> commandsOnHosts(String page) {
        return Pattern.compile("(?s)```sh\\n(# on .*?)```")
                .matcher(read(ROOT.resolve(page)))
                .results()
                .flatMap(block -> block.group(1).lines())
                .map(line -> line.replaceFirst(" +#.*", ""))
                .filter(line -> !line.isEmpty())
                .toList();
    }

    /**
     * Every user edits this file. If a new package changes it too, dpkg prompts for a decision in the middle of the
     * upgrade, while the agent is stopped.
     */
    @Test
    void keepsPackagedConfigurationUnchanged() {
        assertThat(ROOT.resolve("deploy/holdfast.conf"))
                .hasDigest("SHA-256", "cb87e9e1ba319cf133a763f0b7898d725195b46585e5264428b7d164155fbc11");
    }

    /** Returns the arguments of each {@code holdfast} command in a code block or in inline code. */
    static Stream<String> commandLines() throws IOException {
        return pages().stream()
                .flatMap(page -> COMMAND_LINE.matcher(page).results())
                .map(match -> match.group(1) == null ? match.group(2) : match.group(1))
                // Cut off comments, redirections and following commands.
                .map(line -> line.replaceFirst("\\s*(?:[#>|;]|&&).*", "").strip())
                .distinct();
    }

    /** Only the syntax is checked. A command may still fail because there is no configuration or agent. */
    @ParameterizedTest
    @MethodSource("commandLines")
    void parsesEveryDocumentedCommandLine(String line, @TempDir Path directory) {
        List<String> words = new ArrayList<>(List.of(line.split("\\s+", -1)));
        if (Stream.of("status", "heal", "handover", "reload", "history", "alerts", "get")
                .anyMatch(line::startsWith)) {
            // An empty run directory keeps these commands away from a real agent on this machine.
            words.addAll(List.of("--run-dir", directory.toString()));
        }
        if (Stream.of(
                        "init",
                        "join",
                        "token",
                        "sign",
                        "forget",
                        "address",
                        "set",
                        "maintenance",
                        "pin",
                        "doctor",
                        "whatif")
                .anyMatch(line::startsWith)) {
            // These commands could change this machine or reach its Docker. With --help they are parsed but not run.
            words.add("--help");
        }
        StringWriter messages = new StringWriter();
        Cli cli = CliFixtures.nonInteractive(new PrintWriter(new StringWriter()), new PrintWriter(messages));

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
