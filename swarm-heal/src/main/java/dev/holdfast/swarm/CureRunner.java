package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.services.CurePolicy;
import dev.holdfast.swarm.services.ServiceHealth;
import dev.holdfast.swarm.services.ServiceWatcher;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Executes what {@link CurePolicy} decides, and starts the services that a force left stopped. Healer thread only. */
final class CureRunner {

    /** Start attempts per service. */
    private static final int MAX_START_ATTEMPTS = 3;

    private final Map<String, Integer> startAttempts = new HashMap<>();
    private final HealDependencies dependencies;
    private final ServiceWatcher services;
    private final Journal journal;
    private final EngineRestarter restarter;
    private @Nullable ServiceHealth handled;
    private Plan plan = Plan.allWell();

    CureRunner(HealDependencies dependencies, ServiceWatcher services, Journal journal, EngineRestarter restarter) {
        this.restarter = restarter;
        this.dependencies = dependencies;
        this.services = services;
        this.journal = journal;
    }

    /** @param configUnchanged asked before and after each line of the journal: an operator may change the policy during the checks (up to 30 s) or the write */
    @SuppressWarnings("ReferenceEquality")
    void run(@Nullable SwarmSnapshot snapshot, HealConfig heal, Duration sinceForce, BooleanSupplier configUnchanged) {
        ServiceHealth health = services.health();
        // Use each result only once: it does not show the effect of the fix yet.
        if (snapshot == null || snapshot.state() != SwarmState.HAS_LEADER || health == null || health == handled) {
            return;
        }
        handled = health;
        if (startStopped(snapshot, heal, configUnchanged)) {
            return;
        }
        Plan before = plan;
        plan = CurePolicy.decide(
                health,
                snapshot,
                heal,
                sinceForce,
                () -> hasRestartedWithin(sinceForce),
                this::restartRisk,
                dependencies.clock().nanos());
        Journal.logChange("services", before, plan);
        if (plan instanceof Plan.Act act && !act.dryRun() && configUnchanged.getAsBoolean()) {
            perform(act, configUnchanged, () -> restarter.run(heal.restartEngine(), configUnchanged));
            services.checkAgain();
        }
    }

    /** {@return whether it has called the engine} */
    private boolean startStopped(SwarmSnapshot snapshot, HealConfig heal, BooleanSupplier configUnchanged) {
        List<SwarmService> stopped = services.toStart();
        startAttempts.keySet().retainAll(stopped.stream().map(SwarmService::id).toList());
        // Swarm may start the new task on any node that is not down, also on one without the data.
        boolean alone = snapshot.nodes().stream()
                .allMatch(node ->
                        node.id().equals(snapshot.nodeId()) || node.state().equals("down"));
        boolean called = false;
        for (SwarmService service : stopped) {
            if (heal.mode() != HealMode.OBSERVE
                    && (alone
                            || dependencies
                                    .services()
                                    .dataRisk(service.id())
                                    .text()
                                    .isEmpty())
                    && configUnchanged.getAsBoolean()
                    && startAttempts.merge(service.id(), 1, Integer::sum) <= MAX_START_ATTEMPTS) {
                Plan.Act act = new Plan.Act(
                        Action.START_SERVICE, service.id(), Reason.STOPPED_BY_FORCE, service.name(), false);
                perform(act, configUnchanged, () -> dependencies.services().refresh(service.id()));
                called = true;
            }
        }
        return called;
    }

    private void perform(Plan.Act act, BooleanSupplier configUnchanged, Supplier<ApiReply<String>> call) {
        journal.perform(act, () -> configUnchanged.getAsBoolean() ? call.get() : new ApiReply.NotAsked<>());
    }

    Plan plan() {
        return plan;
    }

    private String restartRisk() {
        String risk = dependencies.services().startRisk().text();
        return risk.isEmpty() ? dependencies.services().engineRestartRisk().text() : risk;
    }

    /** Leaves out the restarts right after a force, which have no subject. */
    private boolean hasRestartedWithin(Duration time) {
        try {
            return journal.entries(Action.RESTART_ENGINE).stream()
                    .anyMatch(call -> !call.subject().isEmpty() && call.age().compareTo(time) < 0);
        } catch (IOException e) {
            LOG.warn("Swarm: cannot read the journal: {}", e.toString());
            return true;
        }
    }
}
