package dev.holdfast.swarm.core.peer;

import java.util.Set;

/**
 * The hypothetical failure for which {@code holdfast whatif} predicts the outcome.
 *
 * @param nodes the IDs of the Swarm nodes that fail
 * @param agents the names of the agents that fail
 * @param witnesses the witnesses (devices outside the Swarm that agents probe to test their connectivity) that fail, as
 *     written in the configuration
 * @param cutOff the IDs of the nodes that lose their connection to the Swarm's network
 * @param masters the names of the agents that own a VIP after the failure
 */
public record HypotheticalLoss(
        Set<String> nodes, Set<String> agents, Set<String> witnesses, Set<String> cutOff, Set<String> masters) {}
