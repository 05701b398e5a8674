/**
 * Netty infrastructure that the peer channel shares with the agent's HTTP server and control socket: one event
 * loop, listening sockets and connection deadlines.
 */
@NullMarked
package dev.holdfast.peer.net;

import org.jspecify.annotations.NullMarked;
