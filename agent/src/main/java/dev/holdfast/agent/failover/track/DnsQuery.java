package dev.holdfast.agent.failover.track;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A minimal DNS client for health checks of name servers. It sends one query for an A record over UDP (RFC 1035,
 * section 4.1) and evaluates only the header of the response.
 */
final class DnsQuery {
    private static final int MAX_MESSAGE_BYTES = 512;
    private static final int HEADER_BYTES = 12;
    private static final int FLAGS_OFFSET = 2;
    private static final int ANSWER_COUNT_OFFSET = 6;
    private static final int RESPONSE_CODE_MASK = 0xf;
    private static final short QUESTION_COUNT = 1;
    private static final int FLAG_RESPONSE = 0x8000;
    private static final int FLAG_TRUNCATED = 0x0200;
    private static final short FLAG_RECURSION_DESIRED = 0x0100;
    private static final short TYPE_A = 1;
    private static final short CLASS_IN = 1;
    private static final List<String> RESPONSE_CODES =
            List.of("NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED");

    private DnsQuery() {}

    /** Checks whether the server resolves the name. There is no timeout; the caller interrupts the virtual thread. */
    static ProbeResult resolve(InetSocketAddress server, String name) throws IOException {
        short id = (short) ThreadLocalRandom.current().nextInt();
        ByteBuffer message = ByteBuffer.allocate(MAX_MESSAGE_BYTES)
                .putShort(id)
                .putShort(FLAG_RECURSION_DESIRED)
                .putShort(QUESTION_COUNT)
                .position(HEADER_BYTES);
        // Each label is prefixed with its length. The added dot yields the empty label that ends the name.
        for (String label : (name + ".").split("\\.", -1)) {
            message.put((byte) label.length()).put(label.getBytes(StandardCharsets.US_ASCII));
        }
        message.putShort(TYPE_A).putShort(CLASS_IN);
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(server);
            socket.send(new DatagramPacket(message.array(), message.position()));
            // The response overwrites the query in the same buffer.
            DatagramPacket answer = new DatagramPacket(message.array(), MAX_MESSAGE_BYTES);
            socket.receive(answer);
            int flags = message.getShort(FLAGS_OFFSET);
            if (answer.getLength() < HEADER_BYTES || message.getShort(0) != id || (flags & FLAG_RESPONSE) == 0) {
                return ProbeResult.of(false, "the response is not valid DNS");
            }
            int code = flags & RESPONSE_CODE_MASK;
            if (code != 0) {
                return ProbeResult.of(
                        false,
                        name + ": " + (code < RESPONSE_CODES.size() ? RESPONSE_CODES.get(code) : "error " + code));
            }
            // A truncated response means that the records did not fit into a datagram, so the name has some.
            boolean found = message.getShort(ANSWER_COUNT_OFFSET) != 0 || (flags & FLAG_TRUNCATED) != 0;
            return ProbeResult.of(found, name + (found ? " resolves" : " has no address"));
        } catch (PortUnreachableException e) {
            return ProbeResult.of(false, "the port is closed");
        }
    }
}
