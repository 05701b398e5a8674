package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applies seeded random edits to the sample configurations. Each result must either load or be rejected with a
 * {@link ConfigException} that names the file; any other exception fails the test.
 */
class MutatedConfigTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");
    private static final int INPUTS_PER_SEED = 80;
    private static final List<String> FRAGMENTS = List.of(
            "{",
            "}",
            "\"",
            "'",
            "!",
            "#",
            "\\",
            "\n",
            ",",
            "=",
            "[",
            "]",
            "${",
            "$X",
            "$X=1\n",
            "$Y= \\\n$X \\\n$X\n\n",
            "${Y}${X}",
            "$X=$X$X\n",
            "~LST(X, 1, 2) ",
            "include *\n",
            "@a ",
            "@^a ",
            "\0",
            "é",
            "\uD83D",
            "0",
            "-1",
            "256",
            "99999999999999999999",
            "0.001",
            "1e9",
            "10.0.0.1",
            "fe80::1",
            "/33",
            "include",
            "true",
            "null",
            "vrrp_instance",
            "vrrp_script a",
            "authentication",
            "auth_type PASS",
            "track_script",
            "state MASTER",
            "nopreempt",
            "version 3",
            "virtual_ipaddress_excluded",
            "weight",
            "reverse",
            "priority",
            "notify",
            "\t",
            " ");

    static LongStream seeds() {
        return LongStream.range(0, 20);
    }

    private static List<String> readSamples(Path directory, String suffix) throws IOException {
        List<String> texts = new ArrayList<>();
        try (var files = Files.list(directory)) {
            for (Path file :
                    files.filter(f -> f.toString().endsWith(suffix)).sorted().toList()) {
                texts.add(Files.readString(file));
            }
        }
        return texts;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void importsOrRejectsMutatedKeepalivedConf(long seed) throws IOException {
        Random random = new Random(seed);
        List<String> originals = readSamples(Path.of("src/test/resources/keepalived"), ".conf");
        int importedCount = 0;
        for (int i = 0; i < INPUTS_PER_SEED; i++) {
            String text = mutate(originals.get(random.nextInt(originals.size())), random);
            KeepalivedImporter.ImportResult imported;
            try {
                imported = TextImport.of("k.conf", text);
            } catch (ConfigException e) {
                assertThat(e.faults()).isNotEmpty();
                assertThat(e.faults()).allSatisfy(fault -> {
                    assertThat(fault.position().file()).isEqualTo("k.conf");
                    assertThat(fault.message()).doesNotContain("\n");
                    assertThat(fault.accepted()).isNotBlank();
                });
                continue;
            }
            importedCount++;
            assertLoads(imported.hocon(), text);
        }
        // Some inputs must stay valid, or the test would never exercise a successful import.
        assertThat(importedCount).isGreaterThan(INPUTS_PER_SEED / 20);
    }

    private static void assertLoads(String hocon, String original) {
        try {
            LOADER.load("imported", hocon);
        } catch (ConfigException e) {
            throw new AssertionError("imported from:\n" + original + "\nas:\n" + hocon, e);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void loadsOrRejectsMutatedHocon(long seed) throws IOException {
        Random random = new Random(seed);
        List<String> originals = new ArrayList<>(readSamples(Path.of("src/test/resources/config"), ".conf"));
        originals.addAll(readSamples(Path.of("src/test/resources/keepalived/golden"), ".hocon"));
        for (int i = 0; i < INPUTS_PER_SEED; i++) {
            assertLoadsOrIsRejected(mutate(originals.get(random.nextInt(originals.size())), random));
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void loadsOrRejectsRandomBytes(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < INPUTS_PER_SEED; i++) {
            byte[] bytes = new byte[random.nextInt(200)];
            random.nextBytes(bytes);
            String text = ConfigFileReader.decode(bytes);
            assertLoadsOrIsRejected(text);
            try {
                assertLoads(TextImport.of("k.conf", text).hocon(), text);
            } catch (ConfigException e) {
                assertThat(e.faults()).isNotEmpty();
            }
        }
    }

    private static void assertLoadsOrIsRejected(String text) {
        try {
            assertThat(LOADER.load("h.conf", text).config()).isNotNull();
        } catch (ConfigException e) {
            assertThat(e.faults()).isNotEmpty();
            assertThat(e.faults())
                    .allSatisfy(fault ->
                            assertThat(fault.message()).startsWith("h.conf").doesNotContain("\n"));
        }
    }

    /** Applies one to four edits: deleting, inserting or replacing text, or swapping or copying lines. */
    private static String mutate(String original, Random random) {
        StringBuilder text = new StringBuilder(original);
        int mutations = 1 + random.nextInt(4);
        for (int i = 0; i < mutations && text.length() > 0; i++) {
            int offset = random.nextInt(text.length());
            switch (random.nextInt(6)) {
                case 0 -> text.delete(offset, Math.min(text.length(), offset + 1 + random.nextInt(12)));
                case 1 -> text.insert(offset, FRAGMENTS.get(random.nextInt(FRAGMENTS.size())));
                case 2 -> text.setCharAt(offset, (char) random.nextInt(128));
                case 3 -> swapLines(text, random);
                case 4 -> {
                    String line = randomLine(text, random);
                    text.insert(offset, line);
                }
                default -> {
                    int wordEnd = offset;
                    while (wordEnd < text.length() && !Character.isWhitespace(text.charAt(wordEnd))) {
                        wordEnd++;
                    }
                    text.replace(offset, wordEnd, FRAGMENTS.get(random.nextInt(FRAGMENTS.size())));
                }
            }
        }
        // Encode and decode the text as a file would, which replaces unpaired surrogates.
        return new String(text.toString().getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }

    private static String randomLine(StringBuilder text, Random random) {
        String[] lines = text.toString().split("\n", -1);
        return lines[random.nextInt(lines.length)] + "\n";
    }

    private static void swapLines(StringBuilder text, Random random) {
        String[] lines = text.toString().split("\n", -1);
        int a = random.nextInt(lines.length);
        int b = random.nextInt(lines.length);
        String line = lines[a];
        lines[a] = lines[b];
        lines[b] = line;
        text.setLength(0);
        text.append(String.join("\n", lines));
    }
}
