package dev.holdfast.swarm.core.reason;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.config.HealMode;
import java.util.Optional;

/**
 * Why the healer acts, waits or refuses to act. The {@linkplain #label label} identifies the reason in the
 * status, the log, the journal and metrics, and the {@linkplain #text text} explains it to users.
 *
 * <p>The texts use the terms of the user documentation: a "copy" is a manager's Raft
 * state, a "fork" is one half of a cluster that has split, and a "witness" is a third party that a host must reach to
 * show that it is not isolated.
 */
public enum Reason implements LabelledEnum {

    // Reasons of the gate: the safety checks that apply to the proposals of all rules.

    /** The rule's grace period has not elapsed, so the fault may still be transient. */
    GRACE("it may still end by itself"),
    INTERNAL_ERROR("this is a bug in Holdfast; please report it"),
    LIMIT_REACHED("this was done too often within an hour; check this host"),
    OTHER_HOST_ACTING("another host acts on the swarm; only one does at a time"),
    AGENT_INCOMPATIBLE("the reports of another manager's agent can't be read; give all hosts the same version"),
    UNKNOWN("a reason that only a newer version of Holdfast knows"),
    /** An operator ran {@code holdfast heal now}. The gate skips its policy, rate limit and turn checks. */
    OPERATOR_REQUEST("an operator's order"),

    // Healing: nothing to do, or something to wait for.

    /** {@code swarm.enabled = false}. */
    DISABLED("switched off"),
    NOT_MASTER("only the MASTER does this"),
    AWAITING_FIRST_POLL("Docker has not answered yet"),
    HAS_LEADER("the swarm has a leader"),
    /** The leader has been missing for less than {@code swarm.heal.hold}. */
    HOLD("no leader, but not yet for long enough"),
    /** This host or its Docker daemon has just started, so the other managers may still be starting too. */
    BOOT_GRACE("no leader since Docker or the host started; the other managers may still come"),
    /** A manager has just become reachable again, and may belong to a cluster that was forced elsewhere. */
    RETURN_GRACE("another manager has come back; if it has a leader, this node rejoins by itself"),
    /** A manager has just become unreachable. Managers close their ports for a while after a force elsewhere. */
    MANAGER_RECENTLY_LOST(
            "another manager answered and is silent now; it may be joining a cluster that was healed elsewhere"),
    BETTER_CANDIDATE("another agent has the newer state and should heal"),
    RECOVERY_DELEGATED("this MASTER can't heal, so it has asked another host"),
    /** An unreachable manager seems to have newer Raft state, which a force on this host would discard. */
    NEWER_STATE_UNREACHABLE(
            "the swarm went on without this host; waiting for the manager with the newer copy to return"),
    /** The services keep running without a leader, so a force can wait. */
    SERVICES_STILL_RUNNING("a force would interrupt services and bring none back; waiting for the other managers"),
    /** A manager's outage is planned: a shutdown, a handover of its address, or a restart of Docker. */
    PLANNED_OUTAGE("a manager left on purpose and is expected back"),
    BACKOFF("the last try did not help; pausing"),
    COOLDOWN("too many forces in a row; pausing, check the swarm"),
    QUORUM_LOST("the Swarm has lost its quorum, and can't elect a leader"),

    // Healing: why a MASTER does not force although the Swarm is unhealthy.

