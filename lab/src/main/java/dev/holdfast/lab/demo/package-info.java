/**
 * The demo of {@code ./dev demo}, which shows new users a failover and a quorum recovery on test hosts. {@code Demo} is
 * the entry point, and {@code Story} contains the steps.
 */
@NullMarked
package dev.holdfast.lab.demo;

import org.jspecify.annotations.NullMarked;
