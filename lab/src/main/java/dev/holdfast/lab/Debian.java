package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A complete Debian system on a lab host, with systemd as PID 1 of its own PID namespace. Its root file system is an
 * overlay on a shared {@link DebianRoot}, so all changes are discarded when the lab is closed.
 */
final class Debian implements AutoCloseable {
    private final Host host;
    private final LabProcess process;

    private Debian(Host host, LabProcess process) {
        this.host = host;
        this.process = process;
    }

    /** Boots the system, and waits until systemd has finished starting up. */
    static Debian boot(Host host, Lab lab, Path root) {
        return boot(host, lab, root, "");
    }

    /** Boots the system on the engine's host, with the {@code docker} command and socket at their standard paths. */
    static Debian bootWithDocker(Dockerd engine, Lab lab, Path root) {
        Path socket = Path.of(URI.create(engine.url()).getPath());
        // Mount the socket's directory rather than the socket, because Docker recreates the socket when it restarts.
        return boot(engine.host(), lab, root, """
                mkdir run/engine
                mount --bind %s run/engine
                ln -s engine/%s run/docker.sock
                touch usr/bin/docker
                mount --bind -o ro "$(command -v docker)" usr/bin/docker
                """.formatted(socket.getParent(), socket.getFileName()));
    }

    /**
     * Boots the system. The script mounts an overlay root with the kernel's file systems, switches to it, and executes
     * systemd.
     *
     * @param mounts additional shell commands, which run in the new root directory just before the switch
     */
    private static Debian boot(Host host, Lab lab, Path root, String mounts) {
        Path directory = host.directory().resolve("debian");
        Path group = unifiedGroups().resolve(lab.cgroup()).resolve(host.name());
        try {
            for (String part : List.of("upper", "work", "root")) {
                Files.createDirectories(directory.resolve(part));
            }
            Files.createDirectories(group);
        } catch (IOException e) {
            throw new LabException("cannot create the Debian system of " + host, e);
        }
        String script = """
                set -e
                cd %1$s
                mount --make-rprivate /
                mount -t overlay overlay -o lowerdir=%2$s,upperdir=upper,workdir=work root
                cd root
                mount -t proc proc proc
                mount -t sysfs -o ro sysfs sys
                mount -t cgroup2 cgroup2 sys/fs/cgroup
                chmod 555 sys/fs/cgroup # like the root of a real tree
                mount -t tmpfs -o mode=755 tmpfs dev
                for device in null zero full random urandom tty; do
                  touch dev/$device
                  mount --bind /dev/$device dev/$device
                done
                mkdir dev/pts dev/shm
                mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
                ln -s pts/ptmx dev/ptmx
                mount -t tmpfs -o mode=755 tmpfs run
                mount -t tmpfs tmpfs tmp
                %4$s
                hostname %3$s
                mkdir -p mnt
                pivot_root . mnt
                umount -l mnt
                # systemd mounts a service's credentials in a namespace of its own, from where they must get back.
                mount --make-rshared /
                exec env -i container=lab PATH=/usr/sbin:/usr/bin /usr/lib/systemd/systemd --system \
                  --log-target=console --show-status=no
                """.formatted(directory, root, host.name(), mounts);
        LabProcess process = host.start(
                "debian",
                "sh",
                "-c",
                "echo $$ > %s/cgroup.procs && exec unshare --mount --pid --fork --kill-child --uts --ipc --cgroup sh -c \"$1\""
                        .formatted(group),
                "sh",
                script);
        Debian debian = new Debian(host, process);
        waitFor("the Debian system of " + host + " to be up").until(() -> {
            if (!process.isAlive()) {
                throw new LabException("the Debian system of " + host + " exited: " + process.log());
            }
            // Accept "degraded" too, because some units fail without the hardware and privileges of a real machine.
            return debian.run("systemctl", "is-system-running").out().matches("(?s)(running|degraded).*");
        });
        return debian;
    }

    /** Returns the mount point of the cgroup v2 hierarchy. */
    private static Path unifiedGroups() {
        try {
            return Files.readAllLines(Path.of("/proc/mounts")).stream()
                    .map(line -> line.split(" ", -1))
                    .filter(mount -> mount[2].equals("cgroup2"))
                    .map(mount -> Path.of(mount[1]))
                    .findFirst()
                    .orElseThrow(() -> new LabException("systemd needs cgroup v2, which is not mounted"));
        } catch (IOException e) {
            throw new LabException("cannot read /proc/mounts", e);
        }
    }

    Host host() {
        return host;
    }

    /** Writes a file in the system, and creates its parent directories if necessary. */
    void write(String path, String text) {
        Command.Output written = runWithEnvironment(
                Map.of("text", text), "sh", "-c", "mkdir -p \"${1%/*}\" && printf %s \"$text\" > \"$1\"", "sh", path);
        written.orThrow();
    }

    /** Runs a command in the system to completion. */
    Command.Output run(String... command) {
        return runWithEnvironment(Map.of(), command);
    }

    private Command.Output runWithEnvironment(Map<String, String> environment, String... command) {
        if (initPid().isEmpty()) {
            return new Command.Output(List.of(command), -1, "", "not booted yet");
        }
        List<String> full = new ArrayList<>(enter());
        environment.forEach((name, value) -> full.add(name + "=" + value));
        full.addAll(List.of(command));
        return Command.run(Polling.LIMIT, full);
    }

    /** Returns the command prefix that runs a command inside the system. */
    List<String> enter() {
        return List.of(
                "nsenter",
                "--target",
                initPid(),
                "--mount",
                "--pid",
                "--net",
                "--uts",
                "--ipc",
                "--cgroup",
                "--root",
                "--wd",
                "--",
                "env",
                "-i",
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
                "DEBIAN_FRONTEND=noninteractive");
    }

    /** Returns the PID of systemd as this machine sees it, or an empty string until {@code unshare} has forked it. */
    private String initPid() {
        String pid = Long.toString(process.pid());
        try {
            return Files.readString(Path.of("/proc", pid, "task", pid, "children"))
                    .strip();
        } catch (IOException e) {
            throw new LabException("the Debian system of " + host + " is gone", e);
        }
    }

    /** Returns a unit's property, as {@code systemctl show} prints it. */
    String property(String unit, String name) {
        return run("systemctl", "show", "--value", "--property", name, unit)
                .orThrow()
                .out()
                .strip();
    }

    @Override
    public void close() {
        process.close();
    }
}
