package dev.holdfast.agent.commands;

import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.control.ControlServer;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.loop.DroppedChanges;
import dev.holdfast.swarm.loop.Reconciler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** {@code holdfast dropped}, on the agent's side. */
public record DroppedHandler(Supplier<Optional<Reconciler>> healer) {

    /** What this host has kept, in the order in which it can be repeated. */
    public record Listed(List<DroppedChange> changes) {}

    /** The spec of one change, which may hold passwords; null if it was not kept. */
    public record KeptSpec(@Nullable String json) {}

    /** The hosts that still have the notice. */
    public record Dismissed(List<String> silent) {}

    Map<String, ControlServer.Handler> handlers() {
        return Map.of(
                "dropped", _ -> list(),
                "dropped-spec",
                        ControlServer.Handler.of(
                                DroppedChange.class,
                                change -> new KeptSpec(dropped()
                                        .spec(change)
                                        .map(Secret::reveal)
                                        .orElse(null))),
                "dropped-dismiss", _ -> new Dismissed(dropped().dismissEverywhere()));
    }

    private Listed list() throws ControlException {
        ApiReply<List<DroppedChange>> reply = dropped().list();
        if (reply instanceof ApiReply.Ok<List<DroppedChange>>(List<DroppedChange> changes)) {
            return new Listed(changes);
        }
        throw new ControlException("the Swarm's specs can't be read: " + reply.text());
    }

    private DroppedChanges dropped() throws ControlException {
        return healer.get()
                .orElseThrow(() -> new ControlException("the Swarm is not watched (swarm.enabled is false)"))
                .dropped();
    }
}
