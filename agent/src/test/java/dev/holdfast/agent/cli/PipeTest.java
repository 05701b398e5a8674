package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.Main;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each command in its own JVM, to test what depends on the process: its environment, and a configuration from a
 * pipe, which unlike a file can be read only once.
 */
@Timeout(120)
class PipeTest {
    @TempDir
    private Path directory;

    private static ProcessBuilder holdfast(String... arguments) {
        List<String> line = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
        line.addAll(List.of(arguments));
        return new ProcessBuilder(line);
    }

    /** Runs the pipeline, asserts the last command's exit code, and returns its output. */
    private static String runPipeline(int expectedExitCode, ProcessBuilder... commands)
            throws IOException, InterruptedException {
        List<Process> pipeline = ProcessBuilder.startPipeline(List.of(commands));
        Process last = pipeline.getLast();
        String output = new String(last.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(last.waitFor(60, TimeUnit.SECONDS)).isTrue();
        // An inherited stream would bypass the capture of this test's output.
        for (Process process : pipeline) {
            process.getErrorStream().transferTo(System.err);
        }
        assertThat(last.exitValue()).as(output).isEqualTo(expectedExitCode);
        return output;
    }

    @Test
    void checkReadsOutputOfImportFromPipe() throws Exception {
        Path original = Files.writeString(directory.resolve("keepalived.conf"), """
                vrrp_instance VI_1 {
                    interface lo
                    virtual_router_id 51
                    virtual_ipaddress {
                        10.0.0.70/24
                    }
                }
                """);
        runPipeline(
                /* expectedExitCode= */ 0,
                holdfast("import", original.toString()),
                holdfast("check", "-c", "/dev/stdin"));
    }

    @Test
    void suggestsDockerCommandsInContainer() throws Exception {
        ProcessBuilder logs = holdfast("logs").redirectErrorStream(true);
        logs.environment().put("HOLDFAST_CONTAINER", "1");

        assertThat(runPipeline(/* expectedExitCode= */ 2, logs)).isEqualTo("""
                holdfast: there is no logs command; instead, run: sudo docker logs holdfast
                Try 'sudo docker exec -it holdfast holdfast --help'.
                """);
    }

    @Test
    void reportsLineNumberOfErrorInPipedInput() throws Exception {
        ProcessBuilder check = holdfast("check", "-c", "/dev/stdin").redirectErrorStream(true);
        String output = runPipeline(
                /* expectedExitCode= */ 3, new ProcessBuilder("printf", "holdfast {\n\n  hppt = 1\n}\n"), check);
        assertThat(output).contains("/dev/stdin:3: holdfast.hppt is not a known key");
    }
}
