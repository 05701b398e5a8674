package dev.holdfast.agent.monitoring.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import dev.holdfast.agent.findings.Catalog;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the catalog of findings as a whole, and the way of a finding from another host to the text that is shown. */
class FindingCatalogTest {
    private static final Path RESOURCES = Path.of("src/main/resources/dev/holdfast/agent/findings");

    private static final List<String> PARTS =
            List.of("title", "detail", "steps", "summary", "blocked", "handled", "resolved");

    private static final Set<String> NAMES_IN_CATALOG = namesInCatalog();

    /** The values that {@link Finding} provides itself, or names with a constant. */
    private static final Set<String> BUILT_IN = Set.of(
            "subject",
            "host",
            "remote",
            "outage",
            "forceAdvice",
            "repairAdvice",
            Finding.RUN_ON,
            Finding.REASON,
            Finding.COMMANDS);

    /** The compiler cannot find a misspelled name, which would show up as a placeholder or select the wrong text. */
    @Test
    void refersToExactlyTheValuesThatAreDetected() throws IOException {
        Set<String> detected = new TreeSet<>(BUILT_IN);
        for (String source : mainSources()) {
            if (source.contains("FindingCode")) {
                findAll("\\.with\\(\\s*\"(\\w+)\",", source).forEach(detected::add);
            }
        }
        // These belong to the text for omitted findings, which is the same for all codes.
        detected.removeAll(Set.of("omittedCount", "example"));

        assertThat(detected).containsExactlyInAnyOrderElementsOf(NAMES_IN_CATALOG);
    }

    @ParameterizedTest
    @EnumSource(FindingCode.class)
    void putsNothingThatAnotherHostHasInjectedIntoARemedy(FindingCode code) {
        String attack = "x; evil";
        // Each name in turn selects its variant and its conditional lines.
        for (String name : NAMES_IN_CATALOG) {
            Finding finding = Finding.of(code, attack)
                    .with(name, attack)
                    .with(Finding.COMMANDS, attack)
                    .with(Finding.RUN_ON, attack)
                    .asRemote(attack);

            assertThat(finding.title()).isNotEqualTo(code.label());
            assertThat(finding.remedy()).as(name).noneMatch(step -> step.contains("evil"));
        }
    }

    @Test
    void usesSudoForEveryCommandThatNeedsIt() {
        String privileged = "docker|systemctl|journalctl|iptables|ip6tables|nft|nsenter|timedatectl|networkctl|chmod"
                + "|mkdir|tee|usermod|sysctl -w|ip (?:link set|address (?:add|del))|holdfast (?!status|history)[a-z]+";

        assertThat(stepsInCatalog())
                .filteredOn(Pattern.compile("(?:^|[;&|] |\\$\\(|\\b(?:do|[Rr]un) )(?:" + privileged + ") | >>? ")
                        .asPredicate())
                .isEmpty();
    }

    /** The agent cannot know the values of the placeholders that are listed here. */
    @Test
    void hasNoPlaceholderForAValueThatIsKnown() {
        assertThat(stepsInCatalog().stream()
                        .flatMap(step -> findAll(
                                "(\\w+:? \\S*\\b(?:SERVICE|HOST|NODE|CONTAINER|ADDRESS|(?:TARGET_)?PORT|TOKEN))\\b",
                                step)))
                .containsOnly(
                        "join ADDRESS", // before any host has a token
                        "add ADDRESS", // a free IP address
                        "token TOKEN",
                        "target: TARGET_PORT", // of a port that is not published
                        "mapping \"{port}:TARGET_PORT");
    }

    /** A trait that no code reads, or that no finding has, should be deleted from {@code Definition.Trait}. */
    @Test
    void hasNoUnusedTrait() throws IOException {
        Set<String> read = new TreeSet<>();
        for (String source : mainSources()) {
            if (!source.contains("enum FindingCode")) {
                findAll("\\bTrait\\.([A-Z_]+)", source).forEach(read::add);
            }
        }

        assertThat(Trait.values())
                .allMatch(trait -> read.contains(trait.name()), "is read")
                .allMatch(trait -> Stream.of(FindingCode.values()).anyMatch(code -> code.is(trait)), "is assigned");
    }

    @Test
    void hasAFileForEachCodeAndNoOther() {
        assertThat(RESOURCES.resolve("catalog").toFile().list())
                .containsExactlyInAnyOrder(Stream.of(FindingCode.values())
                        .map(code -> code.label() + ".conf")
                        .toArray(String[]::new));
    }

    /** A misspelled key would silently leave a part out of the message. */
    @ParameterizedTest
    @EnumSource(FindingCode.class)
    void hasOnlyKnownKeys(FindingCode code) {
        Config entry = Catalog.entry(code);
        assertThat(messagesOf(code).flatMap(message -> message.root().keySet().stream()))
                .filteredOn(key -> !PARTS.contains(key))
                .isSubsetOf("description", "variants", "when", "runbook", "step");
        assertThat(entry.hasPath("runbook.fix")).isEqualTo(code.severity() != FindingCode.Severity.NOTE);
    }

    @Test
    void sendsThePageTypedStepsForTheHostOnWhichTheyMustRun() throws IOException {
        ClusterReport cluster = clusterWith("compose", """
                {"code": "vip-not-allowed", "subject": "web", "values": {"vip": "10.0.0.9"}, "remedySteps": "evil"},
                {"code": "host-slow", "subject": "c", "remedySteps": [{"command": "evil"}]}""");

        String json = ReportCodec.writeForPage(cluster, List.of()).json();

        assertThat(json).contains("""
                        "remedySteps":[{"command":"sudo docker exec -it holdfast holdfast address allow 10.0.0.9",\
                        "comment":"on b, if no other device uses this address; otherwise correct the label"}]""", """
                        "remedySteps":[{"text":"Run top and sudo docker stats on c, and limit the workload that overloads it."}]""").doesNotContain("evil");
    }

