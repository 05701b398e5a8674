package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** The reason why a request to the Docker daemon got no usable response. See {@link ApiReply.Failed}. */
public enum ConnectionFault implements LabeledEnum {
    /** The socket does not exist, or no process listens on it. */
    NOT_RUNNING,
    /** The socket exists, but this process lacks permission to use it. */
    PERMISSION_DENIED,
    /** The connection succeeded, but no response arrived within the read timeout. */
    NO_ANSWER,
    /** The response is not from the Docker API: another server listens at the address, or the connection broke. */
    NOT_UNDERSTOOD,
    /** The response exceeds the agent's size limits, or takes too long to read. */
    TOO_LARGE,
    /** The Swarm has more services or tasks than Holdfast supports. See {@link Workload#MAX_SERVICES}. */
    SWARM_TOO_LARGE,
    /** A command that was run instead of a request, such as the one that restarts Docker, has failed. */
    COMMAND_FAILED
}
