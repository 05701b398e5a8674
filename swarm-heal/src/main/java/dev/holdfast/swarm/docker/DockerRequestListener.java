package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.ApiReply;
import java.time.Duration;

/** Receives the duration and outcome of each request that a {@link DockerConnection} sends, for metrics. */
@FunctionalInterface
public interface DockerRequestListener {
    /**
     * Called on the requesting thread after a request has completed, failed or timed out. Must return quickly.
     *
     * @param method the HTTP method
     * @param endpoint the path without its query and with IDs and names replaced, such as {@code /nodes/{id}/update}
     */
    void onRequestCompleted(String method, String endpoint, ApiReply<?> reply, Duration duration);
}
