package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@link SharedVolumes} finds an old container that uses the volume of its replacement. */
class SharedVolumesTest {
    private static final Instant NOW = Instant.parse("2026-01-01T10:32:00Z");
    private static final String OLD_ID = "0123456789abcdef";
    private static final String DATA_DIRECTORY = "/var/lib/postgresql/data";

    /** A container of the first replica of db. Times are on the day of {@link #NOW}, and null means never. */
    private static class Task {
        final String id;
        String serviceId = "db";
        String name = "db.1.x";
        String volume = "data";
        boolean writable = true;
        String command = "postgres";
        Instant created = NOW;
        final String start;
        final String exit;

        Task(String id, String start, String exit) {
            this.id = id;
            this.start = start;
            this.exit = exit;
        }

        Task running(String newCommand) {
            command = newCommand;
            return this;
        }

        boolean isRunning() {
            return exit == null || exit.compareTo(start) < 0;
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case, the old task, its volume, writable, its start, its exit, the reports
            still running,               db.1.a, data,  true,  10:00:00,         , OVERLAPPING
            restarted by hand,           db.1.a, data,  true,  10:29:55, 10:29:54, OVERLAPPING LEFTOVER
            ended after the new start,   db.1.a, data,  true,  10:00:00, 10:30:01, ENDED
            ended before the new start,  db.1.a, data,  true,  10:00:00, 10:29:59, ''
            another replica,             db.2.a, data,  true,  10:00:00,         , ''
            another volume,              db.1.a, other, true,  10:00:00,         , ''
            only reads,                  db.1.a, data,  false, 10:00:00,         , ''
            """)
    void findsOnlyAPredecessorThatCouldStillWrite(
            String name, String task, String volume, boolean writable, String start, String exit, String reports)
            throws IOException {
        Task old = new Task(OLD_ID, start, exit);
        old.name = task;
        old.volume = volume;
        old.writable = writable;

        assertThat(find(new Task("new", "10:30:00", null), old)).isEqualTo(reports);
    }

    @Test
    void ignoresTheTimesOfAContainerIfTheClockWentBack() throws IOException {
        Task old = new Task(OLD_ID, "10:45:00", "10:30:50") {
            @Override
            boolean isRunning() {
                return false;
            }
        };

        Task older = new Task("older", "10:00:00", "10:40:00");

        assertThat(find(new Task("new", "10:30:00", null), old, older)).isEmpty();
    }

    @Test
    void reportsARestartedContainerWhileItIsAloneHoweverOldItIs() throws IOException {
        Task old = new Task(OLD_ID, "01:00:01", "01:00:00");
        old.created = Instant.EPOCH;

        assertThat(find(old)).isEqualTo("LEFTOVER");
    }

    @Test
    void reportsContainersThatStillShareAVolumeHoweverOldTheyAre() throws IOException {
        Task replacement = new Task("new", "02:00:00", null);
        replacement.created = Instant.EPOCH;

        assertThat(find(replacement, new Task(OLD_ID, "01:00:00", null))).isEqualTo("OVERLAPPING");
    }

    @Test
    void reportsAStandaloneContainerOnlyWhileTheServiceIsAway() throws IOException {
        Task standalone = new Task(OLD_ID, "10:20:01", "10:20:00");
        standalone.serviceId = "";
        standalone.name = "";

        assertThat(find(standalone, new Task("task", "10:00:00", "10:10:00"))).isEqualTo("OTHER_USER");
        assertThat(find(standalone, new Task("task", "10:00:00", null))).isEmpty();
    }

    @Test
    void attributesTheContainerOfARemovedServiceToItsSuccessor() throws IOException {
        Task old = new Task(OLD_ID, "10:00:00", null);
        old.serviceId = "removed";

        assertThat(find(new Task("new", "10:31:59", null), old)).isEqualTo("OVERLAPPING");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case, the old start, its exit, the new start, its exit, the reports
            waits briefly,                   10:00:00,         , 10:31:45,         , ''
            has waited,                      10:00:00, 10:30:12, 10:30:00,         , ''
            keeps waiting,                   10:00:00,         , 10:30:59,         , BLOCKING
            waits behind a restarted one,    10:31:50, 10:31:49, 10:31:55,         , BLOCKING LEFTOVER
            gave up behind a restarted one,  10:30:00, 10:29:59, 10:30:05, 10:31:05, BLOCKING LEFTOVER
            the restarted one waits,         10:31:50, 10:29:00, 10:30:00,         , LEFTOVER
            a failed start-first update,     10:00:00,         , 10:20:00, 10:21:00, ''
            """)
    void reportsOnlyALongWaitForTheDocumentedLock(
            String name, String oldStart, String oldExit, String newStart, String newExit, String reports)
            throws IOException {
        assertThat(find(
                        new Task("new", newStart, newExit).running(wrapper()),
                        new Task(OLD_ID, oldStart, oldExit).running(wrapper())))
                .isEqualTo(reports);
    }

