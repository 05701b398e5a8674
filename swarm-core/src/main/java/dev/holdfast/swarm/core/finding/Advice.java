package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.Optional;

/**
 * The recommended action for each {@link FindingCode}, and for each {@link Reason} that blocks a repair. Notifications
 * and findings from other hosts use these remedies. They are fixed texts because operators paste remedies into a shell,
 * so a remedy must never contain a command that another host supplied. They summarize {@code docs/runbooks.md}.
 */
public final class Advice {
    private static final String HEAL_NOW = "sudo holdfast heal now";

    /** The risks of {@link #HEAL_NOW}. This text comes before the command, so that the command can end the line. */
    private static final String FORCE_RISK =
            "Forcing a new cluster restarts Docker, and risks split-brain if the other managers are still running. ";

    private static final String KILL_CONTAINER =
            "run sudo docker kill CONTAINER on its host. Do not use docker stop, because a clean shutdown can overwrite newer data.";

    private Advice() {}

    /** Returns the generic remedy, followed by a pointer to the reporting host, whose status has the exact commands. */
    public static String remedy(FindingCode code, String host) {
        return remedyOn(code, host) + " For details, run holdfast status on " + host + ".";
    }

    /** Returns the generic remedy for findings with the given code, without naming a host. */
    public static String remedy(FindingCode code) {
        return remedyOn(code, "the affected host");
    }

