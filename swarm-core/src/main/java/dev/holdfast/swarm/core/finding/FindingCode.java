package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/**
 * The kinds of problem that a {@link Finding} can report. The status, the web page, {@code holdfast doctor} and
 * the metrics identify a problem by its {@link #label}. The comments on the constants are also the descriptions
 * in {@code docs/reference/findings.md}.
 */
public enum FindingCode implements LabeledEnum {
    /** Two or more hosts are MASTER for the same VIP. */
    TWO_MASTERS(Severity.ERROR),
    /** Another device on the network answers for a VIP that this host owns. */
    VIP_CONFLICT(Severity.ERROR, Scope.HOST),
    /** This host rejects another sender's VRRP advertisements, so both may own the VIP. */
    ADVERTISEMENTS_REJECTED(Severity.ERROR, Scope.HOST),
    /** The hosts share a cluster token, but still accept unsigned VRRP advertisements from any device. */
    ADVERTISEMENTS_UNSIGNED(Severity.WARNING),
    /** Another host's VRRP advertisements are rejected, most likely because NAT rewrites their source address. */
    ADVERTISEMENTS_REWRITTEN(Severity.ERROR, Scope.HOST),
    /** No host owns the VIP. */
    NO_MASTER(Severity.ERROR),
    /** No other host could take over the VIP if its MASTER failed. */
    NO_FAILOVER_TARGET(Severity.WARNING),
    /** A VRRP instance is in the FAULT state, so this host cannot own its VIPs. */
    INSTANCE_FAULT(Severity.WARNING, Scope.HOST),
    /** A host in the cluster is down or isolated, or its agent does not answer. */
    HOST_UNREACHABLE(Severity.ERROR),
    /** A host's heartbeats arrive, but its agent does not answer status requests in time. */
    HOST_SLOW(Severity.WARNING),
    /** This version cannot read another agent's reports, which blocks recovery if that agent is on a manager. */
    AGENT_INCOMPATIBLE(Severity.WARNING),
    /** The Swarm or the configuration lists a host whose agent has not joined the cluster. */
    HOST_NOT_JOINED(Severity.WARNING),
    /** A host is in maintenance, and some services cannot run on any other host. */
    HOST_IN_MAINTENANCE(Severity.NOTE),
    /** The Swarm still lists a leftover node that is down. This is only a note unless the node is a manager. */
    NODE_NOT_REMOVED(Severity.WARNING),
    /** Two running hosts have the same name, usually because a disk was cloned. */
    DUPLICATE_NAME(Severity.ERROR),
    /** Two hosts have the same VRRP priority for a VIP. */
    DUPLICATE_PRIORITY(Severity.WARNING),
    /** The weights of the health checks are too small for a failed check to cause a failover. */
    WEIGHT_TOO_SMALL(Severity.WARNING),
    /** {@code holdfast doctor} found a configuration on this host, but no running agent. */
    AGENT_NOT_RUNNING(Severity.ERROR),
    /** This host could not perform a quorum recovery if one were needed. */
    RECOVERY_BLOCKED(Severity.WARNING, Scope.HOST),
    /** A person or a script forced a new cluster without Holdfast within the last 24 hours. */
    FORCED_EXTERNALLY(Severity.WARNING),
    /** Docker has not been restarted since a forced recovery, so it could force a new cluster again by itself. */
    RESTART_PENDING(Severity.WARNING),
    /** The Swarm has several managers, but this agent has no cluster token to communicate with their agents. */
    NO_TOKEN(Severity.WARNING),
    /** The clocks of two hosts differ by more than a few seconds. */
    CLOCK_SKEW(Severity.WARNING),
    /** The configuration file is invalid or cannot be applied, so the agent keeps its previous configuration. */
    CONFIGURATION_REJECTED(Severity.ERROR, Scope.HOST),
    /** The configuration is valid, but a setting does not fit this host or the other hosts. */
    CONFIGURATION(Severity.WARNING, Scope.HOST),
    /** Holdfast cannot run in its container, which lacks a required option or is a Swarm task. */
    CONTAINER_MISCONFIGURED(Severity.ERROR, Scope.HOST),
    /** Holdfast's container lacks an option or a mount that quorum recovery needs. */
    CONTAINER_LIMITED(Severity.WARNING, Scope.HOST),
    /** A configured script forces a new cluster, which can break a healthy Swarm. */
    SCRIPT_FORCES_SWARM(Severity.ERROR, Scope.HOST),
    /** The agent skips a hook, because the hook would force a new cluster. */
    SCRIPT_NOT_RUN(Severity.WARNING, Scope.HOST),
    /** A script or tracker still starts, stops or checks for keepalived, so it no longer works as intended. */
    SCRIPT_USES_KEEPALIVED(Severity.ERROR, Scope.HOST),
    /** A hook failed the last time it ran. */
    HOOK_FAILED(Severity.WARNING, Scope.HOST),
    /** This host's most recent attempt to deliver a notification failed. */
    ALERTS_FAILING(Severity.WARNING, Scope.HOST),
    /** Only some hosts can send notifications, so the loss of those hosts would go unreported. */
    ALERTS_MISSING(Severity.WARNING),
    /** A host's configuration file overrides the cluster-wide policy, witnesses or alert URL. */
    SETTING_DIFFERS(Severity.WARNING),
    /** The agent cannot listen on the HTTP port for the status page and the metrics. */
    HTTP_BIND_FAILED(Severity.WARNING),
    /** The Swarm has no leader, so it cannot start or reschedule tasks. */
    SWARM_NO_LEADER(Severity.ERROR),
    /** A host is forcing a new cluster, or is restarting Docker to complete that recovery. */
    RECOVERY_IN_PROGRESS(Severity.NOTE),
    /** The fence check did not confirm that the lost managers are powered off, so no new cluster is forced. */
    FENCE_CHECK_FAILED(Severity.ERROR),
    /** Docker returned an error when a host tried to force a new cluster, so the Swarm still has no leader. */
    RECOVERY_FAILED(Severity.ERROR),
    /** A host has forced a new cluster, but cannot complete the recovery, usually because it cannot restart Docker. */
    RECOVERY_INCOMPLETE(Severity.ERROR),
    /** Two managers each claim to be the leader of the same Swarm (split-brain). */
    TWO_LEADERS(Severity.ERROR),
    /** A manager across a network partition may force a new cluster, which would discard changes made on this side. */
    SPLIT_BRAIN_RISK(Severity.WARNING),
    /** A manager forced a new cluster although the other managers had kept a quorum without it (split-brain). */
    FORCED_DESPITE_QUORUM(Severity.WARNING),

