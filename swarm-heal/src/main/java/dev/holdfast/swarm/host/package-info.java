/**
 * Access to the local operating system for self-healing: clocks, threads, processes, addresses, routes and state files.
 * The classes are largely independent of each other. Start at {@link dev.holdfast.swarm.host.StateDirectory}, which
 * stores everything that the agent persists.
 */
@NullMarked
package dev.holdfast.swarm.host;

import org.jspecify.annotations.NullMarked;
