package dev.holdfast.lab;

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
 * A real Docker engine on a lab host, in mount and process namespaces of its own: when it is killed, its containers go
 * with it, and nothing stays behind.
 */
public final class Dockerd extends Engine implements AutoCloseable {
    private static final Pattern FORCE = Pattern.compile("ForceNewCluster\\\\*\":true");
    private static final Pattern REQUEST = Pattern.compile("msg=\"(Calling [A-Z]+ /|handling [A-Z]+ request)");
    private static final Pattern MUTATING_CALL = Pattern.compile(
            "(?:Calling (?<method>POST|PUT|DELETE|PATCH) (?<path>[^\\s\"]+)"
                    // Since engine 28.
                    + "|msg=\"handling (?<method28>POST|PUT|DELETE|PATCH) request\".* request-url=\"?(?<path28>[^\\s\"]+))");

    /** The root of an unpacked distribution whose engine is run instead of this machine's; usually none. */
    private static final Optional<Path> ROOT = Optional.ofNullable(System.getProperty("holdfast.engine.root"))
            .filter(path -> !path.isBlank())
            .map(Path::of);

    /**
     * The image every engine gets: busybox, and the pages of {@link Swarm#createWebService}. An engine asks for a newer one before it starts a
     * service's task, and nobody says no as fast as this machine.
     */
    public static final String IMAGE = "localhost:9/busybox";

    /** The binary that the environment variable DOCKERD names. Programs beside it, such as containerd, go before the installed ones. */
    static final Optional<Path> PROGRAM = Optional.ofNullable(System.getenv("DOCKERD"))
            .filter(path -> !path.isBlank())
            .map(path -> Path.of(path).toAbsolutePath());

    /** Hides the sockets, settings, plug-ins and keys of this machine's own Docker. */
    private static final String PRIVATE_MOUNTS =
            "mount -t tmpfs tmpfs /run && { [ ! -d /etc/docker ] || mount -t tmpfs tmpfs /etc/docker; }";

    private static final String RESTART_SCRIPT = "restart.sh";

    private final List<LabProcess> runs = new CopyOnWriteArrayList<>();

    private Dockerd(Host host) {
        super(host);
    }

    /** Starts an engine and waits until it answers, 3..6 s on an idle machine. */
    public static Dockerd start(Host host, Lab lab) {
        Dockerd dockerd = launch(host, lab);
        dockerd.awaitReady();
        return dockerd;
    }

    /** Starts an engine and does not wait; {@link #awaitReady} does. Several start faster beside each other. */
    public static Dockerd launch(Host host, Lab lab) {
        List<String> missing = Preflight.missingForDocker();
        if (!missing.isEmpty()) {
            throw new LabException("no Docker engine can run here: " + String.join("; ", missing));
        }
        Dockerd dockerd = new Dockerd(host);
        dockerd.run(lab);
        return dockerd;
    }

