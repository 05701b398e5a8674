/**
 * Access to the local operating system for healing: clocks, threads, processes, addresses, routes and state
 * files.
 */
@NullMarked
package dev.holdfast.swarm.host;

import org.jspecify.annotations.NullMarked;