    /**
     * Returns the generic remedy for a finding that {@code host} has reported. The remedy names that host only for
     * problems that a host reports about itself.
     */
    public static String remedyOn(FindingCode code, String host) {
        return switch (code) {
            case TWO_MASTERS ->
                "Give all hosts the same cluster token and VRRP settings, and allow IP protocol 112 between them. To test the firewalls, run sudo holdfast doctor on each MASTER.";
            case VIP_CONFLICT ->
                "Look for that MAC address in the output of ip -brief link on your hosts. If it belongs to one of them, give both hosts the same cluster token and VRRP settings, and allow IP protocol 112 between them. Otherwise, give the other device a different IP address.";
            case ADVERTISEMENTS_REJECTED ->
                "Give the sender the same cluster token and VRRP settings. If it is not one of your hosts, change its virtual router ID instead.";
            case ADVERTISEMENTS_REWRITTEN -> "Exempt IP protocol 112 from connection tracking and NAT on each host.";
            case ADVERTISEMENTS_UNSIGNED ->
                "Once keepalived is disabled everywhere and all hosts have joined the cluster, run sudo holdfast sign on any host.";
            case NO_MASTER ->
                "Run holdfast status HOST to see why each host is ineligible, and repair the failing health check or interface on at least one of them.";
            case NO_FAILOVER_TARGET ->
                "Bring back a host that is unreachable or in the FAULT state, or configure the VIP on a second host.";
            case INSTANCE_FAULT ->
                "Repair the failing health check or interface on " + host
                        + ". The instance then leaves the FAULT state automatically.";
            case CLOCK_SKEW -> "Run sudo timedatectl set-ntp true on all hosts.";
            case CONFIGURATION ->
                "Run sudo holdfast doctor on " + host
                        + ", correct the setting that it reports, and run sudo holdfast reload.";
            case CONFIGURATION_REJECTED ->
                "Run sudo holdfast check on " + host
                        + ", correct the errors, and run sudo holdfast reload. Do not restart the agent until the reload succeeds.";
            case CONTAINER_MISCONFIGURED, CONTAINER_LIMITED ->
                "Recreate the Holdfast container on " + host + " with the missing docker run option.";
            case HOOK_FAILED ->
                "Run sudo journalctl -u holdfast | grep hook on " + host
                        + " to see the error, and correct the script. This warning clears when the hook next succeeds, when you remove the hook and reload, or when the agent restarts.";
            case SCRIPT_FORCES_SWARM, SCRIPT_NOT_RUN ->
                "Run sudo holdfast check on " + host
                        + " to find the command that forces a new cluster, remove it from the script, and run sudo holdfast reload.";
            case SCRIPT_USES_KEEPALIVED ->
                "Run sudo holdfast check on " + host
                        + " to find the references to keepalived, replace them, and run sudo holdfast reload.";
            case ALERTS_FAILING ->
                "Check that the receiver is running and that the alert URL or command is correct, and then run sudo holdfast alerts test on "
                        + host + ".";
            case ALERTS_MISSING ->
                "Run sudo holdfast set alerts URL to set one receiver for all hosts, or copy alerts.command into each host's configuration file.";
            case HOST_NOT_JOINED ->
                "Install Holdfast on that host, open TCP port 9652, and run sudo holdfast join ADDRESS there. If the host no longer exists, remove it from the Swarm and from the configuration.";
            case HTTP_BIND_FAILED ->
                "Run sudo ss -ltnp on " + host
                        + " to see which program is using the port (9651 by default). Stop that program, or change http.listen and run sudo holdfast reload.";
            case HOST_SLOW ->
                "Run top and sudo docker stats on the slow host, and limit the workload that overloads it.";
            case SWARM_NO_LEADER ->
                "Check that the managers are up, and that they can reach each other on TCP port 2377.";
            case FENCE_CHECK_FAILED -> remedy(Reason.FENCE_CHECK_FAILED).orElseThrow();
            case RECOVERY_FAILED ->
                "Fix the cause of Docker's error. " + FORCE_RISK + "If they are still down, retry with " + HEAL_NOW
                        + " on " + host + ".";
            case RECOVERY_INCOMPLETE ->
                "Remove the cause so that Holdfast can continue, or run sudo systemctl restart docker on " + host + ".";
            case TWO_LEADERS ->
                "Do not deploy or change anything yet. Compare the output of sudo docker node ls and sudo docker service ls on both leaders. If both keep leading, choose the side to keep, and rejoin the other side's hosts to it.";
            case NO_FAULT_TOLERANCE ->
                "Run three or five managers, and bring back any that sudo docker node ls lists as Unreachable. If a manager is permanently lost, demote it before you promote a worker.";
            case SPLIT_BRAIN_RISK -> "Repair the network before you deploy or change anything in the Swarm.";
            case FORCED_DESPITE_QUORUM ->
                "Run holdfast history to see when the managers lost contact, and repeat every change that was made to the Swarm since then. Do not deploy while the status shows a temporary pin.";
            case FORCED_EXTERNALLY ->
                "Run sudo docker service ls to check that your latest changes are still there. If a script forced the new cluster, remove that command from it.";
            case DOCKER_DOWN ->
                "Run sudo systemctl start docker on " + host
                        + ". If that does not help, look for the cause with sudo journalctl -u docker.";
            case SWARM_NODE_UNHEALTHY ->
                "Repair the Swarm node on " + host + ". The steps depend on the state of the other managers.";
            case NODE_DOWN ->
                "Check that the node's host is up, that Docker is running there, and that it can reach the managers on TCP port 2377.";
            case DUPLICATE_NAME ->
                "On the cloned host only, stop Holdfast, change the hostname, delete /var/lib/holdfast, and run sudo holdfast join ADDRESS --force.";
            case NODE_NOT_REMOVED ->
                "If the node is gone for good, run sudo docker node rm NODE on a manager. If it is a manager itself, first run sudo docker node demote NODE.";
            case OVERLAY_BROKEN ->
                "If the node is up, allow TCP and UDP port 7946 and UDP port 4789 between the hosts. If they are already open and no repair is in progress, restart Docker on the node, which stops its containers.";
            case DOCKER_RULES_MISSING ->
                "Run sudo systemctl restart docker on the affected host to recreate the rules. This restarts its containers.";
            case OVERLAY_PACKETS_LOST ->
                "Run sudo holdfast doctor on the affected host to see which packets are dropped and how to allow them.";
            case SUBNET_OVERLAP -> "Recreate the Docker network with an unused subnet.";
            case SERVICE_DEGRADED, JOB_FAILED ->
                "Run sudo docker service ps --no-trunc SERVICE on a manager to see why its tasks are not running.";
            case SERVICE_UNREACHABLE, PORTS_UNREACHABLE ->
                "Check that the service is listening on its target port, that IP forwarding is enabled, and that no firewall blocks the published port.";
            case PORT_UNUSED ->
                "If the port is not needed, remove it with sudo docker service update --publish-rm TARGET_PORT SERVICE.";
            case TEMPORARY_PIN -> "No action is needed. Holdfast removes the pin when the repair is complete.";
            case NODE_RETURN_UNPROTECTED ->
                "Before the node returns, run sudo docker node update --availability pause NODE. Activate it again once its old tasks have stopped.";
            case VOLUME_SHARED ->
                "If the old container is still running, " + KILL_CONTAINER
                        + " Then verify the service's most recent writes, and restore a backup if the data is damaged.";
            case CONTAINER_LEFT_RUNNING -> "Before you update or move the service, " + KILL_CONTAINER;
            case DATA_HOST_UNAVAILABLE ->
                "Bring back the host that has the service's data, and the service starts automatically.";
            case SERVICE_NOT_PINNED ->
                "Run sudo holdfast pin --all on a manager, add the printed constraints to your stack files, and review the services that it skips.";
            case PIN_NOT_IN_STACK_FILE ->
                "Run sudo holdfast pin on a manager, add the printed constraints to your stack file, and redeploy.";
            case DATA_LEFT_BEHIND ->
                "Decide which copy of the data to keep, make sure that no old container is still using it, and pin the service to that host with a placement constraint.";
            case PORT_NOT_AT_VIP ->
                "To make the port reachable at a VIP, deploy the service in global mode, or give it a service VIP with the holdfast.address label. If clients use the host's own IP address instead, pin the service to that host to clear this warning.";
            case VIP_NOT_SERVED ->
                "Start or repair the service that has this VIP in its holdfast.address label. If you have retired the service, run sudo holdfast address remove ADDRESS.";
            case HEALTH_CHECK_FAILS ->
                "Run sudo docker inspect CONTAINER to see the output of the health check. Repair the service, or correct the check if the service works.";
            case VIP_PORT_NOT_PUBLISHED -> "Publish the container's ports on all addresses, and redeploy it.";
            case VIP_NOT_ALLOWED ->
                "Run sudo holdfast address allow ADDRESS if no other device uses the address, or correct the holdfast.address label.";
            case VIP_LABEL_MISPLACED ->
                "Set the holdfast.address label on the containers instead of on the service or the image, and redeploy.";
            case VIP_CLAIMED_TWICE -> "Publish the same ports on all of the services, or give each one its own VIP.";
            case CLIENT_IP_HIDDEN -> "Publish the service's ports with mode: host, and redeploy it.";
            case REPAIR_BLOCKED ->
                "Fix the cause described above, and Holdfast continues the repair automatically. To see its log, run sudo journalctl -u holdfast on "
                        + host + ".";
            case RECOVERY_BLOCKED ->
                "Fix the cause described above before the Swarm needs a recovery. This warning then clears automatically.";
            case RESTART_PENDING ->
                "Once all managers are back, pin your stateful services and run sudo systemctl restart docker on "
                        + host + ". This stops its containers.";
            case VIP_UNUSABLE ->
                "If " + host
                        + " has no VRRP instance of the VIP's IP version, add one. Otherwise, remove the VIP and allow it again on that host, so that it gets a free virtual router ID.";
            case AGENT_INCOMPATIBLE -> "Install the same version of Holdfast on all hosts, one host at a time.";
            case NO_TOKEN ->
                "Run sudo holdfast token on one host, and then sudo holdfast join ADDRESS on each of the others.";
            case CHECK_FAILED ->
                "This is a bug in Holdfast. Please report it, and include the output of sudo journalctl -u holdfast from "
                        + host + ".";
            default -> "Run sudo holdfast doctor on " + host + ", and follow its advice.";
        };
    }

