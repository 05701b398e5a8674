package dev.holdfast.agent.runtime.text;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** How Holdfast is installed on a host, which determines the form of the commands that work there. */
public enum Installation implements LabeledEnum {
    /** The program and its systemd unit. */
    PACKAGE,
    /** A container that was started with our Compose file. */
    COMPOSE,
    /** A container that was started in any other way. */
    DOCKER_RUN
}
