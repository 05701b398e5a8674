package dev.holdfast.agent.runtime.script;

import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.ScriptAnalysis;
import dev.holdfast.config.script.UnsafeScriptPath;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.user.NameService;
import dev.holdfast.config.user.User;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Runs a user's check script or hook with a timeout. Each script gets its own process group, so that its
 * children can be killed with it. As under keepalived, scripts inherit the agent's environment, apart from {@code PATH} and the agent's own variables. Stdout is
 * discarded, and the end of stderr is kept for the log.
 *
 * <p>A run has three steps: check that the script is safe and build its command line, start the process, and wait for
 * it. The result goes to a callback because it can be known before {@code run} returns. If a script hangs in the
 * kernel, for example on a dead NFS mount, the timeout is reported at once, but {@code run} keeps blocking. A caller
 * that repeats the script therefore does not pile up hung processes.
 */
public final class ScriptRunner {
    /** The variable in which the launcher saves the original open-file limit, before the JVM raises it. */
    private static final String OPEN_FILES_VARIABLE = "HOLDFAST_OPEN_FILES";

    /**
     * Variables that scripts must not inherit. The cluster token and the alert URL are secrets. The others describe the
     * agent's own process, and a daemon started by a hook would apply them to itself.
     */
    private static final Set<String> AGENT_VARIABLES = Set.of(
            OPEN_FILES_VARIABLE,
            "HOLDFAST_TOKEN",
            "HOLDFAST_TOKEN_FILE",
            "HOLDFAST_ALERTS",
            "HOLDFAST_ALERTS_FILE",
            "NOTIFY_PIPE",
            "NOTIFY_SOCKET",
            "WATCHDOG_PID",
            "WATCHDOG_USEC",
            "JOURNAL_STREAM",
            "CREDENTIALS_DIRECTORY",
            "RUNTIME_DIRECTORY",
            "STATE_DIRECTORY");

    /** How long to wait for stderr after a script exits. The full wait happens only if a child keeps stderr open. */
    private static final Duration STDERR_WAIT = Duration.ofMillis(100);

    /**
     * The minimum timeout for {@link #prepare}. Its first call loads classes, which would otherwise look like a hang if
     * the script's timeout is very short.
     */
    private static final Duration MIN_PREPARATION_TIMEOUT = Duration.ofSeconds(2);

    private static final long INIT_PID = 1;

    private ScriptRunner() {}

    /**
     * The standard input and the additional environment variables of a command.
     *
     * @param text the standard input; it must fit into a pipe's buffer, so that writing never blocks
     */
    public record Input(String text, Map<String, String> environment) {}

    /**
     * Runs a command and blocks until its process has exited.
     *
     * @param user the user to run as, or empty for the agent's own user
     * @param writers who may have write access to a script that runs as root
     * @param mayForce whether to allow a script that runs {@code docker swarm init --force-new-cluster}
     * @param timeout the time after which the script is killed
     * @param onResult receives the result once: when the script exits, or at the timeout even if it cannot be killed
     * @throws InterruptedException if the thread was interrupted; the script and its children are then killed, and
     *     no result is reported
     */
    public static void run(
            Command command,
            Optional<String> user,
            ScriptWritePolicy writers,
            boolean mayForce,
            Duration timeout,
            Consumer<? super ScriptResult> onResult)
            throws InterruptedException {
        run(command, new Input("", Map.of()), user, writers, mayForce, timeout, onResult);
    }

