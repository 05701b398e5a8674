package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.config.HealConfig;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import dev.holdfast.swarm.services.CurePolicy;
import dev.holdfast.swarm.services.ServiceHealth;
import dev.holdfast.swarm.services.ServiceWatcher;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Executes what {@link CurePolicy} decides, and starts the services that a force left stopped. Healer thread only. */
final class CureRunner {

    /** Tries for one service. */
    private static final int MOST_STARTS = 3;

    private final Map<String, Integer> starts = new HashMap<>();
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
        if (startStopped(seen, heal, configLasts)) {
            return;
        }
        Plan before = plan;
        plan = CurePolicy.decide(
                health,
                seen,
                heal.mode(),
                !heal.restartEngine().isEmpty(),
                this::begunLately,
                id -> ports.services().restartRisk(id).text(),
                ports.clock().nanos());
        // A firewall may block only one direction, which this host does not notice.
        if (plan instanceof Plan.Act act
                && act.action() == Action.REFRESH_SERVICE
                && ports.statuses().reportsBlockedGossip()) {
            plan = new Plan.Refuse(Reason.NO_CURE, act.detail());
        }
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

    /** {@return whether it has called the engine} */
    private boolean startStopped(SwarmSnapshot seen, HealConfig heal, BooleanSupplier configLasts) {
        List<SwarmService> stopped = services.toStart();
        starts.keySet().retainAll(stopped.stream().map(SwarmService::id).toList());
        // Swarm may start the new task on any node that is not down, also on one without the data.
        boolean alone = seen.nodes().stream()
                .allMatch(
                        node -> node.id().equals(seen.nodeId()) || node.state().equals("down"));
        boolean called = false;
        for (SwarmService service : stopped) {
            if (heal.mode() != HealMode.OBSERVE
                    && (alone || ports.services().dataRisk(service.id()).text().isEmpty())
                    && configLasts.getAsBoolean()
                    && starts.merge(service.id(), 1, Integer::sum) <= MOST_STARTS) {
                Plan.Act act = new Plan.Act(
                        Action.START_SERVICE, service.id(), Reason.STOPPED_BY_FORCE, service.name(), false);
                journal.perform(act, () -> ports.services().refresh(service.id()));
                called = true;
            }
        }
        return called;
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
