package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A real Docker engine on a lab host. It has its own mount and PID namespaces, so killing it also kills its containers
 * and leaves nothing behind.
 */
public final class Dockerd extends Engine implements AutoCloseable {
    /** Matches a logged request to force a new cluster. The log may escape the quotes of the JSON body. */
    private static final Pattern FORCE = Pattern.compile("ForceNewCluster\\\\*\":true");

    private static final Pattern REQUEST = Pattern.compile("msg=\"(Calling [A-Z]+ /|handling [A-Z]+ request)");
    private static final Pattern MUTATING_CALL = Pattern.compile(
            "(?:Calling (?<method>POST|PUT|DELETE|PATCH) (?<path>[^\\s\"]+)"
                    // Docker 28 and later log requests in this format.
                    + "|msg=\"handling (?<method28>POST|PUT|DELETE|PATCH) request\".* request-url=\"?(?<path28>[^\\s\"]+))");

    /** The root directory of an unpacked distribution whose Docker is used instead of this machine's, if any. */
    private static final Optional<Path> ROOT = Optional.ofNullable(System.getProperty("holdfast.engine.root"))
            .filter(path -> !path.isBlank())
            .map(Path::of);

    /**
     * The test image that every engine gets, which contains BusyBox and the {@link WebPages}. Docker tries to pull an
     * image before it starts a task, so the name refers to a closed local port, where the pull fails immediately.
     */
    public static final String IMAGE = "localhost:9/busybox";

    /**
     * The binary that the environment variable {@code DOCKERD} specifies, if any. Programs in the same directory, such
     * as containerd, take precedence over the installed ones.
     */
    static final Optional<Path> PROGRAM = Optional.ofNullable(System.getenv("DOCKERD"))
            .filter(path -> !path.isBlank())
            .map(path -> Path.of(path).toAbsolutePath());

    /** Hides the sockets, settings, plugins and keys of this machine's own Docker. */
    private static final String PRIVATE_MOUNTS =
            "mount -t tmpfs tmpfs /run && { [ ! -d /etc/docker ] || mount -t tmpfs tmpfs /etc/docker; }";

    private static final String RESTART_SCRIPT = "restart.sh";

    private final List<LabProcess> runs = new CopyOnWriteArrayList<>();

    private Dockerd(Host host) {
        super(host);
    }

    /** Starts an engine and waits until it is ready, which takes 3 to 6 s on an idle machine. */
    public static Dockerd start(Host host, Lab lab) {
        Dockerd dockerd = launch(host, lab);
        dockerd.awaitReady();
        return dockerd;
    }

    /** Starts an engine without waiting, so that several can start in parallel. Call {@link #awaitReady} next. */
    public static Dockerd launch(Host host, Lab lab) {
        List<String> missing = Preflight.missingForDocker();
        if (!missing.isEmpty()) {
            throw new LabException("Docker cannot run on this machine: " + String.join("; ", missing));
        }
        Dockerd dockerd = new Dockerd(host);
        dockerd.run(lab);
        return dockerd;
    }

    private void run(Lab lab) {
        // The shell is PID 1 of the namespace, and reaps orphans. Each engine gets a private /run, because engines
        // would otherwise share their plugin sockets. With --debug, Docker logs every API call, which lets tests count
        // them. The runtime files of the previous run are removed, as a reboot would do, because Docker would otherwise
        // wait for the process in containerd's stale PID file. Docker also exits if containerd takes more than 15 s to
        // start, in which case the loop restarts it, as systemd would.
        // Two marker files tell the loop what to do when Docker exits: "stop" ends it, and "restart" starts Docker
        // again. If both exist, "stop" wins.
        String name = "dockerd" + (runs.size() + 1);
        String script = """
                %3$s && hostname %4$s && rm -rf %1$s/pid %1$s/exec %1$s/restart %1$s/stop || exit
                while :; do
                  %5$s --debug --data-root %1$s/data --exec-root %1$s/exec -H unix://%1$s/docker.sock \
                    --pidfile %1$s/pid --cgroup-parent /%2$s --exec-opt native.cgroupdriver=cgroupfs &
                  wait $!
                  status=$?
                  [ -e %1$s/stop ] && exit $status
                  rm %1$s/restart 2>/dev/null && continue
                  [ $status = 1 ] && [ $((failures += 1)) -le 5 ] && sleep 2 &&
                    tail -n 10 %6$s | grep -q 'timeout waiting for containerd' || exit $status
                done
                """.formatted(
                        directory,
                        lab.cgroup(),
                        ROOT.map(this::pivotRootScript).orElse(PRIVATE_MOUNTS),
                        host.name(),
                        PROGRAM.map(path -> "PATH='%s':$PATH '%s'".formatted(path.getParent(), path))
                                .orElse("dockerd"),
                        host.directory().resolve(name + ".log"));
        runs.add(host.start(
                name,
                "unshare",
                "--mount",
                "--uts",
                "--pid",
                "--fork",
                "--kill-child",
                "--mount-proc",
                "sh",
                "-c",
                script));
        writeRestartScript();
    }

