package dev.holdfast.swarm.core.reason;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import java.util.Optional;

/**
 * Why the agent acts, waits or refuses to act. The {@linkplain #label label} identifies the reason in the status, the
 * log, the journal and metrics, and the {@linkplain #text text} explains it to users.
 *
 * <p>Each text is a clause without a final period, so that it can follow a colon. The texts use the terms of
 * {@code docs/glossary.md}.
 */
public enum Reason implements LabeledEnum {

    // Reasons of the Gate class, whose safety checks apply to every action that a rule proposes.

    /** The rule's grace period has not elapsed, so the fault may still be transient. */
    GRACE("waiting briefly in case the fault clears on its own"),
    INTERNAL_ERROR("an internal error occurred; please report this bug in Holdfast"),
    LIMIT_REACHED("this action has reached its hourly rate limit"),
    OTHER_HOST_ACTING("another host is changing the Swarm, and only one may do so at a time"),
    SWARM_TOO_LARGE("the Swarm has more services or tasks than Holdfast supports, so self-healing is suspended"),
    AGENT_INCOMPATIBLE(
            "another manager's agent sends reports that this version cannot read; install the same version of Holdfast on all hosts"),
    UNKNOWN("the reason comes from a newer version of Holdfast and is unknown to this one"),
    /**
     * An operator ran {@code holdfast heal now}. The gate then ignores the policy and the rate limit, and does not wait
     * for its turn among the hosts.
     */
    OPERATOR_REQUEST("an operator requested this recovery"),

    // Quorum recovery: there is nothing to do, or something to wait for.

    /** {@code swarm.enabled = false}. */
    DISABLED("self-healing is disabled"),
    NOT_MASTER("only the MASTER starts a quorum recovery"),
    AWAITING_FIRST_POLL("waiting for Docker's first response"),
    HAS_LEADER("the Swarm has a leader"),
    /** The leader has been missing for less than {@code swarm.heal.hold}. */
    RECOVERY_DELAY("the Swarm has no leader, but the recovery delay has not elapsed yet"),
    /** This host or its Docker daemon has just started, so the other managers may still be starting too. */
    BOOT_GRACE(
            "the Swarm has had no leader since Docker or the host started, and the other managers may still be starting"),
    /** A manager has just become reachable again, and may belong to a cluster that was forced elsewhere. */
    RETURN_GRACE("another manager has just returned; if it has a leader, this node will rejoin automatically"),
    /**
     * A manager has just become unreachable. Managers close their ports for a while after a forced recovery elsewhere.
     */
    MANAGER_RECENTLY_LOST(
            "another manager has just stopped responding, and may be joining a cluster that was recovered on another host"),
    BETTER_CANDIDATE("another manager has newer Swarm state and should perform the recovery"),
    RECOVERY_DELEGATED("this MASTER cannot perform the recovery, so it has asked another host to do so"),
    /** An unreachable manager seems to have newer Raft state, which a forced recovery on this host would discard. */
    NEWER_STATE_UNREACHABLE(
            "this host's Swarm state is outdated; waiting for the manager with the newer state to return"),
    /** The services keep running without a leader, so a forced recovery can wait. */
    SERVICES_STILL_RUNNING(
            "waiting for the other managers to return, because a forced recovery would interrupt the services that are still running"),
    /** A manager's outage is planned: a shutdown, a handover of its VIP, or a restart of Docker. */
    PLANNED_OUTAGE("a manager was taken offline deliberately and is expected to return"),
    BACKOFF("backing off, because the previous attempt did not succeed"),
    COOLDOWN("automatic recovery is paused after too many consecutive forced recoveries"),
    QUORUM_LOST("the Swarm has lost its quorum and cannot elect a leader"),

    // Quorum recovery: why a MASTER does not force a new cluster although the Swarm is unhealthy.

