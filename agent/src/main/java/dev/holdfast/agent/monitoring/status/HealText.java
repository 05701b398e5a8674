package dev.holdfast.agent.monitoring.status;

import static dev.holdfast.agent.runtime.text.TextFormat.lineIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.lines;
import static dev.holdfast.agent.runtime.text.TextFormat.prefixIfPresent;
import static dev.holdfast.agent.runtime.text.TextFormat.utc;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The Swarm and its healing as text. */
public final class HealText {
    private HealText() {}

    /** {@return state, policy, decision, what comes next and when, forces, and the journal's last lines} */
    public static String formatStatus(HealReport heal, Instant now) {
        SwarmReport swarm = heal.swarm();
        if (swarm == null) {
            return "Swarm: not watched (swarm.enabled is false)\n";
        }
        String next = rejoinsByItself(swarm, heal.managers())
                ? "unless swarm.heal.rejoin is off, the agent tries to leave and join again by itself; see rejoin below"
                : next(swarm, now);
        return lineIfPresent(
                        "Swarm: ",
                        formatState(swarm)
                                + prefixIfPresent(" for ", span(swarm.since(), now))
                                + prefixIfPresent(": ", swarm.detail()))
                + ageIfOld(swarm, now)
                + lineIfPresent("This host: ", swarm.master() ? "MASTER" : "not MASTER, so it forces nothing")
                + lineIfPresent("Policy: ", swarm.policy().label())
                + lineIfPresent(
                        "Now: ", swarm.plan().replace('-', ' ') + " [" + swarm.reason() + "]: " + swarm.explanation())
                + lineIfPresent("Next: ", next)
                + diagnosis(swarm.diagnosis())
                + prefixIfPresent("Services: ", services(swarm.services()))
                + prefixIfPresent("A force needs all of this:\n", lines(swarm.conditions(), HealText::condition))
                + lineIfPresent("Forces: ", swarm.attempts() + " in a row; " + lastForce(swarm, now))
                + lineIfPresent("Refused since the start: ", TextFormat.counts(swarm.refusals()))
                + lineIfPresent("Leader: ", swarm.leader())
                + lines(swarm.managers(), manager -> "Manager: " + manager(manager))
                + prefixIfPresent("Maintenance tasks:\n", formatRulePlans(heal.managers()))
                + prefixIfPresent("\nLatest journal entries:\n", lines(heal.journal(), HealText::journalLine));
    }

    /** {@return the shorter form, for a host's status} */
    static String formatSummary(@Nullable SwarmReport swarm, Instant now) {
        if (swarm == null) {
            return "Swarm: not watched (no Docker here yet, or swarm.enabled is false)\n";
        }
        String sickness = swarm.diagnosis() == null
                ? ""
                : swarm.diagnosis().text() + "; for the fix, see: sudo holdfast heal status";
        return lineIfPresent("Swarm: ", formatState(swarm) + prefixIfPresent(", ", swarm.detail()))
                + ageIfOld(swarm, now)
                + lineIfPresent("  policy: ", swarm.policy().label())
                + lineIfPresent(
                        "  now: ",
                        swarm.plan() + prefixIfPresent(", ", swarm.explanation()) + " [" + swarm.reason() + "]")
                + prefixIfPresent("  services: ", services(swarm.services()))
                + lineIfPresent("  problem on this host: ", sickness)
                + lineIfPresent("  waits until: ", utc(swarm.waitingUntil()))
                + lineIfPresent("  leader: ", swarm.leader())
                + lines(swarm.managers(), manager -> "  manager: " + manager(manager))
                + formatFaultTolerance(Stream.of(swarm));
    }

    static String formatState(SwarmReport swarm) {
        return Objects.toString(swarm.state(), "not checked yet");
    }

    static boolean isIdle(String plan) {
        return plan.equals(Plan.nothingToDo().kind());
    }

    /** The worst view counts, because another one may be old. */
    static String formatFaultTolerance(Stream<SwarmReport> views) {
        return views.filter(swarm -> swarm.leader() != null && !swarm.managers().isEmpty())
                .map(swarm -> swarm.quorum().spareVotes())
                .min(Integer::compare)
                .map(spare -> spare > 0
                        ? "  managers that may fail: " + spare + "\n"
                        : "  no manager may fail: the next loss stops the Swarm\n")
                .orElse("");
    }

    /** {@return a line for each rule that acts, waits or refuses} */
    static String formatRulePlans(SwarmReport.@Nullable Maintenance all) {
        return all == null
                ? ""
                : lines(
                        all.tasks().stream()
                                .filter(task -> !isIdle(task.plan()))
                                .toList(),
                        HealText::task);
    }

    private static String task(SwarmReport.Task it) {
        return "  " + it.task() + ": " + it.plan() + prefixIfPresent(", ", it.explanation()) + " [" + it.reason() + "]"
                + prefixIfPresent("\n    until: ", utc(it.waitingUntil()));
    }

    private static String ageIfOld(SwarmReport swarm, Instant now) {
        return swarm.isStale(now)
                ? "  this may be out of date: Docker was last read " + span(swarm.observedAt(), now) + " ago\n"
                : "";
    }

    private static String services(SwarmReport.@Nullable Services services) {
        if (services == null) {
            return "";
        }
        List<String> faults = Objects.requireNonNullElse(services.faults(), List.of());
        String verdict = faults.isEmpty() ? services.text() : services.failed() ? "not whole" : "not known yet";
        return verdict + "\n" + lines(faults, fault -> "    " + fault) + lineIfPresent("    cure: ", services.cure());
    }

