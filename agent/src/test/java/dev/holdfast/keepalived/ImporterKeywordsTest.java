package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.keywords.Keywords.Keyword;
import dev.holdfast.config.keywords.Keywords.Outcome;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the importer knows every documented keepalived keyword, and drops none of them without a warning.
 */
class ImporterKeywordsTest {
    /** The line on which {@link #configurationWith} puts the keyword. */
    private static final int KEYWORD_LINE = 6;

    /** The keywords of keepalived.conf(5) from versions 2.2.7 to 2.4.3, one {@code BLOCK KEYWORD} pair per line. */
    private static final Path MAN_PAGE = Path.of("src/test/resources/keepalived/keywords.txt");

    static List<String> keywordsOfTheManPage() throws IOException {
        return Files.readAllLines(MAN_PAGE).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
    }

    private static Keyword findKeyword(String line) {
        String[] words = line.split(" ", -1);
        Block block = Block.valueOf(words[0]);
        return Keywords.find(block, words[1])
                .orElseThrow(() -> new AssertionError(line + " is in keepalived.conf(5) and not in the table"));
    }

    @Test
    void knowsExactlyTheKeywordsOfTheManPage() throws IOException {
        assertThat(Keywords.all())
                .extracting(keyword -> keyword.block() + " " + keyword.name())
                .doesNotHaveDuplicates()
                .containsExactlyInAnyOrderElementsOf(keywordsOfTheManPage());
        assertThat(Keywords.all())
                .allSatisfy(keyword -> assertThat(keyword.note()).isNotBlank());
    }

    @ParameterizedTest
    @MethodSource("keywordsOfTheManPage")
    void convertsKeywordOrWarnsWithItsLine(String line) throws Exception {
        Keyword keyword = findKeyword(line);

        List<String> messages = warnings(configurationWith(keyword)).stream()
                .filter(warning -> warning.position().line() == KEYWORD_LINE)
                .map(ConfigWarning::message)
                .toList();

        if (keyword.outcome() == Outcome.IGNORED) {
            assertThat(messages)
                    .anySatisfy(message -> assertThat(message).contains(keyword.name() + ": ", "is ignored"));
        }
        assertThat(messages)
                .allSatisfy(message -> assertThat(message).doesNotContain("not a known keyword", "is not valid here"));
        if (keyword.outcome() != Outcome.IGNORED) {
            assertThat(messages).allSatisfy(message -> assertThat(message).doesNotContain("is ignored: "));
        }
    }

    /** Returns the warnings even if the import fails, because the dummy value is invalid for many keywords. */
    private static List<ConfigWarning> warnings(String text) {
        try {
            return TextImport.of("k.conf", text).warnings();
        } catch (ConfigException e) {
            return e.warnings();
        }
    }

    /** Returns a file that has the keyword with a dummy value in its proper block, at {@link #KEYWORD_LINE}. */
    private static String configurationWith(Keyword keyword) {
        String head =
                "vrrp_instance VI_1 {\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress { 10.0.0.70/24 }\n";
        String title = keyword.block().title();
        String line = keyword.name() + " x\n";
        return switch (keyword.block()) {
            case TOP -> head + "}\n" + line;
            case VRRP_INSTANCE -> head + "\n" + line + "}\n";
            case AUTHENTICATION, AUTH_HMAC -> head + title + " {\n" + line + "}\n}\n";
            case VRRP_SCRIPT -> head + "} vrrp_script s {\n" + line + "}\n";
            case VRRP_SYNC_GROUP -> head + "} vrrp_sync_group G {\n" + line + "}\n";
            default -> head + "} " + title + " {\n" + line + "}\n";
        };
    }
}
