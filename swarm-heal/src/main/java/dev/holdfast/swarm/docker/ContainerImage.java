package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;

/**
 * The image from which a container was created. It may no longer exist: with the containerd image store, a build or a
 * pull under the same name drops the image even while a container is running from it
 * (<a href="https://github.com/moby/moby/issues/48907">moby/moby#48907</a>). The name then refers to its successor.
 */
public record ContainerImage(String id, String name) {
    static final String NOT_FOUND = "No such image";

    /** Takes the response to {@code GET /containers/ID/json}. */
    static ContainerImage of(JsonNode container) {
        return new ContainerImage(
                DockerJson.text(container, "Image"), DockerJson.text(container.path("Config"), "Image"));
    }

    /** Returns whether Docker has confirmed that it has neither the image nor a successor. */
    boolean isMissing(DockerApi api) {
        return isMissing(api, id) && isMissing(api, name);
    }

    private static boolean isMissing(DockerApi api, String reference) {
        return api.command("GET", "/images/" + reference + "/json").isRefusedWith(NOT_FOUND);
    }

    /** Posts a request to create a container from this image, or else from its successor. */
    ApiReply<JsonNode> createContainer(DockerApi api, String path, ObjectNode body) {
        ApiReply<JsonNode> reply = api.post(path, body.deepCopy().put("Image", id));
        return reply.isRefusedWith(NOT_FOUND) ? api.post(path, body.deepCopy().put("Image", name)) : reply;
    }
}
