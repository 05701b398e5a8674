package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.nonEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Reads the {@link NetworkAttachment}s of the standalone containers, and restores them. */
record DockerAttachments(DockerApi api) {

    /** Lists the attachments of the running containers. */
    ApiReply<List<NetworkAttachment>> list(Optional<String> dataRoot) {
        return StandaloneContainers.inspect(api, JsonNode.class, container -> attachmentsOf(container, dataRoot))
                .map(attachments -> attachments.stream().flatMap(List::stream).toList());
    }

    private static List<NetworkAttachment> attachmentsOf(JsonNode container, Optional<String> dataRoot) {
        if (!container.at("/State/Running").asBoolean()) {
            return List.of();
        }
        return container
                .at("/NetworkSettings/Networks")
                .propertyStream()
                .filter(network -> StandaloneContainers.isSwarmNetwork(text(network.getValue(), "NetworkID")))
                .map(network -> toAttachment(
                        text(container, "Name").replaceFirst("^/", ""),
                        network.getKey(),
                        network.getValue(),
                        readStoredNetworks(text(container, "Id"), dataRoot).path(network.getKey())))
                .toList();
    }

    /**
     * Reads Docker's own record of a container's endpoints, or returns a missing node. The API shows an address that
     * Swarm has chosen in the same way as a fixed one, and only this file tells them apart ({@code connectToNetwork} in
     * Moby).
     */
    private static JsonNode readStoredNetworks(String containerId, Optional<String> dataRoot) {
        Optional<Path> file = dataRoot.flatMap(
                root -> HostFiles.ofThisHost().find(Path.of(root, "containers", containerId, "config.v2.json")));
        try {
            return file.isEmpty()
                    ? DockerJson.JSON.missingNode()
                    : DockerJson.JSON.readTree(file.get().toFile()).at("/NetworkSettings/Networks");
        } catch (IOException _) {
            return DockerJson.JSON.missingNode();
        }
    }

    private static NetworkAttachment toAttachment(
            String container, String network, JsonNode endpoint, JsonNode stored) {
        // Without the stored record, the address may be a fixed one, so it is kept.
        JsonNode fixed = stored.path("IPAMOperational").asBoolean()
                ? DockerJson.JSON.missingNode()
                : endpoint.path("IPAMConfig");
        ObjectNode settings = DockerJson.JSON.createObjectNode();
        for (String name : List.of("DriverOpts", "Links", "GwPriority")) {
            if (endpoint.hasNonNull(name)) {
                settings.set(name, endpoint.get(name));
            }
        }
        nonEmpty(text(stored, "DesiredMacAddress")).ifPresent(address -> settings.put("MacAddress", address));
        return new NetworkAttachment(
                container,
                network,
                endpoint.path("Aliases").valueStream().map(JsonNode::asText).toList(),
                nonEmpty(text(fixed, "IPv4Address")),
                nonEmpty(text(fixed, "IPv6Address")),
                settings.isEmpty() ? Optional.empty() : Optional.of(settings.toString()));
    }

    /** Connects the container to its network. If a fixed address is in use, this fails after 20 seconds. */
    ApiReply<String> restore(NetworkAttachment attachment) {
        ApiReply<String> reply = connect(attachment);
        if (reply.isRefusedWith(StandaloneContainers.ATTACH_TIMEOUT)) {
            forgetTimedOutAttempt(attachment);
        }
        return reply.isRefusedWith("is already attached to network") ? new ApiReply.Ok<>("done") : reply;
    }

    /**
     * After a {@linkplain StandaloneContainers#hasAttachTimedOut timeout}, the next attempt would bypass Swarm, and take
     * an address that may be in use. Docker forgets the timeout if that attempt fails, or when it is undone.
     */
    private void forgetTimedOutAttempt(NetworkAttachment attachment) {
        var _ = connect(attachment.withoutFixedAddresses())
                .flatMap(_ -> api.command(
                        "POST",
                        "/networks/" + attachment.network() + "/disconnect",
                        DockerJson.JSON.createObjectNode().put("Container", attachment.container())));
    }

    private ApiReply<String> connect(NetworkAttachment attachment) {
        ObjectNode body = DockerJson.JSON.createObjectNode().put("Container", attachment.container());
        try {
            body.set(
                    "EndpointConfig",
                    DockerJson.JSON.readValue(attachment.settings().orElse("{}"), ObjectNode.class));
        } catch (JacksonException _) {
            return new ApiReply.Failed<>(
                    ConnectionFault.NOT_UNDERSTOOD, "the saved settings of the endpoint are damaged");
        }
        attachment.aliases().forEach(body.withArray("/EndpointConfig/Aliases")::add);
        attachment
                .ipv4Address()
                .ifPresent(ip -> body.withObject("/EndpointConfig/IPAMConfig").put("IPv4Address", ip));
        attachment
                .ipv6Address()
                .ifPresent(ip -> body.withObject("/EndpointConfig/IPAMConfig").put("IPv6Address", ip));
        return api.command("POST", "/networks/" + attachment.network() + "/connect", body);
    }
}