    /**
     * Returns the commands that switch to another distribution's root, with the kernel's file systems and the host's
     * directory mounted inside. They use pivot_root rather than chroot, because a process that enters a mount namespace
     * later, as {@code docker exec} does, starts at the root of that namespace.
     */
    private String pivotRootScript(Path root) {
        // Docker needs the lab's directory for shared storage, the host's directory, and also its own if it is not the
        // distribution's.
        String directories = host.directory().getParent() + " " + host.directory()
                + PROGRAM.map(path -> " " + path.getParent()).orElse("");
        return """
                mount --bind %1$s %1$s && for kernel in proc sys dev; do mount --rbind /$kernel %1$s/$kernel; done &&
                mount -t tmpfs tmpfs %1$s/run && mount -t tmpfs tmpfs %1$s/tmp &&
                for each in %2$s; do mkdir -p %1$s$each && mount --bind $each %1$s$each || exit; done &&
                cd %1$s && pivot_root . mnt && cd / && umount -l /mnt/proc /mnt/sys /mnt/dev""".formatted(root, directories);
    }

    /** Waits until the engine responds and has the test image. */
    public void awaitReady() {
        awaitAnswer();
        importImage();
    }

    /** Waits until the engine responds.  On a real host, this is when systemd starts keepalived. */
    public void awaitAnswer() {
        waitFor("the Docker engine of " + host).until(() -> {
            if (!process().isAlive()) {
                throw new LabException("the Docker engine of " + host + " exited: "
                        + process().lines().reversed().stream()
                                .limit(3)
                                .map(LabProcess.Line::text)
                                .toList());
            }
            return Files.exists(socket) && answers();
        });
    }

    /** Kills the engine and starts it again on the same data, as a reboot of the host would. */
    public void restart(Lab lab) {
        relaunch(lab);
        awaitReady();
    }

    /** Like {@link #restart}, but does not wait. */
    public void relaunch(Lab lab) {
        kill();
        // A socket with unsent data keeps a dead container's interface, and thus its address, on the bridge for 100 s.
        // A real reboot would remove it.
        host.exec("sh", "-c", "ip -br link show master docker_gwbridge | cut -d@ -f1 | xargs -rn1 ip link del; true");
        run(lab);
    }

    /**
     * Returns a setting for the agent's {@code swarm} section that lets it restart this engine, in place of
     * {@code systemctl restart docker}.
     */
    public String restartSetting() {
        return "heal.restart-docker = [\"/bin/sh\", \"%s\"]".formatted(directory.resolve(RESTART_SCRIPT));
    }

    /**
     * The script reads the daemon's PID from its PID file, because it changes with each restart. It has to enter the
     * engine's PID namespace, because the PID is only valid there.
     */
    private void writeRestartScript() {
        String script = """
                cd %s && touch restart && date +%%s >>restarts && nsenter --pid=/proc/%d/ns/pid_for_children \
                  sh -c 'read -r engine <pid; kill $engine && while kill -0 $engine 2>/dev/null; do sleep 0.2; done'
                """.formatted(directory, process().pid());
        try {
            Files.writeString(directory.resolve(RESTART_SCRIPT), script);
        } catch (IOException e) {
            throw new LabException("cannot write to " + directory, e);
        }
    }

    /** Returns the path of the network namespace that contains the ingress load balancer. */
    public Path ingressNamespace() {
        return Path.of("/proc/" + pid() + "/root" + directory + "/exec/netns/ingress_sbox");
    }

    /** Shuts the engine down gracefully, as {@code systemctl stop docker} does. */
    public void stop() {
        // As with systemd, stopping cancels a restart that is in progress.
        host.write("engine/stop", "");
        signalEngine("TERM");
        process().awaitExit(Polling.LIMIT);
    }

    /** Sends the signal to the daemon only, which is then restarted as it would be by systemd. Does not wait. */
    public void restartDaemon(String signal) {
        host.write("engine/restart", "");
        signalEngine(signal);
    }

