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
    NODE_LOST("(?!)");

    private final Pattern messages;

    DockerFault(String messages) {
        this.messages = Pattern.compile(messages, Pattern.CASE_INSENSITIVE);
    }

    /** Returns the fault that an error message of Docker indicates. */
    public static Optional<DockerFault> fromMessage(String message) {
        return Stream.of(values())
                .filter(fault -> fault.messages.matcher(message).find())
                .findFirst();
    }
}
