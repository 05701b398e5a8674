package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.net.IpAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses the header and the attributes that all rtnetlink(7) messages share. {@link LinkCodec} and {@link
 * AddressCodec} handle the message bodies. All fields are in the host's byte order, and are padded to four bytes:
 *
 * <pre>
 * nlmsghdr: u32 length | u16 type | u16 flags | u32 sequence | u32 port
 * rtattr:   u16 length | u16 type | value
 * </pre>
 */
public final class NetlinkCodec {
    /** The maximum size of a request, in bytes. */
    public static final int MAX_REQUEST = 1024;

    static final int HEADER = 16;

    static final int RTATTR = 4;
    private static final int ATTRIBUTE_TYPE = 0x3FFF;
    private static final int NLA_F_NESTED = 0x8000;
    private static final int NLMSG_ERROR = 2;
    private static final int NLMSG_DONE = 3;
    private static final int NLMSGERR_ATTR_MSG = 1;

    static final int NLM_F_REQUEST = 0x1;
    static final int NLM_F_ACK = 0x4;
    private static final int NLM_F_DUMP_INTR = 0x10;
    static final int NLM_F_DUMP = 0x300;
    static final int NLM_F_REPLACE = 0x100;
    static final int NLM_F_EXCL = 0x200;
    static final int NLM_F_CREATE = 0x400;
    private static final int NLM_F_CAPPED = 0x100;
    private static final int NLM_F_ACK_TLVS = 0x200;

    private NetlinkCodec() {}

    static int header(ByteBuffer out, int type, int flags, int sequence) {
        int start = out.position();
        out.order(ByteOrder.nativeOrder());
        out.putInt(0)
                .putShort((short) type)
                .putShort((short) flags)
                .putInt(sequence)
                .putInt(0);
        return start;
    }

    static void attribute(ByteBuffer out, int type, int length) {
        out.putShort((short) (RTATTR + length)).putShort((short) type);
    }

    /** Appends a null-terminated string attribute. */
    static void string(ByteBuffer out, int type, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        attribute(out, type, bytes.length + 1);
        out.put(bytes).put(new byte[align(bytes.length + 1) - bytes.length]);
    }

    static void addressAttribute(ByteBuffer out, int type, IpAddress address) {
        attribute(out, type, address.family().addressBytes());
        ByteOrder order = out.order();
        address.writeTo(out.order(ByteOrder.BIG_ENDIAN));
        out.order(order);
    }

    static void putInt(ByteBuffer out, int type, int value) {
        NetlinkCodec.attribute(out, type, Integer.BYTES);
        out.putInt(value);
    }

    /**
     * Begins a nested attribute, which {@link #close} completes. Linux 7.2 rejects a link's IPv4 settings unless they
     * have the NLA_F_NESTED flag, and the kernel ignores the flag wherever it does not require it.
     */
    static int open(ByteBuffer out, int type) {
        int at = out.position();
        NetlinkCodec.attribute(out, type | NLA_F_NESTED, 0);
        return at;
    }

    static void close(ByteBuffer out, int at) {
        out.putShort(at, (short) (out.position() - at));
    }

    static void finish(ByteBuffer out, int start) {
        out.putInt(start, out.position() - start);
    }

    /**
     * Parses all messages between the buffer's position and its limit, and skips irrelevant types. It never throws,
     * even for arbitrary input.
     *
     * @return false if the data is truncated or malformed, so that a message may be lost
     */
    public static boolean read(ByteBuffer in, Consumer<? super NetlinkMessage> out) {
        in.order(ByteOrder.nativeOrder());
        while (in.remaining() >= HEADER) {
            int start = in.position();
            int length = in.getInt(start);
            if (length < HEADER || length > in.remaining()) {
                return false;
            }
            int end = start + length;
            int type = in.getShort(start + 4) & 0xFFFF;
            int flags = in.getShort(start + 6) & 0xFFFF;
            int sequence = in.getInt(start + 8);
            int body = start + HEADER;
            boolean known = switch (type) {
                case NLMSG_ERROR,
                        NLMSG_DONE,
                        LinkCodec.RTM_NEWLINK,
                        LinkCodec.RTM_DELLINK,
                        AddressCodec.RTM_NEWADDR,
                        AddressCodec.RTM_DELADDR -> true;
                default -> false;
            };
            if (known) {
                NetlinkMessage message = readBody(in, type, flags, sequence, body, end);
                if (message != null) {
                    out.accept(message);
                } else if (!isIrrelevant(in, type, body, end)) {
                    return false;
                }
            }
            in.position(Math.min(in.limit(), start + align(length)));
        }
        return !in.hasRemaining();
    }

