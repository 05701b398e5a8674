package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.loop.KeepRequests;
import java.util.Optional;

/** The agent's response to {@code holdfast heal keep}. */
public final class HealKeep {

    /**
     * The arguments of the command.
     *
     * @param confirmed false for a preview, which changes nothing
     */
    public record Request(String host, boolean confirmed) {}

    private HealKeep() {}

    static KeepRequests.Effect handle(Request request, String localName, KeepRequests requests)
            throws ControlException {
        Optional<String> host = request.host().equals(localName) ? Optional.empty() : Optional.of(request.host());
        try {
            return request.confirmed() ? requests.keep(host) : requests.preview(host);
        } catch (KeepRequests.RefusedException e) {
            throw new ControlException(String.valueOf(e.getMessage()));
        }
    }
}
