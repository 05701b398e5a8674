/** What a Swarm consists of: nodes, managers, services and tasks, as values. */
@NullMarked
package dev.holdfast.swarm.core.cluster;

import org.jspecify.annotations.NullMarked;
