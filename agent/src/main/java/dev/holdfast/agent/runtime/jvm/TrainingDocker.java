package dev.holdfast.agent.runtime.jvm;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;

/**
 * A fake Docker daemon for the training run in which the script {@code write-aot-cache} creates the AOT cache.
 *
 * <p>The cache covers only the code that runs during training, so the agent needs a Swarm to read, but the machine that
 * builds or installs Holdfast may not have one. This class runs as a separate process, and a normal agent never loads
 * it.
 */
public final class TrainingDocker {
    private static final ObjectMapper JSON = new ObjectMapper();

    private TrainingDocker() {}

    /**
     * Serves requests until the process is killed.
     *
     * @param arguments the path of the socket, and a JSON file that maps each request path to its response; any other
     *     path returns an empty list
     */
    public static void main(String[] arguments) throws IOException {
        Map<?, ?> responses = JSON.readValue(new File(arguments[1]), Map.class);
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(arguments[0]));
            while (true) {
                try (SocketChannel client = server.accept()) {
                    respond(client, responses);
                } catch (IOException | UncheckedIOException | NoSuchElementException e) {
                    // On a slow host, the agent may have timed out and closed the connection.
                }
            }
        }
    }

    private static void respond(SocketChannel client, Map<?, ?> responses) throws IOException {
        List<String> head = new BufferedReader(Channels.newReader(client, US_ASCII))
                .lines()
                .takeWhile(line -> !line.isEmpty())
                .toList();
        String path = head.getFirst().split("[ ?]", -1)[1];
        String body = responses.containsKey(path) ? JSON.writeValueAsString(responses.get(path)) : "[]";
        client.write(US_ASCII.encode("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + body));
    }
}
