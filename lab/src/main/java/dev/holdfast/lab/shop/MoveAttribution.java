package dev.holdfast.lab.shop;

import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * Tells who started a store away from its data. It is the tool if any earlier action of it could have reached that host, and
 * otherwise Swarm itself. So a doubt goes against the tool.
 *
 * @param actions each force, leave and restart, by the engines' own logs
 * @param cutOff the hosts on one side of a partition, which began before all actions
 * @param restored when that ended
 */
record MoveAttribution(List<Step> actions, Set<String> cutOff, Instant restored) {
    /** Something that happened on a host. */
    record Step(String host, Instant at) {}

    boolean isCausedByTool(Step move) {
        return actions.stream()
                .filter(action -> action.at().isBefore(move.at()))
                .anyMatch(action ->
                        move.at().isAfter(restored) || cutOff.contains(action.host()) == cutOff.contains(move.host()));
    }
}
