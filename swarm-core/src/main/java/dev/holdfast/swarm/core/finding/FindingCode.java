package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/**
 * The kinds of problem that a {@link Finding} can report. The status, the web page, {@code holdfast doctor} and
 * the metrics identify a problem by its {@link #label}. The comments on the constants are also the descriptions
 * in {@code docs/reference/findings.md}.
 */
public enum FindingCode implements LabelledEnum {
    /** Two hosts are MASTER of one virtual address. */
    TWO_MASTERS(Severity.ERROR),
    /** Another host answers for an address that this one holds. */
    ADDRESS_CONFLICT(Severity.ERROR, Scope.HOST),
    /** The adverts of another host are refused, so that both may hold the address. */
    ADVERTS_REFUSED(Severity.ERROR, Scope.HOST),
    /** The hosts share a token, but still accept adverts from anybody. */
    ADVERTS_UNSIGNED(Severity.WARNING),
    /** NAT changes the source of another host's adverts, so they are refused. */
    ADVERTS_REWRITTEN(Severity.ERROR, Scope.HOST),
    /** No host holds the address. */
    NO_MASTER(Severity.ERROR),
    /** No other host could take over the address from its MASTER. */
    NOBODY_TAKES_OVER(Severity.WARNING),
    /** An instance can't hold its addresses on this host. */
    INSTANCE_FAULT(Severity.WARNING, Scope.HOST),
    /** A host of the cluster does not answer. */
    HOST_UNREACHABLE(Severity.ERROR),
    /** A host's heartbeats arrive, but its agent answers too late. */
    HOST_SLOW(Severity.WARNING),
    /** Another agent answers, but this version can't read its reports. If it is a manager's, this host does not heal. */
    AGENT_NOT_UNDERSTOOD(Severity.WARNING),
    /** The Swarm or the configuration names a host whose agent has never answered. */
    HOST_NOT_JOINED(Severity.WARNING),
    /** Some services can run only on a host that is in maintenance. */
    HOST_IN_MAINTENANCE(Severity.NOTE),
    /** You have forgotten a host, but the Swarm still lists its node. */
    NODE_NOT_REMOVED(Severity.WARNING),
    /** Two running hosts have the same name, usually because a disk was cloned. */
    DUPLICATE_NAME(Severity.ERROR),
    /** Two hosts have the same priority. */
    DUPLICATE_PRIORITY(Severity.WARNING),
    /** The weights of the checks are too small to move an address. */
    WEIGHT_TOO_SMALL(Severity.WARNING),
    /** The host is configured, but its agent does not run. */
    AGENT_NOT_RUNNING(Severity.ERROR),
    /** A manager could not heal the Swarm if it had to. */
    HEALING_BLOCKED(Severity.WARNING, Scope.HOST),
    /** A person or a script has forced a new cluster within the last day. */
    FORCED_BY_OTHERS(Severity.WARNING),
    /** Docker was not restarted after forcing a new cluster, so it may repeat the force by itself. */
    RESTART_PENDING(Severity.WARNING),
    /** A Swarm has several managers, and this agent has no token to talk to their agents. */
    NO_TOKEN(Severity.WARNING),
    /** The clocks of two hosts differ. */
    CLOCK_SKEW(Severity.WARNING),
    /** The changed configuration file is invalid, so the agent keeps its previous configuration. */
    CONFIGURATION_REFUSED(Severity.ERROR, Scope.HOST),
    /** Something in the configuration does not fit this host. */
    CONFIGURATION(Severity.WARNING, Scope.HOST),
    /** The agent can't run in a container that was started like this. */
    CONTAINER_UNFIT(Severity.ERROR, Scope.HOST),
    /** The agent's container lacks a flag or a mount that healing needs. */
    CONTAINER_LIMITED(Severity.WARNING, Scope.HOST),
    /** A script forces a new Swarm cluster, which can destroy a healthy one. */
    SCRIPT_FORCES_SWARM(Severity.ERROR, Scope.HOST),
    /** A hook would force a new Swarm cluster, so the agent does not run the hook. */
    SCRIPT_NOT_RUN(Severity.WARNING, Scope.HOST),
    /** A script stops, starts or looks for keepalived, so it no longer does its job. */
    SCRIPT_ADDRESSES_KEEPALIVED(Severity.ERROR, Scope.HOST),
    /** A hook failed when it ran last. */
    HOOK_FAILED(Severity.WARNING, Scope.HOST),
    /** The last attempt to send a message has failed. */
    ALERTS_FAILING(Severity.WARNING, Scope.HOST),
    /** Only some hosts can send alerts, so the loss of those hosts would not be reported. */
    ALERTS_MISSING(Severity.WARNING),
    /** A host's own file gives it another policy, other witnesses or another alert URL than the cluster has. */
    SETTING_DIFFERS(Severity.WARNING),
    /** The port for metrics and the page can't be opened. */
    HTTP_CLOSED(Severity.WARNING),
    /** The Swarm has no leader. */
    SWARM_NO_LEADER(Severity.ERROR),
    /** A host forces a new cluster, or restarts Docker afterwards. */
    REPAIR_RUNNING(Severity.NOTE),
    /** Two managers lead the same Swarm. */
    TWO_LEADERS(Severity.ERROR),
    /** The managers have a quorum, but a manager across a network partition may force a new cluster. */
    CHANGES_MAY_BE_DROPPED(Severity.WARNING),
    /** A manager has forced a new cluster while the other managers had a leader. */
    QUORUM_OVERRULED(Severity.WARNING),
    /** After a force, Docker has dropped what the other managers had changed. */
    CHANGES_DROPPED(Severity.ERROR),

