/**
 * The messages that agents exchange, and the state that they replicate. The {@code dev.holdfast.peer} package provides
 * transport and authentication.
 *
 * <p>Start with {@code PeerRequest} and {@code PeerReply}, which list the messages. {@code Heartbeat} is the state
 * that the agents exchange every second, and {@code MemberList} is the replicated state.
 */
@NullMarked
package dev.holdfast.swarm.core.peer;

import org.jspecify.annotations.NullMarked;