    /** Runs a command like the other overload, but with standard input and additional environment variables. */
    public static void run(
            Command command,
            Input input,
            Optional<String> user,
            ScriptWritePolicy writers,
            boolean mayForce,
            Duration timeout,
            Consumer<? super ScriptResult> onResult)
            throws InterruptedException {
        // Prepare on another thread, because a hung mount or directory service can block a lookup forever.
        FutureTask<List<String>> preparation = new FutureTask<>(() -> prepare(command, user, writers, mayForce));
        Thread preparer = Thread.ofPlatform().daemon().name("script-start").start(preparation);
        // Without setsid(1), the script stays in the agent's process group, which must not be killed.
        boolean hasOwnProcessGroup = findTool("setsid").isPresent();
        Process process;
        StderrTail stderr;
        try {
            List<String> argv = preparation.get(
                    Math.max(timeout.toNanos(), MIN_PREPARATION_TIMEOUT.toNanos()), TimeUnit.NANOSECONDS);
            stderr = new StderrTail();
            // This closes only the agent's copy of the pipe. The script's output is still collected afterwards.
            try (stderr) {
                process = start(argv, input, stderr.sink());
            }
        } catch (TimeoutException e) {
            onResult.accept(new ScriptResult.TimedOut(
                    timeout, List.of("not started: timed out looking up its paths or its user")));
            // Block until the lookup ends, so that repeated runs do not pile up hung threads.
            preparer.join();
            return;
        } catch (ExecutionException e) {
            onResult.accept(toPreparationFailure(e));
            return;
        } catch (IOException e) {
            onResult.accept(new ScriptResult.NotStarted(String.valueOf(e.getMessage())));
            return;
        }
        awaitResult(process, hasOwnProcessGroup, stderr, timeout, onResult);
    }

    private static ScriptResult toPreparationFailure(ExecutionException failure) {
        Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
        String reason = String.valueOf(cause.getMessage());
        return cause instanceof UnsafeException ? new ScriptResult.Unsafe(reason) : new ScriptResult.NotStarted(reason);
    }