    /**
     * {@link ConnectionFault#NOT_RUNNING}, {@link ConnectionFault#NO_ANSWER} or
     * {@link ConnectionFault#NOT_UNDERSTOOD}.
     */
    DOCKER_UNAVAILABLE("Docker does not answer"),
    SOCKET_NOT_PERMITTED("this process may not use Docker's socket"),
    NOT_IN_SWARM("the node is in no swarm; a force would make a new, empty one"),
    SWARM_LOCKED("the swarm is locked"),
    NOT_A_MANAGER("the node is a worker"),
    MANAGER_STARTING("the manager is still starting"),
    ELECTION_RUNNING("an election may be running; a force would destroy its outcome"),
    NODE_BROKEN("the node is broken, and a force cannot fix it"),
    /** The node's Swarm certificate has expired, as happens on a host that was off for months. */
    CERTIFICATE_EXPIRED("the certificate of this node has expired; a force or a restart cannot fix that"),
    CLOCK_WRONG("the certificate of this node is not valid yet: the clock of this host is wrong"),
    /** This host's IP address has changed, but the other managers still use the old one. */
    ADDRESS_CHANGED(
            "this host has lost the address by which the swarm knows it; after a force the next manager that joins would cost the quorum"),
    /** Docker rejects all Swarm commands, after a force that had a wrong address or did not finish in time. */
    DOCKER_STUCK("Docker has stopped its node and refuses everything; only a restart of Docker helps"),
    /** Raft's files are damaged, or older than what the leader has from this node. */
    RAFT_STATE_DAMAGED("this node's copy of the swarm is damaged, or comes from an old backup"),
    /** The Raft log on disk lacks entries that this agent has already observed. */
    RAFT_STATE_FROM_BACKUP(
            "this node's copy of the swarm is older than what this agent has seen: it comes from a backup"),
    DISK_FULL("Docker's disk is full; until there is room, this host can't heal the swarm"),
    LIVE_RESTORE(
            "Docker has live-restore switched on; it could not start its node again after a force, a restart or a leave"),
    /** A query result that the decision needs is missing or outdated. */
    STALE_EVIDENCE("the data is too old"),
    AUTOLOCK("the swarm is autolocked; a force would fail and take the node out"),
    PEER_CHANNEL_MISSING("there is no channel between the agents"),
    PEER_SEES_LEADER("another agent sees a leader"),
    OTHER_MASTER("another MASTER has no leader either and takes precedence; only one may heal"),
    /** A manager is running, but no report arrives from its agent, so the two agents cannot coordinate. */
    AGENT_NOT_REPORTING("another manager answers and its agent does not report on it, so it may be healing too"),
    MANAGERS_UNKNOWN("no other manager is known, so the quorum is unknown"),
    /** A known manager has no known address, or has not been probed yet. */
    MANAGER_NOT_PROBED("not every known manager could be asked"),
    /** The network seems to block the probes of some managers, and with those there could be a quorum. */
    MANAGER_MAY_BE_BLOCKED(
            "a firewall or a route may be hiding managers that have a leader: their host answers, another MASTER is heard but does not answer, or ip route get shows another interface than the Swarm's"),
    /** The other managers probably have a leader, so the fault is on this node. */
    OTHERS_MAY_HAVE_QUORUM("enough other managers accept connections to be a quorum without this node"),
    QUORUM_STILL_POSSIBLE("enough managers answer to elect a leader without force"),
    /** No witness is configured, and there is no default gateway. */
    NO_WITNESS("there is no witness to ask"),
    WITNESS_IS_SELF("a witness is this host itself"),
    WITNESS_ON_OTHER_NETWORK("a witness is not on the network of the swarm, so it proves nothing about it"),
    WITNESS_UNREACHABLE("a witness does not answer; this host may be cut off"),
    /** The address is neither configured nor known to the Swarm, or is not an IP address. */
    ADVERTISE_ADDRESS_UNKNOWN("no address is known to advertise"),
    ADVERTISE_ADDRESS_IS_VIP("the advertise address is a virtual address, which moves"),
    ADVERTISE_ADDRESS_NOT_LOCAL("the advertise address is not on this host"),
    /** Loopback, unspecified or multicast. */
    ADVERTISE_ADDRESS_UNUSABLE("the advertise address cannot be reached by other hosts"),
    DATA_AT_RISK("a service could start without its data"),
    /** The helper process that pins services to their data during a force could not be started. */
    NO_PIN_WATCHDOG("the process that keeps services with their data during a force does not start"),
    DATA_UNKNOWN("this agent does not know what ran where, so after a force a service could start without its data"),
    /** The state directory cannot be written: a force would leave no trace and could not be counted. */
    STATE_NOT_SAVED("the state directory cannot be read or written"),
    /** The policy is {@link HealMode#OBSERVE}. An operator can still heal by hand. */
    POLICY_OBSERVE("the policy is observe, which never acts"),
    /** The policy is {@link HealMode#MANUAL}, so a forced recovery waits for an operator. */
    POLICY_MANUAL("the policy is manual, so a forced recovery waits for holdfast heal now"),
    /** A reload of the configuration has cancelled an operator's request to heal. */
    OPERATOR_REQUEST_CANCELLED("the configuration or the policy has changed since the order"),

