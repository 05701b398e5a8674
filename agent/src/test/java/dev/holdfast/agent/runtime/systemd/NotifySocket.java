package dev.holdfast.agent.runtime.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A stand-in for systemd's sd_notify socket. The JDK has no Unix datagram sockets, so a small Perl process binds
 * the socket and prints each datagram as one line.
 */
final class NotifySocket implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String RECEIVER_SCRIPT = """
            use Socket;
            $| = 1;
            socket(my $s, AF_UNIX, SOCK_DGRAM, 0) or die $!;
            bind($s, sockaddr_un($ARGV[0])) or die $!;
            print "listening\\n";
            while (defined recv($s, my $text, 65536, 0)) { $text =~ s/\\n/|/g; print "$text\\n"; }
            """;

    private final Path path;
    private final Process process;
    private final BlockingQueue<String> datagrams = new LinkedBlockingQueue<>();

    NotifySocket(Path directory) throws IOException, InterruptedException {
        this.path = directory.resolve("notify");
        this.process = new ProcessBuilder("perl", "-e", RECEIVER_SCRIPT, path.toString())
                .redirectErrorStream(true)
                .start();
        Thread.ofVirtual().start(this::read);
        assertThat(next()).isEqualTo("listening");
        assertThat(Files.exists(path)).isTrue();
    }

    private void read() {
        try (BufferedReader lines = process.inputReader()) {
            lines.lines().forEach(datagrams::add);
        } catch (IOException | UncheckedIOException e) {
            // The receiver process was stopped.
        }
    }

    String name() {
        return path.toString();
    }

    /** Waits for the next datagram, and returns it with {@code |} in place of its line breaks. */
    String next() throws InterruptedException {
        String datagram = datagrams.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(datagram).as("a datagram").isNotNull();
        return datagram;
    }

    /** Skips datagrams until one matches, and returns that one. */
    String next(Predicate<String> matcher) throws InterruptedException {
        while (true) {
            String datagram = next();
            if (matcher.test(datagram)) {
                return datagram;
            }
        }
    }

    /** Returns the datagrams that have arrived but were not consumed yet. */
    List<String> pending() {
        return List.copyOf(datagrams);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
