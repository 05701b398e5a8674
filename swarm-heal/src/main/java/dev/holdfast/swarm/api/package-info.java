/**
 * The interfaces through which healing reaches Docker, this host and the other agents. Tests and the simulation
 * replace them with fakes.
 */
@NullMarked
package dev.holdfast.swarm.api;

import org.jspecify.annotations.NullMarked;
