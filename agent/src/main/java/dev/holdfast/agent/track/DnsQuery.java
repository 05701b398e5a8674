package dev.holdfast.agent.track;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** One question for a name's IPv4 address, by UDP (RFC 1035 section 4.1). Only the answer's header is read. */
final class DnsQuery {
    private static final int MAX_MESSAGE = 512;
    private static final int HEADER = 12;
    private static final int RESPONSE = 0x8000;
    private static final int TRUNCATED = 0x0200;
    private static final short RECURSION_DESIRED = 0x0100;
    private static final short TYPE_A = 1;
    private static final short CLASS_IN = 1;
    private static final List<String> CODES =
            List.of("NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED");

    private DnsQuery() {}

    /** Waits until the answer comes, or its virtual thread is interrupted. */
    static ProbeResult ask(InetSocketAddress server, String name) throws IOException {
        short id = (short) ThreadLocalRandom.current().nextInt();
        ByteBuffer message = ByteBuffer.allocate(MAX_MESSAGE)
                .putShort(id)
                .putShort(RECURSION_DESIRED)
                .putShort((short) 1)
                .position(HEADER);
        for (String label : (name + ".").split("\\.", -1)) {
            message.put((byte) label.length()).put(label.getBytes(StandardCharsets.US_ASCII));
        }
        message.putShort(TYPE_A).putShort(CLASS_IN);
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(server);
            socket.send(new DatagramPacket(message.array(), message.position()));
            DatagramPacket answer = new DatagramPacket(message.array(), MAX_MESSAGE);
            socket.receive(answer);
            int flags = message.getShort(2);
            if (answer.getLength() < HEADER || message.getShort(0) != id || (flags & RESPONSE) == 0) {
                return ProbeResult.of(false, "the answer is not DNS");
            }
            int code = flags & 0xf;
            if (code != 0) {
                return ProbeResult.of(false, name + ": " + (code < CODES.size() ? CODES.get(code) : "error " + code));
            }
            boolean found = message.getShort(6) != 0 || (flags & TRUNCATED) != 0;
            return ProbeResult.of(found, name + (found ? " resolves" : " has no address"));
        } catch (PortUnreachableException e) {
            return ProbeResult.of(false, "the port is closed");
        }
    }
}
