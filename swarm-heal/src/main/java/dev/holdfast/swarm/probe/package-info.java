/**
 * Network probes that do not go through Docker. {@link dev.holdfast.swarm.probe.ManagerProbe} checks whether the other
 * Swarm managers are alive, and {@link dev.holdfast.swarm.probe.WitnessProbe} checks that this host is not the one that
 * is isolated.
 */
@NullMarked
package dev.holdfast.swarm.probe;

import org.jspecify.annotations.NullMarked;