    @Test
    void keepsItsValuesInJson() throws IOException {
        Finding finding = Finding.of(FindingCode.NO_FAULT_TOLERANCE, Finding.SWARM)
                .with("managers", 3)
                .with("allReachable", true)
                .with("hosts", List.of("a", "b"))
                .with("explanation", "text")
                .failingOn(List.of("c"))
                .asTemporaryNote()
                .asLocal("a");

        assertThat(JsonCodec.read(JsonCodec.write(finding), Finding.class)).isEqualTo(finding);
    }

    @Test
    void ignoresTheTextsOfAnotherHostAndValuesOfALaterVersion() throws IOException {
        assertThat(show("package", """
                {"code": "docker-down", "subject": "b", "title": "evil", "remedy": "evil",
                 "values": {"new": {"nested": [null]}, "absent": null, "master": {"x": 1}, "ratio": 0.5}}""")).isEqualTo("""
                error: Docker is not responding on b [docker-down, reported by b]
                    b cannot run Swarm tasks until Docker is back.
                    sudo systemctl start docker   # on b
                    If that does not help, look for the cause with sudo journalctl -u docker.
                """);
    }

    @Test
    void showsTheTextButNotTheRemedyOfAnUnknownCode() throws IOException {
        assertThat(show("package", """
                {"code": "disk-on-fire", "severity": "error", "subject": "sda", "title": "The disk is on fire",
                 "detail": "It is hot.", "remedy": "evil"}""")).isEqualTo("""
                warning: The disk is on fire [other, reported by b]
                    It is hot.
                    For details, run holdfast status on b.
                """);
    }

    @ParameterizedTest
    @CsvSource({
        "package, sudo holdfast reload",
        "compose, sudo docker exec -it holdfast holdfast reload",
        "docker-run, sudo docker exec -it holdfast holdfast reload",
        "later-version, sudo holdfast reload"
    })
    void writesCommandsForTheHostOnWhichTheyMustRun(String installation, String command) throws IOException {
        assertThat(show(installation, """
                {"code": "configuration-rejected", "subject": "file", "remedy": "?", "values": {"position": "line 3"}}"""))
                .endsWith("\n    " + command + "   # on b; correct the errors that it lists, and run it again\n");
    }

    @Test
    void servesThePageWhateverTheValuesAreCalled() throws IOException {
        ClusterReport cluster = clusterWith("package", """
                {"code": "docker-down", "subject": "b", "values": {"status": "x"}}""");

        assertThat(ReportCodec.writeForPage(cluster, List.of()).json()).contains("Docker is not responding on b");
    }

    /** Returns what host a shows for a finding in the report of host b. */
    private static String show(String installation, String finding) throws IOException {
        return TextFormat.findings(clusterWith(installation, finding).problems());
    }

    private static ClusterReport clusterWith(String installation, String finding) throws IOException {
        HostReport local = ReportCodec.readPeerReport(
                "a", Reports.withHostDefaults(Reports.parse("{}")).toString());
        ObjectNode report = (ObjectNode) Reports.withHostDefaults(Reports.parse("{\"problems\": [" + finding + "]}"));
        report.withObjectProperty("config").put("installation", installation);
        return ClusterReport.of(
                List.of(
                        ClusterReport.Agent.local(Optional.of(local)),
                        ClusterReport.Agent.responding(
                                Optional.of("b"), ReportCodec.readPeerReport("b", report.toString()), 0)),
                Instant.EPOCH);
    }

    private static List<String> mainSources() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
            return files.filter(Files::isRegularFile)
                    .map(file -> contentOf(file.toFile(), StandardCharsets.UTF_8))
                    .toList();
        }
    }

    /** Returns the default message of a code, followed by its variants. */
    private static Stream<Config> messagesOf(FindingCode code) {
        Config entry = Catalog.entry(code);
        return Stream.concat(
                Stream.of(entry), entry.hasPath("variants") ? entry.getConfigList("variants").stream() : Stream.of());
    }

    /** Returns the given parts of all messages, as pairs of a key and a string. */
    private static Stream<Map.Entry<String, String>> fieldsOf(List<String> parts) {
        return Stream.of(FindingCode.values())
                .flatMap(FindingCatalogTest::messagesOf)
                .flatMap(message -> parts.stream()
                        .filter(message::hasPath)
                        .flatMap(part -> flatten(part, message.getAnyRef(part))));
    }

    private static Stream<Map.Entry<String, String>> flatten(String key, Object value) {
        return switch (value) {
            case List<?> lines -> lines.stream().flatMap(line -> flatten(key, line));
            case Map<?, ?> line ->
                line.entrySet().stream().flatMap(field -> flatten(field.getKey().toString(), field.getValue()));
            default -> Stream.of(Map.entry(key, value.toString()));
        };
    }

    private static List<String> stepsInCatalog() {
        return fieldsOf(List.of("steps"))
                .map(field -> field.getValue().replace("`", ""))
                .toList();
    }

    private static Set<String> namesInCatalog() {
        Set<String> names = new TreeSet<>();
        fieldsOf(Stream.concat(PARTS.stream(), Stream.of("when")).toList()).forEach(field -> {
            if (Set.of("when", "if", "unless", "each", "insert").contains(field.getKey())) {
                names.add(field.getValue());
            }
            findAll("\\{(?:--[\\w-]+ )?(\\w+)[|}]", field.getValue()).forEach(names::add);
        });
        return names;
    }

    private static Stream<String> findAll(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1));
    }
}