    /** Sends a signal to the engine and to every process of its containers. */
    public void signalWithContainers(String signal) {
        List<String> command = new ArrayList<>(List.of("kill", "-s", signal, "--"));
        // Skip PID 1 of the namespace, because unshare would stop itself if that process were stopped.
        initProcess().flatMap(ProcessHandle::descendants).forEach(each -> command.add(Long.toString(each.pid())));
        // Ignore the exit status, because kill fails if one of the processes has just exited.
        Command.run(Polling.LIMIT, command);
    }

    /** Returns the path at which an engine sees a file of this machine. */
    public static String pathOf(Path file) {
        try {
            // pivotRootScript() moves this machine's root directory to /mnt.
            return ROOT.isPresent() ? "/mnt" + file.toRealPath() : file.toString();
        } catch (IOException e) {
            throw new LabException(file + " is missing", e);
        }
    }

    /** Kills the engine and its containers immediately. */
    public void kill() {
        process().close();
    }

    /** Freezes the daemon with SIGSTOP. Its connections stay open, but it no longer responds. */
    public void pause() {
        signalEngine("STOP");
    }

    /** Undoes {@link #pause()}. */
    public void resume() {
        signalEngine("CONT");
    }

    /** Returns the PID of {@code dockerd} itself, as seen from this machine. */
    public long pid() {
        return waitFor("the daemon of " + host)
                .until(
                        () -> initProcess()
                                .flatMap(ProcessHandle::children)
                                .filter(child ->
                                        child.info().commandLine().orElse("").contains("--data-root"))
                                .map(ProcessHandle::pid)
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    private Stream<ProcessHandle> initProcess() {
        return ProcessHandle.of(process().pid()).stream().flatMap(ProcessHandle::children);
    }

    private void signalEngine(String signal) {
        Command.run("kill", "-s", signal, "--", Long.toString(pid())).orThrow();
    }

    /** Returns Docker's data directory. */
    public Path data() {
        return directory.resolve("data");
    }

    @Override
    public String readVolume(String volume, String file) {
        return host.read(data().resolve("volumes", volume, "_data", file).toString());
    }

    /** Returns the process of the most recent run. */
    public LabProcess process() {
        return runs.getLast();
    }

    /** Returns whether the daemon has logged this text, including before a restart. */
    public boolean hasLogged(String text) {
        return host.succeeds("sh", "-c", "grep -qF \"$0\" dockerd*.log", text);
    }

    /**
     * Returns the API calls that could have changed something, as {@code METHOD /path}, in the order of Docker's log.
     * Exec calls are omitted, because agents use them for read-only name lookups in containers.
     */
    public List<String> mutatingCalls() {
        List<String> calls = new ArrayList<>();
        for (LabProcess run : runs) {
            for (LabProcess.Line line : run.lines()) {
                var call = MUTATING_CALL.matcher(line.text());
                if (call.find()) {
                    calls.add(
                            call.group("method") != null
                                    ? call.group("method") + " " + call.group("path")
                                    : call.group("method28") + " " + call.group("path28"));
                }
            }
        }
        calls.removeIf(call -> call.contains("/exec"));
        return calls;
    }

    /** Returns how many requests to force a new cluster the engine has received, according to its log. */
    public long forceCalls() {
        return runs.stream()
                .flatMap(run -> run.lines().stream())
                .filter(line -> FORCE.matcher(line.text()).find())
                .count();
    }

    /** Waits until the current run has received a request to force a new cluster. */
    public void awaitForceCall(Duration limit) {
        AtomicInteger read = new AtomicInteger();
        waitFor("a forced recovery on " + host, limit).until(() -> {
            List<LabProcess.Line> newLines = process().linesFrom(read.get());
            read.addAndGet(newLines.size());
            return newLines.stream().anyMatch(line -> FORCE.matcher(line.text()).find());
        });
    }

    /**
     * Returns the times at which the engine was told to force a new cluster or to leave the Swarm, or was restarted
     * through {@link #restartSetting}.
     */
    public List<Instant> disruptiveActions() {
        Stream<Instant> calls = runs.stream()
                .flatMap(run -> run.lines().stream())
                .filter(line -> FORCE.matcher(line.text()).find()
                        || (line.text().contains("/swarm/leave")
                                && MUTATING_CALL.matcher(line.text()).find()))
                .map(LabProcess.Line::at);
        Stream<Instant> restarts =
                host.read("engine/restarts").lines().map(line -> Instant.ofEpochSecond(Long.parseLong(line)));
        return Stream.concat(calls, restarts).sorted().toList();
    }

    /** Returns how many API requests the engine has received. */
    public long requests() {
        return runs.stream()
                .flatMap(run -> run.lines().stream())
                .filter(line -> REQUEST.matcher(line.text()).find())
                .count();
    }

    @Override
    public void close() {
        runs.forEach(LabProcess::close);
    }
}
