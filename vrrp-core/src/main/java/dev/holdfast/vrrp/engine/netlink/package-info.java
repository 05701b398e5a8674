/**
 * Reads and changes the host's links and addresses through rtnetlink(7), and inspects its TCP connections through
 * sock_diag(7). The codecs are separate from the sockets, and perform no I/O.
 */
@NullMarked
package dev.holdfast.vrrp.engine.netlink;

import org.jspecify.annotations.NullMarked;
