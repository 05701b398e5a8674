package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.HoldfastConfig;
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

/**
 * Checks the tables of docs/reference/configuration.md against the loader: both have the same keys and defaults,
 * and the loader accepts every documented value. A table's header names its section, and each row has the form
 * {@code | `key` | `default` | description |}.
 */
class DocumentedValuesTest {
    private static final Pattern CODE_SPAN = Pattern.compile("`([^`\n]+)`");
    /** Matches a range of values such as {@code 1s..1h}, but not a length such as "1..15 characters". */
    private static final Pattern RANGE = Pattern.compile(
            "(?<![\\w`.-])(-?\\d+[a-z]*\\.\\.\\d+(?:\\.\\d+)?[a-z]*)\\b(?! (?:characters|bytes|hexadecimal))");

    private static final Pattern LITERAL = Pattern.compile("[a-z][a-z-]*|[-\\d\"\\[{].*");
    private static final Pattern SETTING = Pattern.compile("[a-z][\\w.-]* (= |\\{ ).*");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\.\\.\\.|\\b(ADDRESS|VRID|PORT|PATH)\\b");

    /** Matches names from keepalived, the kernel or other programs. Holdfast's keys have no underscores. */
    private static final Pattern FOREIGN_NAME = Pattern.compile("[a-z]_[a-z]|^(ifconfig|systemctl)$");

    /** Matches phrases in a row whose values belong to a different key. */
    private static final Pattern CROSS_REFERENCE = Pattern.compile("\\bport \\d\\S+|\\b(priority|for) `[^`]+`");

    /** Matches the keys that are documented in prose, or by reference to another table, and so have no row. */
    private static final Pattern KEY_WITHOUT_ROW =
            Pattern.compile("groups\\.NAME\\.\\w+\\.|(excluded-addresses|other-secrets|(track|notify)\\.[\\w-]+)\\[]");

    private static final Pattern DEFAULT_CELL = Pattern.compile(" `([^`]+)` \\|");

    /** The faults to ignore, because they only arise from testing one key without its related keys. */
    private static final Set<FaultReason> CONTEXT_FAULTS =
            Set.of(FaultReason.MISSING, FaultReason.CONFLICT, FaultReason.DANGLING_REFERENCE);

    /** A valid configuration with one entry, named x, in each section whose names the user chooses. */
    private static final String BASE_CONFIG = """
            holdfast.vrrp.instances.x { interface = eth0, virtual-router-id = 1, addresses = ["10.0.0.70/24"] }
            holdfast.vrrp.checks.x.http = "http://localhost/"
            holdfast.vrrp { scripts.x.command = /bin/true, groups.x.members = [x] }
            """;

    /** One documented key; {@code text} is the rest of its table row. */
    private record Row(String section, String key, String text) {
        String path() {
            return section + "." + key;
        }
    }

    private static final List<Row> ROWS = new ArrayList<>();

    @BeforeAll
    static void readTables() throws IOException {
        List<String> sections = List.of();
        for (String line : Files.readAllLines(Path.of("../docs/reference/configuration.md"))) {
            if (line.startsWith("| in `")) {
                sections = findAll(CODE_SPAN, line)
                        .map(DocumentedValuesTest::toFullPath)
                        .toList();
            } else if (line.startsWith("| `")) {
                String[] cells = line.split(" \\|", 2);
                String text = CROSS_REFERENCE.matcher(cells[1]).replaceAll("");
                for (String section : sections) {
                    findAll(CODE_SPAN, cells[0]).forEach(key -> ROWS.add(new Row(section, key, text)));
                }
            }
        }
    }

    private static String toFullPath(String documentedSection) {
        if (documentedSection.equals("holdfast")) {
            return documentedSection;
        }
        return "holdfast." + documentedSection.replace("INSTANCE", "vrrp.instances.NAME");
    }

    @Test
    void documentsExactlyTheAcceptedKeys() {
        List<String> documented = ROWS.stream().map(Row::path).toList();
        assertThat(documented).doesNotHaveDuplicates();
        List<String> accepted = discoverKeys("holdfast").toList();
        assertThat(accepted).containsAll(documented);
        assertThat(accepted)
                .filteredOn(key -> !KEY_WITHOUT_ROW.matcher(key).find())
                .filteredOn(key -> documented.stream().noneMatch(path -> (path + ".").startsWith(key + ".")))
                .as("keys without a row in docs/reference/configuration.md")
                .isEmpty();
    }

