package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.Maintenance;
import dev.holdfast.swarm.Plan;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Looks after one thing. Called on the healer's thread alone. */
interface Keeper {

    /** What stopped a keeper, and until when it does not try again, on the healer's clock. */
    record Obstacle(Plan plan, long untilNanos) {}

    /** Makes the plan for this moment; changes nothing in the Swarm. */
    Plan plan(Maintenance.Round round, ManagersConfig config) throws IOException;

    /** Does what the plan of this very round says; {@return what stopped it, or null} */
    @Nullable
    Obstacle act(Plan.Act act, ManagersConfig config) throws IOException;
}
