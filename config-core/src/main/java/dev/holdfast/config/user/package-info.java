/** The users of this host. */
@NullMarked
package dev.holdfast.config.user;

import org.jspecify.annotations.NullMarked;
