/**
 * Implements {@code holdfast whatif}, which predicts how the loss of hosts or networks would affect the VIPs, the
 * Swarm's quorum and the services. It works on the agents' status reports and changes nothing. {@code WhatIf} is the
 * entry point.
 */
@NullMarked
package dev.holdfast.agent.monitoring.whatif;

import org.jspecify.annotations.NullMarked;
