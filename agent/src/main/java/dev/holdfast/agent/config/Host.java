package dev.holdfast.agent.config;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** The facts about a host that {@link ConfigHostChecks} needs. */
public interface Host {
    /** Whether there is a network interface of this name. */
    boolean hasInterface(String name);

    /** The bridge or bond that an interface is a port of; empty if there is none. */
    Optional<String> masterOf(String interfaceName);

    /** Whether an interface of this host is a Wi-Fi card. */
    static boolean isWireless(String interfaceName) {
        return Stream.of("wireless", "phy80211")
                .anyMatch(entry -> Files.exists(Path.of("/sys/class/net", interfaceName, entry)));
    }

    /** Whether one of the interfaces has this address. */
    boolean hasAddress(InetAddress address);

    /** Whether there is such a user. */
    boolean hasUser(String name);

    /** Whether the path leads to something that is not a directory. */
    boolean hasFile(Path path);

    /** Whether the path leads to a directory. */
    boolean hasDirectory(Path path);

    /** Whether this process may execute the file. */
    boolean canExecute(Path path);

    /** A path through which a non-root user can change what the command runs; empty if there is none. */
    Optional<UnsafeScriptPath> writable(Command command);

    /** The beginning of the file; empty if it can't be read or is not there. */
    Optional<String> beginningOf(Path path);

    /** The host that this process runs on. */
    static Host ofThisHost() {
        return new ThisHost();
    }

    /** Uses the JDK, /sys and /etc/passwd. */
    final class ThisHost implements Host {
        private static final int BEGINNING = 64 * 1024;
        private static final Path NETWORK = Path.of("/sys/class/net");

        private ThisHost() {}

        @Override
        public boolean hasInterface(String name) {
            // Check /sys first: in some containers the JDK omits interfaces that are down.
            return Files.exists(NETWORK.resolve(name)) || javaKnows(name);
        }

        private static boolean javaKnows(String name) {
            try {
                return NetworkInterface.getByName(name) != null;
            } catch (SocketException e) {
                return false;
            }
        }

        @Override
        public Optional<String> masterOf(String interfaceName) {
            Path link = NETWORK.resolve(interfaceName);
            // Other kinds of master, such as a VRF, let their interfaces have addresses.
            if (!Files.exists(link.resolve("brport")) && !Files.exists(link.resolve("bonding_slave"))) {
                return Optional.empty();
            }
            try {
                return Optional.of(Files.readSymbolicLink(link.resolve("master"))
                        .getFileName()
                        .toString());
            } catch (IOException e) {
                return Optional.empty();
            }
        }

        @Override
        public boolean hasAddress(InetAddress address) {
            try {
                return NetworkInterface.getByInetAddress(address) != null;
            } catch (SocketException e) {
                return false;
            }
        }

        @Override
        public boolean hasUser(String name) {
            try {
                return Files.readAllLines(Path.of("/etc/passwd"), StandardCharsets.ISO_8859_1).stream()
                        .anyMatch(line -> line.startsWith(name + ":"));
            } catch (IOException e) {
                // The users are unknown, so do not warn.
                return true;
            }
        }

        @Override
        public boolean hasFile(Path path) {
            return Files.exists(path) && !Files.isDirectory(path);
        }

        @Override
        public boolean hasDirectory(Path path) {
            return Files.isDirectory(path);
        }

        @Override
        public boolean canExecute(Path path) {
            return Files.isExecutable(path);
        }

        @Override
        public Optional<UnsafeScriptPath> writable(Command command) {
            return UnsafeScriptPath.of(command);
        }

        @Override
        public Optional<String> beginningOf(Path path) {
            if (!Files.isRegularFile(path)) {
                return Optional.empty();
            }
            try (var in = Files.newInputStream(path)) {
                return Optional.of(new String(in.readNBytes(BEGINNING), StandardCharsets.ISO_8859_1));
            } catch (IOException e) {
                return Optional.empty();
            }
        }
    }
}
