/** The raw sockets that send and receive VRRP packets (IP protocol 112) and firewall probes. */
@NullMarked
package dev.holdfast.vrrp.engine.raw;

import org.jspecify.annotations.NullMarked;
