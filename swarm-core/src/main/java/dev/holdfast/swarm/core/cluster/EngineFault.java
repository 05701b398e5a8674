package dev.holdfast.swarm.core.cluster;

import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the message of an engine that is down or broken means. */
public enum EngineFault {
    /** Nothing, or nothing that is known. */
    NONE("(?!)"),
    CERTIFICATE_EXPIRED("not valid after"),
    CLOCK_WRONG("not valid before"),
    /** Raft's files are damaged, or older than the leader expects. Or the engine has panicked in raft's package {@code wal}. */
    COPY_DAMAGED("crc mismatch|irreparable wal error|wal error cannot be repaired|is out of range \\[lastindex"
            + "|raft log corrupted|/wal\\.\\S+\\("),
    /** The leader can't connect to the address that this node advertises. */
    ADDRESS_NOT_REACHED("using its advertised address"),
    /** The node can't listen on its address. */
    ADDRESS_NOT_LOCAL("cannot assign requested address"),
    /** The engine says that it is active, but has no node. */
    NODE_LOST("(?!)");

    private final Pattern messages;

    EngineFault(String messages) {
        this.messages = Pattern.compile(messages, Pattern.CASE_INSENSITIVE);
    }

    /** {@return the meaning of Docker's own words} */
    public static EngineFault of(String message) {
        return Stream.of(values())
                .filter(fault -> fault.messages.matcher(message).find())
                .findFirst()
                .orElse(NONE);
    }
}
