/** The record on disk of what was decided and done. */
@NullMarked
package dev.holdfast.swarm.journal;

import org.jspecify.annotations.NullMarked;
