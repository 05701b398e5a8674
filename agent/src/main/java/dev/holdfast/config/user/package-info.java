/** Looks up the Unix users and groups that scripts run as. */
@NullMarked
package dev.holdfast.config.user;

import org.jspecify.annotations.NullMarked;
