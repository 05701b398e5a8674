package dev.holdfast.agent.cluster.survey;

import dev.holdfast.agent.runtime.Capability;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How the container of this process was started, and what follows from that. People write their own {@code docker run}
 * lines, so each finding names the missing flag. With an error, the command does not start.
 *
 * @param own what Docker says about it; empty without an answer
 * @param hasSocket whether Docker's socket is mounted
 * @param hostNetwork whether it has the host's network
 * @param missing the required capabilities that it lacks
 * @param keeps tests whether what is written at a path outlasts the container
 */
public record ContainerSetup(
        Optional<OwnContainer> own,
        boolean hasSocket,
        boolean hostNetwork,
        List<Capability> missing,
        Predicate<Path> keeps) {
    /** A starting Docker runs its containers before it answers, and VRRP should not wait long for that. */
    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    /** Inspects the container. Returns empty outside one. */
    public static Optional<ContainerSetup> inspect(URI dockerHost) {
        if (!OwnContainer.exists()) {
            return Optional.empty();
        }
        Path socket = Path.of(Objects.requireNonNullElse(dockerHost.getPath(), ""));
        // For a mistyped source of a mount, Docker makes a directory.
        boolean hasSocket = Files.exists(socket) && !Files.isDirectory(socket);
        Optional<OwnContainer> own = hasSocket
                        && OwnContainer.inspect(new DockerConnection(dockerHost), TIMEOUT)
                                instanceof ApiReply.Ok<OwnContainer> reply
                ? Optional.of(reply.value())
                : Optional.empty();
        return Optional.of(new ContainerSetup(
                own,
                hasSocket,
                own.filter(OwnContainer::hostNetwork).isPresent() || (own.isEmpty() && seesHostInterface()),
                Capability.missingFrom(Capability.ofThisProcess().orElse(-1)),
                OwnContainer::keeps));
    }

    /** A host has a network card or Docker's bridge. A container's own network has neither. */
    private static boolean seesHostInterface() {
        try (Stream<Path> links = Files.list(Path.of("/sys/class/net"))) {
            return links.anyMatch(link -> Files.exists(link.resolve("device")) || Files.exists(link.resolve("bridge")));
        } catch (IOException e) {
            return true;
        }
    }

    /** Returns what keeps any command from seeing the host's network and, if it is needed, Docker. */
    public List<Finding> checkAccess(String host, boolean needsDocker) {
        List<Finding> findings = new ArrayList<>();
        if (!hostNetwork) {
            findings.add(unfit("network", "The container lacks --network host", "It can't see the host's interfaces."));
        }
        if (needsDocker && !hasSocket) {
            findings.add(new Finding(
                    FindingCode.CONTAINER_LIMITED,
                    "socket",
                    "Holdfast on " + host + " can't heal the Swarm",
                    "Its container lacks Docker's socket.",
                    "Start it anew with -v /var/run/docker.sock:/var/run/docker.sock, or set swarm.enabled = false."));
        }
        return findings;
    }

    /** Returns the findings for {@code init} and {@code join}, which write into that folder if there is one. */
    public List<Finding> checkForWriting(String host, Optional<Path> folder) {
        List<Finding> findings = checkAccess(host, /* needsDocker= */ false);
        if (missing.contains(Capability.NET_RAW)) {
            findings.add(lacks(List.of(Capability.NET_RAW)));
        }
        folder.filter(keeps.negate())
                .ifPresent(lost -> findings.add(unfit(
                        "configuration",
                        "The container lacks -v " + lost + ":" + lost,
                        "The configuration would vanish with it, so nothing was written.")));
        return findings;
    }

    /** Returns the findings for an agent. */
    public List<Finding> checkForAgent(String host, boolean heals, Path stateDir) {
        if (own.filter(OwnContainer::swarmTask).isPresent()) {
            return List.of(
                    unfit(
                            "swarm-task",
                            "Holdfast can't run as a Swarm service",
                            "A heal stops the Swarm's tasks, and would stop the agent that must finish it. Remove the service."));
        }
        List<Finding> findings = checkAccess(host, heals);
        if (!missing.isEmpty()) {
            findings.add(lacks(missing));
        }
        own.filter(_ -> heals).ifPresent(container -> findings.addAll(checkHealing(container, host, stateDir)));
        return findings;
    }

    private List<Finding> checkHealing(OwnContainer container, String host, Path stateDir) {
        List<Finding> findings = new ArrayList<>();
        String lacks = "Holdfast's container on " + host + " lacks ";
        if (!container.returnsWithDocker()) {
            findings.add(new Finding(
                    FindingCode.CONTAINER_LIMITED,
                    "restart",
                    lacks + "--restart always",
                    "It might not come back after a restart of Docker, so a heal would leave that restart to you.",
                    "sudo docker update --restart always " + container.name()));
        }
        if (!keeps.test(stateDir)) {
            findings.add(new Finding(
                    FindingCode.CONTAINER_LIMITED,
                    "state",
                    lacks + "a volume for its state",
                    "A new container would not know where the services keep their data, nor how to join the Swarm again.",
                    "Start it anew with -v " + stateDir + ":" + stateDir));
        }
        if (!container.hostProcesses()) {
            findings.add(new Finding(
                            FindingCode.CONTAINER_LIMITED,
                            "processes",
                            lacks + "--pid host",
                            "It takes network storage for a local disk, and reads Docker's settings only if they are mounted.",
                            "Start it anew with --pid host")
                    .asNote());
        }
        return findings;
    }

    private static Finding lacks(List<Capability> capabilities) {
        return unfit(
                "capabilities",
                "The container lacks --privileged, or"
                        + capabilities.stream()
                                .map(name -> " --cap-add " + name)
                                .collect(Collectors.joining()),
                "It must also run as root.");
    }

    private static Finding unfit(String subject, String title, String detail) {
        return Finding.of(FindingCode.CONTAINER_MISCONFIGURED, subject, title, detail);
    }
}
