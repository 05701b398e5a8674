package dev.holdfast.lab.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.AlertReceiver.Message;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class TimelineTest {
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private Instant now = Instant.EPOCH;

    private Timeline timeline(boolean terminal) {
        return new Timeline(new PrintStream(printed, true, UTF_8), terminal, () -> now);
    }

    @Test
    void printsPlainTextToFile() {
        Timeline timeline = timeline(/* terminal= */ false);

        timeline.chapter("2. Unplug a network cable");
        now = now.plusSeconds(65);
        timeline.event("cube02 answers.");
        timeline.message(new Message("cube01 is down", /* critical= */ true, "Switch it on."));
        timeline.command("cube02", "holdfast status", "cube01 is down.\n\nADDRESS\n");

        assertThat(printed.toString(UTF_8)).isEqualTo("""

            2. Unplug a network cable
             1:05  cube02 answers.
             1:05  Critical alert: cube01 is down
                   | Switch it on.
             1:05  cube02$ holdfast status
                   | cube01 is down.
                   |
                   | ADDRESS
            """);
    }

    @Test
    void printsHeadingsInBoldOnTerminal() {
        timeline(/* terminal= */ true)
                .message(new Message("Resolved: cube01 is reachable again", /* critical= */ false, ""));

        assertThat(printed.toString(UTF_8))
                .isEqualTo(" 0:00  \033[1mNotification: Resolved: cube01 is reachable again\033[0m\n");
    }
}
