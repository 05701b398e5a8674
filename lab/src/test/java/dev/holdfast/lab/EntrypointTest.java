package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The container's first process, with a script in place of the agent. */
class EntrypointTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            init | exit 1           | 1 | start
            run  | exit 0           | 0 | start
            run  | exit 2           | 2 | start
            run  | exit 3           | 3 | start
            run  | exit 1           | 0 | start start
            run  | kill -s KILL $$  | 0 | start start
            run  | signal TERM      | 7 | start TERM
            run  | signal HUP       | 0 | start HUP
            """)
    void forwardsSignalsAndRestartsOnlyCrashedAgent(
            String command, String firstRun, int status, String told, @TempDir Path folder) throws IOException {
        Path script = Files.writeString(folder.resolve("script"), """
                #!/bin/sh
                echo start
                mkdir "$0.ran" || exit 0
                trap 'echo TERM; exit 7' TERM
                trap 'echo HUP; exit 0' HUP
                signal() {
                  until grep -q '^State:.S' /proc/$PPID/status; do kill -0 $PPID || exit; done
                  kill -s $1 $PPID
                  while kill -0 $PPID; do sleep 0.05; done
                }
                """ + firstRun);
        // A file that this JVM wrote can be "busy" (ETXTBSY): a process that another test starts inherits it for a
        // moment.
        Command.run("install", script.toString(), folder.resolve("holdfast").toString())
                .orThrow();

        Command.Output ended = Command.run(
                "env",
                "--default-signal",
                "PATH=" + folder + ":/usr/bin:/bin",
                Path.of("../deploy/oci/entrypoint").toAbsolutePath().toString(),
                command);

        assertThat(ended.out().lines()).containsExactly(told.split(" ", -1));
        assertThat(ended.exit()).isEqualTo(status);
    }
}
