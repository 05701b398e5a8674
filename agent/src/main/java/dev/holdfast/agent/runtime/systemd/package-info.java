/** Reports readiness, status and watchdog keep-alives to systemd, using the sd_notify(3) protocol. */
@NullMarked
package dev.holdfast.agent.runtime.systemd;

import org.jspecify.annotations.NullMarked;
