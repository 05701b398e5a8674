/**
 * An authenticated request-response channel between agents that share a secret. It uses mutual TLS 1.3 and keeps
 * one connection to each peer. Messages are UTF-8 text that this module does not interpret. The entry point is
 * {@link dev.holdfast.peer.PeerChannel}.
 */
@NullMarked
package dev.holdfast.peer;

import org.jspecify.annotations.NullMarked;
