/** ARP and neighbour discovery: announces addresses and detects conflicts. */
@NullMarked
package dev.holdfast.vrrp.engine.neighbours;

import org.jspecify.annotations.NullMarked;
