package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** What Holdfast does to a Swarm. */
public enum Action implements LabelledEnum {
    /** A new cluster is forced: this node becomes its only manager. */
    FORCE,
    /** The overlay network of this node, which a force has left dead, is started again. */
    REVIVE_NETWORK,
    /** Stalled connections to a manager are reset, so that they are opened again. */
    RECONNECT,
    /** A VXLAN link that the engine left behind is deleted. */
    REMOVE_LINK,
    /** A service that healing has stopped, and that Swarm does not restart, is started again. */
    START_SERVICE,
    /** A container outside of services, which a restart of the engine has left stopped, is started again. */
    START_CONTAINER,
    /** The engine of this host is restarted. */
    RESTART_ENGINE,
    /** This node leaves its Swarm. */
    LEAVE,
    /** This node joins a Swarm. */
    JOIN,
    /** A node that joined again gets the labels and the availability that it had. */
    LABEL,
    /** A container outside of services, which a leave took off a network of the Swarm, is connected again. */
    ATTACH,
    /** A worker becomes a manager. */
    PROMOTE,
    /** A manager becomes a worker. */
    DEMOTE,
    /** The entry of a node is removed. */
    REMOVE;

    /** Repairs of what a force has broken, and those that stop nothing. */
    public static final Set<Action> CURES = Collections.unmodifiableSet(EnumSet.range(REVIVE_NETWORK, RESTART_ENGINE));

    /** Actions that maintain the nodes of a Swarm. */
    public static final Set<Action> REPAIRS = Collections.unmodifiableSet(EnumSet.range(LEAVE, REMOVE));
}
