package dev.holdfast.agent.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Readers that take nothing. */
@Timeout(30)
class ResponseMemoryLimitTest {
    private static final int QUARTER = (int) (ResponseMemoryLimit.MAX_BYTES / 4);

    private final AtomicInteger cutOff = new AtomicInteger();
    private final ResponseMemoryLimit outgoing = new ResponseMemoryLimit(_ -> cutOff.incrementAndGet());
    private final List<Socket> sockets = new ArrayList<>();
    private final List<Thread> writers = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    /** Starts an answer to a new client; {@return this side's socket} */
    private Socket answer(byte[] body) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            sockets.add(new Socket(server.getInetAddress(), server.getLocalPort()));
            Socket client = server.accept();
            client.setSendBufferSize(4096);
            sockets.add(client);
            writers.add(Thread.startVirtualThread(() -> {
                try {
                    outgoing.write(client, body, 0, body.length);
                } catch (IOException e) {
                    // Cut off, which is what the tests look at.
                }
            }));
            Thread writer = writers.getLast();
            await().until(() -> writer.getState() == Thread.State.WAITING || !writer.isAlive());
            return client;
        }
    }

    @Test
    void onePageForManyIsInMemoryOnceAndNobodyIsCutOffForIt() throws IOException {
        byte[] page = new byte[QUARTER * 2];
        for (int i = 0; i < 20; i++) {
            answer(page);
        }
        assertThat(sockets).noneMatch(Socket::isClosed);
        assertThat(cutOff).hasValue(0);
    }

    @Test
    void whenOldPagesFillTheRoomWhoeverReadsForTheLongestGoesFirst() throws IOException {
        List<Socket> clients = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            clients.add(answer(new byte[QUARTER]));
        }
        assertThat(clients.subList(0, 2)).allMatch(Socket::isClosed);
        assertThat(clients.subList(2, 6)).noneMatch(Socket::isClosed);
        await().untilAtomic(cutOff, org.hamcrest.Matchers.is(2));
    }
}