    private void run(Lab lab) {
        // /run is the engine's own, or several would share plugin sockets; the shell is its namespace's first process
        // and reaps orphans. Debug logs name each call, which is how tests count them. As after a reboot, nothing
        // is left of the run before: the engine would wait in vain for a process id in containerd's old file.
        // An engine gives up if containerd needs over 15 s to start. Like systemd, the shell then starts it again.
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
     * What an engine finds in the root of another distribution: the kernel's own file systems, and the folder of its host. The
     * root becomes that of the mount namespace, since what a container does not pivot away from nobody can enter it later.
     */
    private String pivotRootScript(Path root) {
        return """
                mount --bind %1$s %1$s && for kernel in proc sys dev; do mount --rbind /$kernel %1$s/$kernel; done &&
                mount -t tmpfs tmpfs %1$s/run && mount -t tmpfs tmpfs %1$s/tmp &&
                mkdir -p %1$s%2$s && mount --bind %2$s %1$s%2$s &&
                cd %1$s && pivot_root . mnt && cd / && umount -l /mnt/proc /mnt/sys /mnt/dev""".formatted(root, host.directory());
    }

    /** Waits until the engine answers and has the test image. */
    public void awaitReady() {
        awaitAnswer();
        importImage();
    }

    /** Waits until the engine answers, which is when systemd starts the units that are ordered after it. */
    public void awaitAnswer() {
        Await.until("the Docker engine of " + host, Await.LIMIT, () -> {
            if (!process().isAlive()) {
                throw new LabException("the Docker engine of " + host + " ended: "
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

    /** The same without waiting. */
    public void relaunch(Lab lab) {
        kill();
        // A socket with unsent data keeps a dead container's address on the bridge for 100 s. A reboot leaves nothing
        // of it.
        host.exec("sh", "-c", "ip -br link show master docker_gwbridge | cut -d@ -f1 | xargs -rn1 ip link del; true");
        run(lab);
    }

    /** A line for an agent's section {@code swarm} with which it can restart this engine, as {@code systemctl restart docker} does. */
    public String restartSetting() {
        return "heal.restart-docker = [\"/bin/sh\", \"%s\"]".formatted(directory.resolve(RESTART_SCRIPT));
    }

    /** The engine's process id counts only in its own namespace, and changes with each restart. */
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

    /** The network namespace of its ingress load balancer, as a file. */
    public Path ingressNamespace() {
        return Path.of("/proc/" + pid() + "/root" + directory + "/exec/netns/ingress_sbox");
    }

    /** Shuts the engine down in order, as {@code systemctl stop docker} does. */
    public void stop() {
        // As in systemd, a stop cancels a restart that is under way.
        host.write("engine/stop", "");
        signalEngine("TERM");
        process().awaitExit(Await.LIMIT);
    }

    /** Ends only the daemon with this signal, and has it started again as systemd would. Does not wait. */
    public void restartDaemon(String signal) {
        host.write("engine/restart", "");
        signalEngine(signal);
    }

    /** Sends a signal to the engine and to every process of its containers. */
    public void signalWithContainers(String signal) {
        List<String> command = new ArrayList<>(List.of("kill", "-s", signal, "--"));
        // The namespace's first process is left out, because unshare would stop along with it.
        initProcess().flatMap(ProcessHandle::descendants).forEach(each -> command.add(Long.toString(each.pid())));
        // It fails if one of them has just ended.
        Command.run(Await.LIMIT, command);
    }

    /** Returns the path under which an engine finds a file of this machine. */
    public static String pathOf(Path file) {
        try {
            return ROOT.isPresent() ? "/mnt" + file.toRealPath() : file.toString();
        } catch (IOException e) {
            throw new LabException(file + " is missing", e);
        }
    }

    /** Kills the engine with its containers at once. */
    public void kill() {
        process().close();
    }

    /** Stops its CPU time without ending it: it keeps its connections and answers nothing. */
    public void pause() {
        signalEngine("STOP");
    }

    /** Undoes {@link #pause()}. */
    public void resume() {
        signalEngine("CONT");
    }

    /** The process id of {@code dockerd} itself. */
    public long pid() {
        return Await.value(
                "the daemon of " + host,
                Await.LIMIT,
                () -> initProcess()
                        .flatMap(ProcessHandle::children)
                        .filter(child -> child.info().commandLine().orElse("").contains("--data-root"))
                        .map(ProcessHandle::pid)
                        .findFirst()
                        .orElse(null));
    }

    private Stream<ProcessHandle> initProcess() {
        return ProcessHandle.of(process().pid()).stream().flatMap(ProcessHandle::children);
    }

    private void signalEngine(String signal) {
        Command.run("kill", "-s", signal, "--", Long.toString(pid())).orThrow();
    }

    /** Where it keeps what it has. */
    public Path data() {
        return directory.resolve("data");
    }

    @Override
    public String readVolume(String volume, String file) {
        return host.read(data().resolve("volumes", volume, "_data", file).toString());
    }

    /** The process of its latest run. */
    public LabProcess process() {
        return runs.getLast();
    }

    /**
     * Every call that could have changed something, as {@code METHOD /path}, in the order of the engine's log. Running a program in a container is
     * none: agents look names up that way.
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

    /** How many calls to force a new cluster the engine has received, from its log. */
    public long forceCalls() {
        return runs.stream()
                .flatMap(run -> run.lines().stream())
                .filter(line -> FORCE.matcher(line.text()).find())
                .count();
    }

    /** Returns as soon as its present run has received a call to force a new cluster. */
    public void awaitForceCall(Duration limit) {
        AtomicInteger read = new AtomicInteger();
        Await.until("a force on " + host, limit, () -> {
            List<LabProcess.Line> newLines = process().linesFrom(read.get());
            read.addAndGet(newLines.size());
            return newLines.stream().anyMatch(line -> FORCE.matcher(line.text()).find());
        });
    }

    /** When it was forced, told to leave, or restarted by way of {@link #restartSetting}. */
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

    /** How many requests its API has received. */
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