    /**
     * Discovers the accepted keys recursively. The error for an unknown key lists the valid keys of its section, so
     * this method provokes that error, treating the path as an object, a map of named objects and a list in turn.
     */
    private static Stream<String> discoverKeys(String path) {
        for (String block : List.of(path, path + ".NAME", path + ".ID", path + "[]")) {
            Optional<ConfigFault> unknown = allFaults(toHocon(block, "no-such-key = 1")).stream()
                    .filter(fault -> fault.reason() == FaultReason.UNKNOWN_KEY
                            && fault.key().orElseThrow().endsWith(".no-such-key"))
                    .findFirst();
            if (unknown.isPresent() && !block.endsWith("keys.NAME")) {
                Stream<String> keys = Stream.of(unknown.get()
                                .accepted()
                                .replace("valid keys here: ", "")
                                .split(", "))
                        .map(key -> block + "." + key);
                if (block.endsWith("[]")) {
                    return keys;
                }
                return keys.flatMap(key -> Stream.concat(Stream.of(key), discoverKeys(key)));
            }
        }
        return Stream.empty();
    }

    @Test
    void usesDocumentedDefaults() throws ConfigException {
        int checkedCount = 0;
        for (Row row : ROWS) {
            Matcher value = DEFAULT_CELL.matcher(row.text());
            if (value.lookingAt()) {
                checkedCount++;
                // Authentication settings have no effect without a key.
                String context = row.section().endsWith("authentication")
                        ? toHocon(row.section(), "keys.1.secret = " + "k".repeat(32))
                        : "";
                assertThat(loadSettings(context + toHocon(row.section(), row.key() + " = " + value.group(1))))
                        .as(row.path())
                        .isEqualTo(loadSettings(context + toHocon(row.section(), "")));
            }
        }
        assertThat(checkedCount).isGreaterThan(70);
    }

    /** Returns the loaded settings without {@link HoldfastConfig#local()}, which records whether a key was written. */
    private List<Object> loadSettings(String keys) throws ConfigException {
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
    void acceptsDocumentedValuesAndRangeLimits() {
        Set<String> keys = ROWS.stream().map(Row::key).collect(Collectors.toSet());
        List<String> errors = new ArrayList<>();
        int checkedCount = 0;
        for (Row row : ROWS) {
            assertThat(faults(row.section(), row.key() + " = [[{}]]"))
                    .as("nonsense for %s", row)
                    .isNotEmpty();
            // A word that is the name of a key is a cross-reference, not a value.
            Stream<String> literals = findAll(CODE_SPAN, row.text())
                    .filter(LITERAL.asMatchPredicate())
                    .filter(word -> !keys.contains(word));
            Stream<String> rangeLimits = findAll(RANGE, row.text()).flatMap(range -> Stream.of(range.split("\\.\\.")));
            for (String value : Stream.concat(literals, rangeLimits)
                    .filter(DocumentedValuesTest::isLiteralHoldfastSyntax)
                    .distinct()
                    .toList()) {
                checkedCount++;
                List<String> faults = faults(row.section(), row.key() + " = " + value);
                boolean isValidListItem = !value.startsWith("[")
                        && faults(row.section(), row.key() + " = [" + value + "]")
                                .isEmpty();
                if (!isValidListItem) {
                    errors.addAll(faults);
                }
            }
        }
        assertThat(checkedCount).isGreaterThan(170);
        assertThat(errors).isEmpty();
    }

    @Test
    void acceptsSettingsQuotedInProse() throws IOException {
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

        assertThat(findAll(CODE_SPAN, text.toString())
                        .filter(SETTING.asMatchPredicate())
                        .filter(DocumentedValuesTest::isLiteralHoldfastSyntax)
                        .map(setting -> setting.replaceFirst("^holdfast\\.", ""))
                        .distinct())
                .hasSizeGreaterThan(10)
                .filteredOn(setting -> sections.stream()
                        .noneMatch(section -> faults(section, setting).isEmpty()))
                .isEmpty();
    }

    @Test
    void disablesDockerRestartWithEmptyCommand() throws ConfigException {
        assertThat(load("holdfast.swarm.heal.restart-docker = []")
                        .config()
                        .swarm()
                        .heal()
                        .restartCommand())
                .isEmpty();
    }

    private static boolean isLiteralHoldfastSyntax(String code) {
        return !FOREIGN_NAME.matcher(code).find() && !PLACEHOLDER.matcher(code).find();
    }

    private static Stream<String> findAll(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1));
    }

    /** Returns the error messages for a setting; empty if it is valid with VRRP version 2 or 3. */
    private static List<String> faults(String section, String setting) {
        String line = toHocon(section, setting);
        return faults(line).isEmpty() ? List.of() : faults("holdfast.vrrp.version = 3\n" + line);
    }

    private static List<String> faults(String lines) {
        return allFaults(lines).stream()
                .filter(fault -> !CONTEXT_FAULTS.contains(fault.reason()))
                .map(ConfigFault::message)
                .toList();
    }

    /** Renders HOCON that puts a setting into a documented section. A section that ends with [] is a list item. */
    private static String toHocon(String section, String setting) {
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
        return new HoconLoader(Map.of(), () -> "host").forCheck().load("test.conf", BASE_CONFIG + lines);
    }
}
