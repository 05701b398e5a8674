package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which containers without a label are listed as proxies, and in which state. */
class DockerClaimantsTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case, state, published port, remembered name, last event, its signal, the listed state and ports
            running,          running,    80,   other,   start, 0,  READY [80]
            another port,     running,    8080, other,   start, 0,  ''
            being stopped,    running,    443,  traefik, kill,  15, STOPPING [443]
            stopped,          exited,     0,    traefik, kill,  15, ''
            stopped in loop , exited,     0,    traefik, stop,  0,  ''
            crashed,          exited,     0,    traefik, start, 0,  DOWN []
            crashed on HUP,   exited,     0,    traefik, kill,  1,  DOWN []
            crash loop,       restarting, 0,    traefik, start, 0,  DOWN []
            power failure,    exited,     80,   traefik, start, 0,  DOWN []
            recreated,        created,    0,    traefik, start, 0,  ''
            similar name,     exited,     0,    trae,    start, 0,  ''
            no events,        exited,     0,    traefik,      , 0,  ''
            """)
    void listsProxyUnlessSomeoneHasStoppedIt(
            String name, String state, int port, String remembered, String event, int signal, String expected)
            throws IOException {
        StubDockerServer docker = new StubDockerServer();
        try {
            String ports =
                    port == 0 ? "" : "{\"IP\": \"0.0.0.0\", \"PublicPort\": %d, \"Type\": \"tcp\"}".formatted(port);
            byte[] listed = """
                    [{"Id": "id", "Names": ["/app/link", "/traefik"], "Image": "web:1", "State": "%s", "Ports": [%s]}]
                    """.formatted(state, ports).getBytes(StandardCharsets.UTF_8);
            docker.handle("/containers/json", exchange -> {
                try (exchange) {
                    boolean byLabel = exchange.getRequestURI().getQuery().contains("label");
                    exchange.sendResponseHeaders(200, 0);
                    exchange.getResponseBody().write(byLabel ? "[]".getBytes(StandardCharsets.UTF_8) : listed);
                }
            });
            docker.respond("/events", event == null ? 500 : 200, """
                    {"Action": "%s", "Actor": {"ID": "id", "Attributes": {"signal": "%d"}}}
                    """.formatted(event, signal));

            var reply = (ApiReply.Ok<List<Claimant>>)
                    new DockerServiceGateway(docker.client()).listClaimants(List.of(remembered));

            assertThat(reply.value().stream()
                            .map(container -> container.state() + " " + container.probedPorts())
                            .collect(Collectors.joining()))
                    .isEqualTo(expected);
            assertThat(reply.value()).extracting(Claimant::service).isSubsetOf("traefik");
        } finally {
            docker.stop();
        }
    }

    /** Docker keeps only 256 events, so the health checks of other containers soon displace a signal. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case,                       state,   started at,           the listed state
            still stopping,               running, 2020-01-01T00:00:00Z, STOPPING
            stopped,                      exited,  2020-01-01T00:00:00Z, ''
            its start has been displaced, running, 2999-01-01T00:00:00Z, READY
            """)
    void remembersSignalThatDockerHasForgotten(String name, String state, String startedAt, String expected)
            throws IOException {
        String listing = """
                [{"Id": "id", "Names": ["/proxy"], "State": "%s", "Labels": {"holdfast.address": "10.0.0.9"}}]""";
        StubDockerServer docker = new StubDockerServer();
        try {
            DockerServiceGateway gateway = new DockerServiceGateway(docker.client());
            docker.respond("/containers/json", 200, listing.formatted("running"));
            docker.respond("/containers/id/json", 200, "{\"State\": {\"StartedAt\": \"" + startedAt + "\"}}");
            docker.respond("/events", 200, """
                    {"Action": "kill", "Actor": {"ID": "id", "Attributes": {"signal": "15"}}}""");
            assertThat(gateway.listClaimants(List.of()).describe()).contains("STOPPING");

            docker.respond("/containers/json", 200, listing.formatted(state));
            docker.respond("/events", 200, "");
            var reply = (ApiReply.Ok<List<Claimant>>) gateway.listClaimants(List.of());

            assertThat(reply.value().stream().map(proxy -> proxy.state().name()).collect(Collectors.joining()))
                    .isEqualTo(expected);
        } finally {
            docker.stop();
        }
    }
}
