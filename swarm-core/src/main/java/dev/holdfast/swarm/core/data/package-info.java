/** What runs where, and what keeps a service with its data. */
@NullMarked
package dev.holdfast.swarm.core.data;

import org.jspecify.annotations.NullMarked;
