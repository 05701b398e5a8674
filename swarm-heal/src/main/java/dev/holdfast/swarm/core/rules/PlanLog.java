package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.DisplayNames;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Formats the plans of the self-healing rules, and the results of their operations, as log lines. The line for a plan
 * ends with the label of its {@link Reason}.
 */
public final class PlanLog {

    private static final Set<Reason> ROUTINE_WAITS = Set.of(Reason.STALE_EVIDENCE, Reason.GRACE, Reason.RECOVERING);

    private PlanLog() {}

    /** Returns the line for a rule's new plan, or empty if the rule is idle or in a routine wait. */
    public static Optional<String> lineFor(Rules rule, Plan plan, World world) {
        return switch (plan) {
            case Plan.Nothing _ -> Optional.empty();
            case Plan.Wait _ when ROUTINE_WAITS.contains(plan.reason()) -> Optional.empty();
            case Plan.Wait _ -> Optional.of(line("Holdfast is waiting to " + describeGoal(rule), plan));
            case Plan.Refuse _ -> Optional.of(line("Holdfast will not " + describeGoal(rule) + " for now", plan));
            case Plan.Act act -> Optional.of(lineFor(act, world));
            case Plan.WouldAct(Plan.Act act) ->
                Optional.of(line(
                        "If the policy allowed it, Holdfast would now be " + describeActivity(act.operation(), world),
                        plan));
        };
    }

    /** Returns the line for an operation that is starting. */
    public static String lineFor(Plan.Act act, World world) {
        return line("Holdfast is " + describeActivity(act.operation(), world), act);
    }

    /** Returns the line for an operation that has ended. */
    public static String lineForResult(Operation operation, Result result, String message, World world) {
        String activity = describeActivity(operation, world);
        return switch (result) {
            case SUCCESS -> "Swarm: Holdfast has finished %s. Result: %s".formatted(activity, message);
            case FAILURE -> "Swarm: An error occurred while Holdfast was %s: %s".formatted(activity, message);
            default ->
                "Swarm: Holdfast did not finish %s. Result: %s (%s)".formatted(activity, result.label(), message);
        };
    }

    /** Returns the line for an earlier operation whose result has only now been determined from Docker's state. */
    public static String lineForLateResult(ActionHistory.Entry entry, World world) {
        return "Swarm: Holdfast has determined the result of %s: %s (%s)"
                .formatted(
                        describeActivity(entry.operation(), world),
                        entry.result().label(),
                        entry.message());
    }

    /** Returns a phrase that can follow "Holdfast is" or "Holdfast has finished", such as "restarting Docker". */
    private static String describeActivity(Operation operation, World world) {
        String subject = DisplayNames.ofSubject(operation, world);
        List<String> hosts = DisplayNames.ofNodes(operation, world);
        String nodes = (hosts.size() == 1 ? "node " : "nodes ") + Excerpt.join(", ", hosts);
        return switch (operation) {
            case Operation.Force _ -> "forcing a new cluster";
            case Operation.Drain _ -> "draining " + nodes;
            case Operation.Pause _ -> "pausing " + nodes;
            case Operation.Snapshot _ -> "writing a Raft snapshot in preparation for restarting Docker";
            case Operation.RestartDocker _ -> "restarting Docker";
            case Operation.Activate _ -> "reactivating node " + subject;
            case Operation.ClearAttachment _ -> "clearing the failed network attachment of container " + subject;
            case Operation.StartContainer _ -> "starting container " + subject;
            case Operation.StopContainer _ -> "stopping container " + subject;
            case Operation.StartService _ -> "restarting service " + subject;
            case Operation.Requeue requeue ->
                (requeue.add() ? "adding a temporary constraint to" : "removing its temporary constraint from")
                        + " service " + subject;
            case Operation.Reconnect _ -> "resetting Docker's connections to " + subject;
            case Operation.RemoveLink _ -> "removing network interface " + subject;
            case Operation.Leave _ -> "taking this node out of the Swarm";
            case Operation.Join _ -> "joining this node to the Swarm";
            case Operation.AbortJoin _ -> "aborting an attempt to join the Swarm";
            case Operation.Label _ -> "restoring the labels and availability of node " + subject;
            case Operation.Attach attach ->
                "reconnecting container " + attach.attachment().container() + " to network "
                        + attach.attachment().network();
            case Operation.EndRejoin _ -> "recording that this node has rejoined the Swarm";
            // A host that has rejoined has two node entries with the same name, so only the ID identifies the old one.
            case Operation.Demote(String id) -> "demoting node " + id;
            case Operation.Remove(String id) -> "removing node " + id;
            case Operation.Pin _ -> "adding temporary pins";
            case Operation.Unpin _ -> "removing temporary pins";
        };
    }

    private static String describeGoal(Rules rule) {
        return switch (rule) {
            case PIN -> "pin stateful services";
            case FORCE -> "force a new cluster";
            case RECOVER -> "complete the recovery";
            case RESTORE_CONTAINERS -> "restore standalone containers";
            case HOLD -> "change the availability of a node";
            case START_SERVICE -> "restart a service";
            case DUPLICATE_ADDRESS -> "give a task a new overlay address";
            case REQUEUE -> "reschedule pending tasks";
            case REJOIN_GOSSIP -> "repair the overlay networks";
            case RECONNECT -> "reset stalled connections";
            case REMOVE_LINK -> "remove a leaked VXLAN interface";
            case YIELD -> "join the other side of the quarantine";
            case REJOIN -> "rejoin this node to the Swarm";
            case OLD_ENTRIES -> "remove a stale node entry";
            case UNPIN -> "remove its temporary pins";
        };
    }

    private static String line(String decision, Plan plan) {
        return "Swarm: " + decision + ". Reason: " + plan.explanation() + ". [" + plan.reasonLabel() + "]";
    }
}