    /**
     * {@link ConnectionFault#NOT_RUNNING}, {@link ConnectionFault#NO_ANSWER} or
     * {@link ConnectionFault#NOT_UNDERSTOOD}.
     */
    DOCKER_UNAVAILABLE("Docker is not responding"),
    SOCKET_NOT_PERMITTED("the agent lacks permission to use Docker's socket"),
    NOT_IN_SWARM("this node is not part of a Swarm, so a forced recovery would create an empty one"),
    SWARM_LOCKED("the Swarm is locked"),
    NOT_A_MANAGER("this node is a worker"),
    MANAGER_STARTING("this manager is still starting"),
    ELECTION_RUNNING("a leader election may be in progress, and a forced recovery would disrupt it"),
    NODE_BROKEN("this node has an error that a forced recovery cannot fix"),
    /** The node's Swarm certificate has expired, as happens on a host that was off for months. */
    CERTIFICATE_EXPIRED(
            "the node's Swarm certificate has expired, which neither a forced recovery nor a restart can fix"),
    CLOCK_WRONG("the node's Swarm certificate is not valid yet, because the host's clock is wrong"),
    /** This host's IP address has changed, but the other managers still use the old one. */
    ADDRESS_CHANGED(
            "the host no longer has the IP address that the Swarm has on record for it, so other managers could not rejoin safely after a forced recovery"),
    /**
     * Docker rejects all Swarm commands, after a forced recovery that had a wrong address or did not finish in time.
     */
    DOCKER_STUCK("Docker has stopped its Swarm node, and rejects all Swarm commands until it is restarted"),
    /** Raft's files are damaged, or older than what the leader has from this node. */
    RAFT_STATE_DAMAGED("the node's Swarm state is damaged or was restored from an old backup"),
    /** The Raft log on disk lacks entries that this agent has already observed. */
    RAFT_STATE_FROM_BACKUP(
            "the node's Swarm state is older than the state that the agent last saw, so it was probably restored from a backup"),
    DISK_FULL("Docker's disk is full, so the host cannot recover the Swarm until space is freed"),
    LIVE_RESTORE(
            "Docker has live-restore enabled, so it could not start its Swarm node again after a forced recovery, a restart or a rejoin"),
    /** A query result that the decision needs is missing or outdated. */
    STALE_EVIDENCE("waiting for up-to-date information"),
    AUTOLOCK("the Swarm has autolock enabled, so a forced recovery would fail and take this node offline"),
    PEER_CHANNEL_MISSING("this agent cannot communicate with the other agents"),
    PEER_SEES_LEADER("another agent still sees a Swarm leader"),
    OTHER_MASTER(
            "another MASTER has also lost the leader and takes precedence, because only one host may perform the recovery"),
    /** A manager is running, but no report arrives from its agent, so the two agents cannot coordinate. */
    AGENT_NOT_REPORTING(
            "another manager is up, but its agent is not reporting on it, so it could be starting a recovery too"),
    MANAGERS_UNKNOWN("this agent does not know the other managers, so it cannot tell whether the quorum is lost"),
    /** A known manager has no known address, or has not been probed yet. */
    MANAGER_NOT_PROBED("some of the known managers could not be probed"),
    /** The network seems to block the probes of some managers, and with those there could be a quorum. */
    MANAGER_MAY_BE_BLOCKED(
            "the unreachable managers may still be running behind a firewall or a wrong route, because their hosts respond, another MASTER is advertising, or the route to them does not use the Swarm's interface"),
    /** The other managers probably have a leader, so the fault is on this node. */
    OTHERS_MAY_HAVE_QUORUM("enough other managers accept connections to form a quorum without this node"),
    QUORUM_STILL_POSSIBLE("enough managers are responding to elect a leader without a forced recovery"),
    /** No witness is configured, and there is no default gateway. */
    NO_WITNESS("no witness is configured, and the host has no default gateway"),
    WITNESS_IS_SELF("a witness is one of the host's own addresses, so it cannot reveal a network partition"),
    WITNESS_ON_OTHER_NETWORK(
            "a witness is not on the Swarm's network, so it cannot reveal a partition of that network"),
    WITNESS_UNREACHABLE("a witness is unreachable, so the host may be isolated"),
    FENCE_CHECK_PENDING("the fence check has not yet confirmed that the lost managers are powered off"),
    FENCE_CHECK_FAILED("the fence check did not confirm that the lost managers are powered off"),
    /** The address is neither configured nor known to the Swarm, or is not an IP address. */
    ADVERTISE_ADDRESS_UNKNOWN("the node's advertise address is unknown"),
    ADVERTISE_ADDRESS_IS_VIP("the advertise address is a VIP, which can move to another host"),
    ADVERTISE_ADDRESS_NOT_LOCAL("the advertise address does not belong to the host"),
    /** Loopback, unspecified or multicast. */
    ADVERTISE_ADDRESS_UNUSABLE("other hosts cannot reach the advertise address"),
    CANNOT_QUARANTINE(
            "this host cannot block the other managers from its Swarm port, so a forced recovery could discard their changes"),
    DATA_AT_RISK("a stateful service could start on a host that does not have its data"),
    /** The helper process that pins services to their data during a forced recovery could not be started. */
    NO_PIN_WATCHDOG("the watchdog process that pins stateful services during a forced recovery could not be started"),
    DATA_UNKNOWN(
            "this agent does not know where the services were running, so a stateful service could start without its data after a forced recovery"),
    /** The state directory cannot be written: a forced recovery would leave no trace and could not be rate-limited. */
    STATE_NOT_SAVED("the agent cannot read or write its state directory"),
    /** The policy is {@link RecoveryPolicy#OBSERVE}. An operator can still run {@code holdfast heal now}. */
    POLICY_OBSERVE("the policy is observe, so Holdfast makes no automatic changes"),
    /** The policy is {@link RecoveryPolicy#MANUAL}, so a forced recovery waits for an operator. */
    POLICY_MANUAL("the policy is manual, so a forced recovery waits for holdfast heal now"),
    /** A reload of the configuration has canceled an operator's recovery request. */
    OPERATOR_REQUEST_CANCELED("the configuration or the policy changed after the recovery was requested"),

