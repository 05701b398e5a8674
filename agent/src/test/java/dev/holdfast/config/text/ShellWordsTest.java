package dev.holdfast.config.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that command lines are split by shell quoting rules. Expected words are separated by commas. */
class ShellWordsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            /bin/a b  c           | /bin/a,b,c
            /bin/a 'b c' d        | /bin/a,b c,d
            /bin/a "b c"d         | /bin/a,b cd
            /bin/a b\\ c          | /bin/a,b c
            /bin/a "say \\"x\\""  | /bin/a,say "x"
            /bin/a '\\n'          | /bin/a,\\n
            /bin/a "\\n"          | /bin/a,\\n
            /bin/a "it's"         | /bin/a,it's
            """)
    void splitsLikeShell(String line, String words) {
        assertThat(ShellWords.split(line)).containsExactly(words.split(","));
    }

    @Test
    void treatsEmptyQuotesAsWord() {
        assertThat(ShellWords.split("a '' \"\"")).isEqualTo(List.of("a", "", ""));
        assertThat(ShellWords.split(" \t ")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a 'b", "a \"b", "a \\"})
    void rejectsUnclosedQuoteOrTrailingBackslash(String line) {
        assertThatIllegalArgumentException().isThrownBy(() -> ShellWords.split(line));
    }
}
