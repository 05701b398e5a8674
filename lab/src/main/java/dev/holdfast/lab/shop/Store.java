package dev.holdfast.lab.shop;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Locale;
import java.util.Set;

/** A database of the shop. It keeps orders in a volume that has the same name as its service. */
public enum Store {
    REDIS(6379) {
        @Override
        Session open(Socket socket) throws IOException {
            return new RedisSession(socket);
        }
    },
    POSTGRES(5432) {
        @Override
        Session open(Socket socket) throws IOException {
            return new PostgresSession(socket);
        }
    };

    private static final int CONNECT_MILLIS = 900;
    private static final int ANSWER_MILLIS = 3_000;

    private final int port;

    Store(int port) {
        this.port = port;
    }

    /** A client's connection. */
    interface Session {
        /** Writes an order, and returns only once the store has acknowledged it. */
        void write(long order) throws IOException;

        Set<Long> orders() throws IOException;
    }

    abstract Session open(Socket socket) throws IOException;

    /** Connects to the published port at the address. The caller closes the socket. */
    Session connect(Socket socket, String address) throws IOException {
        socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), CONNECT_MILLIS);
        socket.setSoTimeout(ANSWER_MILLIS);
        return open(socket);
    }

    /** Returns the name of the store's service and volume. */
    public String service() {
        return name().toLowerCase(Locale.ROOT);
    }
}