    private static boolean rejoinsByItself(SwarmReport swarm, SwarmReport.@Nullable Maintenance all) {
        return swarm.diagnosis() != null
                && swarm.policy() != HealMode.OBSERVE
                && all != null
                && all.tasks().stream()
                        .filter(task -> task.task().equals(Rules.REJOIN.label()))
                        .anyMatch(task -> List.of("wait", "leave", "join").contains(task.plan()));
    }

    private static String next(SwarmReport swarm, Instant now) {
        if (!swarm.master()) {
            return "nothing here; this host only heals when it is MASTER";
        }
        Reason reason = LabelledEnum.parse(Reason.class, swarm.reason()).orElse(null);
        Instant until = swarm.waitingUntil();
        String when = until == null
                ? ""
                : " at " + utc(until)
                        + (now.isBefore(until)
                                ? " (in " + span(now, until) + ")"
                                : " (now, with the engine's next answer)");
        return switch (swarm.plan()) {
            case "nothing-to-do" ->
                "the agent watches Docker; healing begins when Docker reports that there is no leader";
            case "wait" ->
                switch (reason) {
                    case HOLD ->
                        "if there is still no leader" + when
                                + ", the agent checks the other conditions: the managers, the witnesses, the advertise address."
                                + " It waits longer while every service still runs";
                    case SERVICES_RUN, EXPECTED_BACK, NEWER_COPY_AWAY ->
                        "if the others are not back" + when
                                + (swarm.policy() == HealMode.OBSERVE
                                        ? ", this host would force a new cluster, but the policy is observe"
                                        : ", this host forces a new cluster")
                                + "; to do it now: holdfast heal now";
                    case BOOT_GRACE, RETURN_GRACE, GONE_GRACE ->
                        "if the others are not back" + when
                                + ", the agent checks the other conditions. If you know that they stay away: holdfast heal now";
                    case BACKOFF -> "the next attempt is considered" + when;
                    case COOLDOWN ->
                        "nothing is tried before" + when.replaceFirst("^ at", "")
                                + "; check the Swarm, or heal it yourself: holdfast heal now";
                    case null, default -> "the next check" + when;
                };
            case "would-force" ->
                "nothing, because the policy is observe; holdfast set policy guarded turns healing on, holdfast heal now heals once";
            case "force" -> "the agent waits for Docker's answer, then reads the state again";
            case "refuse" -> afterRefusal(reason);
            default -> "the agent polls Docker again in 2 s";
        };
    }

    private static String afterRefusal(@Nullable Reason reason) {
        return switch (reason) {
            case ELECTION_RUNNING, MANAGER_STARTING -> "the agent checks every 2 s until Docker reports a clear state";
            case ENGINE_DOWN -> "the agent checks every 2 s; start Docker on this host";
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
            case NOT_A_MANAGER ->
                "nothing: this host is a worker. So is a manager that returns after a heal, for about a minute";
            case NODE_BROKEN -> "nothing by itself: see Docker's log (journalctl -u docker)";
            case CERTIFICATE_EXPIRED,
                    CLOCK_WRONG,
                    ADDRESS_CHANGED,
                    ENGINE_STUCK,
                    COPY_DAMAGED,
                    DISK_FULL,
                    LIVE_RESTORE -> "nothing, until you follow the steps below";
            case STATE_NOT_SAVED -> "the agent checks every 2 s; free some space in the state directory";
            case null, default -> "the agent checks again every 2 s";
        };
    }

    private static String lastForce(SwarmReport swarm, Instant now) {
        SwarmReport.LastForce last = swarm.lastForce();
        String foreign =
                swarm.foreignForce() == null ? null : swarm.foreignForce().describe();
        return last == null
                ? Objects.requireNonNullElse(foreign, "none on record")
                : "the last one " + span(last.at(), now) + " ago: "
                        + last.result().label() + prefixIfPresent("; ", foreign);
    }

    private static String diagnosis(SwarmReport.@Nullable NodeDiagnosis it) {
        return it == null
                ? ""
                : "Problem on this host [" + it.reason() + "]: " + it.text() + ". To fix it, in this order:\n"
                        + lines(it.steps(), step -> "  " + step);
    }

    private static String condition(SwarmReport.ForceCondition it) {
        return (it.holds() ? "  yes  " : "  no   ") + it.text() + prefixIfPresent(" Now: ", it.objection());
    }

    private static String manager(SwarmReport.ManagerStatus it) {
        return (it.hostname().isEmpty() ? it.id() : it.hostname())
                + prefixIfPresent(", ", it.endpoint())
                + prefixIfPresent(", ", it.reachability());
    }

    private static String journalLine(HealReport.JournalLine line) {
        String what = switch (line.event()) {
            case "decision" -> line.decision() + " [" + line.reason() + "]";
            case "result", "after" -> line.action() + ": " + line.result();
            case "attempt", "before" -> line.action() + " begins";
            default -> line.event();
        };
        return "  " + utc(line.at()) + " " + what + prefixIfPresent(": ", line.detail());
    }

    private static String span(@Nullable Instant from, Instant to) {
        return from == null ? "" : TextFormat.roughDuration(from.until(to).toSeconds());
    }
}
