/** Connects healing to the other agents: their addresses, their reports, and the encoding of messages. */
@NullMarked
package dev.holdfast.agent.peers;

import org.jspecify.annotations.NullMarked;