    private static @Nullable NetlinkMessage readBody(
            ByteBuffer in, int type, int flags, int sequence, int body, int end) {
        return switch (type) {
            case NLMSG_ERROR -> readAck(in, flags, sequence, body, end);
            case NLMSG_DONE -> new NetlinkMessage.Done(sequence, (flags & NLM_F_DUMP_INTR) == 0);
            case LinkCodec.RTM_NEWLINK ->
                LinkCodec.isWirelessEvent(in, body, end) ? null : LinkCodec.readLink(in, body, end);
            case LinkCodec.RTM_DELLINK ->
                end - body < LinkCodec.IFINFOMSG || LinkCodec.isBridgeEvent(in, body)
                        ? null
                        : new NetlinkMessage.LinkGone(in.getInt(body + 4));
            case AddressCodec.RTM_NEWADDR, AddressCodec.RTM_DELADDR ->
                AddressCodec.readAddressChange(in, type, body, end);
            default -> null;
        };
    }

    /**
     * Returns whether a message is valid but irrelevant, such as a Wi-Fi event or an address of another family (MCTP,
     * DECnet).
     */
    private static boolean isIrrelevant(ByteBuffer in, int type, int body, int end) {
        if (type == LinkCodec.RTM_DELLINK) {
            return end - body >= LinkCodec.IFINFOMSG && LinkCodec.isBridgeEvent(in, body);
        }
        if (type == LinkCodec.RTM_NEWLINK) {
            return LinkCodec.isWirelessEvent(in, body, end);
        }
        if ((type != AddressCodec.RTM_NEWADDR && type != AddressCodec.RTM_DELADDR)
                || end - body < AddressCodec.IFADDRMSG) {
            return false;
        }
        int family = in.get(body) & 0xFF;
        return family != Linux.AF_INET && family != Linux.AF_INET6;
    }

    private static NetlinkMessage.@Nullable Ack readAck(ByteBuffer in, int flags, int sequence, int body, int end) {
        if (end - body < 4) {
            return null;
        }
        String text = "";
        if ((flags & NLM_F_ACK_TLVS) != 0 && end - body >= 4 + HEADER) {
            int echoed = (flags & NLM_F_CAPPED) != 0 ? HEADER : in.getInt(body + 4);
            if (echoed >= HEADER && echoed <= end - body - 4) {
                int at = findAttribute(in, body + 4 + align(echoed), end, NLMSGERR_ATTR_MSG);
                text = at < 0 ? "" : readString(in, at);
            }
        }
        return new NetlinkMessage.Ack(sequence, in.getInt(body), text);
    }

    /** Returns the offset of the first attribute of the given type, or -1 if there is none. */
    static int findAttribute(ByteBuffer in, int from, int end, int wanted) {
        int at = from;
        while (end - at >= RTATTR) {
            int length = in.getShort(at) & 0xFFFF;
            if (length < RTATTR || length > end - at) {
                return -1;
            }
            if ((in.getShort(at + 2) & ATTRIBUTE_TYPE) == wanted) {
                return at;
            }
            at += align(length);
        }
        return -1;
    }

    static int valueLength(ByteBuffer in, int at) {
        return (in.getShort(at) & 0xFFFF) - RTATTR;
    }

    static String readString(ByteBuffer in, int at) {
        byte[] bytes = new byte[valueLength(in, at)];
        in.get(at + RTATTR, bytes);
        int length = 0;
        while (length < bytes.length && bytes[length] != 0) {
            length++;
        }
        return new String(bytes, 0, length, StandardCharsets.UTF_8);
    }

    static int align(int length) {
        return (length + 3) & ~3;
    }
}
