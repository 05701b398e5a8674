package dev.holdfast.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;

/** The pages that busybox serves in the test image at port 80: who it is, and what another service says. */
public final class WebPages {
    /** The name of the host. */
    public static final String NAME = "/";
    /** Add the name of a service: what the one that this name leads to says at {@link #NAME}. */
    public static final String ASK = "/cgi-bin/ask?";
    /** Add the name of a service: the same of all who have the name, a line each; {@link #SILENT} stands for who says nothing. */
    static final String ASK_ALL = "/cgi-bin/ask-all?";

    static final String SILENT = "silent";

    private WebPages() {}

    static void write(Path root) throws IOException {
        // The engine writes the file; the name is an option of the service.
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

    /** What a host reads from another one; empty if nothing comes within some seconds. */
    public static String read(Host from, Host server, String path) {
        return read(from, server.address(), path);
    }

    /** The same from whichever host has the address. */
    public static String read(Host from, String ip, String path) {
        return read(from, ip, 80, path);
    }

    /** The same from another port. */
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
