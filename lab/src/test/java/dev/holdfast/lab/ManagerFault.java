package dev.holdfast.lab;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;

/** One of three managers can't take part any more, while the others lead: its agent has it leave the Swarm and join again. */
enum ManagerFault implements SwarmTrial.Scenario {
    /** As after months without power. */
    EXPIRED("one manager's certificate has expired") {
        @Override
        void breakNode(SwarmTrial trial, Dockerd engine) {
            NodeCertificate certificate = NodeCertificate.of(engine);
            // Whoever does not know the new authority joins nobody that has it.
            certificate.awaitKnown(engine.host().directory().resolve("state/memory.json"));
            engine.kill();
            certificate.expire();
        }
    },
    /** As after another lease of DHCP. */
    MOVED("one manager has a new address") {
        @Override
        void breakNode(SwarmTrial trial, Dockerd engine) {
            trial.move(engine, "10.77.0.98");
        }

        @Override
        String state() {
            return "NO_LEADER";
        }
    },
    /** As after a bad block of an SD card. */
    DAMAGED("one manager's raft log is damaged") {
        @Override
        void breakNode(SwarmTrial trial, Dockerd engine) throws IOException {
            engine.kill();
            Path folder = engine.data().resolve("swarm/raft/wal-v3-encrypted");
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.wal")) {
                for (Path file : files) {
                    try (FileChannel log = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                        damage(log.map(FileChannel.MapMode.READ_WRITE, 0, log.size())
                                .order(ByteOrder.LITTLE_ENDIAN));
                    }
                }
            }
        }

        // Changes what the first long record says, but no length: behind each length (8 bytes) is a record.
        private static void damage(ByteBuffer log) {
            int at = 0;
            while (log.getInt(at) < 100) {
                at += 8 + (log.getInt(at) + 7) / 8 * 8;
            }
            log.put(at + 80, (byte) ~log.get(at + 80));
        }
    };

    /** Up to five minutes in which it may come back by itself, half a minute until its old entry has left raft, and the joins. */
    private static final Duration CURED = Duration.ofMinutes(10);

    final String text;

    ManagerFault(String text) {
        this.text = text;
    }

    abstract void breakNode(SwarmTrial trial, Dockerd engine) throws IOException;

    /** What its agent sees then. */
    String state() {
        return "BROKEN";
    }

    @Override
    public void tell(SwarmTrial trial) throws Exception {
        Dockerd engine = trial.manager(3);
        breakNode(trial, engine);
        engine.restart(trial.lab());
        trial.agent(engine).awaitSwarmState(state(), SwarmTrial.RAFT);
        Instant sick = Instant.now();
        trial.cluster().awaitAllManagers(CURED);
        trial.took("cured", sick);
        trial.assertForces(0);
        trial.assertKept(engine);
    }
}
