package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Every value and setting that the documents name is accepted. DocumentationTest loads their whole files. */
class DocumentedValuesTest {
    private static final Pattern CODE = Pattern.compile("`([^`\n]+)`");
    private static final Pattern RANGE = Pattern.compile(
            "(?<![\\w`.-])(-?\\d+[a-z]*\\.\\.\\d+(?:\\.\\d+)?[a-z]*)\\b(?! (?:characters|bytes|hexadecimal))");
    private static final Pattern LITERAL = Pattern.compile("[a-z][a-z-]*|[-\\d\"\\[{].*");
    private static final Pattern SETTING = Pattern.compile("[a-z][\\w.-]* (= |\\{ ).*");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\.\\.\\.|\\b(ADDRESS|VRID|PORT|PATH)\\b");

    /** keepalived's keywords and the kernel's settings have an underscore; our keys don't. */
    private static final Pattern FOREIGN = Pattern.compile("[a-z]_[a-z]|^(ifconfig|systemctl)$");

    /** Parts of a row that name no value of its own key. */
    private static final Pattern OF_OTHER_KEYS = Pattern.compile("\\bport \\d\\S+|\\b(priority|for) `[^`]+`");

    /** Blocks that the page explains by another block, or in a sentence. */
    private static final Pattern LIKE_ANOTHER =
            Pattern.compile("groups\\.NAME\\.\\w+\\.|(excluded-addresses|other-secrets|(track|notify)\\.[\\w-]+)\\[]");

    private static final Pattern DEFAULT = Pattern.compile(" `([^`]+)` \\|");

    /** One value alone may lack the keys that go with it. */
    private static final Set<FaultReason> OF_CONTEXT =
            Set.of(FaultReason.MISSING, FaultReason.CONFLICT, FaultReason.DANGLING_REFERENCE);

    private static final String BASE = """
            holdfast.vrrp.instances.x { interface = eth0, virtual-router-id = 1, addresses = ["10.0.0.70/24"] }
            holdfast.vrrp.checks.x.http = "http://localhost/"
            holdfast.vrrp { scripts.x.command = /bin/true, files.x.file = /x, processes.x.process = x, groups.x.members = [x] }
            """;

    /** A key in a table of configuration.md, and the rest of its line. */
    private record Row(String section, String key, String text) {
        String path() {
            return section + "." + key;
        }
    }

    private static final List<Row> ROWS = new ArrayList<>();

    /** The head of a table names the blocks that have its keys. */
    @BeforeAll
    static void readTables() throws IOException {
        List<String> sections = List.of();
        for (String line : Files.readAllLines(Path.of("../docs/reference/configuration.md"))) {
            if (line.startsWith("| in `")) {
                sections = all(CODE, line)
                        .map(name -> name.equals("holdfast")
                                ? name
                                : "holdfast." + name.replace("INSTANCE", "vrrp.instances.NAME"))
                        .toList();
            } else if (line.startsWith("| `")) {
                String[] cells = line.split(" \\|", 2);
                String text = OF_OTHER_KEYS.matcher(cells[1]).replaceAll("");
                for (String section : sections) {
                    all(CODE, cells[0]).forEach(key -> ROWS.add(new Row(section, key, text)));
                }
            }
        }
    }

    @Test
    void everyKeyIsDocumentedAndEveryDocumentedKeyExists() {
        List<String> documented = ROWS.stream().map(Row::path).toList();
        assertThat(documented).doesNotHaveDuplicates();
        List<String> accepted = keysUnder("holdfast").toList();
        assertThat(accepted).containsAll(documented);
        assertThat(accepted)
                .filteredOn(key -> !LIKE_ANOTHER.matcher(key).find())
                .filteredOn(key -> documented.stream().noneMatch(path -> (path + ".").startsWith(key + ".")))
                .as("keys without a row in docs/reference/configuration.md")
                .isEmpty();
    }

    /** The refusal of a key that does not exist lists those that do. */
    private static Stream<String> keysUnder(String path) {
        for (String block : List.of(path, path + ".NAME", path + ".ID", path + "[]")) {
            Optional<ConfigFault> unknown = allFaults(line(block, "no-such-key = 1")).stream()
                    .filter(fault -> fault.reason() == FaultReason.UNKNOWN_KEY
                            && fault.key().endsWith(".no-such-key"))
                    .findFirst();
            if (unknown.isPresent() && !block.endsWith("keys.NAME")) {
                return Stream.of(unknown.get().accepted().split(", "))
                        .map(key -> block + "." + key)
                        .flatMap(key ->
                                block.endsWith("[]") ? Stream.of(key) : Stream.concat(Stream.of(key), keysUnder(key)));
            }
        }
        return Stream.empty();
    }

