/** Which host can serve at each virtual address. VRRP then elects among them. Start at {@code AddressPolicy}. */
@NullMarked
package dev.holdfast.swarm.core.address;

import org.jspecify.annotations.NullMarked;
