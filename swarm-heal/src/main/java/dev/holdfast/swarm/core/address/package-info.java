/**
 * Rates how well this host can serve each virtual IP (VIP), based on its containers, its published ports and its
 * overlay networks. VRRP uses the ratings to elect the host that owns the VIP. Start with {@code AddressPolicy}.
 */
@NullMarked
package dev.holdfast.swarm.core.address;

import org.jspecify.annotations.NullMarked;
