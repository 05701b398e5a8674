/** The state machine of a virtual router (RFC 9568 section 6), which turns events into actions without any I/O. */
@NullMarked
package dev.holdfast.vrrp.election;

import org.jspecify.annotations.NullMarked;