    // Recovery of services and networks after a force.

    RECOVERING("after a force, Docker must restart before its networks work again"),
    OVERLAY_PARTITIONED("a node is cut off from the overlay networks, until its Docker restarts"),
    STOPPED_BY_FORCE("healing stopped a service, and its restart policy does not start it again"),
    SERVICE_DNS_LOST("since a restart of Docker, the name of a service leads to none of its tasks"),
    TASK_STUCK_PENDING("Swarm has left a task pending, although its node is back"),
    TASKS_REQUEUED("the constraint that made Swarm place a pending task is no longer needed"),
    /** A standalone container is restored to the state that it had before Docker restarted. */
    CHANGED_BY_RESTART("the restart of Docker has stopped or started a container"),
    STARTED_TOO_EARLY("Docker tried to start a container before its overlay network was available"),
    CONNECTION_STALLED("a manager is reachable again, but Docker still waits on its old connection"),
    STALE_VXLAN("Docker left a VXLAN link behind, so no task here can join that overlay network"),

    CANNOT_RESTART("Docker needs a restart, and Holdfast can't do it; run systemctl restart docker"),
    RESULT_UNKNOWN(
            "the agent stopped in the middle of a heal, and can't tell whether Docker still needs its restart; to be safe, run systemctl restart docker"),

    // Rejoining: why a manager rejoins, waits, or needs no repair.

    NOTHING_TO_REPAIR("as it should be"),
    /** The agent has no record of this node as a manager, and only managers rejoin. */
    NEVER_A_MANAGER("this node was no manager"),
    REMOVED_BY_OPERATOR("somebody demoted this node or took it out of the swarm on purpose"),
    /** Docker does not respond, or the node is still starting. */
    DOCKER_NOT_READY("Docker is not ready yet"),
    REACHABLE_FROM_LEADER("the leader reaches this manager, so nothing is to be repaired"),

    MANAGER_NOT_IN_RAFT("the leader lists this node as a manager, but raft does not have it"),
    /** A force on another host continued from Raft state that does not contain this node. */
    EVICTED("the cluster was forced elsewhere, and its list lacks this node, which nobody demoted"),
    /** The node's Raft instance does not start. */
    ERROR("the node reports an error, and the leader does not reach it"),
    /** The cluster has split, and this node is in the half with the older Raft state. */
    SPLIT_BRAIN_STALE("the cluster was forced elsewhere, and this copy of it is the older one"),
    /** Both halves of a split cluster have forced. This half rejoins the other if no object would be lost. */
    SPLIT_BRAIN_BOTH_FORCED("two hosts have healed in turn, and this copy yields to the other one if they do not differ"),
    REJOINING("the node leaves the swarm in order to join it again"),
    CHANGE_IN_PROGRESS("another change is under way"),
    /** The Raft membership has changed recently, so the next change waits. */
    STABILIZING("the last change must have been in effect for half a minute"),
    /** A host gets a new node id when it rejoins, and its former node stays in {@code docker node ls}. */
    STALE_NODE_ENTRY("a node that rejoined left an old entry behind"),

    LABELS_WOULD_BE_LOST("the old entry of a node stays, because it has labels that the new one lacks"),
    /** The node got a certificate, but did not complete the join. */
    JOIN_INCOMPLETE("a node started to join but never finished"),

    // Rejoining: why a manager that has dropped out is not repaired.