    @Test
    void settingTheDocumentedDefaultChangesNothing() throws ConfigException {
        int tried = 0;
        for (Row row : ROWS) {
            Matcher value = DEFAULT.matcher(row.text());
            if (value.lookingAt()) {
                tried++;
                String context = row.section().endsWith("authentication")
                        ? line(row.section(), "keys.1.secret = " + "k".repeat(32))
                        : "";
                assertThat(values(context + line(row.section(), row.key() + " = " + value.group(1))))
                        .as(row.path())
                        .isEqualTo(values(context + line(row.section(), "")));
            }
        }
        assertThat(tried).isGreaterThan(70);
    }

    /** Leaves out which keys were written: even a written default overrides the cluster's setting. */
    private List<Object> values(String keys) throws ConfigException {
        HoldfastConfig config = load(keys).config();
        return List.of(
                config.node(),
                config.log(),
                config.http(),
                config.vrrp(),
                config.swarm(),
                config.peers(),
                config.alerts());
    }

    @Test
    void everyDefaultEveryChoiceAndBothEndsOfEveryRangeAreAccepted() {
        Set<String> keys = ROWS.stream().map(Row::key).collect(Collectors.toSet());
        List<String> refused = new ArrayList<>();
        int tried = 0;
        for (Row row : ROWS) {
            assertThat(faults(row.section(), row.key() + " = [[{}]]"))
                    .as("nonsense for %s", row)
                    .isNotEmpty();
            // A word that is also a key refers to that key.
            Stream<String> named =
                    all(CODE, row.text()).filter(LITERAL.asMatchPredicate()).filter(word -> !keys.contains(word));
            Stream<String> ends = all(RANGE, row.text()).flatMap(range -> Stream.of(range.split("\\.\\.")));
            for (String value : Stream.concat(named, ends)
                    .filter(DocumentedValuesTest::isOurs)
                    .distinct()
                    .toList()) {
                tried++;
                List<String> faults = faults(row.section(), row.key() + " = " + value);
                boolean isItem = !value.startsWith("[")
                        && faults(row.section(), row.key() + " = [" + value + "]")
                                .isEmpty();
                if (!isItem) {
                    refused.addAll(faults);
                }
            }
        }
        assertThat(tried).isGreaterThan(200);
        assertThat(refused).isEmpty();
    }

    @Test
    void everySettingInASentenceIsAcceptedInSomeSection() throws IOException {
        StringBuilder text = new StringBuilder(Files.readString(Path.of("../README.md")));
        try (Stream<Path> files = Files.walk(Path.of("../docs"))) {
            for (Path page :
                    files.filter(file -> file.toString().endsWith(".md")).toList()) {
                text.append(Files.readString(page));
            }
        }
        List<String> sections = ROWS.stream()
                .flatMap(row -> Stream.of(row.section(), row.path().replaceFirst("\\.[^.]+$", "")))
                .distinct()
                .toList();

        assertThat(all(CODE, text.toString())
                        .filter(SETTING.asMatchPredicate())
                        .filter(DocumentedValuesTest::isOurs)
                        .map(setting -> setting.replaceFirst("^holdfast\\.", ""))
                        .distinct())
                .hasSizeGreaterThan(10)
                .filteredOn(setting -> sections.stream()
                        .noneMatch(section -> faults(section, setting).isEmpty()))
                .isEmpty();
    }

    @Test
    void anEmptyCommandForbidsRestartsOfDocker() throws ConfigException {
        assertThat(load("holdfast.swarm.heal.restart-engine = []")
                        .config()
                        .swarm()
                        .heal()
                        .restartEngine())
                .isEmpty();
    }

    private static boolean isOurs(String code) {
        return !FOREIGN.matcher(code).find() && !PLACEHOLDER.matcher(code).find();
    }

    private static Stream<String> all(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(found -> found.group(1));
    }

    /** Empty if one of VRRP's versions accepts it. */
    private static List<String> faults(String section, String setting) {
        String line = line(section, setting);
        return faults(line).isEmpty() ? List.of() : faults("holdfast.vrrp.version = 3\n" + line);
    }

    private static List<String> faults(String lines) {
        return allFaults(lines).stream()
                .filter(fault -> !OF_CONTEXT.contains(fault.reason()))
                .map(ConfigFault::message)
                .toList();
    }

    private static String line(String section, String setting) {
        String path = section.replace("NAME", "x").replace("ID", "1");
        return path.endsWith("[]")
                ? path.replace("[]", " = [{ address = \"10.0.0.71\", " + setting + " }]\n")
                : path + " { " + setting + " }\n";
    }

    private static List<ConfigFault> allFaults(String lines) {
        try {
            load(lines);
            return List.of();
        } catch (ConfigException e) {
            return e.faults();
        }
    }

    private static LoadedConfig load(String lines) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "host").forCheck().load("test.conf", BASE + lines);
    }
}
