package dev.holdfast.agent.monitoring.status;

import static dev.holdfast.agent.runtime.text.TextFormat.prefixIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.utc;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Instant;
import java.util.Optional;

/**
 * Words the "Next:" line of {@code holdfast status}: what the healer will do next about a Swarm without a
 * quorum, or what the operator has to do.
 */
final class NextStepText {
    private static final String CHECKS_AGAIN = "the agent checks again every 2 s";

    private NextStepText() {}

    static String describe(SwarmReport swarm, Optional<RepairReport> repairs, Instant now) {
        boolean rejoining = repairs.filter(RepairReport::isRejoining).isPresent();
        if (rejoining && swarm.diagnosis().isPresent() && swarm.policy() != HealMode.OBSERVE) {
            return "unless swarm.heal.rejoin is off, the agent tries to leave and join again by itself";
        }
        if (!swarm.isResponsible()) {
            return "nothing here; this host only heals as MASTER, or when the MASTER asks it to";
        }
        PlanReport plan = swarm.forcePlan();
        if (plan.plan().runs(Action.FORCE)) {
            return "the agent waits for Docker's answer, then reads the state again";
        }
        if (plan.plan().wouldRun(Action.FORCE)) {
            return "nothing, because the policy is observe; holdfast set policy guarded turns healing on, holdfast heal now heals once";
        }
        return switch (plan.plan().type()) {
            case NOTHING_TO_DO ->
                "the agent watches Docker; healing begins when Docker reports that there is no leader";
            case WAIT -> afterWait(plan, swarm.policy(), now);
            case REFUSE -> plan.reason().map(NextStepText::afterRefusal).orElse(CHECKS_AGAIN);
            case ACT, WOULD_ACT, UNKNOWN -> "the agent polls Docker again in 2 s";
        };
    }

    private static String afterWait(PlanReport plan, HealMode policy, Instant now) {
        String deadline =
                plan.waitingUntil().map(until -> formatDeadline(until, now)).orElse("");
        String when = prefixIfPresent(" at ", deadline);
        if (plan.reason().isEmpty()) {
            return "the next check" + when;
        }
        String force = policy == HealMode.OBSERVE
                ? "this host would force a new cluster, but the policy is observe"
                : "this host forces a new cluster";
        return switch (plan.reason().get()) {
            case HOLD ->
                "if there is still no leader" + when
                        + ", the agent checks the other conditions: the managers, the witnesses, the advertise address."
                        + " It waits longer while every service still runs";
            case SERVICES_RUN, EXPECTED_BACK, NEWER_STATE_UNREACHABLE ->
                "if the others are not back" + when + ", " + force + "; to do it now: sudo holdfast heal now";
            case BOOT_GRACE, RETURN_GRACE, MANAGER_RECENTLY_LOST ->
                "if the others are not back" + when
                        + ", the agent checks the other conditions. If you know that they stay away: holdfast heal now";
            case BACKOFF -> "the next attempt is considered" + when;
            case COOLDOWN ->
                "nothing is tried before" + prefixIfPresent(" ", deadline)
                        + "; check the Swarm, or heal it yourself: holdfast heal now";
            default -> "the next check" + when;
        };
    }

    private static String formatDeadline(Instant deadline, Instant now) {
        if (!now.isBefore(deadline)) {
            return utc(deadline) + " (now, with the engine's next answer)";
        }
        return utc(deadline) + " (in "
                + TextFormat.roughDuration(now.until(deadline).toSeconds()) + ")";
    }

    private static String afterRefusal(Reason reason) {
        return switch (reason) {
            case ELECTION_RUNNING, MANAGER_STARTING -> "the agent checks every 2 s until Docker reports a clear state";
            case DOCKER_UNAVAILABLE -> "the agent checks every 2 s; start Docker on this host";
            case SOCKET_NOT_PERMITTED -> "nothing, until this process may use Docker's socket";
            case QUORUM_STILL_POSSIBLE, QUORUM_WITHOUT_US ->
                "a leader is expected without a force; if the managers that answer hang or can't recover, stop Docker on "
                        + "them (systemctl stop docker.socket docker), and they count as dead after the hold";
            case OTHER_MASTER -> "nothing here, as long as that host is MASTER and has no leader";
            case AGENT_NOT_ASKED ->
                "the agent checks every 2 s: both hosts must have joined (holdfast join), and the agents' port (usually 9652) must be open."
                        + " If no agent runs there: holdfast heal now";
            case MANAGER_HIDDEN ->
                "the agent checks every 2 s: ping those hosts in both directions, and open port 2377 (TCP), also in "
                        + "this host's own firewall. If their engines are dead: holdfast heal now";
            case WITNESS_ELSEWHERE ->
                "nothing, until you name a host on the network of the Swarm: holdfast set witnesses ADDRESS."
                        + " If you know that this host is not cut off: holdfast heal now";
            case WITNESS_SILENT, NO_WITNESS, WITNESS_IS_SELF ->
                "the agent checks every 2 s, and heals when a usable witness answers. If you know that this host is "
                        + "not cut off: holdfast heal now";
            case ADVERTISE_ADDRESS_UNKNOWN,
                    ADVERTISE_ADDRESS_IS_VIP,
                    ADVERTISE_ADDRESS_NOT_LOCAL,
                    ADVERTISE_ADDRESS_UNUSABLE ->
                "nothing, until swarm.advertise-address is right (reload after the change)";
            case DATA_AT_RISK, DATA_UNKNOWN ->
                "nothing, until the other managers are back or you run holdfast heal now";
            case SWARM_LOCKED -> "nothing: unlock the Swarm with its key (docker swarm unlock)";
            case AUTOLOCK -> "nothing: a Swarm with autolock can't be forced, so other managers have to come back";
            case NOT_IN_SWARM -> "nothing: this host is not in a Swarm";
            case NOT_A_MANAGER -> "nothing: this host is a worker. So is a manager that returns after a heal, at first";
            case NODE_BROKEN -> "nothing by itself: see Docker's log (journalctl -u docker)";
            case CERTIFICATE_EXPIRED,
                    CLOCK_WRONG,
                    ADDRESS_CHANGED,
                    DOCKER_STUCK,
                    RAFT_STATE_DAMAGED,
                    DISK_FULL,
                    LIVE_RESTORE -> "nothing, until you follow the steps above";
            case STATE_NOT_SAVED -> "the agent checks every 2 s; free some space in the state directory";
            default -> CHECKS_AGAIN;
        };
    }
}
