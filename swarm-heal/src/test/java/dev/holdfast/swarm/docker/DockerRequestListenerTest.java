package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which endpoints a {@link DockerConnection} reports to its listener. They become metric tags, so they must not
 * contain IDs or names. The client's socket does not exist, so every request fails immediately.
 */
class DockerRequestListenerTest {
    private final List<String> endpoints = new ArrayList<>();
    private final DockerConnection client = new DockerConnection(
            URI.create("unix:///nonexistent/docker.sock"), (_, endpoint, _, _) -> endpoints.add(endpoint));

    @ParameterizedTest
    @CsvSource(textBlock = """
            /info,                           /info
            /swarm/leave?force=true,         /swarm/leave
            /containers/json?all=true,       /containers/json
            /containers/create?name=web,     /containers/create
            /containers/3f2a/json,           /containers/{id}/json
            /nodes/x7k2,                     /nodes/{id}
            /services/web/update?version=12, /services/{id}/update
            /images/team/web:1/json,         /images/{id}/json
            /images/team/web,                /images/{id}
            """)
    void removesIdsNamesAndQueryFromEndpoint(String path, String expectedEndpoint) {
        get(path);
        assertThat(endpoints).containsExactly(expectedEndpoint);
    }

    @Test
    void doesNotReportEventStream() {
        get("/events?since=0");
        assertThat(endpoints).isEmpty();
    }

    private void get(String path) {
        var _ = client.send("GET", path, Optional.empty(), Duration.ofSeconds(30), _ -> "ignored");
    }
}
