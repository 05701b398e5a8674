/**
 * The protocol between agents: discovery, the exchange of reports, the replicated member list, and the JSON
 * encoding of messages. The transport is in {@code dev.holdfast.peer}. Start at {@code PeerMessenger}.
 */
@NullMarked
package dev.holdfast.agent.cluster.peers;

import org.jspecify.annotations.NullMarked;
