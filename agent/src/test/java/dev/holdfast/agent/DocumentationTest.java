package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cli.CliFixtures;
import dev.holdfast.keepalived.ConfigLoader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine.MissingParameterException;

/** Checks that the configurations and command lines shown in the README and in {@code docs} are valid. */
class DocumentationTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern HOCON_BLOCK = Pattern.compile("```hocon\\n(.*?)```", Pattern.DOTALL);
    private static final Pattern SHELL_BLOCK = Pattern.compile("```sh\\n(.*?)```", Pattern.DOTALL);
    /** Captures the arguments of a command at the start of a line, after a pipe or a list operator, or in a container. */
    private static final Pattern COMMAND_IN_BLOCK =
            Pattern.compile("(?m)(?:^ *|[|&;] |docker exec (?:-\\w+ )*holdfast )(?:sudo )?holdfast (?=([a-z-].*))");

    private static final Pattern COMMAND_IN_PROSE = Pattern.compile("`(?:sudo )?holdfast ([a-z][^`\\n]*)`");
    private static final Pattern SHELL_WORD = Pattern.compile("(?:\"[^\"]*\"|'[^']*'|\\S)+");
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

    static Stream<String> commandsInCodeBlocks() throws IOException {
        return argumentsOf(pages().stream()
                .flatMap(page -> SHELL_BLOCK.matcher(page).results())
                .map(block -> block.group(1).replace("\\\n", " "))
                .flatMap(block -> COMMAND_IN_BLOCK.matcher(block).results()));
    }

    static Stream<String> commandsInProse() throws IOException {
        // The synopses in the command reference are generated from the parser.
        return argumentsOf(pages().stream()
                .flatMap(page -> COMMAND_IN_PROSE.matcher(page).results())
                .filter(command -> !command.group().contains("[OPTIONS]")));
    }

    private static Stream<String> argumentsOf(Stream<MatchResult> commands) {
        // Cut off comments, redirections and following commands. "help COMMAND" is valid if COMMAND is.
        return commands.map(command -> command.group(1)
                        .replaceFirst("\\s+(?:[#<>|]|&&).*|;.*", "")
                        .strip())
                .map(line -> line.replaceFirst("^help (?=[a-z])", ""))
                .distinct();
    }

    @ParameterizedTest
    @MethodSource("commandsInCodeBlocks")
    void parsesEveryCommandInCodeBlocks(String line) {
        assertThat(findErrors(line)).as("holdfast %s", line).isEmpty();
    }

    /** A sentence may name a command or an option without the arguments that it requires. */
    @ParameterizedTest
    @MethodSource("commandsInProse")
    void parsesEveryCommandInProse(String line) {
        assertThat(findErrors(line)).as("holdfast %s", line).allMatch(MissingParameterException.class::isInstance);
    }

    private static List<Exception> findErrors(String line) {
        return CliFixtures.parse(SHELL_WORD
                .matcher(line)
                .results()
                .map(word -> word.group().replaceAll("[\"']", ""))
                .toArray(String[]::new));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