    private static void awaitResult(
            Process process,
            boolean hasOwnProcessGroup,
            StderrTail stderr,
            Duration timeout,
            Consumer<? super ScriptResult> onResult)
            throws InterruptedException {
        try {
            boolean exitedInTime = process.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS);
            if (exitedInTime) {
                int status = process.exitValue();
                onResult.accept(new ScriptResult.Exited(status, stderr.lastLines(STDERR_WAIT)));
                return;
            }
        } catch (InterruptedException e) {
            kill(process, hasOwnProcessGroup);
            // After this wait, only a process that the kernel can't kill remains.
            process.waitFor(1, TimeUnit.SECONDS);
            throw e;
        }
        kill(process, hasOwnProcessGroup);
        onResult.accept(new ScriptResult.TimedOut(timeout, stderr.lastLines(Duration.ZERO)));
        process.waitFor();
    }

    /** Checks the script's content and file permissions, and returns the command line to start. */
    private static List<String> prepare(
            Command command, Optional<String> user, ScriptWritePolicy writers, boolean mayForce)
            throws IOException, UnsafeException {
        // Search the script for a command that forces a new Swarm cluster, which would compete with Holdfast's own
        // quorum recovery. The search is repeated before every run, because the script can be edited after the
        // configuration was loaded. The result is the location of that command, usually FILE:LINE.
        Optional<String> forceLocation =
                mayForce ? Optional.empty() : ScriptAnalysis.of(command).findForce();
        if (forceLocation.isPresent()) {
            throw new UnsafeException("not run: " + forceLocation.get()
                    + " forces a new Swarm cluster, but Holdfast handles quorum recovery itself");
        }
        User runAs = resolveUser(user);
        // Anyone who can modify a script that runs as root can become root, so check who has write access.
        if (runAs.isRoot() && writers != ScriptWritePolicy.EVERYBODY) {
            Optional<UnsafeScriptPath> violation =
                    UnsafeScriptPath.find(command).filter(path -> !writers.permits(path.writers()));
            if (violation.isPresent()) {
                UnsafeScriptPath unsafe = violation.get();
                throw new UnsafeException("not run as root: " + unsafe.description() + "; " + unsafe.remedy());
            }
        }
        return commandLine(command, runAs, findTool("setsid"));
    }

    private static final class UnsafeException extends Exception {
        private static final long serialVersionUID = 1;

        UnsafeException(String message) {
            super(message);
        }
    }

    private static Process start(List<String> commandLine, Input input, File stderr) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(commandLine)
                .directory(new File("/"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(stderr);
        builder.environment().keySet().removeAll(AGENT_VARIABLES);
        builder.environment().put("PATH", UnsafeScriptPath.SEARCH_PATH);
        builder.environment().putAll(input.environment());
        if (input.text().isEmpty()) {
            return builder.redirectInput(new File("/dev/null")).start();
        }
        Process process = builder.start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.text().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // A script may exit without reading its input.
        }
        return process;
    }

    private static User resolveUser(Optional<String> name) throws IOException {
        if (name.isEmpty()) {
            int self = Libc.geteuid();
            return new User(self, self);
        }
        return NameService.find(name.get()).orElseThrow(() -> new IOException("its user does not exist on this host"));
    }

    /**
     * Prefixes the command with util-linux tools, each of which changes one property of the process and then executes
     * the next. {@code setsid} starts a new process group, {@code choom} removes the protection from the OOM killer,
     * {@code prlimit} restores the original open-file limit, and {@code setpriv} switches to the user.
     */
    private static List<String> commandLine(Command command, User runAs, Optional<String> setsid) throws IOException {
        if (!Files.exists(command.program())) {
            throw new IOException(command.publicName() + " does not exist");
        }
        List<String> argv = new ArrayList<>();
        setsid.ifPresent(argv::add);
        if (isOomProtected()) {
            findTool("choom").ifPresent(choom -> argv.addAll(List.of(choom, "-n", "0", "--")));
        }
        String openFiles = System.getenv(OPEN_FILES_VARIABLE);
        if (openFiles != null) {
            findTool("prlimit")
                    .ifPresent(prlimit -> argv.addAll(List.of(prlimit, "--nofile=" + openFiles + ":", "--")));
        }
        boolean isOtherUser = runAs.uid() != Libc.geteuid();
        // The user can be given as USER:GROUP, so a script that stays root may still have to switch its group.
        boolean isRootWithOtherGroup = runAs.uid() == 0 && runAs.gid() != 0;
        if (isOtherUser || isRootWithOtherGroup) {
            argv.addAll(List.of(
                    findTool("setpriv")
                            .orElseThrow(() -> new IOException("running it as another user requires setpriv")),
                    "--reuid=" + Integer.toUnsignedString(runAs.uid()),
                    "--regid=" + Integer.toUnsignedString(runAs.gid()),
                    "--init-groups",
                    "--"));
        }
        argv.addAll(command.argv());
        return argv;
    }

    /** Returns whether this process is protected from the OOM killer. Scripts must not inherit that protection. */
    private static boolean isOomProtected() {
        try {
            return Files.readString(Path.of("/proc/self/oom_score_adj")).startsWith("-");
        } catch (IOException e) {
            return false;
        }
    }

    private static void kill(Process process, boolean hasOwnProcessGroup) {
        // List descendants before their parent dies. Killing the group also catches those that are already orphans.
        List<ProcessHandle> descendants = process.descendants().toList();
        if (hasOwnProcessGroup && process.isAlive()) {
            killProcessGroup(process.pid());
        }
        process.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    private static void killProcessGroup(long leaderPid) {
        // kill(2) takes a group as a negative pid. But -1 means every process, and 0 the agent's own group.
        if (leaderPid > INIT_PID) {
            Libc.kill(-leaderPid, Linux.SIGKILL);
        }
    }

    private static Optional<String> findTool(String name) {
        for (String directory : List.of("/usr/bin/", "/bin/", "/usr/sbin/", "/sbin/")) {
            if (Files.isExecutable(Path.of(directory + name))) {
                return Optional.of(directory + name);
            }
        }
        return Optional.empty();
    }
}
