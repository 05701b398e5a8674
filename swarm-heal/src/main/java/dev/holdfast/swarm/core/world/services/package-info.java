/**
 * Where the services have run, and so where their data is. Start at {@code TaskMap}.
 */
@NullMarked
package dev.holdfast.swarm.core.world.services;

import org.jspecify.annotations.NullMarked;
