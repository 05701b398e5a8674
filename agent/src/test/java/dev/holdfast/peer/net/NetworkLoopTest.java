package dev.holdfast.peer.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NetworkLoopTest {
    @Test
    void endsWhenTheProcessExits() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        ExitingProcess.class.getName())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
            assertThat(process.getInputStream())
                    .asString(StandardCharsets.UTF_8)
                    .isEqualTo("ended");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Starts the loop, exits, and prints the loop's final state. */
    static final class ExitingProcess {
        private ExitingProcess() {}

        public static void main(String[] args) {
            var _ = NetworkLoop.LOOP.submit(() -> {}).syncUninterruptibly();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                boolean ended = NetworkLoop.LOOP.terminationFuture().awaitUninterruptibly(20, TimeUnit.SECONDS);
                System.out.print(ended ? "ended" : "still running");
                System.out.flush();
            }));
        }
    }
}
