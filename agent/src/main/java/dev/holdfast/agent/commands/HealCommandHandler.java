package dev.holdfast.agent.commands;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.control.ControlServer;
import dev.holdfast.agent.status.HealJson;
import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.managers.ManagersStatus;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** {@code holdfast heal …}, on the agent's side. */
public final class HealCommandHandler {
    /** The policies that a command may set. Only the configuration can set {@code eager}. */
    private static final List<HealMode> SETTABLE_POLICIES =
            List.of(HealMode.OBSERVE, HealMode.GUARDED, HealMode.QUORUM);

    private static final int JOURNAL_LINES = 8;

    private final Supplier<Optional<Reconciler>> healer;
    private final Supplier<Optional<ManagersStatus>> managers;

    /** Both are empty while the Swarm is not watched. */
    public HealCommandHandler(Supplier<Optional<Reconciler>> healer, Supplier<Optional<ManagersStatus>> managers) {
        this.healer = healer;
        this.managers = managers;
    }

    /** The handlers by command name. */
    public Map<String, ControlServer.Handler> handlers() {
        return Map.of(
                "heal", _ -> status(),
                "heal-policy", this::setPolicy,
                "heal-preview",
                        _ -> new ObjectMapper()
                                .valueToTree(HealNow.Preview.of(
                                        requireHealer().orders().preview())),
                "heal-now",
                        _ -> new ObjectMapper()
                                .valueToTree(HealNow.Outcome.of(
                                        requireHealer().orders().heal())));
    }

    private JsonNode status() throws ControlException {
        Optional<Reconciler> running = healer.get();
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        answer.set("swarm", HealJson.swarm(running.map(HealStatus::of)));
        managers.get().ifPresent(managersStatus -> answer.set("managers", HealJson.managers(managersStatus)));
        ArrayNode journal = answer.putArray("journal");
        if (running.isPresent()) {
            ObjectMapper json = new ObjectMapper();
            try {
                for (String line : running.get().journal().tail(JOURNAL_LINES)) {
                    journal.add(json.readTree(line));
                }
            } catch (JsonProcessingException e) {
                // A crash left an incomplete line. Return the lines before it.
                return answer;
            } catch (IOException e) {
                throw new ControlException("the journal can't be read: " + e.getMessage());
            }
        }
        return answer;
    }

    private JsonNode setPolicy(JsonNode request) throws ControlException {
        HealMode mode =
                LabelledEnum.parse(HealMode.class, request.path("policy").asText());
        if (mode == null || !SETTABLE_POLICIES.contains(mode)) {
            throw new ControlException("the policy must be one of "
                    + String.join(
                            ", ",
                            SETTABLE_POLICIES.stream().map(HealMode::label).toList())
                    + "; eager can only be set in the configuration");
        }
        Reconciler loop = requireHealer();
        loop.tell(new Observation.PolicySet(mode));
        loop.journal()
                .note(
                        "policy",
                        "policy " + mode.label() + ", set by an operator; configured: "
                                + loop.world().settings().configuredPolicy().label());
        return HealJson.swarm(Optional.of(HealStatus.of(loop)));
    }

    private Reconciler requireHealer() throws ControlException {
        return healer.get()
                .orElseThrow(() -> new ControlException("the Swarm is not watched (swarm.enabled is false)"));
    }
}
