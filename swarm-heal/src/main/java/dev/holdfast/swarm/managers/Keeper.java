package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.plan.Plan;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Performs one maintenance task. Healer thread only. */
interface Keeper {

    /** What stopped a keeper, and when it may try again, on the healer's clock. */
    record Obstacle(Plan plan, long untilNanos) {}

    /** Decides what to do now; changes nothing in the Swarm. */
    Plan plan(Maintenance.Round round, ManagersConfig config) throws IOException;

    /** Executes this round's plan; {@return what stopped it, or null} */
    @Nullable
    Obstacle act(Plan.Act act, ManagersConfig config) throws IOException;
}