    /** Docker is stopped or does not respond, or the agent lacks permission to use its socket. */
    DOCKER_DOWN(Severity.ERROR),
    /** A Swarm node is locked or has an error from which it cannot recover by itself. */
    SWARM_NODE_UNHEALTHY(Severity.ERROR),
    /** The Swarm's leader receives no heartbeats from a node. */
    NODE_DOWN(Severity.ERROR),
    /** The overlay networks do not work on a node, or do not connect it to the other nodes. */
    OVERLAY_BROKEN(Severity.ERROR),
    /** Docker's firewall rules are missing on a host, usually because its firewall was reloaded. */
    DOCKER_RULES_MISSING(Severity.ERROR),
    /** Overlay network traffic is being dropped between two hosts. */
    OVERLAY_PACKETS_LOST(Severity.ERROR),
    /** The subnet of an overlay network overlaps with the hosts' own network. */
    SUBNET_OVERLAP(Severity.ERROR),
    /** A service is running, but cannot be reached at its published port or by its name. */
    SERVICE_UNREACHABLE(Severity.ERROR),
    /** A published port refuses connections on all hosts, but its service answers on another port or uses UDP. */
    PORT_UNUSED(Severity.NOTE),
    /** A service is running fewer tasks than it should, or its tasks keep failing. */
    SERVICE_DEGRADED(Severity.ERROR),
    /** The latest run of a job failed, was interrupted, or cannot start. */
    JOB_FAILED(Severity.WARNING),
    /** A service's tasks are still starting, or its ports have not been checked yet, so its health is unknown. */
    SERVICE_STARTING(Severity.NOTE),
    /** The state of a node or of the overlay networks is not known yet, shortly after an election or a node change. */
    CHECK_PENDING(Severity.NOTE),
    /** A stateful service is not pinned to its host, so a reboot, crash or update could start it without its data. */
    SERVICE_NOT_PINNED(Severity.WARNING),
    /** You pinned a service, but the next deploy removes the constraint unless you add it to the stack file. */
    PIN_NOT_IN_STACK_FILE(Severity.NOTE),
    /** Holdfast has temporarily pinned a service to the host that has its data, until a repair is complete. */
    TEMPORARY_PIN(Severity.NOTE),
    /** Holdfast has paused or drained a node until its old tasks have stopped, so that no volume has two writers. */
    NODE_ON_HOLD(Severity.NOTE),
    /** A node with local data is down, and the {@code observe} policy keeps Holdfast from pausing it. */
    NODE_RETURN_UNPROTECTED(Severity.WARNING),
    /** A task has started on a volume that its predecessor was still using. It becomes a warning once one has stopped. */
    VOLUME_SHARED(Severity.ERROR),
    /** A container of a stateful service was restarted by hand, and is running outside of Swarm's control. */
    CONTAINER_LEFT_RUNNING(Severity.ERROR),
    /** A stateful service is down, because the host that has its data is unavailable. */
    DATA_HOST_UNAVAILABLE(Severity.ERROR),
    /** Swarm moved a stateful service to another host, and some of its data stayed behind. */
    DATA_LEFT_BEHIND(Severity.ERROR),
    /** A port that is published in host mode does not answer on the host that owns the VIP. */
    PORT_NOT_AT_VIP(Severity.WARNING),
    /** A host leaves a VIP to another host, because its own container's ports do not answer. */
    PORTS_UNREACHABLE(Severity.WARNING),
    /** A {@code holdfast.address} label names an IP address that has not been allowed, or is malformed. */
    VIP_NOT_ALLOWED(Severity.WARNING),
    /** The {@code holdfast.address} label is on the service or the image instead of on the containers. */
    VIP_LABEL_MISPLACED(Severity.WARNING),
    /** A service with its own VIP uses the ingress routing mesh, which hides its clients' IP addresses. */
    CLIENT_IP_HIDDEN(Severity.WARNING),
    /** A container claims a service VIP, but does not publish its main port at that VIP. */
    VIP_PORT_NOT_PUBLISHED(Severity.WARNING),
    /** Several services claim the same service VIP, but publish different ports. */
    VIP_CLAIMED_TWICE(Severity.WARNING),
    /** A service VIP is allowed, but no container is ready to serve it. */
    VIP_NOT_SERVED(Severity.ERROR),
    /** Every container of a service VIP fails its health check, and one of them keeps the VIP as a last resort. */
    HEALTH_CHECK_FAILS(Severity.ERROR),
    /** This host cannot create the VRRP instance for a service VIP. */
    VIP_UNUSABLE(Severity.WARNING),
    /** The configuration file does not exist. */
    CONFIGURATION_MISSING(Severity.ERROR, Scope.DOCTOR),
    /** The configuration file contains a VRRP password and is readable by every user. */
    PASSWORD_READABLE(Severity.ERROR, Scope.DOCTOR),
    /** A firewall or the network drops test packets between two hosts. */
    FIREWALL_DROPS(Severity.ERROR, Scope.DOCTOR),
    /** Small test packets arrive but large ones do not, which indicates an MTU mismatch. */
    LARGE_PACKETS_LOST(Severity.ERROR, Scope.DOCTOR),
    /** The network interface of a VRRP instance does not exist. */
    INTERFACE_MISSING(Severity.ERROR, Scope.DOCTOR),
    /** The interface of a VRRP instance is a port of a bridge or bond, which receives its packets instead. */
    INTERFACE_IS_PORT(Severity.ERROR, Scope.DOCTOR),
    /** A VRRP instance runs on Wi-Fi with settings that are only reliable on a wired network. */
    WIFI_SETTINGS(Severity.WARNING, Scope.DOCTOR),
    /** The interface of a VRRP instance is administratively down. */
    INTERFACE_DOWN(Severity.ERROR, Scope.DOCTOR),
    /** The interface of a VRRP instance is up, but has no link. */
    NO_CARRIER(Severity.ERROR, Scope.DOCTOR),
    /** The interface has no IP address of its own in the VIP's subnet. */
    NO_ADDRESS_IN_PREFIX(Severity.WARNING, Scope.DOCTOR),
    /** The VIP and the interface's own IP address have different prefix lengths. */
    PREFIX_MISMATCH(Severity.WARNING, Scope.DOCTOR),
    /** The host uses a VIP as the source address of its outgoing connections, so they break when the VIP moves. */
    VIP_IS_SOURCE(Severity.WARNING, Scope.DOCTOR),
    /** IPv6 router advertisements may pass a VIP's short lifetime on to clients. */
    VIP_LIFETIME_ADVERTISED(Severity.WARNING, Scope.DOCTOR),
    /** A kernel setting (sysctl) keeps the VIP from working. */
    KERNEL_SETTING(Severity.ERROR, Scope.DOCTOR),
    /** systemd-networkd removes the VIP from the interface whenever it restarts. */
    NETWORKD_REMOVES_VIP(Severity.WARNING, Scope.DOCTOR),
    /** Another router on the same network segment uses the same virtual router ID for other IP addresses. */
    VRID_IN_USE(Severity.ERROR, Scope.DOCTOR),
    /** keepalived runs the same virtual router on this host, or will do so after the next boot. */
    KEEPALIVED_CONFLICT(Severity.ERROR, Scope.DOCTOR),
    /** Docker is installed or required by the configuration, but its socket does not exist. */
    DOCKER_SOCKET_MISSING(Severity.WARNING, Scope.DOCTOR),
    /** The current user lacks permission to use Docker's socket, or no daemon is listening on it. */
    DOCKER_SOCKET_INACCESSIBLE(Severity.ERROR, Scope.DOCTOR),
    /** A socket proxy or an authorization plugin blocks changes that Holdfast has to make through Docker's socket. */
    DOCKER_SOCKET_RESTRICTED(Severity.ERROR, Scope.DOCTOR),

