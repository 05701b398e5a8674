package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** Why an engine could not be asked. */
public enum ConnectionFault implements LabelledEnum {
    /** No socket, or nobody listens on it. */
    NOT_RUNNING,
    /** The socket is there, but this process may not use it. */
    PERMISSION_DENIED,
    /** Connected, but no answer within the read time-out, which is longer than the engine's own. */
    NO_ANSWER,
    /** An answer that is not the engine's API: another server on that address, or a broken connection. */
    NOT_UNDERSTOOD,
    /** The engine has answered, with more than this agent reads. */
    TOO_LARGE
}
