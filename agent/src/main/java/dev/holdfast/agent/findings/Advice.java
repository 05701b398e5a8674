package dev.holdfast.agent.findings;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.Optional;

/**
 * The recommended action for each {@link Reason} that blocks a repair. The entries of the catalog include it as
 * <code>{forceAdvice}</code> or <code>{repairAdvice}</code>. The texts are fixed, so they are safe to paste whichever
 * host has reported the reason.
 */
public final class Advice {
    static final String FOR_FORCE = "forceAdvice";
    static final String FOR_REPAIR = "repairAdvice";

    /** Ends a sentence with the command, which gets a line of its own so that it can be pasted. */
    private static final String HEAL_NOW = ":\nsudo holdfast heal now";

    /** The cost of {@link #HEAL_NOW}. */
    private static final String FORCE_COST = "Forcing a new cluster restarts Docker and its containers. ";

    private Advice() {}

    /**
     * Returns what to do on a host that delays or refuses a forced recovery. Returns empty if the reason clears by
     * itself or has a finding of its own.
     */
    public static Optional<String> forForce(Reason reason) {
        return Optional.ofNullable(
                switch (reason) {
                    case SERVICES_STILL_RUNNING,
                            PLANNED_OUTAGE,
                            NEWER_STATE_UNREACHABLE,
                            BOOT_GRACE,
                            RETURN_GRACE,
                            MANAGER_RECENTLY_LOST,
                            COOLDOWN ->
                        FORCE_COST
                                + "If the other managers are really down and clients are getting errors, force one now"
                                + HEAL_NOW;
                    case POLICY_OBSERVE ->
                        FORCE_COST
                                + "If the other managers are really down, enable automatic recovery with sudo holdfast set policy guarded, or force one just this once"
                                + HEAL_NOW;
                    case POLICY_MANUAL ->
                        FORCE_COST
                                + "If the other managers are really down, and not just isolated by a network partition, force one"
                                + HEAL_NOW;
                    case DATA_AT_RISK, DATA_UNKNOWN, SWARM_TOO_LARGE ->
                        "Bring the missing managers back if you can. "
                                + FORCE_COST
                                + "If the other managers are really down, and you accept that a service may start without its data, force one"
                                + HEAL_NOW;
                    case QUORUM_STILL_POSSIBLE, OTHERS_MAY_HAVE_QUORUM ->
                        "If no leader is elected, run sudo systemctl stop docker.socket docker on the managers that are stuck, so that Holdfast counts them as down.";
                    case AGENT_NOT_REPORTING ->
                        "Start Holdfast on the other manager, join it to the cluster, and open the agents' TCP port (9652 by default). "
                                + FORCE_COST
                                + "If that host has no agent and you accept the risk, force one" + HEAL_NOW;
                    case MANAGER_MAY_BE_BLOCKED ->
                        "Check the routes between the managers, and open TCP port 2377 on all of them. "
                                + FORCE_COST
                                + "If Docker is really down on them, force one" + HEAL_NOW;
                    case FENCE_CHECK_FAILED ->
                        "If the other managers are running, repair the network or start Docker on them. "
                                + FORCE_COST
                                + "If you have verified that they are down, force one" + HEAL_NOW;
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
                    case CANNOT_QUARANTINE ->
                        "The quarantine needs Linux 4.17 or later with policy routing, and the NET_ADMIN capability. Until the host has both, a lost quorum has to be recovered from another manager, or with sudo holdfast heal now";
                    case AUTOLOCK ->
                        "Holdfast cannot recover a Swarm that uses autolock. If you accept an unencrypted key on the managers' disks, disable it while the Swarm has a leader with sudo docker swarm update --autolock=false";
                    default -> null;
                });
    }

    /** Returns what to do about a repair, other than a forced recovery, that Holdfast refuses for the given reason. */
    static Optional<String> forRepair(Reason reason) {
        return Optional.ofNullable(
                switch (reason) {
                    case DOCKER_WOULD_NOT_START ->
                        "Correct Docker's configuration, and Holdfast then restarts Docker by itself. Do not restart Docker before that.";
                    case CANNOT_RESTART, RESULT_UNKNOWN ->
                        "Pin your stateful services, and then run sudo systemctl restart docker, which stops all containers on the host.";
                    case WOULD_LOSE_QUORUM, NO_LEADER, NO_PEER_SEES_LEADER ->
                        "Bring the missing managers back, and Holdfast continues the repair automatically.";
                    case LIMIT_REACHED ->
                        "Run holdfast history and sudo journalctl -u docker to find out why the repair is needed so often.";
                    case STATE_NOT_SAVED -> forForce(reason).orElseThrow();
                    case CONTAINER_LEFT_RUNNING ->
                        "Before you update or move the service, kill its old container with the command that holdfast status shows. Do not use docker stop, because a clean shutdown can overwrite newer data.";
                    case AGENT_INCOMPATIBLE -> "Install the same version of Holdfast on all hosts, one host at a time.";
                    case PEER_CHANNEL_MISSING ->
                        "Run sudo holdfast token on one host, and then sudo holdfast join ADDRESS on each of the others.";
                    case CLOCK_WRONG -> "Run sudo timedatectl set-ntp true on all hosts.";
                    case YIELD_NOT_RECORDED ->
                        "Start Holdfast on that manager, and check that its state directory is writable.";
                    case LIVE_RESTORE ->
                        "Set \"live-restore\": false in /etc/docker/daemon.json, and run sudo systemctl reload docker.";
                    case OBJECTS_WOULD_BE_LOST, SPLIT_BRAIN_HAS_QUORUM, SPLIT_BRAIN_TIED ->
                        "Do not deploy or change anything yet. Compare the output of sudo docker node ls, sudo docker service ls and sudo docker secret ls on both leaders. If both keep leading, choose the side to keep, and rejoin the other side's hosts to it.";
                    default -> null;
                });
    }
}