    /** Docker is not running or does not respond. */
    DOCKER_DOWN(Severity.ERROR),
    /** A Swarm node has a problem that it can't fix by itself. */
    SWARM_NODE_UNHEALTHY(Severity.ERROR),
    /** The leader receives no heartbeats from a node. */
    NODE_DOWN(Severity.ERROR),
    /** A node's part of the overlay networks is dead, or cut off from the rest. */
    NETWORK_BROKEN(Severity.ERROR),
    /** A host has lost Docker's firewall rules, usually in a reload of its firewall. */
    DOCKER_RULES_MISSING(Severity.ERROR),
    /** The packets of the overlay networks don't get through between two hosts. */
    OVERLAY_PACKETS_LOST(Severity.ERROR),
    /** An overlay network uses addresses of the hosts' own network. */
    SUBNET_OVERLAP(Severity.ERROR),
    /** A service runs, but clients don't reach it by its port or its name. */
    SERVICE_UNREACHED(Severity.ERROR),
    /** A published port refuses connections on all hosts, while its service answers on another or uses UDP. */
    PORT_UNUSED(Severity.NOTE),
    /** A service lacks tasks. */
    SERVICES_DEGRADED(Severity.ERROR),
    /** Tasks are starting, or the result of a check is still missing. No all-clear is sent meanwhile. */
    SERVICES_UNKNOWN(Severity.NOTE),
    /** Any reboot, crash or update can start some services without their data. */
    DATA_NOT_PINNED(Severity.WARNING),
    /** You have pinned a service, and its stack file still lacks the constraint. */
    PIN_NOT_IN_STACK_FILE(Severity.NOTE),
    /** Holdfast keeps a service on the host with its data, until a repair is over. */
    DATA_PINNED(Severity.NOTE),
    /** Holdfast keeps new tasks from a node, until its old ones have ended. */
    NODE_HELD_BACK(Severity.NOTE),
    /** A node with local data is away, and the policy {@code observe} keeps Holdfast from pausing it. */
    RETURN_UNGUARDED(Severity.WARNING),
    /** Within the last hour, a task has started beside its predecessor, on the same data. */
    VOLUME_SHARED(Severity.ERROR),
    /** A service does not run, because the host with its data is away. */
    WAITS_FOR_HOST(Severity.ERROR),
    /** A service was moved away from its data. */
    DATA_LEFT_BEHIND(Severity.ERROR),
    /** A port in host mode does not answer on the host that holds the virtual addresses. */
    PORT_NOT_AT_VIP(Severity.WARNING),
    /** A host gives up an address, because the container that claims it answers only on other hosts. */
    PORTS_UNREACHABLE(Severity.WARNING),
    /** A label names an address that the administrator has not allowed. */
    ADDRESS_NOT_ALLOWED(Severity.WARNING),
    /** The address label is on the service or the image, and not on the containers. */
    ADDRESS_LABEL_MISPLACED(Severity.WARNING),
    /** A service with its own address has an ingress port. */
    ADDRESS_HIDES_CLIENT(Severity.WARNING),
    /** A container wants an address, but does not publish its main port there. */
    ADDRESS_NOT_PUBLISHED(Severity.WARNING),
    /** Services with different ports claim one address. */
    ADDRESS_CLAIMED_TWICE(Severity.WARNING),
    /** No container is ready for an allowed address. */
    ADDRESS_NOT_SERVED(Severity.ERROR),
    /** Every container of an address fails its health check. One keeps the address as the last resort. */
    HEALTH_CHECK_FAILS(Severity.ERROR),
    /** This host can't run an instance for an allowed address. */
    ADDRESS_UNUSABLE(Severity.WARNING),
    /** The configuration file does not exist. */
    CONFIGURATION_MISSING(Severity.ERROR, Scope.DOCTOR),
    /** The configuration holds a password, and others may read it. */
    PASSWORD_READABLE(Severity.ERROR, Scope.DOCTOR),
    /** Test packets between two hosts do not arrive. */
    FIREWALL_DROPS(Severity.ERROR, Scope.DOCTOR),
    /** Small packets arrive and large ones do not. */
    LARGE_PACKETS_LOST(Severity.ERROR, Scope.DOCTOR),
    /** An instance's interface does not exist. */
    INTERFACE_MISSING(Severity.ERROR, Scope.DOCTOR),
    /** The interface is a port of a bridge or bond, which receives all its packets. */
    INTERFACE_IS_PORT(Severity.ERROR, Scope.DOCTOR),
    /** The interface is a Wi-Fi card, and the instance has settings that need a cable. */
    WIFI_SETTINGS(Severity.WARNING, Scope.DOCTOR),
    /** The interface is set down. */
    INTERFACE_DOWN(Severity.ERROR, Scope.DOCTOR),
    /** The interface is up but has no link. */
    NO_CARRIER(Severity.ERROR, Scope.DOCTOR),
    /** The virtual address is in no network of the interface. */
    NO_ADDRESS_IN_PREFIX(Severity.WARNING, Scope.DOCTOR),
    /** The interface's own address has another prefix length than the virtual one. */
    PREFIX_MISMATCH(Severity.WARNING, Scope.DOCTOR),
    /** The host's own connections start from a virtual address, and break when it moves. */
    VIP_IS_SOURCE(Severity.WARNING, Scope.DOCTOR),
    /** Router advertisements may pass the short lifetime of a virtual address on to clients. */
    VIP_LIFETIME_ADVERTISED(Severity.WARNING, Scope.DOCTOR),
    /** A setting of the kernel keeps the virtual address from being used. */
    KERNEL_SETTING(Severity.ERROR, Scope.DOCTOR),
    /** systemd-networkd removes the virtual address whenever it is restarted. */
    NETWORKD_REMOVES_ADDRESS(Severity.WARNING, Scope.DOCTOR),
    /** Another router uses the same virtual router id on the same link, for other addresses. */
    VRID_IN_USE(Severity.ERROR, Scope.DOCTOR),
    /** A keepalived on this host runs the same virtual router, or will after the next boot. */
    KEEPALIVED_CONFLICT(Severity.ERROR, Scope.DOCTOR),
    /** Docker is installed or tracked, and its socket is not there. */
    DOCKER_SOCKET_MISSING(Severity.WARNING, Scope.DOCTOR),
    /** Docker's socket may not be used, or nobody listens there. */
    DOCKER_SOCKET_REFUSED(Severity.ERROR, Scope.DOCTOR),

