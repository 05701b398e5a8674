/**
 * An immutable model of what Docker reports about a Swarm: nodes, managers, services, tasks and containers. The
 * healing rules decide on these values, and so depend on no Docker client library.
 */
@NullMarked
package dev.holdfast.swarm.core.cluster;

import org.jspecify.annotations.NullMarked;
