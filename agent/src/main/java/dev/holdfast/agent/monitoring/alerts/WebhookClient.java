package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.failover.track.HostCertificates;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.AlertsConfig.Webhook;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.config.TlsConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.ManagedHttpClientConnectionFactory;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.utils.DateUtils;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.config.CharCodingConfig;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.net.URIAuthority;
import org.apache.hc.core5.util.Timeout;

/**
 * Makes the requests to a webhook for {@link AlertSender}, which limits their duration. Each address of the receiver is
 * tried in turn, because this host may be able to reach only some of them, for example only those for IPv6.
 */
record WebhookClient(DnsResolver resolver) {
    static final WebhookClient SYSTEM = new WebhookClient(SystemDefaultDnsResolver.INSTANCE);

    /**
     * The connect timeout for each address. It is short, so that there is time to try the next address, and so that a
     * probe that starts during a network partition cannot succeed after the partition has ended.
     */
    private static final int CONNECT_MILLIS = 3_000;

    /** Limits the memory that a response can take. Its body is never read. */
    private static final Http1Config RESPONSE_LIMITS = Http1Config.custom()
            .setMaxLineLength(16 << 10)
            .setMaxHeaderCount(200)
            .build();

    /** Opens a connection and closes it again, or throws if no address accepts one. */
    void connect(URI url) throws IOException {
        int port = url.getPort() < 0 ? url.toURL().getDefaultPort() : url.getPort();
        IOException failure = new ConnectException();
        for (InetAddress address : resolver.resolve(url.getHost())) {
            try (Socket socket = new Socket(Proxy.NO_PROXY)) {
                socket.connect(new InetSocketAddress(address, port), CONNECT_MILLIS);
                return;
            } catch (IOException e) {
                failure = e;
            }
        }
        throw failure;
    }

    /** Posts the message once. Returns the failure, or empty if the receiver accepted the message. */
    Optional<DeliveryFailure> post(Webhook webhook, AlertMessage message) throws IOException, GeneralSecurityException {
        HttpPost request = createRequest(webhook, message);
        try (CloseableHttpClient client = createClient(webhook.url());
                ClassicHttpResponse response = client.executeOpen(HttpHost.create(webhook.url()), request, null)) {
            int status = response.getCode();
            // Closing the response would otherwise read its body, which may never end.
            request.cancel();
            response.setEntity(null);
            return status >= 200 && status < 300
                    ? Optional.empty()
                    : Optional.of(DeliveryFailure.ofStatus(status, readRetryAfter(response)));
        }
    }

    private static HttpPost createRequest(Webhook webhook, AlertMessage message) {
        URI url = webhook.url();
        HttpPost request = new HttpPost(url);
        if (url.getUserInfo() != null) {
            // The client rejects credentials in a URL, and would only send its own after a challenge.
            request.setAuthority(new URIAuthority(HttpHost.create(url)));
            byte[] credentials = url.getUserInfo().getBytes(StandardCharsets.UTF_8);
            request.setHeader("Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
        }
        request.setHeader("Content-Type", "application/json");
        String body = switch (webhook.format()) {
            case JSON -> JsonCodec.writeVerbatim(message);
            case SLACK -> JsonCodec.writeVerbatim(ChatPayload.of(message));
            case NTFY -> {
                request.setHeader("Content-Type", "text/plain; charset=utf-8");
                request.setHeader("X-Title", message.title());
                request.setHeader("X-Tags", message.kind().label());
                request.setHeader("X-Priority", message.level() == Event.Level.ERROR ? "high" : "default");
                yield message.text();
            }
        };
        request.setEntity(new ByteArrayEntity(body.getBytes(StandardCharsets.UTF_8), /* contentType= */ null));
        return request;
    }

    private CloseableHttpClient createClient(URI url) throws IOException, GeneralSecurityException {
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, url.getScheme().equals("https") ? HostCertificates.trustManagers() : new TrustManager[0], null);
        var connections = PoolingHttpClientConnectionManagerBuilder.create()
                .setDnsResolver(resolver)
                .setTlsSocketStrategy(new DefaultClientTlsStrategy(tls))
                .setDefaultConnectionConfig(ConnectionConfig.custom()
                        .setConnectTimeout(Timeout.ofMilliseconds(CONNECT_MILLIS))
                        .build())
                // Without this, a TLS handshake would have to finish within the connect timeout.
                .setDefaultTlsConfig(TlsConfig.custom()
                        .setHandshakeTimeout(Timeout.ofMinutes(1))
                        .build())
                .setConnectionFactory(ManagedHttpClientConnectionFactory.builder()
                        .http1Config(RESPONSE_LIMITS)
                        // ntfy reads the title from a header, in UTF-8.
                        .charCodingConfig(CharCodingConfig.custom()
                                .setCharset(StandardCharsets.UTF_8)
                                .setMalformedInputAction(CodingErrorAction.REPLACE)
                                .build())
                        .build())
                .build();
        return HttpClients.custom()
                .setConnectionManager(connections)
                .setDefaultRequestConfig(RequestConfig.custom()
                        .setProtocolUpgradeEnabled(false)
                        .setAuthenticationEnabled(false)
                        .build())
                .setRoutePlanner(new DefaultRoutePlanner(null))
                .setUserAgent("holdfast")
                .disableAutomaticRetries()
                .disableRedirectHandling()
                .disableContentCompression()
                .disableCookieManagement()
                .build();
    }

    /** Reads {@code Retry-After}, which is a number of seconds or a date. Returns zero if it is missing or invalid. */
    private static Duration readRetryAfter(HttpResponse response) {
        Header header = response.getFirstHeader("Retry-After");
        String value = header == null ? "" : header.getValue().strip();
        if (value.matches("\\d{1,18}")) {
            return Duration.ofSeconds(Long.parseLong(value));
        }
        Instant date = DateUtils.parseStandardDate(value);
        return date == null ? Duration.ZERO : Instant.now().until(date);
    }
}
