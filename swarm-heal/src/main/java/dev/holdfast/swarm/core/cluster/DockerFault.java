package dev.holdfast.swarm.core.cluster;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A known reason why the Docker daemon or its Swarm node is not running. Most are recognized by Docker's error
 * message. Self-healing uses the fault to choose a repair or to advise the operator.
 */
public enum DockerFault {
    /** The node's TLS certificate has expired. */
    CERTIFICATE_EXPIRED("not valid after"),
    /** The node's TLS certificate is not valid yet, so the host's clock is behind. */
    CLOCK_WRONG("not valid before"),
    /**
     * The Raft files are corrupt or older than the leader expects, or Docker has panicked in etcd's {@code wal}
     * package.
     */
    RAFT_STATE_DAMAGED("crc mismatch|irreparable wal error|wal error cannot be repaired|is out of range \\[lastindex"
            + "|raft log corrupted|/wal\\.\\S+\\("),
    /** The database of this host's own networks and endpoints is corrupt. */
    NETWORK_DATABASE_DAMAGED(
            "in bbolt.*(libnetwork|libkv)|network controller.*" + DockerFault.BAD_DATABASE,
            "network/files/local-kv.db"),
    /** The database of the volumes' labels and drivers is corrupt. The volumes themselves are not in it. */
    VOLUME_DATABASE_DAMAGED(
            "in bbolt.*volume/service|volume store metadata.*" + DockerFault.BAD_DATABASE, "volumes/metadata.db"),
    /** One of the databases of the build cache is corrupt. */
    BUILD_CACHE_DAMAGED("in bbolt.*(builder-next|buildkit)|buildkit.*" + DockerFault.BAD_DATABASE, "buildkit"),
    /** The node's copy of its assigned tasks is corrupt. If Docker survives that, the error of its node names no file. */
    TASK_DATABASE_DAMAGED(
            "in bbolt.*swarmkit|(reports an error|no node ID): " + DockerFault.BAD_DATABASE, "swarm/worker/tasks.db"),
    /** The leader can't connect to the address that this node advertises. */
    ADDRESS_NOT_REACHED("using its advertised address"),
    /** The node can't listen on its address. */
    ADDRESS_NOT_LOCAL("cannot assign requested address"),
    /**
     * A manager that was evicted from Raft cannot rejoin it, because it keeps dialing the address through which it
     * originally joined, and that manager is down (see {@code Node.runManager} in SwarmKit). A refused connection does
     * not match, because it shows that the other host is back, in which case the fault clears on its own.
     */
    JOIN_ADDRESS_DEAD("can't initialize raft node.*error while dialing(?!.*refused)"),
    /**
     * The manager has closed its control socket, but has not finished stopping. This normally passes within seconds,
     * but if {@code Manager.Stop} in SwarmKit deadlocks, it lasts until Docker is restarted.
     */
    MANAGER_STOPPING("dial unix \\S*control\\.sock"),
    /**
     * Docker reports the state {@code active} but no node ID. This fault has no error message, so its pattern never
     * matches.
     */
    NODE_LOST("(?!)"),
    /** The daemon has crashed or failed to start, for a reason that is not known. Only its log shows this. */
    CRASHED("(?!)");

    /** The errors of bbolt, the library behind Docker's databases, for a file that it cannot open. */
    private static final String BAD_DATABASE = "(invalid database|checksum error|version mismatch|file size too small)";

    private final Pattern messages;
    private final Optional<String> damagedFile;

    DockerFault(String messages) {
        this(messages, "");
    }

    DockerFault(String messages, String damagedFile) {
        this.messages = Pattern.compile(messages, Pattern.CASE_INSENSITIVE);
        this.damagedFile = Optional.of(damagedFile).filter(file -> !file.isEmpty());
    }

    /** Returns the path in Docker's data root that has to be moved aside, after which Docker recreates it. */
    public Optional<String> damagedFile() {
        return damagedFile;
    }

    /** Returns the fault that an error message of Docker indicates. */
    public static Optional<DockerFault> fromMessage(String message) {
        return Stream.of(values())
                .filter(fault -> fault.messages.matcher(message).find())
                .findFirst();
    }
}
