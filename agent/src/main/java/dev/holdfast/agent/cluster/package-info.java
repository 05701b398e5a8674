/** Makes this host a member of its cluster: opens the channel and answers for the host. */
@NullMarked
package dev.holdfast.agent.cluster;

import org.jspecify.annotations.NullMarked;