    @Test
    void reportsALongWaitAfterTheFirstReplacementHasGivenUp() throws IOException {
        assertThat(find(
                        new Task("third", "10:31:59", null).running(wrapper()),
                        new Task("second", "10:30:54", "10:31:54").running(wrapper()),
                        new Task(OLD_ID, "10:00:00", null).running(wrapper())))
                .isEqualTo("BLOCKING");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # case, a part of the wrapper, its replacement, whether the new container has the change too
            the old container has no lock, flock 9,    true,        false
            it locks another directory,    /data,      /data/other, false
            a shared lock,                 flock 9,    flock -s 9,  true
            another descriptor,            flock 9,    flock 8,     true
            a start after the timeout,     flock 9 &&, flock 9;,    true
            a lock outside of the volume,  /data,      '',          true
            """)
    void doesNotTrustALockThatLetsTwoServersRun(String name, String part, String replacement, boolean both)
            throws IOException {
        String changed = wrapper().replace(part, replacement);

        assertThat(find(
                        new Task("new", "10:31:59", null).running(both ? changed : wrapper()),
                        new Task(OLD_ID, "10:00:00", null).running(changed)))
                .isEqualTo("OVERLAPPING");
    }

    /** Returns the guide's command as Docker lists it. */
    private static String wrapper() throws IOException {
        String line = Files.readAllLines(Path.of("../docs/how-to/database.md")).stream()
                .filter(text -> text.contains("flock 9"))
                .findFirst()
                .orElseThrow();
        return "docker-entrypoint.sh sh -c '" + line.substring(line.indexOf("- ") + 2) + "'";
    }

    /** Returns the states that are reported for the old container. Reports about anything else fail the test. */
    private static String find(Task... newestFirst) throws IOException {
        StubDockerServer docker = new StubDockerServer();
        try {
            List<String> listed =
                    Stream.of(newestFirst).map(SharedVolumesTest::listed).toList();
            docker.respond("/containers/json", 200, listed.toString());
            for (Task task : newestFirst) {
                docker.respond("/containers/" + task.id + "/json", 200, inspected(task));
            }
            var reply = (ApiReply.Ok<Map<SharedVolume, Instant>>)
                    new DockerServiceGateway(docker.client()).findSharedVolumes(NOW);
            assertThat(reply.value().keySet())
                    .allMatch(shared -> shared.equals(new SharedVolume("db", "0123456789ab", shared.state())));
            return reply.value().keySet().stream()
                    .map(SharedVolume::state)
                    .sorted()
                    .map(Enum::name)
                    .collect(Collectors.joining(" "));
        } finally {
            docker.stop();
        }
    }

    private static String listed(Task task) {
        return """
                {"Id": "%s", "Created": %d, "State": "%s", "Command": "%s",
                 "Labels": {"com.docker.swarm.service.id": "%s", "com.docker.swarm.task.name": "%s"},
                 "Mounts": [{"Name": "%s", "Source": "/volumes/%<s", "Driver": "local", "Destination": "%s", "RW": %s}]}
                """.formatted(
                        task.id,
                        task.created.getEpochSecond(),
                        task.isRunning() ? "running" : "exited",
                        task.command,
                        task.serviceId,
                        task.name,
                        task.volume,
                        DATA_DIRECTORY,
                        task.writable);
    }

    private static String inspected(Task task) {
        return """
                {"State": {"Running": %s, "StartedAt": "2026-01-01T%sZ", "FinishedAt": "%sZ"}}
                """.formatted(
                task.isRunning(), task.start, task.exit == null ? "0001-01-01T00:00:00" : "2026-01-01T" + task.exit);
    }
}
