/**
 * Reports readiness, status and watchdog keep-alives to systemd, using the sd_notify(3) protocol. Start reading at
 * {@code SystemdNotifier}, which sends the messages. {@code SystemdWatchdog} decides when keep-alives are due.
 */
@NullMarked
package dev.holdfast.agent.runtime.systemd;

import org.jspecify.annotations.NullMarked;
