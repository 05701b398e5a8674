package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackerConfig.CheckConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.HttpsURLConnection;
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
     * Sends the request and reads the whole response. On a virtual thread, an interrupt cancels it.
     *
     * @throws IOException if there is no connection, no valid certificate, or no complete answer
     */
    static ProbeResult get(CheckConfig.Http check) throws IOException, GeneralSecurityException {
        HttpURLConnection http = (HttpURLConnection)
                URI.create(check.url().toASCIIString()).toURL().openConnection(Proxy.NO_PROXY);
        http.setInstanceFollowRedirects(false);
        http.setRequestProperty("User-Agent", "holdfast");
        http.setRequestProperty("Connection", "close");
        if (http instanceof HttpsURLConnection https && !check.tlsVerify()) {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new TrustEverybody()}, null);
            https.setSSLSocketFactory(context.getSocketFactory());
        }
        try {
            int status = http.getResponseCode();
            if (status < 0) {
                throw new IOException("the answer is not HTTP");
            }
            InputStream body =
                    status < HttpURLConnection.HTTP_BAD_REQUEST ? http.getInputStream() : http.getErrorStream();
            if (body != null) {
                discard(body);
            }
            boolean well = status >= check.lowest() && status <= check.highest();
            return ProbeResult.of(
                    well, "status " + status + (well ? "" : ", accepted: " + check.lowest() + ".." + check.highest()));
        } finally {
            http.disconnect();
        }
    }

    private static void discard(InputStream body) throws IOException {
        byte[] part = new byte[4096];
        long total = 0;
        for (int length = 0; length >= 0; length = body.read(part)) {
            total += length;
            if (total > MAX_BODY) {
                throw new IOException("the answer is larger than " + (MAX_BODY >> 20) + " MB");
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
