package dev.holdfast.lab.shop;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;

/** A minimal PostgreSQL client, which uses the simple query flow of protocol 3.0 without authentication. */
final class PostgresSession implements Store.Session {
    private static final int PROTOCOL = 3 << 16;
    /** The header of a DataRow message, which consists of the column count and the length of the first column. */
    private static final int ROW_HEADER_BYTES = Short.BYTES + Integer.BYTES;

    private final DataInputStream in;
    private final DataOutputStream out;

    PostgresSession(Socket socket) throws IOException {
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        String login = "user\0postgres\0\0";
        out.writeInt(2 * Integer.BYTES + login.length());
        out.writeInt(PROTOCOL);
        out.writeBytes(login);
        readResponse();
    }

    @Override
    public void write(long order) throws IOException {
        query("INSERT INTO orders VALUES (" + order + ")");
    }

    @Override
    public Set<Long> orders() throws IOException {
        return query("SELECT id FROM orders");
    }

    private Set<Long> query(String sql) throws IOException {
        out.writeByte('Q');
        out.writeInt(Integer.BYTES + sql.length() + 1);
        out.writeBytes(sql + "\0");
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
