package dev.holdfast.agent.failover.track;

import dev.holdfast.agent.runtime.log.ErrorText;
import dev.holdfast.config.TrackerConfig.CheckConfig;
import dev.holdfast.swarm.probe.HalfOpenSocket;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Checks a service by TCP, HTTP or DNS. The timeout covers everything from the DNS lookup to the last byte of the
 * response. When the timeout expires, the probe reports a failure at once, but still waits for the attempt to end, so
 * that hung attempts do not pile up.
 */
record CheckProbe(CheckConfig config) implements Probe.Configured {
    /** A health endpoint returns a small response, so anything larger indicates the wrong service. */
    private static final long MAX_BODY_BYTES = 1 << 20;

    @Override
    public void check(Consumer<ProbeResult> onResult) throws InterruptedException {
        Callable<ProbeResult> attempt = switch (config.target()) {
            case CheckConfig.Http http -> () -> httpGet(http);
            case CheckConfig.Tcp tcp -> () -> connect(resolve(tcp.endpoint()));
            case CheckConfig.Dns dns -> () -> DnsQuery.resolve(resolve(dns.server()), dns.name());
        };
        FutureTask<ProbeResult> task = new FutureTask<>(attempt);
        // Use a separate thread: a DNS lookup can't be interrupted, and must not delay the result.
        Thread worker = Thread.ofVirtual().name("check-" + config.name()).start(task);
        try {
            onResult.accept(task.get(config.timeout().toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
            worker.interrupt();
            onResult.accept(ProbeResult.of(
                    false, "no response within " + config.timeout().toMillis() + " ms"));
        } catch (ExecutionException e) {
            onResult.accept(ProbeResult.of(false, describe(Objects.requireNonNullElse(e.getCause(), e))));
        } catch (InterruptedException e) {
            worker.interrupt();
            throw e;
        }
        worker.join();
    }

    private static InetSocketAddress resolve(InetSocketAddress endpoint) throws UnknownHostException {
        InetSocketAddress resolved = new InetSocketAddress(endpoint.getHostString(), endpoint.getPort());
        if (resolved.isUnresolved()) {
            throw new UnknownHostException(endpoint.getHostString());
        }
        return resolved;
    }

    /** Checks that a TCP port is open. {@link HalfOpenSocket} keeps the service from noticing the connection. */
    private static ProbeResult connect(InetSocketAddress resolved) throws IOException {
        // No timeout is needed, because interrupting a virtual thread at the deadline closes its socket.
        HalfOpenSocket.connect(resolved, Duration.ZERO).close();
        return ProbeResult.of(true, "connected");
    }

    private static String describe(Throwable thrown) {
        return thrown instanceof UnknownHostException ? "unknown host" : ErrorText.of(thrown);
    }

    /**
     * Sends one GET on a new connection and reads the whole response. A reused connection would not show whether the
     * service still accepts new ones. On a virtual thread, an interrupt cancels it.
     *
     * @throws IOException if there is no connection, no valid certificate, or no complete answer
     */
    private static ProbeResult httpGet(CheckConfig.Http check) throws IOException, GeneralSecurityException {
        HttpURLConnection http = (HttpURLConnection)
                URI.create(check.url().toASCIIString()).toURL().openConnection(Proxy.NO_PROXY);
        http.setInstanceFollowRedirects(false);
        http.setRequestProperty("User-Agent", "holdfast");
        http.setRequestProperty("Connection", "close");
        // The JDK sends this header only with the system property that Main sets.
        check.host().ifPresent(host -> http.setRequestProperty("Host", host));
        if (http instanceof HttpsURLConnection https) {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    null,
                    check.tlsVerify() ? HostCertificates.trustManagers() : new TrustManager[] {new TrustAllManager()},
                    null);
            SSLSocketFactory sockets = context.getSocketFactory();
            https.setSSLSocketFactory(
                    check.host().isPresent()
                            ? new SiteSocketFactory(sockets, check.host().get())
                            : sockets);
        }
        try {
            int status = http.getResponseCode();
            if (status < 0) {
                throw new IOException("the response is not valid HTTP");
            }
            InputStream body =
                    status < HttpURLConnection.HTTP_BAD_REQUEST ? http.getInputStream() : http.getErrorStream();
            if (body != null) {
                discard(body);
            }
            boolean passed = status >= check.minStatus() && status <= check.maxStatus();
            return ProbeResult.of(
                    passed,
                    "status " + status + (passed ? "" : ", accepted: " + check.minStatus() + ".." + check.maxStatus()));
        } finally {
            http.disconnect();
        }
    }

    private static void discard(InputStream body) throws IOException {
        byte[] buffer = new byte[4096];
        long total = 0;
        for (int length = 0; length >= 0; length = body.read(buffer)) {
            total += length;
            if (total > MAX_BODY_BYTES) {
                throw new IOException("the response is larger than " + (MAX_BODY_BYTES >> 20) + " MB");
            }
        }
    }

    /**
     * Accepts any certificate, for {@code tls-verify = false}: services often use self-signed ones. Only an extended
     * trust manager can also skip the host name check.
     */
    private static final class TrustAllManager extends X509ExtendedTrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
