package dev.holdfast.vrrp.engine.netlink;

import java.time.Duration;
import java.util.Optional;

/** A netlink message from the kernel, reduced to the fields that the engine uses. */
public sealed interface NetlinkMessage {
    /** RTM_NEWLINK: a link exists, or changed. */
    record NewLink(Link link) implements NetlinkMessage {}

    /** RTM_DELLINK: a link is gone. */
    record LinkGone(int ifindex) implements NetlinkMessage {}

    /** RTM_NEWADDR: an address exists, or changed. */
    record NewAddress(HostAddress address) implements NetlinkMessage {}

    /**
     * RTM_DELADDR: an address was removed.
     *
     * @param port the netlink port ID that requested the removal, which is usually a process ID. It is 0 if the kernel
     *     removed the address, or if the requester is unknown
     */
    record AddressGone(HostAddress address, int port) implements NetlinkMessage {}

    /**
     * NLMSG_ERROR: the acknowledgment of a request, which despite its name also reports success.
     *
     * @param sequence the request's number
     * @param result 0 for success, else -errno
     * @param text the kernel's error message from an extended acknowledgment, which may be empty
     */
    record Ack(int sequence, int result, String text) implements NetlinkMessage {}

    /**
     * NLMSG_DONE: the end of a dump.
     *
     * @param sequence the request's number
     */
    record Done(int sequence) implements NetlinkMessage {}

    /**
     * NLM_F_DUMP_INTR: a table has changed during its dump, which may therefore lack entries. The kernel sets this flag
     * only on the next message after the change, which need not be the last one.
     *
     * @param sequence the request's number
     */
    record Interrupted(int sequence) implements NetlinkMessage {}

    /**
     * RTM_NEWROUTE: the route that matches a destination.
     *
     * @param onLink whether the route reaches its subnet directly, without a gateway
     * @param expiresIn the route's remaining lifetime, or empty if it is permanent
     */
    record Route(int prefixLength, boolean onLink, Optional<Duration> expiresIn) implements NetlinkMessage {}
}
