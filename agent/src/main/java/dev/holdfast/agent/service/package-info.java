/** Notifications to a service manager such as systemd. */
@NullMarked
package dev.holdfast.agent.service;

import org.jspecify.annotations.NullMarked;
