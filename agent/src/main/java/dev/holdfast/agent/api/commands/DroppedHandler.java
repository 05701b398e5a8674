package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.cluster.heal.SwarmSupervisor;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.loop.DroppedChanges;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Handles the control commands behind {@code holdfast dropped}. They give access to the {@link DroppedChange}s
 * that this host saved: changes to the Swarm that were lost when another manager forced a new cluster.
 */
public record DroppedHandler(SwarmSupervisor swarm) {

    /** The saved changes, in an order in which an operator can apply them again. */
    public record ListResponse(List<DroppedChange> changes) {}

    /** The JSON spec of one change, which may contain passwords. It is empty if the spec was not saved. */
    public record SpecResponse(Optional<String> json) {}

    /** The result of dismissing all changes: the hosts that did not respond, and whose saved changes remain. */
    public record DismissResponse(List<String> unreachableHosts) {}

    Map<String, ControlServer.Handler> handlers() {
        return Map.of(
                "dropped", _ -> list(),
                "dropped-spec", ControlServer.Handler.of(DroppedChange.class, this::findSpec),
                "dropped-dismiss",
                        _ -> new DismissResponse(requireDroppedChanges().dismissEverywhere()));
    }

    private SpecResponse findSpec(DroppedChange change) throws ControlException {
        return new SpecResponse(requireDroppedChanges().findSpec(change).map(Secret::reveal));
    }

    private ListResponse list() throws ControlException {
        ApiReply<List<DroppedChange>> reply = requireDroppedChanges().list();
        if (reply instanceof ApiReply.Ok<List<DroppedChange>>(List<DroppedChange> changes)) {
            return new ListResponse(changes);
        }
        throw new ControlException("cannot read the Swarm's current specs: " + reply.describe());
    }

    private DroppedChanges requireDroppedChanges() throws ControlException {
        return swarm.requireReconciler().droppedChanges();
    }
}
