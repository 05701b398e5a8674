package dev.holdfast.swarm.core.peer;

import java.util.Set;

/**
 * What {@code whatif} takes away.
 *
 * @param nodes by id
 * @param agents by name
 * @param witnesses as the configuration writes them
 * @param cutOff the ids of the nodes that lose the Swarm's network
 * @param masters the agents that hold a virtual address afterwards
 */
public record Loss(
        Set<String> nodes, Set<String> agents, Set<String> witnesses, Set<String> cutOff, Set<String> masters) {}
