/**
 * The write-ahead log of self-healing. It lets the agent resume after a crash, and shows operators what was decided and
 * done. Start at {@link dev.holdfast.swarm.journal.Journal}.
 */
@NullMarked
package dev.holdfast.swarm.journal;

import org.jspecify.annotations.NullMarked;
