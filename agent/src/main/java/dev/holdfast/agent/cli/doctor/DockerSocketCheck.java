package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.swarm.ForceFindings;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.docker.DockerWriteCheck;
import dev.holdfast.swarm.docker.OwnContainer;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The {@link Doctor}'s check that Docker's socket exists, is accessible, and accepts connections and changes, and
 * that Docker would start again after a restart. It also asks Docker for encrypted overlay networks, which need an additional firewall rule.
 */
record DockerSocketCheck(HoldfastConfig config, CheckResults results) {
    private static final Duration WRITE_CHECK_TIMEOUT = Duration.ofSeconds(5);

    /**
     * Runs the check, unless Swarm support is disabled.
     *
     * @param isAgentRunning whether a Holdfast agent is running on this host
     * @param policy the policy that is in effect on this host
     */
    void run(boolean isAgentRunning, RecoveryPolicy policy) {
        if (!config.swarm().enabled()) {
            return;
        }
        Path socket = Path.of(config.swarm().dockerHost().getPath());
        if (isAgentRunning && Files.exists(socket) && !Files.isWritable(socket)) {
            // This user lacks access to the socket, but the running agent may well have it.
            return;
        }
        if (!Files.exists(socket) && OwnContainer.exists()) {
            // ContainerSetup already reports that the socket is not mounted into the container.
            return;
        }
        if (!Files.exists(socket) && !expectsDocker()) {
            results.skip("Docker (not installed; Holdfast will monitor it once it is)");
        } else if (!Files.exists(socket)) {
            results.addCheck(List.of(Finding.of(FindingCode.DOCKER_SOCKET_INACCESSIBLE, socket.toString())
                    .with("missing", true)));
        } else if (!Files.isReadable(socket) || !Files.isWritable(socket)) {
            results.addCheck(List.of(Finding.of(FindingCode.DOCKER_SOCKET_INACCESSIBLE, socket.toString())
                    .with("permissionDenied", true)));
        } else if (!acceptsConnections(socket)) {
            results.addCheck(List.of(Finding.of(FindingCode.DOCKER_SOCKET_INACCESSIBLE, socket.toString())));
        } else {
            DockerConnection docker = new DockerConnection(config.swarm().dockerHost());
            DockerWriteCheck writes = new DockerWriteCheck(docker, WRITE_CHECK_TIMEOUT);
            // Outside a Swarm, Holdfast neither changes anything in Docker nor restarts it.
            boolean inSwarm = !writes.isOutsideSwarm();
            results.addCheck(inSwarm ? checkWrites(writes, socket, policy) : List.of());
            if (inSwarm) {
                checkDockerWouldStart(docker);
            }
        }
    }

    private void checkDockerWouldStart(DockerConnection docker) {
        ApiReply<DaemonInfo> reply = new DockerServiceGateway(docker).inspectDaemon();
        if (!(reply instanceof ApiReply.Ok<DaemonInfo>(DaemonInfo daemon))) {
            results.skip("Docker's configuration (" + reply.describe() + ")");
        } else {
            results.addCheck(ForceFindings.checkDockerWouldStart(daemon).stream()
                    .map(finding -> finding.with("host", config.node()))
                    .toList());
            results.supersede(ForceFindings.DOCKER_WOULD_NOT_START.asLocal(config.node()));
        }
    }

    /** Reports a socket that accepts connections but rejects changes, as a read-only socket proxy does. */
    private List<Finding> checkWrites(DockerWriteCheck check, Path socket, RecoveryPolicy policy) {
        Map<DockerWriteCheck.Section, String> rejections = check.findRejections();
        if (rejections.isEmpty()) {
            return List.of();
        }

        Finding finding = Finding.of(FindingCode.DOCKER_SOCKET_RESTRICTED, socket.toString())
                .with(
                        "paths",
                        rejections.keySet().stream()
                                .map(DockerWriteCheck.Section::path)
                                .toList())
                .with("error", rejections.values().iterator().next())
                .with("inContainer", OwnContainer.exists());
        // A read-only socket is a reasonable choice for an agent that only observes.
        return List.of(policy.repairsAutomatically() ? finding : finding.asNote());
    }

    /** Describes the traffic that encrypted overlay networks need, if any exist. The firewall test cannot send it. */
    Optional<String> describeEncryptedNetworks() {
        if (!config.swarm().enabled()
                || !acceptsConnections(Path.of(config.swarm().dockerHost().getPath()))) {
            return Optional.empty();
        }
        var reply = new DockerServiceGateway(new DockerConnection(config.swarm().dockerHost())).listOverlayNetworks();
        List<String> names = reply instanceof ApiReply.Ok<List<OverlayNetwork>>(var networks)
                ? networks.stream()
                        .filter(OverlayNetwork::encrypted)
                        .map(OverlayNetwork::name)
                        .toList()
                : List.of();
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of("IP protocol 50 (ESP), which encrypted overlay networks need between the hosts ("
                        + Excerpt.join(", ", names)
                        + "). To allow it in ufw, run: sudo ufw allow proto esp from NETWORK");
    }

    /** Returns whether a missing socket is a problem: Docker is installed, or an instance requires a Swarm. */
    private boolean expectsDocker() {
        boolean hasUnit = Stream.of("/etc", "/lib", "/usr/lib")
                .anyMatch(root -> Files.exists(Path.of(root, "systemd/system/docker.service")));
        boolean requiresSwarm = config.vrrp().effectiveInstances().stream()
                .flatMap(instance -> instance.track().swarm().stream())
                .anyMatch(TrackConfig.SwarmTracking.ON::equals);
        return hasUnit || requiresSwarm;
    }

    private static boolean acceptsConnections(Path socket) {
        try (SocketChannel _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
