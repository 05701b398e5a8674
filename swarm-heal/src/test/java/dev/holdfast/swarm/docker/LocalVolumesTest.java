package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests when Holdfast asks Docker for volumes. On a manager, a request for the list waits for the leader. */
class LocalVolumesTest {
    private static final String NAS = "{\"Name\": \"nas\", \"Options\": {\"type\": \"nfs\"}}";

    private final StubDockerServer docker = new StubDockerServer();
    private final DockerServiceGateway gateway = new DockerServiceGateway(docker.client());

    LocalVolumesTest() throws IOException {}

    @AfterEach
    void stopServer() {
        docker.stop();
    }

    @Test
    void inspectsOnlyExistingVolumesAndOnlyOnceForEachContainer() {
        docker.respond("/volumes", 200, "{\"Volumes\": [" + NAS + "]}");
        docker.respond("/volumes/nas", 200, NAS);
        serveContainer("first");
        assertThat(gateway.listTaskContainers().describe()).contains("SHARED");
        assertThat(gateway.listTaskContainers().describe()).contains("SHARED");
        var _ = gateway.listStandaloneData();
        var _ = gateway.findSharedVolumes(Instant.EPOCH);

        // Between two containers, the volume can be recreated with other options.
        docker.respond("/volumes/nas", 200, "{\"Name\": \"nas\"}");
        serveContainer("second");
        assertThat(gateway.listTaskContainers().describe()).contains("LOCAL");

        assertThat(volumeRequests()).containsExactly("/volumes/nas", "/volumes/nas");
    }

    @Test
    void listsVolumesAgainForServiceWithNewVolume() {
        docker.respond("/volumes", 200, "{}");
        serveService("db");
        assertThat(gateway.listServices().describe()).contains("localData=true");
        assertThat(gateway.listServices().describe()).contains("localData=true");
        assertThat(volumeRequests()).hasSize(1);

        docker.respond("/volumes", 200, "{\"Volumes\": [" + NAS + "]}");
        serveService("nas");
        assertThat(gateway.listServices().describe()).contains("sharedData=true");
    }

    private void serveContainer(String id) {
        docker.respond("/containers/json", 200, """
                [{"Id": "%s", "Mounts": [{"Name": "nas", "Driver": "local", "RW": true}]}]""".formatted(id));
    }

    private void serveService(String volume) {
        docker.respond("/services", 200, """
                [{"Spec": {"TaskTemplate": {"ContainerSpec": {"Mounts": [{"Source": "%s"}]}}}}]""".formatted(volume));
    }

    private List<String> volumeRequests() {
        return docker.requests().stream()
                .map(request -> request.split("[ ?]", -1)[1])
                .filter(path -> path.startsWith("/volumes"))
                .toList();
    }
}
