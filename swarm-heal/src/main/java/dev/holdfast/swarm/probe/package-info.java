/**
 * Network probes that do not go through Docker. They check whether the other Swarm managers are alive, and
 * whether this host can reach its witnesses (outside hosts that show that it is still connected).
 */
@NullMarked
package dev.holdfast.swarm.probe;

import org.jspecify.annotations.NullMarked;
