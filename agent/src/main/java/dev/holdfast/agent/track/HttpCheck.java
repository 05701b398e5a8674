package dev.holdfast.agent.track;

import dev.holdfast.agent.config.CheckConfig;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/** Sends one GET on a new connection. A reused connection would not show whether the service still accepts new ones. */
final class HttpCheck {
    /** A health page is small. A larger response comes from the wrong service. */
    private static final long MAX_BODY = 1 << 20;

    private HttpCheck() {}

    /**
     * Sends the request and reads the whole response. An interrupt cancels it.
     *
     * @throws IOException if there is no connection, no valid certificate, or no complete answer
     */
    static ProbeResult get(CheckConfig.Http check) throws IOException, InterruptedException, GeneralSecurityException {
        HttpRequest request = HttpRequest.newBuilder(check.url())
                .header("User-Agent", "holdfast")
                .build();
        // Closing the executor waits for its tasks, so checks never overlap.
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            HttpClient.Builder builder = HttpClient.newBuilder()
                    .executor(threads)
                    .version(HttpClient.Version.HTTP_1_1)
                    .followRedirects(HttpClient.Redirect.NEVER)
                    .proxy(HttpClient.Builder.NO_PROXY);
            if (!check.tlsVerify()) {
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(null, new TrustManager[] {new TrustEverybody()}, null);
                builder.sslContext(context);
            }
            HttpClient client = builder.build();
            try {
                HttpResponse<Void> response =
                        client.send(request, BodyHandlers.limiting(BodyHandlers.discarding(), MAX_BODY));
                int status = response.statusCode();
                boolean well = status >= check.lowest() && status <= check.highest();
                return ProbeResult.of(
                        well,
                        "status " + status + (well ? "" : ", accepted: " + check.lowest() + ".." + check.highest()));
            } finally {
                client.shutdownNow();
            }
        }
    }

    /**
     * Accepts any certificate, for {@code tls-verify = false}: services often use self-signed ones. Only an extended
     * trust manager can also skip the host name check.
     */
    private static final class TrustEverybody extends X509ExtendedTrustManager {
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
