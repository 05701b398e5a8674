package dev.holdfast.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;

/** The web pages that BusyBox serves on port 80 of the test image, and a client to read them. */
public final class WebPages {
    /** The path of the page that returns the name of the container's host. */
    public static final String NAME = "/";
    /** Append a service name to this path to have the container fetch that service's {@link #NAME} page. */
    public static final String ASK = "/cgi-bin/ask?";
    /**
     * Like {@link #ASK}, but queries every address that the name resolves to, and returns one line for each. The line
     * of an address that does not respond contains {@link #SILENT}.
     */
    static final String ASK_ALL = "/cgi-bin/ask-all?";

    static final String SILENT = "silent";

    private WebPages() {}

    static void write(Path root) throws IOException {
        // Docker writes /etc/hostname, and Swarm.createWebService() sets it to the name of the node.
        Files.createSymbolicLink(root.resolve("index.html"), Path.of("/etc/hostname"));
        Files.createDirectories(root.resolve("cgi-bin"));
        script(root.resolve("cgi-bin/ask"), """
            printf '\\r\\n'
            exec wget -q -O - "http://$QUERY_STRING/"
            """);
        script(root.resolve("cgi-bin/ask-all"), """
            printf '\\r\\n'
            for address in $(nslookup "$QUERY_STRING" | awk '/^Name/ { found = 1 } found && /^Address/ { print $NF }'); do
              timeout 2 wget -q -O - "http://$address/" || echo "$address is %s"
            done
            """.formatted(SILENT));
    }

    /** Fetches a page from one host to another. Returns an empty string on any error, or after a 5 s timeout. */
    public static String read(Host from, Host server, String path) {
        return read(from, server.address(), path);
    }

    /** Like {@link #read(Host, Host, String)}, from whichever host has the address. */
    public static String read(Host from, String ip, String path) {
        return read(from, ip, 80, path);
    }

    /** Like {@link #read(Host, String, String)}, from the given port. */
    public static String read(Host from, String ip, int port, String path) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.ofLiteral(ip), port);
        return from.call(() -> {
            try {
                Http.Response response = Http.get(address, path, Duration.ofSeconds(5));
                return response.status() == 200 ? response.body().strip() : "";
            } catch (IOException e) {
                return "";
            }
        });
    }

    private static void script(Path file, String text) throws IOException {
        Files.writeString(file, "#!/bin/busybox sh\n" + text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
