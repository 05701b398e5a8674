package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.host.Tool;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Asks Docker whether it accepts its configuration, with {@code dockerd --validate} (Docker 23.0 and later). The
 * command includes the flags of the running daemon, because Docker rejects a setting that is both a flag and in the
 * file. Thread-safe.
 */
final class DaemonValidator {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** How long the verdict on an unreadable file is reused, because a recovery asks twice per second. */
    private static final Duration MAX_AGE = Duration.ofSeconds(15);

    private static final int MAX_ERROR_LENGTH = 300;

    private record Verdict(DaemonProcess daemon, ByteBuffer settings, Optional<String> error, long nanos) {
        /** A run may need a container, so a readable file is only checked again when it or the daemon has changed. */
        boolean isFresh() {
            return settings.hasRemaining() || System.nanoTime() - nanos < MAX_AGE.toNanos();
        }
    }

    private final DockerApi api;
    private @Nullable Verdict last;

    DaemonValidator(DockerConnection client) {
        this.api = new DockerApi(client, TIMEOUT);
    }

    /**
     * Returns Docker's objection, or empty if it has none or cannot be asked.
     *
     * @param settings as much of the configuration file as is readable, which only serves to detect a change
     */
    synchronized Optional<String> findError(DaemonProcess daemon, ByteBuffer settings) {
        Optional<Verdict> earlier = Optional.ofNullable(last)
                .filter(verdict ->
                        verdict.daemon().equals(daemon) && verdict.settings().equals(settings));
        boolean isFresh = earlier.filter(Verdict::isFresh).isPresent();
        if (!isFresh && run(daemon) instanceof ApiReply.Ok<Tool.Exit>(Tool.Exit exit)) {
            last = new Verdict(daemon, settings, parseError(exit), System.nanoTime());
            return last.error();
        }
        // A timeout on a busy host does not cancel an earlier objection.
        return earlier.flatMap(Verdict::error);
    }

    private ApiReply<Tool.Exit> run(DaemonProcess daemon) {
        boolean seesDaemonRoot = HostFiles.ofProcess(daemon.pid()).isPresent();
        List<String> command = new ArrayList<>();
        if (seesDaemonRoot || OwnContainer.exists()) {
            command.addAll(List.of("chroot", "/proc/" + daemon.pid() + "/root"));
        }
        command.addAll(List.of(daemon.program(), "--validate"));
        command.addAll(daemon.flags());
        return OwnContainer.exists() && !seesDaemonRoot
                ? HostCommand.runInPrivilegedContainer(api, command)
                : HostCommand.run(command, TIMEOUT);
    }

    /**
     * Returns the reason for a rejection, without the values that may contain a password. Docker exits with 1 if it
     * rejects its configuration, whereas an unknown flag and the errors of chroot(1) result in 125 or more.
     */
    static Optional<String> parseError(Tool.Exit exit) {
        // A user other than root may be unable to read a file that the daemon can read.
        if (exit.status() != 1 || exit.output().contains("permission denied")) {
            return Optional.empty();
        }
        String error = exit.output()
                .strip()
                .replaceFirst("(?s).*unable to configure the Docker daemon with file [^:]*: ", "")
                .replaceFirst("(?s): \\(from flag.*", "")
                .replaceAll("//\\S*@", "//")
                .replaceAll("\\s+", " ");
        return Optional.of(error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)));
    }
}