    /**
     * Returns the steps to put in a notification. A procedure with several steps is replaced with the generic remedy,
     * because its commands may be outdated, and even harmful, by the time that someone reads them. The findings about
     * an unreachable host and a missing leader always keep their own steps.
     */
    public static List<String> forMessage(Finding finding, String sender) {
        boolean isProcedure = finding.remedy().size() > 1
                && finding.code() != FindingCode.HOST_UNREACHABLE
                && finding.code() != FindingCode.SWARM_NO_LEADER;
        return isProcedure ? List.of(remedy(finding.code(), finding.host().orElse(sender))) : finding.remedy();
    }

    /**
     * Returns what to do on a host that delays or refuses a forced recovery. Returns empty if the reason clears by
     * itself or has a finding of its own.
     */
    public static Optional<String> remedy(Reason reason) {
        return Optional.ofNullable(
                switch (reason) {
                    case SERVICES_STILL_RUNNING,
                            PLANNED_OUTAGE,
                            NEWER_STATE_UNREACHABLE,
                            BOOT_GRACE,
                            RETURN_GRACE,
                            MANAGER_RECENTLY_LOST,
                            COOLDOWN ->
                        FORCE_RISK
                                + "If they are really down and clients are getting errors, force one now with "
                                + HEAL_NOW;
                    case POLICY_OBSERVE ->
                        FORCE_RISK
                                + "If they are really down, enable automatic recovery with sudo holdfast set policy guarded, or force one just this once with "
                                + HEAL_NOW;
                    case POLICY_MANUAL ->
                        FORCE_RISK
                                + "If they are really down, and not just isolated by a network partition, force one with "
                                + HEAL_NOW;
                    case DATA_AT_RISK, DATA_UNKNOWN ->
                        "Bring the missing managers back if you can. "
                                + FORCE_RISK
                                + "If they are really down, and you accept that a service may start without its data, force one with "
                                + HEAL_NOW;
                    case QUORUM_STILL_POSSIBLE, OTHERS_MAY_HAVE_QUORUM ->
                        "If no leader is elected, run sudo systemctl stop docker.socket docker on the managers that are stuck, so that Holdfast counts them as down.";
                    case AGENT_NOT_REPORTING ->
                        "Start Holdfast on the other manager, join it to the cluster, and open the agents' TCP port (9652 by default). "
                                + FORCE_RISK
                                + "If that host has no agent and you accept the risk, force one with "
                                + HEAL_NOW;
                    case MANAGER_MAY_BE_BLOCKED ->
                        "Check the routes between the managers, and open TCP port 2377 on all of them. "
                                + FORCE_RISK
                                + "If Docker is really down on them, force one with "
                                + HEAL_NOW;
                    case FENCE_CHECK_FAILED ->
                        "If the other managers are running, repair the network or start Docker on them. "
                                + FORCE_RISK
                                + "If you have verified that they are down, force one with "
                                + HEAL_NOW;
                    case WITNESS_UNREACHABLE ->
                        "Check the network connection to the witness. If the witness itself is gone or does not answer pings, choose another device with sudo holdfast set witnesses ADDRESS";
                    case NO_WITNESS, WITNESS_IS_SELF, WITNESS_ON_OTHER_NETWORK ->
                        "Choose an always-on device on the Swarm's network, such as the router, with sudo holdfast set witnesses ADDRESS";
                    case ADVERTISE_ADDRESS_UNKNOWN,
                            ADVERTISE_ADDRESS_IS_VIP,
                            ADVERTISE_ADDRESS_NOT_LOCAL,
                            ADVERTISE_ADDRESS_UNUSABLE ->
                        "Set swarm.advertise-address to a fixed IP address of the host, and run sudo holdfast reload";
                    case STATE_NOT_SAVED ->
                        "Free some disk space, or make the state directory (/var/lib/holdfast by default) writable.";
                    case AUTOLOCK ->
                        "Holdfast cannot recover a Swarm that uses autolock. If you accept an unencrypted key on the managers' disks, disable it while the Swarm has a leader with sudo docker swarm update --autolock=false";
                    default -> null;
                });
    }

