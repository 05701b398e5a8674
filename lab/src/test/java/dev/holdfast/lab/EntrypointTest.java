package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the container's entrypoint as a real process, with a script in place of the agent. */
@Execution(ExecutionMode.CONCURRENT)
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
            String command, String firstRun, int status, String expectedOutput, @TempDir Path directory)
            throws IOException {
        Command.Output result = run(command, firstRun, directory);

        assertThat(result.out().lines()).containsExactly(expectedOutput.split(" ", -1));
        assertThat(result.exit()).isEqualTo(status);
    }

    /** The watchdog timeout is 3 s here. The sleeps are the agent's behavior under test, and exceed that timeout. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            hung               | notify READY=1; exec sleep 20                                   | start start
            frozen             | notify READY=1; (sleep 20; kill -s CONT $$) >&- 2>&- 3>&- & kill -s STOP $$ | start start
            only sends status  | notify READY=1; for _ in 1 2 3 4 5 6 7 8 9; do notify STATUS=x; sleep 1.5; done | start start
            helper survives    | notify READY=1; setsid sh -c "$helper" & exec sleep 20          | start start helper
            healthy            | notify READY=1; beat 10                                         | start
            slow start         | notify WATCHDOG=1; sleep 5; notify READY=1                      | start
            slow restart       | echo 'sleep 5; echo ready' >"$0.next"; notify READY=1; exit 1   | start start ready
            slow shutdown      | notify READY=1; notify STOPPING=1; sleep 5                      | start
            container paused   | notify READY=1; beat 1; pause 5; sleep 0.5; beat 2              | start
            """)
    void restartsOnlyHungAgent(String name, String firstRun, String expectedOutput, @TempDir Path directory)
            throws IOException {
        Command.Output result = run("run", firstRun, directory);

        assertThat(result.out().lines()).as(name).containsExactly(expectedOutput.split(" ", -1));
        assertThat(result.exit()).isZero();
    }

    /** Runs the entrypoint in its own process group, with an agent whose first start runs {@code firstRun}. */
    private static Command.Output run(String command, String firstRun, Path directory) throws IOException {
        Path script = Files.writeString(directory.resolve("script"), """
                #!/bin/sh
                echo start
                if ! mkdir "$0.ran"; then
                  [ ! -e "$0.next" ] || . "$0.next"
                  [ ! -e "$0.helper" ] || { rm "$0.helper"; until [ -e "$0.done" ]; do sleep 0.05; done; }
                  exit 0
                fi
                trap 'echo TERM; exit 7' TERM
                trap 'echo HUP; exit 0' HUP
                signal() {
                  until grep -q '^State:.S' /proc/$PPID/status; do kill -0 $PPID || exit; done
                  kill -s $1 $PPID
                  while kill -0 $PPID; do sleep 0.05; done
                }
                notify() { echo "$1" >>"${NOTIFY_PIPE:-/dev/null}"; }
                beat() { for _ in $(seq $1); do notify WATCHDOG=1; sleep 0.5; done; }
                pause() { setsid sh -c "kill -s STOP -- -$PPID; sleep $1; kill -s CONT -- -$PPID"; }
                helper="touch $0.helper; timeout 15 sh -c 'while [ -e $0.helper ]; do sleep 0.05; done' && echo helper; touch $0.done"
                """ + firstRun);
        // Executing a file that this JVM wrote can fail with ETXTBSY, because a process that another test starts
        // briefly inherits the descriptor. Execute a copy instead.
        Command.run("install", script.toString(), directory.resolve("holdfast").toString())
                .orThrow();

        return Command.run(
                "setsid",
                "--wait",
                "env",
                "--default-signal",
                "PATH=" + directory + ":/usr/bin:/bin",
                "WATCHDOG_USEC=3000000",
                Path.of("../deploy/oci/entrypoint").toAbsolutePath().toString(),
                command);
    }
}
