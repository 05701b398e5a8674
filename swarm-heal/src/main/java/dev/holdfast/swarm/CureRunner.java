package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.config.HealConfig;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.services.CurePolicy;
import dev.holdfast.swarm.services.ServiceHealth;
import dev.holdfast.swarm.services.ServiceWatcher;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Executes what {@link CurePolicy} decides. Healer thread only. */
final class CureRunner {

    private final HealDependencies ports;
    private final ServiceWatcher services;
    private final Journal journal;
    private @Nullable ServiceHealth handled;
    private Plan plan = Plan.allWell();

    CureRunner(HealDependencies ports, ServiceWatcher services, Journal journal) {
        this.ports = ports;
        this.services = services;
        this.journal = journal;
    }

    /** @param configLasts the checks take up to half a minute, in which an operator may have changed the policy */
    @SuppressWarnings("ReferenceEquality")
    void run(@Nullable SwarmSnapshot seen, HealConfig heal, BooleanSupplier configLasts) {
        ServiceHealth health = services.health();
        // Each result is used once: it does not show yet what was done about it.
        if (seen == null || health == null || health == handled) {
            return;
        }
        handled = health;
        Plan before = plan;
        plan = CurePolicy.decide(
                health,
                seen,
                heal.mode(),
                !heal.restartEngine().isEmpty(),
                this::begunLately,
                id -> ports.services().restartRisk(id).text(),
                ports.clock().nanos());
        Journal.logChange("services", before, plan);
        if (plan instanceof Plan.Act act && !act.dryRun() && configLasts.getAsBoolean()) {
            ApiReply<String> reply = journal.perform(act, () -> switch (act.action()) {
                case RESTART_ENGINE ->
                    services.restartEngine(() -> ports.commands().apply(heal.restartEngine()));
                case RESTART_TASK -> ports.services().stop(act.subject());
                default -> ports.services().refresh(act.subject());
            });
            // A refused call has changed nothing, so the fault stays and the hourly limit bounds the tries.
            if (!(reply instanceof ApiReply.Refused<String>)) {
                services.cured(act.subject());
            }
        }
    }

    Plan plan() {
        return plan;
    }

    private int begunLately(Action action) {
        try {
            return journal.begun(action, Duration.ofHours(1));
        } catch (IOException e) {
            LOG.warn("Swarm: cannot read the journal: {}", e.toString());
            return Integer.MAX_VALUE;
        }
    }
}
