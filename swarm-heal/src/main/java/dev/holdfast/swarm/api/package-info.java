/** The calls to the Docker engine as interfaces, and what its answers mean. The package {@code docker} implements them. */
@NullMarked
package dev.holdfast.swarm.api;

import org.jspecify.annotations.NullMarked;
