/** Tracks this host's network interfaces, and manages the VIPs and virtual MACs on them. */
@NullMarked
package dev.holdfast.vrrp.engine.host;

import org.jspecify.annotations.NullMarked;
