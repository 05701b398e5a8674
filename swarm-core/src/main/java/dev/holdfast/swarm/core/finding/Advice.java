package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.Optional;

/**
 * What the operator should do, for each {@link FindingCode} and for each {@link Reason} not to force. Alerts and findings from other
 * hosts use these remedies. They are constants because operators paste remedies into a shell, so a remedy must
 * never contain a command that another host supplied.
 */
public final class Advice {
    private Advice() {}

    /** Returns the generic remedy, followed by a pointer to the host whose status shows the exact commands. */
    public static String remedy(FindingCode code, String host) {
        return remedy(code) + " Details: holdfast status on " + host + ".";
    }

    /** Returns the generic remedy for findings with the given code. */
    public static String remedy(FindingCode code) {
        return switch (code) {
            case TWO_MASTERS -> "Allow IP protocol 112 between the hosts, and give them the same VRRP settings.";
            case VIP_CONFLICT ->
                "Take the address off that device. If it is one of your hosts, allow IP protocol 112 between them.";
            case ADVERTISEMENTS_REJECTED ->
                "Give the sender the same settings and token, or another virtual router id if it is not your host.";
            case ADVERTISEMENTS_REWRITTEN -> "Exempt IP protocol 112 from NAT on each host.";
            case ADVERTISEMENTS_UNSIGNED ->
                "sudo holdfast sign   # on one host, once no keepalived is left and all hosts have the token.";
            case NO_MASTER -> "Repair the failing check or interface on at least one host.";
            case NO_FAILOVER_TARGET -> "Bring a second host into service for this address.";
            case INSTANCE_FAULT -> "Repair that check or interface. The host then takes part again by itself.";
            case CLOCK_SKEW -> "sudo timedatectl set-ntp true   # on all hosts.";
            case CONFIGURATION, CONFIGURATION_REJECTED -> "Correct the configuration file, and reload it.";
            case CONTAINER_MISCONFIGURED, CONTAINER_LIMITED -> "Start that container anew, with the flags of the README.";
            case HOOK_FAILED ->
                "journalctl -u holdfast | grep hook   # on that host; then correct or remove the script.";
            case SCRIPT_FORCES_SWARM, SCRIPT_USES_KEEPALIVED -> "Correct or remove that script.";
            case ALERTS_FAILING ->
                "Check that the receiver runs and that its setting is right. Then try it with sudo holdfast alerts test.";
            case ALERTS_MISSING ->
                "Give all hosts a URL with sudo holdfast set alerts URL, or copy alerts.command into the file of each.";
            case HOST_NOT_JOINED ->
                "Install Holdfast there and let it join. If it is gone for good, remove it from the Swarm and from the configuration.";
            case HTTP_BIND_FAILED ->
                "sudo ss -ltnp   # on that host; free the port of http.listen, usually 9651, or choose another.";
            case HOST_SLOW -> "Find out what keeps that host busy, for example with top.";
            case SWARM_NO_LEADER -> "Start the managers that are down, or repair the network between them.";
            case TWO_LEADERS ->
                "Change nothing in the Swarm. If it stays split, make the smaller half leave and join the other.";
            case NO_FAULT_TOLERANCE -> "Add a manager with docker node promote, or bring back one that is missing.";
            case SPLIT_BRAIN_RISK -> "Repair the network before you change anything in the Swarm.";
            case CHANGES_DISCARDED -> "Deploy those changes again, then dismiss this notice.";
            case FORCED_DESPITE_QUORUM, FORCED_EXTERNALLY -> "Check that your latest changes to the Swarm are still there.";
            case DOCKER_DOWN -> "Start Docker on that host.";
            case SWARM_NODE_UNHEALTHY -> "Repair that host's Swarm node, or make it join again.";
            case NODE_DOWN -> "Start that host and its Docker, and check that it reaches the managers on port 2377.";
            case DUPLICATE_NAME ->
                "On the copy, stop Holdfast, change the host name and delete /var/lib/holdfast. Then let it join with --force.";
            case NODE_NOT_REMOVED -> "Demote and remove that node on a manager.";
            case OVERLAY_BROKEN ->
                "If that host is up, allow ports 7946 (TCP and UDP) and 4789 (UDP) between the hosts. If they are open, restart Docker on that host.";
            case DOCKER_RULES_MISSING -> "Restart Docker on that host.";
            case OVERLAY_PACKETS_LOST ->
                "Run sudo holdfast doctor on that host: it prints the command that lets them pass.";
            case SUBNET_OVERLAP -> "Make that network anew, with another subnet.";
            case SERVICE_DEGRADED -> "Find out what keeps its tasks from running.";
            case SERVICE_UNREACHABLE, PORTS_UNREACHABLE ->
                "Check that the service listens on its port, and that no firewall blocks it.";
            case PORT_UNUSED -> "If that is intended, remove the port with docker service update --publish-rm.";
            case TEMPORARY_PIN -> "Nothing: this ends by itself.";
            case NODE_RETURN_UNPROTECTED ->
                "Pause that node before it returns, and make it active once its old tasks have ended.";
            case VOLUME_SHARED ->
                "Check that service's log and its latest writes. If they are damaged, restore a backup.";
            case DATA_HOST_UNAVAILABLE -> "Switch on the host that has the data.";
            case SERVICE_NOT_PINNED ->
                "Run sudo holdfast pin --all on a manager, and decide about those that it leaves out.";
            case PIN_NOT_IN_STACK_FILE -> "Add the lines that sudo holdfast pin prints on a manager, and deploy.";
            case DATA_LEFT_BEHIND -> "Tie the service to the host that has its data, with a placement constraint.";
            case PORT_NOT_AT_VIP -> "Make the service global, or give it an address of its own.";
            case VIP_NOT_SERVED -> "Start a healthy container with that address in its holdfast.address label.";
            case HEALTH_CHECK_FAILS -> "Repair the service, or its health check if the service works.";
            case VIP_PORT_NOT_PUBLISHED -> "Publish the container's ports on all addresses, and deploy again.";
            case VIP_NOT_ALLOWED -> "Allow the address, or correct the label.";
            case VIP_LABEL_MISPLACED, VIP_CLAIMED_TWICE ->
                "Correct the label holdfast.address, and deploy again.";
            case CLIENT_IP_HIDDEN -> "Publish its ports with mode: host.";
            case REPAIR_BLOCKED, RECOVERY_BLOCKED -> "Remove that obstacle. Holdfast then goes on by itself.";
            case RESTART_PENDING -> "Not urgent: restart Docker on that host once all managers are back.";
            case VIP_UNUSABLE -> "Remove the address, and allow it again on that host.";
            case SCRIPT_NOT_RUN -> "Remove the force from that hook: Holdfast repairs the Swarm itself.";
            case AGENT_INCOMPATIBLE -> "Install the same version of Holdfast on all hosts.";
            case NO_TOKEN -> "Create a token on one host, and let the others join.";
            case CHECK_FAILED ->
                "This is a bug in Holdfast. Please report it, with the output of journalctl -u holdfast.";
            default -> "Correct this on the host that reports it.";
        };
    }

