package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the installation of signal handlers by sending real signals to a child JVM. */
@Timeout(120)
class AgentSignalLoopTest {
    /** The child JVM's main class. It prints the name of each signal that it receives. */
    static final class SignalPrinter {
        private SignalPrinter() {}

        public static void main(String[] args) throws InterruptedException {
            for (String name : List.of("HUP", "INT", "TERM")) {
                AgentSignalLoop.onSignal(name, () -> System.out.println(name));
            }
            System.out.println("ready");
            Thread.sleep(Duration.ofSeconds(20));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HUP", "INT", "TERM"})
    void handlesSignalThatParentProcessIgnored(String signal) throws Exception {
        Process process = new ProcessBuilder(
                        "/bin/sh",
                        "-c",
                        "trap '' HUP INT TERM; exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SignalPrinter.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader childOutput = process.inputReader()) {
            assertThat(childOutput.readLine()).isEqualTo("ready");
            assertThat(new ProcessBuilder("/bin/sh", "-c", "kill -" + signal + " " + process.pid())
                            .start()
                            .waitFor())
                    .isZero();
            assertThat(childOutput.readLine()).isEqualTo(signal);
        } finally {
            process.destroyForcibly().waitFor(5, TimeUnit.SECONDS);
        }
    }
}
