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

/**
 * Scenarios in which one of three managers can no longer take part, while the others keep the quorum. Its agent must
 * make it leave the Swarm and join again.
 */
enum ManagerFault implements SwarmTrial.Scenario {
    /** The node's certificate has expired, as after months without power. */
    EXPIRED("one manager's certificate has expired") {
        @Override
        void breakNode(SwarmTrial trial, Dockerd engine) {
            NodeCertificate certificate = NodeCertificate.of(engine);
            // The agent only rejoins a Swarm whose certificate authority it knows, so wait until it has saved the new
            // one.
            certificate.awaitKnown(engine.host().directory().resolve("state/memory.json"));
            engine.kill();
            certificate.expire();
        }
    },
    /** The host has a new IP address, as after a new DHCP lease. */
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
    /** The Raft log is corrupt, as after a bad block on an SD card. */
    DAMAGED("one manager's raft log is damaged") {
        @Override
        void breakNode(SwarmTrial trial, Dockerd engine) throws IOException {
            engine.kill();
            Path directory = engine.data().resolve("swarm/raft/wal-v3-encrypted");
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.wal")) {
                for (Path file : files) {
                    try (FileChannel log = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                        damage(log.map(FileChannel.MapMode.READ_WRITE, 0, log.size())
                                .order(ByteOrder.LITTLE_ENDIAN));
                    }
                }
            }
        }

        // Corrupts the payload of the first long record and leaves the framing intact. Each record follows an 8-byte
        // length.
        private static void damage(ByteBuffer log) {
            int at = 0;
            while (log.getInt(at) < 100) {
                at += 8 + (log.getInt(at) + 7) / 8 * 8;
            }
            log.put(at + 80, (byte) ~log.get(at + 80));
        }
    };

    /**
     * Allows five minutes in which the node may recover by itself, half a minute for Raft to remove its old entry, and
     * the time to join again.
     */
    private static final Duration REPAIR_LIMIT = Duration.ofMinutes(10);

    final String text;

    ManagerFault(String text) {
        this.text = text;
    }

    abstract void breakNode(SwarmTrial trial, Dockerd engine) throws IOException;

    /** Returns the Swarm state that the agent reports for the broken node. */
    String state() {
        return "BROKEN";
    }

    @Override
    public void run(SwarmTrial trial) throws Exception {
        Dockerd engine = trial.manager(3);
        breakNode(trial, engine);
        engine.restart(trial.lab());
        trial.agent(engine).awaitSwarmState(state(), SwarmTrial.RAFT);
        Instant brokenAt = Instant.now();
        trial.cluster().awaitAllManagers(REPAIR_LIMIT);
        trial.took("repaired", brokenAt);
        trial.assertForces(0);
        trial.assertKept(engine);
    }
}
