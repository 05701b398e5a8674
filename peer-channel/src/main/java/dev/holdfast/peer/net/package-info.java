/** The Netty set-up that the channel shares with the agent's other servers. */
@NullMarked
package dev.holdfast.peer.net;

import org.jspecify.annotations.NullMarked;
