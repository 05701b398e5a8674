package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@link SharedVolumes} finds a task that wrote to a volume at the same time as its replacement. */
class SharedVolumesTest {

    private static final Instant NEW_START = Instant.parse("2026-01-01T10:30:00Z");

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case, the old task, its volume, writable, its start, its end, shared
            ended after the new start,  db.1.a, data,  true,  10:00:00, 10:30:01, true
            ended before the new start, db.1.a, data,  true,  10:00:00, 10:29:59, false
            another replica,            db.2.a, data,  true,  10:00:00,         , false
            another volume,             db.1.a, other, true,  10:00:00,         , false
            only reads,                 db.1.a, data,  false, 10:00:00,         , false
            the clock went back,        db.1.a, data,  true,  10:45:00, 10:29:50, false
            """)
    void findsOnlyAPredecessorThatCouldStillWrite(
            String name, String task, String volume, boolean writable, String start, String end, boolean shared)
            throws IOException {
        StubDockerServer docker = new StubDockerServer();
        try {
            docker.respond(
                    "/containers/json",
                    200,
                    "[%s, %s]".formatted(listed("new", "db.1.b", "data", true), listed("old", task, volume, writable)));
            docker.respond("/containers/new/json", 200, inspected("10:30:00", null));
            docker.respond("/containers/old/json", 200, inspected(start, end));

            assertThat(new DockerServiceGateway(docker.client()).findSharedVolumes(Instant.EPOCH))
                    .isEqualTo(new ApiReply.Ok<>(shared ? Map.of(SharedVolume.ended("db"), NEW_START) : Map.of()));
        } finally {
            docker.stop();
        }
    }

    @Test
    void reportsContainersThatStillShareAVolumeHoweverOldTheyAre() throws IOException {
        StubDockerServer docker = new StubDockerServer();
        try {
            docker.respond(
                    "/containers/json",
                    200,
                    "[%s, %s]"
                            .formatted(
                                    listed("new", "db.1.b", "data", true),
                                    listed("0123456789abcdef", "db.1.a", "data", true)));
            docker.respond("/containers/new/json", 200, inspected("10:30:00", null));
            docker.respond("/containers/0123456789abcdef/json", 200, inspected("10:29:55", null));

            assertThat(new DockerServiceGateway(docker.client()).findSharedVolumes(NEW_START.plusSeconds(7200)))
                    .isEqualTo(
                            new ApiReply.Ok<>(Map.of(new SharedVolume("db", Optional.of("0123456789ab")), NEW_START)));
        } finally {
            docker.stop();
        }
    }

    private static String listed(String id, String task, String volume, boolean writable) {
        return """
                {"Id": "%s", "Created": 1, "State": "running", "Labels": {"com.docker.swarm.service.id": "db", "com.docker.swarm.task.name": "%s"},
                 "Mounts": [{"Name": "%s", "Driver": "local", "Destination": "/data", "RW": %s}]}
                """.formatted(id, task, volume, writable);
    }

    private static String inspected(String start, String end) {
        return """
                {"State": {"Running": %s, "StartedAt": "2026-01-01T%sZ", "FinishedAt": "%sZ"}}
                """.formatted(end == null, start, end == null ? "0001-01-01T00:00:00" : "2026-01-01T" + end);
    }
}
