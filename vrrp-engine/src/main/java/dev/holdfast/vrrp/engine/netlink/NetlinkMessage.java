package dev.holdfast.vrrp.engine.netlink;

/** One message of the kernel, as far as it matters here. */
public sealed interface NetlinkMessage {
    /** RTM_NEWLINK: a link exists, or changed. */
    record NewLink(Link link) implements NetlinkMessage {}

    /** RTM_DELLINK: a link is gone. */
    record LinkGone(int ifindex) implements NetlinkMessage {}

    /** RTM_NEWADDR: an address exists, or changed. */
    record NewAddress(HostAddress address) implements NetlinkMessage {}

    /**
     * RTM_DELADDR: an address is gone.
     *
     * @param address what was there
     * @param port the netlink port that asked for it, most often the id of the process; 0: the kernel itself, or unknown
     */
    record AddressGone(HostAddress address, int port) implements NetlinkMessage {}

    /**
     * NLMSG_ERROR: the answer to a request.
     *
     * @param sequence the request's number
     * @param result 0 for success, else -errno
     * @param text the kernel's own words (extended acknowledgment); may be empty
     */
    record Ack(int sequence, int result, String text) implements NetlinkMessage {}

    /**
     * NLMSG_DONE: the end of a dump.
     *
     * @param sequence the request's number
     * @param consistent false if the tables changed meanwhile, so that the dump must be repeated
     */
    record Done(int sequence, boolean consistent) implements NetlinkMessage {}
}
