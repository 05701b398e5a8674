/**
 * Service addresses: virtual IP addresses that follow a Docker service with the {@code holdfast.address} label.
 * This package validates such addresses and generates their VRRP instances.
 */
@NullMarked
package dev.holdfast.agent.address;

import org.jspecify.annotations.NullMarked;
