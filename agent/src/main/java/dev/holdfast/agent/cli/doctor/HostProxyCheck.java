package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.swarm.core.cluster.Claimant;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Suggests a health check for a proxy that runs directly on the host or on the host's network. Docker publishes no port
 * for such a proxy, so a VIP does not follow it. A socket whose process cannot be inspected is ignored, because it may
 * be Docker's.
 */
public final class HostProxyCheck {
    /** Captures the port (hexadecimal) and the inode of a socket that listens on all addresses, in /proc/net/tcp. */
    private static final Pattern LISTENER = Pattern.compile("\\d+: 0+:(\\p{XDigit}{4}) \\S+ 0A(?: +\\S+){5} +(\\d+)");

    private static final Set<String> DOCKER_PROGRAMS = Set.of("dockerd", "docker-proxy");

    private HostProxyCheck() {}

    /** Returns the suggestion, unless a VIP that tracks the Swarm already has a check or a script. */
    public static List<Finding> run(HoldfastConfig config) {
        return run(config, Path.of("/proc"));
    }

    static List<Finding> run(HoldfastConfig config, Path proc) {
        List<InstanceConfig> instances = config.vrrp().effectiveInstances().stream()
                .filter(instance -> instance.track().swarm().isPresent())
                .toList();
        boolean hasCheck = instances.stream()
                .map(InstanceConfig::track)
                .anyMatch(track -> !track.checks().isEmpty() || !track.scripts().isEmpty());
        if (instances.isEmpty() || hasCheck) {
            return List.of();
        }
        return Stream.of("net/tcp", "net/tcp6")
                .flatMap(table -> HostInspector.readFile(proc.resolve(table)).stream())
                .flatMap(table -> LISTENER.matcher(table).results())
                .filter(socket -> Claimant.WEB_PORTS.contains(port(socket)))
                .sorted(Comparator.comparingInt(HostProxyCheck::port))
                .flatMap(socket -> findProgram(proc, socket.group(2)).stream()
                        .filter(program -> !DOCKER_PROGRAMS.contains(program))
                        .map(program -> Finding.of(FindingCode.PROXY_NOT_TRACKED, program)
                                .with("port", port(socket))
                                .with("instance", instances.getFirst().spec().name())))
                .limit(1)
                .toList();
    }

    private static int port(MatchResult socket) {
        return Integer.parseInt(socket.group(1), 16);
    }

    /** Returns the name of a process that has the socket open. */
    private static Optional<String> findProgram(Path proc, String inode) {
        Path socket = Path.of("socket:[" + inode + "]");
        return list(proc).stream()
                .filter(process -> list(process.resolve("fd")).stream().anyMatch(fd -> linksTo(fd, socket)))
                .findFirst()
                .flatMap(process -> HostInspector.readFile(process.resolve("comm")))
                .map(String::strip);
    }

    /** Lists a directory, which is empty if its process has ended or belongs to another user. */
    private static List<Path> list(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of();
        }
    }

    private static boolean linksTo(Path link, Path target) {
        try {
            return Files.readSymbolicLink(link).equals(target);
        } catch (IOException e) {
            return false;
        }
    }
}
