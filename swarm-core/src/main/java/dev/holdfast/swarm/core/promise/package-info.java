/** The promises by which a majority of agents allows one force at a time. */
@NullMarked
package dev.holdfast.swarm.core.promise;

import org.jspecify.annotations.NullMarked;