    /** Returns the steps for a message. A procedure gets general advice, because its commands may be stale and harmful when they are read. */
    public static List<String> forMessage(Finding finding, String sender) {
        boolean isProcedure = finding.remedy().size() > 1
                && finding.code() != FindingCode.HOST_UNREACHABLE
                && finding.code() != FindingCode.SWARM_NO_LEADER;
        return isProcedure ? List.of(remedy(finding.code(), finding.host().orElse(sender))) : finding.remedy();
    }

    /** Returns what to do on a host that waits or refuses to force, or empty if that ends by itself or has a finding. */
    public static Optional<String> remedy(Reason reason) {
        String healNow = "sudo holdfast heal now";
        return Optional.ofNullable(
                switch (reason) {
                    case SERVICES_STILL_RUNNING,
                            PLANNED_OUTAGE,
                            NEWER_STATE_UNREACHABLE,
                            BOOT_GRACE,
                            RETURN_GRACE,
                            MANAGER_RECENTLY_LOST,
                            COOLDOWN ->
                        "If clients get errors and the lost hosts are really off, end the wait with " + healNow;
                    case POLICY_OBSERVE ->
                        "Turn healing on with sudo holdfast set policy guarded, or heal once with " + healNow;
                    case POLICY_MANUAL ->
                        "If the missing managers are really down, and not just cut off by a network partition, run "
                                + healNow;
                    case DATA_AT_RISK, DATA_UNKNOWN ->
                        "If the others stay away and you accept that risk, run " + healNow;
                    case QUORUM_STILL_POSSIBLE, OTHERS_MAY_HAVE_QUORUM ->
                        "If no leader appears, stop Docker on the managers that hang (systemctl stop docker.socket docker). They then count as lost.";
                    case AGENT_NOT_REPORTING ->
                        "Let both hosts join, and open the agents' port (usually 9652). If no agent runs there, run "
                                + healNow;
                    case MANAGER_MAY_BE_BLOCKED ->
                        "Ping those hosts in both directions, and open port 2377 (TCP) on all. If their Docker is dead, run "
                                + healNow;
                    case NO_WITNESS, WITNESS_IS_SELF, WITNESS_ON_OTHER_NETWORK, WITNESS_UNREACHABLE ->
                        "Name a device on the Swarm's network that is always on, such as the router: sudo holdfast set witnesses ADDRESS";
                    case ADVERTISE_ADDRESS_UNKNOWN,
                            ADVERTISE_ADDRESS_IS_VIP,
                            ADVERTISE_ADDRESS_NOT_LOCAL,
                            ADVERTISE_ADDRESS_UNUSABLE ->
                        "Set swarm.advertise-address to a fixed address of this host.";
                    case STATE_NOT_SAVED -> "Make that folder writable, or free some space there.";
                    case AUTOLOCK -> "If you can do without the lock: docker swarm update --autolock=false";
                    default -> null;
                });
    }

    /** Returns the commands that take a dead host out of the Swarm. The caller has validated the name. */
    public static List<String> removeNode(String node) {
        return List.of("docker node demote " + node, "docker node rm --force " + node);
    }
}
