package dev.holdfast.swarm.core.world.queries;

import dev.holdfast.swarm.core.world.World;
import java.time.Duration;

/**
 * A request, usually by a rule, to run a query repeatedly so that its result in the {@link World} stays fresh.
 *
 * @param interval the delay between a result and the next run; a relevant Docker event or an executed action
 *     shortens it
 */
public record PollRequest(Query<?> query, Duration interval) {}
