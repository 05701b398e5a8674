/** The users of this host. */
@NullMarked
package dev.holdfast.agent.user;

import org.jspecify.annotations.NullMarked;
