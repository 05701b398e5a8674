/** This host's links, addresses and virtual MACs. */
@NullMarked
package dev.holdfast.vrrp.engine.host;

import org.jspecify.annotations.NullMarked;
