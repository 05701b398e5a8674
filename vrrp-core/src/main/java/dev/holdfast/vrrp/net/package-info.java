/** Value types for IP addresses, IP prefixes and MAC addresses. */
@NullMarked
package dev.holdfast.vrrp.net;

import org.jspecify.annotations.NullMarked;
