/** Notifications to a service manager such as systemd. */
@NullMarked
package dev.holdfast.agent.systemd;

import org.jspecify.annotations.NullMarked;
