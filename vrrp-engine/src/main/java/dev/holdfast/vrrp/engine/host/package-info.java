/** This host's links, addresses, routes and virtual MACs. */
@NullMarked
package dev.holdfast.vrrp.engine.host;

import org.jspecify.annotations.NullMarked;
