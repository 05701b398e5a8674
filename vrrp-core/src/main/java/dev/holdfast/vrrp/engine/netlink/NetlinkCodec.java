package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.IpAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses the header and the attributes that all rtnetlink(7) messages share. {@link LinkCodec} and {@link
 * AddressCodec} handle the message bodies. Integers are in the host's byte order. Each message and each attribute is
 * padded to a multiple of four bytes, and its length includes its header but not that padding:
 *
 * <pre>
 * nlmsghdr: u32 length | u16 type | u16 flags | u32 sequence | u32 port
 * rtattr:   u16 length | u16 type | value
 * </pre>
 *
 * <p>The parsing methods take absolute offsets into the buffer: {@code body} is the first byte after the message header,
 * {@code end} is the first byte after the message, and {@code at} is the start of an attribute's header.
 */
public final class NetlinkCodec {
    /** The maximum size of a request, in bytes. */
    public static final int MAX_REQUEST_BYTES = 1024;

    // The size of nlmsghdr, and the offsets of its fields.
    static final int HEADER_BYTES = 16;
    static final int TYPE_OFFSET = 4;
    private static final int FLAGS_OFFSET = 6;
    private static final int SEQUENCE_OFFSET = 8;
    static final int PORT_OFFSET = 12;

    // The header of rtattr. The upper two bits of its type are flags.
    static final int ATTRIBUTE_HEADER_BYTES = 4;
    static final int ATTRIBUTE_TYPE_OFFSET = 2;
    private static final int ATTRIBUTE_TYPE_MASK = 0x3FFF;
    private static final int NLA_F_NESTED = 0x8000;

    private static final int NLMSG_ERROR = 2;
    private static final int NLMSG_DONE = 3;
    private static final int NLMSGERR_ATTR_MSG = 1;

    // Flags that mean the same in every message. The meaning of the bits from 0x100 up depends on the message type.
    static final int NLM_F_REQUEST = 0x1;
    static final int NLM_F_ACK = 0x4;
    private static final int NLM_F_DUMP_INTR = 0x10;

    // Flags of GET requests.
    static final int NLM_F_DUMP = 0x300;

    // Flags of NEW requests.
    static final int NLM_F_REPLACE = 0x100;
    static final int NLM_F_EXCL = 0x200;
    static final int NLM_F_CREATE = 0x400;

    // Flags of acknowledgments.
    private static final int NLM_F_CAPPED = 0x100;
    private static final int NLM_F_ACK_TLVS = 0x200;

    private NetlinkCodec() {}

    /** Appends a message header, and returns its offset for {@link #endMessage}. */
    static int beginMessage(ByteBuffer out, int type, int flags, int sequence) {
        int start = out.position();
        out.order(ByteOrder.nativeOrder());
        out.putInt(0); // The length, which endMessage fills in.
        out.putShort((short) type).putShort((short) flags).putInt(sequence);
        out.putInt(0); // The port ID, which the kernel knows from the socket.
        return start;
    }

    static void endMessage(ByteBuffer out, int start) {
        out.putInt(start, out.position() - start);
    }

    /** Appends only an attribute's header. The caller appends the value and any padding. */
    static void putAttributeHeader(ByteBuffer out, int type, int valueLength) {
        out.putShort((short) (ATTRIBUTE_HEADER_BYTES + valueLength)).putShort((short) type);
    }

    static void putBytesAttribute(ByteBuffer out, int type, byte[] value) {
        putAttributeHeader(out, type, value.length);
        out.put(value).put(new byte[align(value.length) - value.length]);
    }

    static void putByteAttribute(ByteBuffer out, int type, int value) {
        putAttributeHeader(out, type, Byte.BYTES);
        out.put((byte) value);
        out.put((byte) 0).putShort((short) 0); // Padding.
    }

    /** Appends a null-terminated string attribute. */
    static void putStringAttribute(ByteBuffer out, int type, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        putAttributeHeader(out, type, bytes.length + 1);
        out.put(bytes).put(new byte[align(bytes.length + 1) - bytes.length]);
    }

    static void putAddressAttribute(ByteBuffer out, int type, IpAddress address) {
        putAttributeHeader(out, type, address.family().addressBytes());
        ByteOrder order = out.order();
        address.writeTo(out.order(ByteOrder.BIG_ENDIAN));
        out.order(order);
    }

    static void putIntAttribute(ByteBuffer out, int type, int value) {
        putAttributeHeader(out, type, Integer.BYTES);
        out.putInt(value);
    }

    /**
     * Begins a nested attribute, which {@link #endNested} completes. Linux 7.2 rejects a link's IPv4 settings unless they
     * have the NLA_F_NESTED flag, and the kernel ignores the flag wherever it does not require it.
     */
    static int beginNested(ByteBuffer out, int type) {
        int at = out.position();
        putAttributeHeader(out, type | NLA_F_NESTED, 0);
        return at;
    }

    static void endNested(ByteBuffer out, int at) {
        out.putShort(at, (short) (out.position() - at));
    }

