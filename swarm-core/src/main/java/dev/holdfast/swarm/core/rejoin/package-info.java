/** Brings back a manager that has dropped out: it leaves, joins again, and its old entry is removed. */
@NullMarked
package dev.holdfast.swarm.core.rejoin;

import org.jspecify.annotations.NullMarked;
