package dev.holdfast.agent.runtime.script;

import static dev.holdfast.agent.Fixtures.readOrEmpty;
import static dev.holdfast.agent.Fixtures.shellCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.user.NameService;
import dev.holdfast.config.user.User;
import dev.holdfast.vrrp.engine.ffi.Libc;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@link ScriptRunner} with real shell scripts. Tests that switch users are skipped unless they run as
 * root.
 */
class ScriptRunnerTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 42, 126, 127, 255})
    void reportsExitStatus(int status) throws InterruptedException {
        ScriptResult result = run(shellCommand("exit " + status), LONG_TIMEOUT);
        assertThat(result).isEqualTo(new ScriptResult.Exited(status, List.of()));
        assertThat(result.isSuccess()).isEqualTo(status == 0);
    }

    @Test
    void killsScriptAndAllDescendantsAtTimeout() throws InterruptedException {
        Path pids = directory.resolve("pids");
        // The script starts one direct child and one orphan.
        String script = "sleep 600 & echo $! >>$1; (sleep 600 & echo $! >>$1); echo $$ >>$1; sleep 600";
        Duration enoughToStartAll = Duration.ofSeconds(2);
        ScriptResult result = run(shellCommand(script, pids.toString()), enoughToStartAll);
        assertThat(result).isEqualTo(new ScriptResult.TimedOut(enoughToStartAll, List.of()));
        List<String> started = readOrEmpty(pids).lines().toList();
        assertThat(started).hasSize(3);
        started.forEach(pid -> await().until(() -> isGone(pid)));
    }

    /** Holding the lock of {@link NameService} simulates a directory service that does not respond. */
    @Test
    @SuppressWarnings("LockOnNonEnclosingClassLiteral")
    void timesOutWhenUserLookupHangs() throws InterruptedException {
        List<ScriptResult> results = new CopyOnWriteArrayList<>();
        Thread runner;
        synchronized (NameService.class) {
            runner = Thread.ofPlatform().start(() -> {
                try {
                    ScriptRunner.run(
                            shellCommand("exit 0"),
                            Optional.of("nobody"),
                            ScriptWritePolicy.EVERYBODY,
                            /* mayForce= */ false,
                            Duration.ofSeconds(1),
                            results::add);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
            await().until(() -> !results.isEmpty());
        }
        runner.join();
        assertThat(results).singleElement().isInstanceOf(ScriptResult.TimedOut.class);
    }

    @Test
    void killsScriptOnInterrupt() throws InterruptedException {
        Path pid = directory.resolve("pid");
        Thread runner = Thread.ofVirtual().start(() -> {
            try {
                run(shellCommand("echo $$ >$1; sleep 600", pid.toString()), Duration.ofMinutes(10));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        await().until(() -> readOrEmpty(pid).endsWith("\n"));
        runner.interrupt();
        assertThat(runner.join(Duration.ofMinutes(1))).isTrue();
        await().until(() -> isGone(readOrEmpty(pid).strip()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void runsScriptThatForcesNewSwarmOnlyIfAllowed(boolean mayForce) throws Exception {
        Path marker = directory.resolve("ran");
        // The script exits before the Docker command, which is only there for the runner to detect.
        Path script = Files.writeString(
                directory.resolve("hook"), "touch " + marker + "\nexit\ndocker swarm init --force-new-cluster");
        AtomicReference<ScriptResult> result = new AtomicReference<>();

        ScriptRunner.run(
                Command.of("/bin/sh", script.toString()),
                Optional.empty(),
                ScriptWritePolicy.EVERYBODY,
                mayForce,
                LONG_TIMEOUT,
                result::set);

        assertThat(Files.exists(marker)).isEqualTo(mayForce);
        assertThat(result.get().isSuccess()).isEqualTo(mayForce);
    }

    @Test
    void reportsMissingProgram() throws InterruptedException {
        assertThat(run(Command.of("/nowhere/check.sh"), LONG_TIMEOUT).describe())
                .isEqualTo("not started: /nowhere/check.sh does not exist");
    }

    @Test
    void reportsUnknownUser() throws InterruptedException {
        ScriptResult result = runAs("nobody-of-that-name", ScriptWritePolicy.GROUP, shellCommand("exit 0"));
        assertThat(result.isSuccess()).isFalse();
        assertThat(result.describe()).contains("its user does not exist on this host");
    }

    @Test
    void runsScriptAsConfiguredUser() throws InterruptedException {
        assumeTrue(Libc.geteuid() == 0, "switching users requires root");
        User nobody = NameService.find("nobody").orElseThrow();
        Command checkIds = shellCommand("[ $(id -u) = " + nobody.uid() + " ] && [ $(id -g) = " + nobody.gid() + " ]");
        assertThat(runAs("nobody", ScriptWritePolicy.GROUP, checkIds)).isEqualTo(new ScriptResult.Exited(0, List.of()));
    }

    @Test
    void passesEnvironmentToScript() throws InterruptedException {
        assertThat(run(shellCommand("printenv HOME >&2"), LONG_TIMEOUT).stderrLines())
                .containsExactlyElementsOf(
                        Stream.ofNullable(System.getenv("HOME")).toList());
    }

    @Test
    void keepsStderrOfSuccessfulScript() throws InterruptedException {
        assertThat(run(shellCommand("echo one >&2; echo two >&2"), LONG_TIMEOUT))
                .isEqualTo(new ScriptResult.Exited(0, List.of("one", "two")));
    }

    @Test
    void passesArgumentsVerbatim() throws InterruptedException {
        Path output = directory.resolve("said");
        run(shellCommand("printf %s \"$2\" >$1", output.toString(), "a  b'\"$HOME;`"), LONG_TIMEOUT);
        assertThat(readOrEmpty(output)).isEqualTo("a  b'\"$HOME;`");
    }

    @Test
    void sanitizesAndTruncatesStderr() throws InterruptedException {
        String script = "echo first >&2; printf '\\033[31mno\\tway\\007 out\\033[0m\\r\\n\\n' >&2; exit 3";
        assertThat(run(shellCommand(script), LONG_TIMEOUT).describeWithStderr()).isEqualTo("exit status 3: no way out");
        assertThat(run(shellCommand("head -c 5000 /dev/zero | tr '\\0' x >&2; exit 3"), LONG_TIMEOUT)
                        .stderrLines()
                        .getLast())
                .hasSize(StderrTail.MAX_LINE_LENGTH)
                .endsWith("x...");
    }

    @Test
    void omitsStderrFromStatusAndFromSuccessMessage() throws InterruptedException {
        assertThat(run(shellCommand("echo s3cret >&2; exit 1"), LONG_TIMEOUT).describe())
                .isEqualTo("exit status 1");
        assertThat(run(shellCommand("echo s3cret >&2"), LONG_TIMEOUT).describeWithStderr())
                .isEqualTo("exit status 0");
    }

    @Test
    void doesNotBlockScriptThatFloodsStderr() throws InterruptedException {
        assertThat(run(shellCommand("head -c 50000000 /dev/zero >&2; echo done >&2; exit 4"), LONG_TIMEOUT))
                .isEqualTo(new ScriptResult.Exited(4, List.of("done")));
    }

    @Test
    void keepsStderrOpenForBackgroundChild() throws InterruptedException {
        Path gate = directory.resolve("gate");
        Path output = directory.resolve("said");
        // The child waits for the gate, which appears only after the script has exited. It then writes more than a
        // pipe can buffer, so it reports "alive" only if stderr is still being read.
        String service = "while [ ! -e $1 ]; do sleep 0.02; done; head -c 200000 /dev/zero >&2 && echo alive >$2";
        assertThat(run(
                        shellCommand(
                                "(" + service + ") & echo started >&2; exit 1", gate.toString(), output.toString()),
                        LONG_TIMEOUT))
                .isEqualTo(new ScriptResult.Exited(1, List.of("started")));
        assertThat(gate.toFile().mkdir()).isTrue();
        await().until(() -> readOrEmpty(output).equals("alive\n"));
    }

    @Test
    void letsUnprivilegedScriptReopenStderr() throws InterruptedException {
        assumeTrue(Libc.geteuid() == 0, "switching users requires root");
        ScriptResult result = runAs("nobody", ScriptWritePolicy.ROOT, shellCommand("echo me >/dev/stderr && exit 5"));
        assertThat(result).isEqualTo(new ScriptResult.Exited(5, List.of("me")));
    }

    @Test
    void refusesWorldWritableScriptAsRoot() throws Exception {
        assumeTrue(Libc.geteuid() == 0, "the permission check applies only to root");
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path script = Files.writeString(directory.resolve("check.sh"), "#!/bin/sh\nexit 0\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxrwxrwx"));
        Command command = Command.of(script.toString());

        assertThat(run(command, LONG_TIMEOUT))
                .isEqualTo(new ScriptResult.Unsafe(
                        "not run as root: any user can change " + script + "; sudo chmod o-w " + script));
        assertThat(run(shellCommand(script + " >/dev/null"), LONG_TIMEOUT)).isInstanceOf(ScriptResult.Unsafe.class);

        // The same script may run as an unprivileged user, or if the policy lets everybody write to it.
        assertThat(runAs("nobody", ScriptWritePolicy.ROOT, command)).isEqualTo(new ScriptResult.Exited(0, List.of()));
        AtomicReference<ScriptResult> result = new AtomicReference<>();
        ScriptRunner.run(
                command,
                Optional.empty(),
                ScriptWritePolicy.EVERYBODY,
                /* mayForce= */ false,
                LONG_TIMEOUT,
                result::set);
        assertThat(result.get()).isEqualTo(new ScriptResult.Exited(0, List.of()));
    }

    private static ScriptResult runAs(String user, ScriptWritePolicy writers, Command command)
            throws InterruptedException {
        AtomicReference<ScriptResult> result = new AtomicReference<>();
        ScriptRunner.run(command, Optional.of(user), writers, /* mayForce= */ false, LONG_TIMEOUT, result::set);
        return result.get();
    }

    private static ScriptResult run(Command command, Duration timeout) throws InterruptedException {
        AtomicReference<ScriptResult> result = new AtomicReference<>();
        ScriptRunner.run(
                command, Optional.empty(), ScriptWritePolicy.GROUP, /* mayForce= */ false, timeout, result::set);
        return result.get();
    }

    private static boolean isGone(String pid) {
        try {
            // A zombie that its new parent has not reaped yet also counts as gone.
            return Files.readString(Path.of("/proc", pid, "stat")).contains(") Z ");
        } catch (IOException e) {
            return Files.notExists(Path.of("/proc", pid));
        }
    }

    /** A {@link Tracer} keeps the killed script from being reaped, as if the script hung in the kernel. */
    @Test
    void reportsTimeoutButKeepsWaitingForUnkillableScript() throws Exception {
        Path pid = directory.resolve("pid");
        CompletableFuture<ScriptResult> outcome = new CompletableFuture<>();
        Process tracer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        Path.of("target/test-classes").toAbsolutePath().toString(),
                        Tracer.class.getName())
                .start();
        // Wait for the tracer's JVM first, so that its startup does not use up the script's timeout.
        assertThat(tracer.getInputStream().read()).isEqualTo(Tracer.READY);
        Thread runner = Thread.ofVirtual().start(() -> {
            try {
                ScriptRunner.run(
                        shellCommand("echo $$ >$1; sleep 600", pid.toString()),
                        Optional.empty(),
                        ScriptWritePolicy.GROUP,
                        /* mayForce= */ false,
                        Duration.ofSeconds(4),
                        outcome::complete);
            } catch (InterruptedException e) {
                outcome.completeExceptionally(e);
            }
        });
        try {
            await().until(() -> readOrEmpty(pid).endsWith("\n"));
            tracer.getOutputStream().write(readOrEmpty(pid).getBytes(StandardCharsets.US_ASCII));
            tracer.getOutputStream().flush();
            // Skip the test in containers that forbid ptrace.
            assumeTrue(tracer.getInputStream().read() == Tracer.ATTACHED);
            assertThat(outcome)
                    .as("the tracer attached before the script timed out")
                    .isNotDone();

            // The timeout is reported, but run() keeps blocking while the process exists.
            assertThat(outcome.get(20, TimeUnit.SECONDS)).isInstanceOf(ScriptResult.TimedOut.class);
            assertThat(runner.isAlive()).isTrue();
            assertThat(Path.of("/proc", readOrEmpty(pid).strip())).exists();

            // Closing its input ends the tracer, which releases the process.
            tracer.getOutputStream().close();
            assertThat(runner.join(Duration.ofSeconds(20))).isTrue();
            assertThat(Path.of("/proc", readOrEmpty(pid).strip())).doesNotExist();
        } finally {
            tracer.destroyForcibly().waitFor();
            runner.interrupt();
        }
    }
}