    // Recovery of services and networks after a forced recovery.

    RECOVERING("the manager that forced the new cluster must restart Docker to restore overlay networking"),
    OVERLAY_PARTITIONED("a node is isolated from the overlay networks until its Docker daemon is restarted"),
    STOPPED_BY_FORCE("the recovery stopped a service whose restart policy does not start it again"),
    SERVICE_DNS_LOST("a service's name has not resolved to any of its tasks since Docker restarted"),
    DUPLICATE_ADDRESS(
            "the two sides of a split-brain have assigned the same overlay IP address, so requests may have reached the wrong service"),
    TASK_STUCK_PENDING("a task is stuck in the pending state although its node has returned"),
    TASKS_REQUEUED("the temporary constraint that made Swarm schedule a pending task is no longer needed"),
    /** A standalone container is restored to the state that it had before Docker restarted. */
    CHANGED_BY_RESTART("restarting Docker stopped or started a standalone container"),
    STARTED_TOO_EARLY("Docker tried to start a container before its overlay network was available"),
    CONNECTION_STALLED("a manager is reachable again, but Docker is still waiting on a stalled connection to it"),
    STALE_VXLAN("Docker has leaked a VXLAN interface, which keeps the host's tasks from joining that overlay network"),

    DOCKER_WOULD_NOT_START("Docker would not start again after a restart"),
    CANNOT_RESTART("Docker needs a restart that Holdfast cannot perform; run sudo systemctl restart docker"),
    RESULT_UNKNOWN(
            "the agent stopped during a recovery and cannot tell whether Docker still needs a restart; to be safe, run sudo systemctl restart docker"),

    // Rejoining: why a manager rejoins, waits, or needs no repair.

    NOTHING_TO_REPAIR("no repair is needed"),
    /** The agent has no record of this node as a manager, and only managers rejoin. */
    NEVER_A_MANAGER("this node has not been a manager"),
    REMOVED_BY_OPERATOR("this node was deliberately demoted or removed from the Swarm"),
    /** Docker does not respond, or the node is still starting. */
    DOCKER_NOT_READY("Docker is not ready yet"),
    REACHABLE_FROM_LEADER("the leader can reach this manager, so no repair is needed"),

    MANAGER_NOT_IN_RAFT("the leader lists this node as a manager, but it is not a Raft member"),
    /** A forced recovery on another host continued from Raft state that does not contain this node. */
    EVICTED("a new cluster was forced on another host without this node, which was never demoted"),
    /** The node's Raft instance does not start. */
    ERROR("this node reports an error, and the leader cannot reach it"),
    /** There is a split-brain, and this node is on the side with the older Raft state. */
    SPLIT_BRAIN_STALE("a new cluster was forced on another host, so this node's Swarm state is outdated"),
    /**
     * Both sides of a split-brain have forced a new cluster. This side rejoins the other if no object would be lost.
     */
    SPLIT_BRAIN_BOTH_FORCED(
            "two hosts have each forced a new cluster (split-brain), and this side rejoins the other if their contents are identical"),
    /** This side of a quarantine has nothing that the other side lacks. */
    YIELDING("the other managers have kept a working Swarm that has all of this side's changes, so this node joins it"),
    OTHER_SIDE_CHOSEN("an operator has chosen to keep the other side's Swarm state, so this node joins that side"),
    YIELD_NOT_RECORDED("another manager on this side has not recorded yet that it must join the other side"),
    QUARANTINE_DECIDES("the two sides of the Swarm are kept apart by a quarantine, which decides which one is kept"),
    REJOINING("the node is leaving the Swarm in order to rejoin it"),
    CHANGE_IN_PROGRESS("another change is in progress"),
    /** The Raft membership has changed recently, so the next change waits. */
    STABILIZING("waiting 30 s for the last change of managers to take effect"),
    /** A host gets a new node ID when it rejoins, and its former node stays in {@code docker node ls}. */
    STALE_NODE_ENTRY("a host that rejoined the Swarm has left a stale node entry behind"),

