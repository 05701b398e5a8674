/** The ports to Docker, this host and the other agents. */
@NullMarked
package dev.holdfast.swarm.api;

import org.jspecify.annotations.NullMarked;
