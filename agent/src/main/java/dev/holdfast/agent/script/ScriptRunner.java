package dev.holdfast.agent.script;

import dev.holdfast.agent.config.Command;
import dev.holdfast.agent.config.ScriptReview;
import dev.holdfast.agent.config.UnsafeScriptPath;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.user.NameService;
import dev.holdfast.agent.user.User;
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
 * Runs a {@link Command} with a timeout. Each script gets its own process group, so its children can be killed with it.
 * As under keepalived, it inherits the service's environment. The end of its stderr is kept.
 */
public final class ScriptRunner {
    /** The launcher's note of the limit of open files, before Java raised it. */
    private static final String OPEN_FILES = "HOLDFAST_OPEN_FILES";

    /** Meant for the agent alone. A daemon that a hook starts would take them for its own. */
    private static final Set<String> AGENT_VARIABLES = Set.of(
            OPEN_FILES,
            "NOTIFY_SOCKET",
            "WATCHDOG_PID",
            "WATCHDOG_USEC",
            "JOURNAL_STREAM",
            "CREDENTIALS_DIRECTORY",
            "RUNTIME_DIRECTORY",
            "STATE_DIRECTORY");

    /** How long to wait for stderr after a script exits. The full wait happens only if a child keeps stderr open. */
    private static final Duration STDERR_WAIT = Duration.ofMillis(100);

    /** The first preparation loads classes, which must not count as a hang under a very short timeout. */
    private static final Duration MIN_PREPARATION = Duration.ofSeconds(2);

    private ScriptRunner() {}

    /**
     * What a command gets besides its arguments.
     *
     * @param text its standard input; short enough for a pipe's buffer, so that writing never blocks
     */
    public record Input(String text, Map<String, String> environment) {}

    /**
     * Runs the command on the calling thread; blocks until the process is gone.
     *
     * @param user whom to run it as; empty for the agent's own user
     * @param writers who may have write access to it if it runs as root
     * @param mayForce whether it runs even if it forces a new Swarm cluster
     * @param timeout when it is killed
     * @param outcome receives the result once: when the script exits, or at the timeout, even if the kernel can't kill
     *     it
     * @throws InterruptedException if the thread was interrupted; the script and its children are killed, and
     *     {@code outcome} is not called
     */
    public static void run(
            Command command,
            Optional<String> user,
            ScriptWritePolicy writers,
            boolean mayForce,
            Duration timeout,
            Consumer<? super ScriptResult> outcome)
            throws InterruptedException {
        run(command, new Input("", Map.of()), user, writers, mayForce, timeout, outcome);
    }

