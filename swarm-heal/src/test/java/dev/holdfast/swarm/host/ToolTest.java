package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class ToolTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static Tool.Exit run(String script, Tool.Capture capture) throws Exception {
        return Tool.run(List.of("sh", "-c", script), capture, TIMEOUT);
    }

    @Test
    void returnsStatusAndRequestedOutput() throws Exception {
        String script = "cat; echo out; echo err >&2; exit 3";
        assertThat(run(script, Tool.Capture.NOTHING)).isEqualTo(new Tool.Exit(3, ""));
        assertThat(run(script, Tool.Capture.STDOUT)).isEqualTo(new Tool.Exit(3, "out\n"));
        assertThat(run(script, Tool.Capture.MESSAGES)).isEqualTo(new Tool.Exit(3, "out\nerr\n"));
    }

    @Test
    void truncatesOnlyMessages() throws Exception {
        String script = "head -c 3000000 /dev/zero";
        assertThat(run(script, Tool.Capture.STDOUT).output().length()).isEqualTo(3_000_000);
        assertThat(run(script, Tool.Capture.MESSAGES).output().length()).isEqualTo(1 << 20);
    }

    @Test
    void killsProgramAfterTimeout() {
        List<String> command = List.of("sleep", "601");
        assertThatThrownBy(() -> Tool.run(command, Tool.Capture.STDOUT, Duration.ofMillis(50)))
                .isInstanceOf(TimeoutException.class);
        Awaitility.await()
                .atMost(TIMEOUT)
                .until(() -> ProcessHandle.current()
                        .children()
                        .noneMatch(
                                child -> child.info().commandLine().orElse("").endsWith("sleep 601")));
    }

    @Test
    void failsIfProgramIsMissing() {
        assertThatThrownBy(() -> Tool.run(List.of("/nonexistent"), Tool.Capture.NOTHING, TIMEOUT))
                .isInstanceOf(IOException.class);
    }
}