    /** A capability is missing without which the agent can't run. */
    CAPABILITY_MISSING(Severity.ERROR, Scope.DOCTOR),
    /** Real-time scheduling is configured but not permitted. */
    REAL_TIME_REFUSED(Severity.WARNING, Scope.DOCTOR),
    /** Holdfast has detected a fault, and refuses to repair it. */
    REPAIR_REFUSED(Severity.WARNING, Scope.HOST),
    /** An internal error keeps the agent from checking for some problems. */
    CHECK_FAILED(Severity.ERROR),
    /** Another host reported a problem that only a newer version of Holdfast knows. */
    OTHER(Severity.WARNING),
    /** If one more manager fails, the Swarm loses its leader. */
    NO_MANAGER_MAY_FAIL(Severity.WARNING);

    /** The severity of a finding, the most severe first. */
    public enum Severity implements LabelledEnum {
        /** Something does not work, or will not when it is needed. */
        ERROR,
        /** Something may not work. */
        WARNING,
        /** A reminder, or something expected. It is shown, but sends no message and fails no check. */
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

    /** Returns whether the subject is a service that does not work, or only in part. */
    public boolean isServiceFault() {
        return this == SERVICES_DEGRADED || this == SERVICE_UNREACHED || this == WAITS_FOR_HOST;
    }

    public Scope scope() {
        return scope;
    }

    /** Returns the code with the given label, or {@link #OTHER} if this version does not know the label. */
    public static FindingCode fromLabel(String label) {
        return LabelledEnum.parse(FindingCode.class, label).orElse(OTHER);
    }

    public Severity severity() {
        return severity;
    }
}
