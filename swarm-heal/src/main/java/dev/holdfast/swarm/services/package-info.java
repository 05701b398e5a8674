/** The services of the Swarm, their tasks, and whether clients can reach them. */
@NullMarked
package dev.holdfast.swarm.services;

import org.jspecify.annotations.NullMarked;
