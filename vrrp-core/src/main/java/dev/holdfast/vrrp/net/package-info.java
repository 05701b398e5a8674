/** Addresses as values: IP addresses, their prefixes, and MAC addresses. */
@NullMarked
package dev.holdfast.vrrp.net;

import org.jspecify.annotations.NullMarked;
