package dev.holdfast.agent.track;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** The certificate authorities that this host trusts. The Java in the package has its own list, which lacks those that an operator added. */
public final class HostCertificates {
    /** Of Debian and of RHEL. */
    private static final List<Path> BUNDLES =
            List.of(Path.of("/etc/ssl/certs/ca-certificates.crt"), Path.of("/etc/pki/tls/certs/ca-bundle.crt"));

    private static TrustManager @Nullable [] loaded;

    private HostCertificates() {}

    /** Reads the host's bundle at the first call. */
    static synchronized TrustManager[] trustManagers() throws IOException, GeneralSecurityException {
        if (loaded == null) {
            loaded = current();
        }
        return loaded;
    }

    /** Reads the host's bundle now. For rare connections: it takes no memory between them, and a new authority counts at once. */
    public static TrustManager[] current() throws IOException, GeneralSecurityException {
        return trustManagers(BUNDLES);
    }

    /** Trusts the first of these PEM files that exists, or else Java's own list. */
    static TrustManager[] trustManagers(List<Path> bundles) throws IOException, GeneralSecurityException {
        Path bundle = bundles.stream().filter(Files::isRegularFile).findFirst().orElse(null);
        KeyStore store = null;
        if (bundle != null) {
            store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            try (InputStream in = Files.newInputStream(bundle)) {
                for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                    store.setCertificateEntry("ca" + store.size(), one);
                }
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }
}
