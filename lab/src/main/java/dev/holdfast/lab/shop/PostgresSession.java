package dev.holdfast.lab.shop;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;

/** A minimal PostgreSQL client, which uses the simple query flow of protocol 3.0 without authentication. */
final class PostgresSession implements Store.Session {
    private static final int PROTOCOL = 3 << 16;
    /** The header of a DataRow message, which consists of the column count and the length of the first column. */
    private static final int ROW_HEADER_BYTES = Short.BYTES + Integer.BYTES;

    private static final String LIST_ORDERS = "SELECT id FROM orders";

    private final DataInputStream in;
    private final DataOutputStream out;

    PostgresSession(Socket socket) throws IOException {
        this(socket.getInputStream(), socket.getOutputStream());
    }

    private PostgresSession(InputStream responses, OutputStream requests) throws IOException {
        in = new DataInputStream(new BufferedInputStream(responses));
        out = new DataOutputStream(new BufferedOutputStream(requests));
        writeLogin(out);
        readResponse();
    }

    /**
     * Reads the orders without a socket.
     *
     * @param exchange sends all requests of a session to the server at once, and returns all of its responses
     */
    static Set<Long> readOrders(UnaryOperator<byte[]> exchange) throws IOException {
        ByteArrayOutputStream requests = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(requests);
        writeLogin(out);
        writeMessage(out, 'Q', LIST_ORDERS + "\0");
        // X is Terminate.
        writeMessage(out, 'X', "");
        InputStream responses = new ByteArrayInputStream(exchange.apply(requests.toByteArray()));
        return new PostgresSession(responses, OutputStream.nullOutputStream()).orders();
    }

    private static void writeLogin(DataOutputStream out) throws IOException {
        String login = "user\0postgres\0\0";
        out.writeInt(2 * Integer.BYTES + login.length());
        out.writeInt(PROTOCOL);
        out.writeBytes(login);
    }

    private static void writeMessage(DataOutputStream out, char type, String body) throws IOException {
        out.writeByte(type);
        out.writeInt(Integer.BYTES + body.length());
        out.writeBytes(body);
    }

    @Override
    public void write(long order) throws IOException {
        query("INSERT INTO orders VALUES (" + order + ")");
    }

    @Override
    public Set<Long> orders() throws IOException {
        return query(LIST_ORDERS);
    }

    private Set<Long> query(String sql) throws IOException {
        writeMessage(out, 'Q', sql + "\0");
        return readResponse();
    }

    /** Reads the rows until ReadyForQuery, which the server only sends after it has committed. */
    private Set<Long> readResponse() throws IOException {
        out.flush();
        Set<Long> rows = new HashSet<>();
        while (true) {
            int type = in.readByte();
            byte[] body = new byte[in.readInt() - Integer.BYTES];
            in.readFully(body);
            String text = new String(body, StandardCharsets.ISO_8859_1);
            // D is DataRow, E is ErrorResponse, and Z is ReadyForQuery.
            switch (type) {
                case 'D' -> rows.add(Long.parseLong(text.substring(ROW_HEADER_BYTES)));
                case 'E' -> throw new IOException("PostgreSQL answered " + text.replace('\0', ' '));
                case 'Z' -> {
                    return rows;
                }
                default -> {}
            }
        }
    }
}
