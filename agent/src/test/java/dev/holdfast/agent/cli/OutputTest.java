package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that untrusted text cannot send control characters to the user's terminal through {@link Output}. */
class OutputTest {

    /**
     * The code points are ESC, CR, backspace, bell, CSI, line separator, right-to-left override and an invisible
     * tag.
     */
    @ParameterizedTest
    @ValueSource(ints = {0x1b, 0x0d, 0x08, 0x07, 0x9b, 0x2028, 0x202e, 0xe0041})
    void replacesControlCharactersInEveryKindOfOutput(int character) {
        String control = Character.toString(character);
        StringWriter screen = new StringWriter();
        PrintWriter writer = new PrintWriter(screen);
        Output output = new Output(writer, writer, Terminal.NON_INTERACTIVE);

        output.printText("text" + control + "ü\n");
        output.out().println("line" + control);
        output.printJson(TextNode.valueOf("json" + control));
        // The error message repeats the unknown command.
        var _ = Cli.ofThisProcess((_, _, _) -> {}, writer, writer).run("error" + control + "x");

        assertThat(screen.toString())
                .contains("text?ü\nline?\n", "json", "error")
                .doesNotContain(control);
    }
}
