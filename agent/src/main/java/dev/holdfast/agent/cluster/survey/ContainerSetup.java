package dev.holdfast.agent.cluster.survey;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.runtime.Capability;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.OwnContainer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks the options with which this process's container was started. Users write their own {@code docker run}
 * commands, so each finding names the missing option. An error prevents the command from starting.
 *
 * @param own Docker's description of the container; empty if Docker does not respond
 * @param lacksSocket whether the mount of Docker's socket is missing
 * @param hostNetwork whether the container uses the host's network
 * @param missing the required capabilities that the container lacks
 * @param isPersistent tests whether files at a path outlive the container
 */
public record ContainerSetup(
        Optional<OwnContainer> own,
        boolean lacksSocket,
        boolean hostNetwork,
        List<Capability> missing,
        Predicate<Path> isPersistent) {
    /**
     * The timeout for inspecting the container. When Docker starts, it restarts its containers before it serves the API
     * (Moby's {@code Daemon.restore}), so a request can block for a long time. VRRP must not wait for that.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    /** Inspects this process's container. Returns empty if the process does not run in a container. */
    public static Optional<ContainerSetup> inspect(URI dockerHost) {
        if (!OwnContainer.exists()) {
            return Optional.empty();
        }
        boolean lacksSocket = lacksSocket(dockerHost);
        Optional<OwnContainer> own = isUnixSocket(dockerHost)
                        && !lacksSocket
                        && OwnContainer.inspect(new DockerConnection(dockerHost), TIMEOUT)
                                instanceof ApiReply.Ok<OwnContainer> reply
                ? Optional.of(reply.value())
                : Optional.empty();
        return Optional.of(new ContainerSetup(
                own,
                lacksSocket,
                own.filter(OwnContainer::hostNetwork).isPresent() || (own.isEmpty() && seesHostInterface()),
                // If the capabilities cannot be read, assume that none is missing: -1 has all bits set.
                Capability.missingFrom(Capability.ofThisProcess().orElse(-1)),
                OwnContainer::keeps));
    }

    private static boolean isUnixSocket(URI dockerHost) {
        return "unix".equals(dockerHost.getScheme());
    }

    /**
     * Returns whether Docker's Unix socket is not mounted. Any other kind of address is a configuration error, which no
     * mount would fix.
     */
    static boolean lacksSocket(URI dockerHost) {
        Path socket = Path.of(Objects.requireNonNullElse(dockerHost.getPath(), ""));
        // If the source of a -v mount does not exist, Docker creates a directory there (Moby's MountPoint.Setup), so a
        // mistyped path shows up as a directory.
        return isUnixSocket(dockerHost) && (!Files.exists(socket) || Files.isDirectory(socket));
    }

    /** Returns an error if the agent can neither write to its runtime directory nor create it. */
    public static Optional<Finding> checkRunDir(Path runDir, Predicate<Path> isWritable) {
        // Test the directory itself or, if it does not exist yet, its nearest existing ancestor.
        Optional<Path> existing = Stream.iterate(runDir.toAbsolutePath(), Objects::nonNull, Path::getParent)
                .filter(Files::exists)
                .findFirst();
        if (existing.isEmpty() || isWritable.test(existing.get())) {
            return Optional.empty();
        }
        return Optional.of(
                Finding.of(FindingCode.CONTAINER_MISCONFIGURED, "run-dir").with("runDirectory", runDir.toString()));
    }

    /**
     * Guesses whether the container uses the host's network, for when Docker cannot be asked. A host has a physical
     * interface or Docker's bridge, whereas a container's own network namespace has neither.
     */
    private static boolean seesHostInterface() {
        try (Stream<Path> links = Files.list(Path.of("/sys/class/net"))) {
            return links.anyMatch(link -> Files.exists(link.resolve("device")) || Files.exists(link.resolve("bridge")));
        } catch (IOException e) {
            return true;
        }
    }

    /** Checks what every command needs: access to the host's network and, if {@code needsDocker} is set, to Docker. */
    public List<Finding> checkAccess(String host, boolean needsDocker) {
        List<Finding> findings = new ArrayList<>();
        if (!hostNetwork) {
            findings.add(Finding.of(FindingCode.CONTAINER_MISCONFIGURED, "network"));
        }
        if (needsDocker && lacksSocket) {
            findings.add(Finding.of(FindingCode.CONTAINER_LIMITED, "socket").with("host", host));
        }
        return findings;
    }

    /** Checks the container for {@code init} and {@code join}, which write the configuration to {@code directory}. */
    public List<Finding> checkForWriting(String host, Optional<Path> directory) {
        List<Finding> findings = checkAccess(host, /* needsDocker= */ false);
        if (missing.contains(Capability.NET_RAW)) {
            findings.add(lacks(List.of(Capability.NET_RAW)));
        }
        directory
                .filter(isPersistent.negate())
                .ifPresent(lost -> findings.add(Finding.of(FindingCode.CONTAINER_MISCONFIGURED, "configuration")
                        .with("configDirectory", lost.toString())));
        return findings;
    }

    /** Checks the container for running the agent. Self-healing has additional requirements. */
    public List<Finding> checkForAgent(String host, boolean selfHealing, Path stateDir) {
        if (own.filter(OwnContainer::swarmTask).isPresent()) {
            return List.of(Finding.of(FindingCode.CONTAINER_MISCONFIGURED, "swarm-task")
                    .with("swarmTask", true));
        }
        List<Finding> findings = checkAccess(host, selfHealing);
        if (!missing.isEmpty()) {
            findings.add(lacks(missing));
        }
        if (selfHealing && own.isPresent()) {
            findings.addAll(checkForSelfHealing(own.get(), host, stateDir));
        }
        return findings;
    }

    private List<Finding> checkForSelfHealing(OwnContainer container, String host, Path stateDir) {
        List<Finding> findings = new ArrayList<>();

        if (!container.returnsWithDocker()) {
            findings.add(Finding.of(FindingCode.CONTAINER_LIMITED, "restart")
                    .with("host", host)
                    .with("lacksRestartPolicy", true)
                    .with("container", container.name()));
        }
        if (container.lacksImage()) {
            findings.add(Finding.of(FindingCode.CONTAINER_LIMITED, "image")
                    .with("host", host)
                    .with("missingImage", container.image().name()));
        }
        if (!isPersistent.test(stateDir)) {
            findings.add(Finding.of(FindingCode.CONTAINER_LIMITED, "state")
                    .with("host", host)
                    .with("stateDirectory", stateDir.toString()));
        }
        if (!container.hostProcesses()) {
            findings.add(Finding.of(FindingCode.CONTAINER_LIMITED, "processes")
                    .with("host", host)
                    .with("lacksHostProcesses", true)
                    .asNote());
        }
        return findings;
    }

    /** Returns the error for missing Linux capabilities, with the {@code docker run} options that would add them. */
    private static Finding lacks(List<Capability> capabilities) {
        return Finding.of(FindingCode.CONTAINER_MISCONFIGURED, "capabilities").with("capabilities", capabilities);
    }
}