    /** The same, with input. */
    public static void run(
            Command command,
            Input input,
            Optional<String> user,
            ScriptWritePolicy writers,
            boolean mayForce,
            Duration timeout,
            Consumer<? super ScriptResult> outcome)
            throws InterruptedException {
        // Its own thread: a path on a dead mount, or a user in a dead directory service, can block for ever.
        FutureTask<List<String>> preparation = new FutureTask<>(() -> prepare(command, user, writers, mayForce));
        Thread preparer = Thread.ofPlatform().daemon().name("script-start").start(preparation);
        boolean ownGroup = findTool("setsid").isPresent();
        Process process;
        StderrTail errors;
        try {
            List<String> line =
                    preparation.get(Math.max(timeout.toNanos(), MIN_PREPARATION.toNanos()), TimeUnit.NANOSECONDS);
            errors = new StderrTail();
            try (errors) {
                process = start(line, input, errors.sink());
            }
        } catch (TimeoutException e) {
            outcome.accept(
                    new ScriptResult.TimedOut(timeout, List.of("not started: looking up its paths or its user hangs")));
            preparer.join();
            return;
        } catch (ExecutionException e) {
            String why =
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage());
            outcome.accept(
                    e.getCause() instanceof UnsafeException
                            ? new ScriptResult.Unsafe(why)
                            : new ScriptResult.NotStarted(why));
            return;
        } catch (IOException e) {
            outcome.accept(new ScriptResult.NotStarted(String.valueOf(e.getMessage())));
            return;
        }
        try {
            if (process.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                int status = process.exitValue();
                outcome.accept(new ScriptResult.Exited(status, errors.lastLines(STDERR_WAIT)));
                return;
            }
        } catch (InterruptedException e) {
            kill(process, ownGroup);
            // After this wait, only a process that the kernel can't kill remains.
            process.waitFor(1, TimeUnit.SECONDS);
            throw e;
        }
        kill(process, ownGroup);
        outcome.accept(new ScriptResult.TimedOut(timeout, errors.lastLines(Duration.ZERO)));
        process.waitFor();
    }

    /** {@return the command line to start, after checking what the script does and who may change it} */
    private static List<String> prepare(
            Command command, Optional<String> user, ScriptWritePolicy writers, boolean mayForce)
            throws IOException, UnsafeException {
        // Read at each run: a script can change without a reload.
        Optional<String> force =
                mayForce ? Optional.empty() : ScriptReview.of(command).force();
        if (force.isPresent()) {
            throw new UnsafeException("not run: " + force.get()
                    + " forces a new Swarm cluster, and Holdfast heals the Swarm itself [script-not-run]");
        }
        User runAs = user(user);
        if (runAs.isRoot() && writers != ScriptWritePolicy.EVERYBODY) {
            UnsafeScriptPath unsafe = UnsafeScriptPath.of(command).orElse(null);
            if (unsafe != null && !writers.accept(unsafe.who())) {
                throw new UnsafeException("not run as root: " + unsafe.text() + "; " + unsafe.remedy());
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

    private static Process start(List<String> commandLine, Input input, File errors) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(commandLine)
                .directory(new File("/"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(errors);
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
            // It need not read its input.
        }
        return process;
    }

    private static User user(Optional<String> name) throws IOException {
        if (name.isEmpty()) {
            int self = Posix.effectiveUser();
            return new User(self, self);
        }
        return NameService.find(name.get())
                .orElseThrow(() -> new IOException("this host has no user \"" + name.get() + "\""));
    }

    private static List<String> commandLine(Command command, User runAs, Optional<String> setsid) throws IOException {
        if (!Files.exists(command.program())) {
            throw new IOException(command.program() + " does not exist");
        }
        List<String> line = new ArrayList<>();
        setsid.ifPresent(line::add);
        if (isOomProtected()) {
            findTool("choom").ifPresent(choom -> line.addAll(List.of(choom, "-n", "0", "--")));
        }
        String openFiles = System.getenv(OPEN_FILES);
        if (openFiles != null) {
            findTool("prlimit")
                    .ifPresent(prlimit -> line.addAll(List.of(prlimit, "--nofile=" + openFiles + ":", "--")));
        }
        if (runAs.uid() != Posix.effectiveUser() || (runAs.uid() == 0 && runAs.gid() != 0)) {
            line.addAll(List.of(
                    findTool("setpriv").orElseThrow(() -> new IOException("running it as another user needs setpriv")),
                    "--reuid=" + Integer.toUnsignedString(runAs.uid()),
                    "--regid=" + Integer.toUnsignedString(runAs.gid()),
                    "--init-groups",
                    "--"));
        }
        line.addAll(command.argv());
        return line;
    }

    /** Whether this process is protected from the OOM killer. Scripts must not inherit that protection. */
    private static boolean isOomProtected() {
        try {
            return Files.readString(Path.of("/proc/self/oom_score_adj")).startsWith("-");
        } catch (IOException e) {
            return false;
        }
    }

    private static void kill(Process process, boolean ownGroup) {
        // List descendants before their parent dies. Killing the group also catches those that are already orphans.
        List<ProcessHandle> descendants = process.descendants().toList();
        if (ownGroup && process.isAlive()) {
            Posix.killGroup(process.pid());
        }
        process.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    private static Optional<String> findTool(String name) {
        for (String folder : List.of("/usr/bin/", "/bin/", "/usr/sbin/", "/sbin/")) {
            if (Files.isExecutable(Path.of(folder + name))) {
                return Optional.of(folder + name);
            }
        }
        return Optional.empty();
    }
}
