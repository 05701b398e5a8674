/** ARP and neighbor discovery: announces addresses and detects conflicts. */
@NullMarked
package dev.holdfast.vrrp.engine.neighbors;

import org.jspecify.annotations.NullMarked;