    /** Returns what to do about a repair, other than a forced recovery, that Holdfast refuses for the given reason. */
    public static String forBlockedRepair(Reason reason) {
        return switch (reason) {
            case DOCKER_WOULD_NOT_START ->
                "Correct Docker's configuration, and Holdfast then restarts Docker by itself. Do not restart Docker before that.";
            case CANNOT_RESTART, RESULT_UNKNOWN ->
                "Pin your stateful services, and then run sudo systemctl restart docker, which stops all containers on the host.";
            case WOULD_LOSE_QUORUM, NO_LEADER, NO_PEER_SEES_LEADER ->
                "Bring the missing managers back, and Holdfast continues the repair automatically.";
            case LIMIT_REACHED ->
                "Run holdfast history and sudo journalctl -u docker to find out why the repair is needed so often.";
            case STATE_NOT_SAVED -> remedy(reason).orElseThrow();
            case CONTAINER_LEFT_RUNNING -> remedy(FindingCode.CONTAINER_LEFT_RUNNING);
            case AGENT_INCOMPATIBLE -> remedy(FindingCode.AGENT_INCOMPATIBLE);
            case PEER_CHANNEL_MISSING -> remedy(FindingCode.NO_TOKEN);
            case CLOCK_WRONG -> remedy(FindingCode.CLOCK_SKEW);
            case LIVE_RESTORE ->
                "Set \"live-restore\": false in /etc/docker/daemon.json, and run sudo systemctl reload docker.";
            case LABELS_WOULD_BE_LOST ->
                "Copy each missing label with sudo docker node update --label-add KEY=VALUE NEW_NODE_ID.";
            case OBJECTS_WOULD_BE_LOST, SPLIT_BRAIN_HAS_QUORUM, SPLIT_BRAIN_TIED -> remedy(FindingCode.TWO_LEADERS);
            default -> remedy(FindingCode.REPAIR_BLOCKED);
        };
    }

    /** Returns the commands that remove a lost host from the Swarm. The caller has validated the name. */
    public static List<String> removeNode(String node) {
        return List.of("sudo docker node demote " + node, "sudo docker node rm --force " + node);
    }
}
