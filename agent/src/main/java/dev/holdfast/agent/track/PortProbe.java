package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackerConfig.CheckConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Connects to a service. The timeout covers everything from the DNS lookup to the last byte of the response. The probe
 * reports a result by then, but the next check starts only after this one has ended.
 */
record PortProbe(CheckConfig config) implements ConfiguredProbe {
    @Override
    public void look(Consumer<ProbeResult> outcome) throws InterruptedException {
        Callable<ProbeResult> attempt = switch (config.target()) {
            case CheckConfig.Http http -> () -> HttpCheck.get(http);
            case CheckConfig.Tcp tcp -> () -> connect(tcp.endpoint());
        };
        FutureTask<ProbeResult> task = new FutureTask<>(attempt);
        // Use a separate thread: a DNS lookup can't be interrupted, and must not delay the result.
        Thread worker = Thread.ofVirtual().name("check-" + config.name()).start(task);
        try {
            outcome.accept(task.get(config.timeout().toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            worker.interrupt();
            outcome.accept(
                    ProbeResult.of(false, "no answer within " + config.timeout().toMillis() + " ms"));
        } catch (ExecutionException e) {
            outcome.accept(ProbeResult.of(false, describe(Objects.requireNonNullElse(e.getCause(), e))));
        } catch (InterruptedException e) {
            worker.interrupt();
            throw e;
        }
        worker.join();
    }

    private static ProbeResult connect(InetSocketAddress endpoint) throws IOException {
        InetSocketAddress resolved = new InetSocketAddress(endpoint.getHostString(), endpoint.getPort());
        if (resolved.isUnresolved()) {
            throw new UnknownHostException(endpoint.getHostString());
        }
        // An interrupt at the deadline closes the socket of a virtual thread: it needs no time-out of its own.
        try (Socket socket = new Socket()) {
            socket.connect(resolved);
            return ProbeResult.of(true, "connected");
        }
    }

    private static String describe(Throwable thrown) {
        return thrown instanceof UnknownHostException
                ? "unknown host"
                : Objects.requireNonNullElse(
                        thrown.getMessage(), thrown.getClass().getSimpleName());
    }
}
