/** Whether the services are whole, and what a force has done to them. */
@NullMarked
package dev.holdfast.swarm.core.services;

import org.jspecify.annotations.NullMarked;