    LABELS_WOULD_BE_LOST("a stale node entry cannot be removed, because it has labels that the host's new entry lacks"),
    /** The node got a certificate, but did not complete the join. */
    JOIN_INCOMPLETE("a node started to join the Swarm but never finished"),

    // Rejoining: why a manager that has dropped out is not repaired.

    REJOIN_DISABLED("automatic rejoining is disabled by swarm.heal.rejoin = off"),
    NO_PEER_SEES_LEADER("no other agent sees a leader of this Swarm"),
    NODE_ID_LOST("Docker has lost its node ID, and no other agent sees a leader to rejoin"),
    /** Both sides of a split-brain have been through the same number of forced recoveries, so neither is outdated. */
    SPLIT_BRAIN_TIED("the Swarm has two leaders (split-brain), and neither side has the newer state"),
    /** This side of a split-brain is outdated, but still has a quorum of several managers. */
    SPLIT_BRAIN_HAS_QUORUM(
            "this side of the split-brain is outdated but has a working quorum of several managers, so it is discarded only with swarm.heal.rejoin = force"),
    /** Leaving this side of a split-brain would lose services, secrets or other objects. */
    OBJECTS_WOULD_BE_LOST(
            "this side of the split-brain has objects that are missing or different on the other side, so it is discarded only with swarm.heal.rejoin = force"),
    /** The objects on the two sides of a split-brain could not be compared. */
    INVENTORY_UNKNOWN("the two sides of the split-brain could not be compared, so rejoining might lose changes"),
    JOIN_AWAITS_OLD_TASKS("this node has left the Swarm, and will rejoin once its old tasks have stopped"),
    REJOIN_REJECTED("the node is not allowed to rejoin automatically"),
    /** The managers to join have certificates from another CA, so they may belong to a different Swarm. */
    CA_MISMATCH(
            "the managers to join have no certificate from the CA that this node knows; if the CA was rotated, rejoin the node manually"),
    JOIN_TOKEN_ROTATED("the Swarm's join token was rotated after this host saved it"),
    JOIN_TOKEN_MISSING("this host has not saved the Swarm's join token, which it never does while autolock is enabled"),
    /** The agent has not yet saved the CA from a leader. */
    CA_UNKNOWN(
            "this node does not know its Swarm's CA, so it cannot verify the managers to join; rejoin the node manually"),
    MANAGERS_UNREACHABLE("this host cannot reach any manager of the Swarm that it needs to join"),
    CALL_FAILED("a Docker API call failed"),
    /** Only a forecast has this reason. In a real quorum loss, the agent sends the request and reports the error. */
    DOCKER_SOCKET_RESTRICTED("a socket proxy or an authorization plugin blocks changes to the Swarm"),
    NO_LEADER("the Swarm cannot be changed while it has no leader"),
    WOULD_LOSE_QUORUM("the remaining managers would not have a quorum"),
    JOINING_RAFT("this manager may be joining Raft again, and restarting Docker now could cost the Swarm its quorum"),

    // Data safety. A pin is a placement constraint that keeps a service on the node with its data.

    /** Services need a pin. Adding it is a service update, so it replaces the spec that a rollback restores. */
    PIN_NEEDED(
            "Swarm could start these stateful services on hosts without their data; pinning them replaces the spec that docker service rollback restores"),
    /** A host has failed, is shutting down or has lost its Docker daemon, while the Swarm has a leader. */
    DATA_HOST_LOST(
            "the host with the data of these services is down, is cut off or has restarted, and Swarm would start them on another host with empty volumes"),
    /** Swarm has marked a node {@code Down}, or the node has missed its heartbeats or is about to. */
    NODE_MAY_BE_DOWN("Swarm has marked the node Down or may do so, and could then start new tasks beside the old ones"),
    /** A node stays paused or drained, or a step waits, until tasks have stopped. */
    OLD_TASKS_RUNNING("old tasks may still be running on the node, and new ones would share their volumes"),
    CONTAINER_LEFT_RUNNING("an old container of the service is still running, and a new task could share its volume"),
    /** A node is paused or drained so that its agent can restart Docker. */
    RESTART_NEEDED("the node is isolated from the overlay networks, and its agent needs to restart Docker"),
    CANNOT_DRAIN("a node needs to be drained, but Holdfast cannot do that safely"),
    /** A node that Holdfast has paused or drained is no longer under any hold, so it is activated. */
    HOLDS_ENDED("the node no longer needs to be paused or drained, so it may take new tasks"),
    /** Pins are removed after another host has had time to do so. */
    PIN_LEFT_OVER("these services no longer need their temporary pins, which no other host has removed"),
    /** Pins that this host added are removed. */
    PIN_NO_LONGER_NEEDED(
            "these services are running with their data again or may move without it, so their temporary pins are no longer needed");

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
