/**
 * Runs virtual routers on a Linux host, all on one event loop. The entry point is {@link
 * dev.holdfast.vrrp.engine.VrrpEngine}.
 */
@NullMarked
package dev.holdfast.vrrp.engine;

import org.jspecify.annotations.NullMarked;