    REJOIN_DISABLED("swarm.heal.rejoin is off"),
    NO_PEER_SEES_LEADER("no other agent sees a leader of this cluster"),
    NODE_ID_LOST("Docker has no node id, and no other agent sees a leader to join again"),
    /** Both halves of a split cluster have gone through the same number of forces, so neither is outdated. */
    SPLIT_BRAIN_TIED("two leaders of this cluster, and neither copy is the newer one"),
    /** This half of a split cluster is outdated, but still works with several managers. */
    SPLIT_BRAIN_HAS_QUORUM("this fork has several managers that agree on a leader; swarm.heal.rejoin = force discards it"),
    /** Leaving this half of a split cluster would lose services, secrets or other objects. */
    OBJECTS_WOULD_BE_LOST(
            "this fork holds what the other swarm lacks or has in another form; swarm.heal.rejoin = force discards it"),
    /** The objects in the two halves of a split cluster could not be compared. */
    INVENTORY_UNKNOWN("it is not known what would be lost"),
    JOIN_AWAITS_OLD_TASKS("this node has left, and joins only after its old tasks have ended"),
    REJOIN_REJECTED("the other agent does not admit this node"),
    /** The managers to join have certificates from another CA, so they may belong to a different Swarm. */
    CA_MISMATCH(
            "the managers to join show no certificate from the CA that this node knows; if it was rotated meanwhile, leave and join by hand"),
    JOIN_TOKEN_ROTATED("the Swarm's join token was rotated after this host saved it"),
    JOIN_TOKEN_MISSING("this host has not saved the Swarm's join token; under autolock it never does"),
    /** The agent has not yet saved the CA from a leader. */
    CA_UNKNOWN("the CA of this node's swarm is unknown, so the swarm can't be verified; leave and join by hand"),
    MANAGERS_UNREACHABLE("no manager of the swarm to join can be reached from here"),
    CALL_FAILED("the call to Docker failed"),
    /** Only a forecast has this reason. In a real quorum loss, the agent sends the request and reports the error. */
    DOCKER_SOCKET_RESTRICTED("a socket proxy or an authorization plugin blocks changes to the Swarm"),
    NO_LEADER("without a leader nothing can be changed"),
    WOULD_LOSE_QUORUM("the remaining managers would have no quorum"),

    // Data safety. A pin is a placement constraint that keeps a service on the node with its data.

    /** Services need a pin. Adding it is a service update, so it replaces the spec that a rollback restores. */
    PIN_NEEDED("Swarm could start these services without their data; a pin costs their docker service rollback"),
    /** Swarm has marked a node {@code Down}, or the node has missed its heartbeats or is about to. */
    NODE_MAY_BE_DOWN("Swarm has marked the node Down or may do so, and could then start new tasks beside the old ones"),
    /** A node stays paused or drained, or a step waits, until tasks have stopped. */
    OLD_TASKS_RUNNING("old tasks may still be running on the node, and new ones would share their volumes"),
    /** A node is paused or drained so that its agent can restart Docker. */
    RESTART_NEEDED("the node is cut off from the overlay networks, and its agent needs to restart Docker"),
    CANNOT_DRAIN("a node needs to be drained, but Holdfast cannot do that safely"),
    /** A node that Holdfast has paused or drained is under no hold anymore, so it is activated. */
    HOLDS_ENDED("the node no longer needs to be paused or drained, so it may take new tasks"),
    /** Pins that another host added are removed. */
    PIN_LEFT_OVER("these services run with their data again, and still have the pins of another host"),
    /** Pins that this host added are removed. */
    PIN_NO_LONGER_NEEDED("these services run with their data again, and need their pins no more");

    private final String text;

    Reason(String text) {

        this.text = text;
    }

    /** Returns the explanation for users. */
    public String text() {
        return text;
    }

    /** Returns the {@link #text}, followed by the detail in parentheses. */
    public String explain(Optional<String> detail) {
        return detail.map(more -> text + " (" + more + ")").orElse(text);
    }
}