    /**
     * Parses all messages between the buffer's position and its limit, and skips irrelevant types. It never throws,
     * even for arbitrary input.
     *
     * @return false if the data is truncated or malformed, so that a message may be lost
     */
    public static boolean read(ByteBuffer in, Consumer<? super NetlinkMessage> out) {
        in.order(ByteOrder.nativeOrder());
        while (in.remaining() >= HEADER_BYTES) {
            int start = in.position();
            int length = in.getInt(start);
            if (length < HEADER_BYTES || length > in.remaining()) {
                return false;
            }
            int end = start + length;
            int type = Short.toUnsignedInt(in.getShort(start + TYPE_OFFSET));
            int flags = Short.toUnsignedInt(in.getShort(start + FLAGS_OFFSET));
            int sequence = in.getInt(start + SEQUENCE_OFFSET);
            int body = start + HEADER_BYTES;
            if ((flags & NLM_F_DUMP_INTR) != 0) {
                out.accept(new NetlinkMessage.Interrupted(sequence));
            }
            if (!isIrrelevant(in, type, body, end)) {
                NetlinkMessage message = readBody(in, type, flags, sequence, body, end);
                if (message == null) {
                    return false;
                }
                out.accept(message);
            }
            in.position(Math.min(in.limit(), start + align(length)));
        }
        return !in.hasRemaining();
    }

    /** Returns whether a message can be skipped without losing anything that the engine tracks. */
    private static boolean isIrrelevant(ByteBuffer in, int type, int body, int end) {
        return switch (type) {
            case NLMSG_ERROR, NLMSG_DONE, RouteCodec.RTM_NEWROUTE -> false;
            case LinkCodec.RTM_NEWLINK -> LinkCodec.isWirelessEvent(in, body, end);
            case LinkCodec.RTM_DELLINK -> LinkCodec.isBridgeEvent(in, body, end);
            case AddressCodec.RTM_NEWADDR, AddressCodec.RTM_DELADDR -> AddressCodec.isOtherFamily(in, body, end);
            default -> true;
        };
    }

    /** Parses a relevant message, and returns null if it is malformed. */
    private static @Nullable NetlinkMessage readBody(
            ByteBuffer in, int type, int flags, int sequence, int body, int end) {
        return switch (type) {
            case NLMSG_ERROR -> readAck(in, flags, sequence, body, end);
            case NLMSG_DONE -> new NetlinkMessage.Done(sequence);
            case RouteCodec.RTM_NEWROUTE -> RouteCodec.readRoute(in, body, end);
            case LinkCodec.RTM_NEWLINK -> LinkCodec.readLink(in, body, end);
            case LinkCodec.RTM_DELLINK -> LinkCodec.readLinkGone(in, body, end);
            case AddressCodec.RTM_NEWADDR, AddressCodec.RTM_DELADDR ->
                AddressCodec.readAddressChange(in, type, body, end);
            default -> null;
        };
    }

    /**
     * Parses an acknowledgment, and returns null if it is truncated. The kernel echoes the request, or only its header
     * if NLM_F_CAPPED is set. Attributes, such as the error text, follow if NLM_F_ACK_TLVS is set:
     *
     * <pre>
     * nlmsgerr: i32 0 or -errno | the request's nlmsghdr | the request's body | attributes
     * </pre>
     */
    private static NetlinkMessage.@Nullable Ack readAck(ByteBuffer in, int flags, int sequence, int body, int end) {
        if (end - body < Integer.BYTES) {
            return null;
        }
        int result = in.getInt(body);
        int request = body + Integer.BYTES;
        String text = "";
        if ((flags & NLM_F_ACK_TLVS) != 0 && end - request >= HEADER_BYTES) {
            int requestLength = (flags & NLM_F_CAPPED) != 0 ? HEADER_BYTES : in.getInt(request);
            if (requestLength >= HEADER_BYTES && requestLength <= end - request) {
                int at = findAttribute(in, request + align(requestLength), end, NLMSGERR_ATTR_MSG);
                text = at < 0 ? "" : readString(in, at);
            }
        }
        return new NetlinkMessage.Ack(sequence, result, text);
    }

    /** Returns the offset of the first attribute of the given type, or -1 if there is none. */
    static int findAttribute(ByteBuffer in, int start, int end, int type) {
        int at = start;
        while (end - at >= ATTRIBUTE_HEADER_BYTES) {
            int length = in.getShort(at) & 0xFFFF;
            if (length < ATTRIBUTE_HEADER_BYTES || length > end - at) {
                return -1;
            }
            if ((in.getShort(at + ATTRIBUTE_TYPE_OFFSET) & ATTRIBUTE_TYPE_MASK) == type) {
                return at;
            }
            at += align(length);
        }
        return -1;
    }

    /** Returns the value of the first attribute of the given type, or the default if it is missing or not 32 bits. */
    static int findInt(ByteBuffer in, int start, int end, int type, int defaultValue) {
        int at = findAttribute(in, start, end, type);
        return at >= 0 && valueLength(in, at) == Integer.BYTES ? in.getInt(valueStart(at)) : defaultValue;
    }

    static int valueStart(int at) {
        return at + ATTRIBUTE_HEADER_BYTES;
    }

    static int valueEnd(ByteBuffer in, int at) {
        return valueStart(at) + valueLength(in, at);
    }

    static int valueLength(ByteBuffer in, int at) {
        return (in.getShort(at) & 0xFFFF) - ATTRIBUTE_HEADER_BYTES;
    }

    static String readString(ByteBuffer in, int at) {
        byte[] bytes = new byte[valueLength(in, at)];
        in.get(valueStart(at), bytes);
        int length = 0;
        while (length < bytes.length && bytes[length] != 0) {
            length++;
        }
        return new String(bytes, 0, length, StandardCharsets.UTF_8);
    }

    /** Rounds a length up to a multiple of four. */
    static int align(int length) {
        return (length + 3) & ~3;
    }
}
