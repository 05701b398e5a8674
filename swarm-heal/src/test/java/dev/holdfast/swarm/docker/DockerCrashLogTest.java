package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how {@link DockerCrashLog} finds the cause of a crash in the Docker daemon's log. */
class DockerCrashLogTest {

    /** The line that Docker 20.10.24 logs when it starts from an outdated backup of its data. */
    private static final String PANIC =
            "time=\"2026-12-18T16:50:46.888194954Z\" level=panic msg=\"tocommit(54) is out of range [lastIndex(23)]."
                    + " Was the raft log corrupted, truncated, or lost?\" module=raft node.id=oipiym92nwksfxrglfw9n4ej9";

    @Test
    void reportsCrashOnlyIfNoStartOrStopFollows() {
        assertThat(DockerCrashLog.findCrashLine(
                        "starting up\n" + PANIC + "\npanic: (*logrus.Entry) 0xc00083d0a0\n\ngoroutine 7 [running]:\n"))
                .contains(PANIC);
        assertThat(DockerCrashLog.findCrashLine(PANIC + "\nmsg=\"API listen on /run/docker.sock\"\n"))
                .isEmpty();
        assertThat(DockerCrashLog.findCrashLine("msg=\"API listen on /run/docker.sock\"\n" + PANIC))
                .contains(PANIC);
        assertThat(DockerCrashLog.findCrashLine(PANIC + "\nmsg=\"Processing signal 'terminated'\"\n"))
                .isEmpty();
        assertThat(DockerCrashLog.findCrashLine("")).isEmpty();
    }

    /** The first line is from Docker 28, and the second from a daemon with {@code "log-format": "json"}. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "failed to start cluster component: could not find local IP address",
                "{\"level\":\"panic\",\"msg\":\"tocommit(54) is out of range [lastIndex(23)]\"}"
            })
    void recognizesCrashLinesOfNewerVersions(String line) {
        assertThat(DockerCrashLog.findCrashLine("starting up\n" + line + "\n")).contains(line);
    }

    /** Docker 20.10.24 crashes like this when a length field in the Raft log is corrupt. */
    @Test
    void recognizesCorruptRaftLogByStackTrace() {
        assertThat(DockerCrashLog.findCrashLine("""
            panic: runtime error: makeslice: len out of range

            goroutine 1 [running]:
            github.com/docker/swarmkit/vendor/github.com/coreos/etcd/wal.(*decoder).decodeRecord(0xc0)
            """))
                .get()
                .isEqualTo("panic: runtime error: makeslice: len out of range, in etcd/wal.(*decoder).decodeRecord()")
                .extracting(DockerFault::fromMessage)
                .isEqualTo(Optional.of(DockerFault.RAFT_STATE_DAMAGED));
    }

    /** The callers are those of Docker 20.10, 26 and 29 after all but the first 8 KiB of the file were zeroed. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            docker/docker/vendor/github.com/moby/swarmkit/v2/node.(*Node).run, swarm/worker/tasks.db
            docker/swarmkit/node.(*Node).run,                                  swarm/worker/tasks.db
            docker/libkv/store/boltdb.(*BoltDB).getDBhandle,                   network/files/local-kv.db
            moby/moby/v2/daemon/libnetwork/internal/kvstore/boltdb.New,        network/files/local-kv.db
            docker/docker/volume/service.NewStore,                             volumes/metadata.db
            moby/moby/v2/daemon/internal/builder-next.openHistoryDB,           buildkit
            """)
    void recognizesCorruptDatabaseByItsCaller(String caller, String file) {
        String log = """
                panic: invalid freelist page: 0, page type is unknown<00>

                goroutine 254 [running]:
                go.etcd.io/bbolt.(*DB).loadFreelist(0xc0008ff688?)
                \tgo.etcd.io/bbolt/db.go:413 +0x3b
                go.etcd.io/bbolt.Open({0xc000c54000, 0x3b}, 0x1b6, 0x0)
                \tgo.etcd.io/bbolt/db.go:295 +0x430
                github.com/%s(0xc0001cdc20)
                """.formatted(caller);
        assertThat(DockerCrashLog.findCrashLine(log)
                        .flatMap(DockerFault::fromMessage)
                        .flatMap(DockerFault::damagedFile))
                .contains(file);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            failed to start daemon: Error initializing network controller: error obtaining controller instance: invalid database | network/files/local-kv.db
            failed to start daemon: error while opening volume store metadata database: invalid database | volumes/metadata.db
            failed to start daemon: error while opening volume store metadata database: timeout |
            the node reports an error: invalid database | swarm/worker/tasks.db
            """)
    void recognizesCorruptDatabaseByItsError(String message, String file) {
        assertThat(DockerFault.fromMessage(message).flatMap(DockerFault::damagedFile))
                .isEqualTo(Optional.ofNullable(file));
    }

    @Test
    void readsLogInBackgroundAndReportsFaultWithoutQuotingIt() {
        DockerCrashLog log = new DockerCrashLog(List.of("sh", "-c", "cat <<'END'\n" + PANIC + "\nEND"));
        SwarmSnapshot snapshot = Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(
                        () -> SwarmClassifier.classify(log.explainOutage("no socket"), 0),
                        each -> each.hasFault(DockerFault.RAFT_STATE_DAMAGED));
        assertThat(snapshot.toString()).contains("journalctl -u docker").doesNotContain("tocommit");
    }

    @Test
    void toleratesMissingCommand() {
        assertThat(new DockerCrashLog(List.of("/no/such/program"))
                        .explainOutage("no socket")
                        .crashFault())
                .isEmpty();
    }
}