    /** The process lacks a Linux capability that the agent requires. */
    CAPABILITY_MISSING(Severity.ERROR, Scope.DOCTOR),
    /** Real-time scheduling is enabled, but the process lacks {@code CAP_SYS_NICE}. */
    REAL_TIME_DENIED(Severity.WARNING, Scope.DOCTOR),
    /** Holdfast has detected a fault, but a safety check or a setting keeps it from making the repair. */
    REPAIR_BLOCKED(Severity.WARNING, Scope.HOST),
    /** An internal error occurred in one of the agent's checks or background tasks. */
    CHECK_FAILED(Severity.ERROR),
    /** Another host reported a finding that only a newer version of Holdfast recognizes. */
    OTHER(Severity.WARNING),
    /** The Swarm has no fault tolerance: it loses its quorum if one more manager fails. */
    NO_FAULT_TOLERANCE(Severity.WARNING);

    /** The severity of a finding, the most severe first. */
    public enum Severity implements LabeledEnum {
        /** Something does not work, or will not work when it is needed. */
        ERROR,
        /** Something may not work. */
        WARNING,
        /** A reminder, or something expected. It is shown, but causes no alert and fails no check. */
        NOTE
    }

    /** Where a finding is detected, which determines whether reports from several hosts describe the same problem. */
    public enum Scope {
        /** Reports with the same subject describe the same problem, whichever host they come from. */
        CLUSTER,
        /** The subject is local to a host, such as a hook, so each host's report is a separate problem. */
        HOST,
        /** Only {@code holdfast doctor} checks for the problem; the running agent does not. */
        DOCTOR
    }

    private final Severity severity;
    private final Scope scope;

    FindingCode(Severity severity) {
        this(severity, Scope.CLUSTER);
    }

    FindingCode(Severity severity, Scope scope) {
        this.severity = severity;
        this.scope = scope;
    }

    /** Returns whether the subject is a service that is down or degraded. */
    public boolean isServiceFault() {
        return this == SERVICE_DEGRADED
                || this == JOB_FAILED
                || this == SERVICE_UNREACHABLE
                || this == DATA_HOST_UNAVAILABLE;
    }

    public Scope scope() {
        return scope;
    }

    /** Returns the code with the given label, or {@link #OTHER} if this version does not know the label. */
    public static FindingCode fromLabel(String label) {
        return LabeledEnum.parse(FindingCode.class, label).orElse(OTHER);
    }

    public Severity severity() {
        return severity;
    }
}
