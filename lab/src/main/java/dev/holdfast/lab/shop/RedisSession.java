package dev.holdfast.lab.shop;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;

/** A minimal Redis client that uses inline commands. Unlike a real driver, it never retries or reconnects silently. */
final class RedisSession implements Store.Session {
    private final BufferedReader in;
    private final OutputStream out;

    RedisSession(Socket socket) throws IOException {
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
        out = socket.getOutputStream();
    }

    @Override
    public void write(long order) throws IOException {
        send("SADD orders " + order);
        numberAfter(":");
    }

    @Override
    public Set<Long> orders() throws IOException {
        send("SMEMBERS orders");
        Set<Long> orders = new HashSet<>();
        for (long left = numberAfter("*"); left > 0; left--) {
            numberAfter("$");
            orders.add(numberAfter(""));
        }
        return orders;
    }

    private void send(String command) throws IOException {
        out.write((command + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Reads one line of the reply, and returns the number after its type prefix: {@code :} for an integer, {@code *}
     * for the length of an array, {@code $} for the length of a string, and none for the string itself.
     */
    private long numberAfter(String prefix) throws IOException {
        String line = in.readLine();
        if (line == null || !line.startsWith(prefix) || line.equals(prefix)) {
            throw new IOException("Redis answered " + line);
        }
        return Long.parseLong(line.substring(prefix.length()));
    }
}
