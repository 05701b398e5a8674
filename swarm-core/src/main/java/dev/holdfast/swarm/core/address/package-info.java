/**
 * Rates how well this host can serve each virtual address, based on its containers and published ports. VRRP
 * uses the ratings to elect the host that holds the address. The entry point is {@code AddressPolicy}.
 */
@NullMarked
package dev.holdfast.swarm.core.address;

import org.jspecify.annotations.NullMarked;
