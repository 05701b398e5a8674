package dev.holdfast.agent.failover.track;

import dev.holdfast.swarm.docker.HostFiles;
import dev.holdfast.swarm.docker.OwnContainer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * Loads the certificate authorities that the operating system trusts, for outgoing HTTPS connections. The
 * bundled Java runtime has its own trust store, which lacks any authorities that an operator has added to the
 * host.
 */
public final class HostCertificates {
    /** The locations of the CA bundle on Debian and on RHEL. */
    private static final List<Path> BUNDLES =
            List.of(Path.of("/etc/ssl/certs/ca-certificates.crt"), Path.of("/etc/pki/tls/certs/ca-bundle.crt"));

    private static TrustManager @Nullable [] cached;
    private static long cachedVersion;

    private HostCertificates() {}

    /** Returns whether this is a container that has only the image's bundle, because it cannot see the host's. */
    public static boolean isMissingFromContainer() {
        return OwnContainer.exists() && findHostBundles().isEmpty();
    }

    private static List<Path> findHostBundles() {
        HostFiles files = HostFiles.ofThisHost();
        return BUNDLES.stream().flatMap(bundle -> files.find(bundle).stream()).toList();
    }

    /** Returns trust managers for the host's bundle, which is read again only after it has changed. */
    public static synchronized TrustManager[] trustManagers() throws IOException, GeneralSecurityException {
        List<Path> bundles =
                Stream.concat(findHostBundles().stream(), BUNDLES.stream()).toList();
        // The sum of the modification times changes when any bundle does. A missing file counts as 0.
        long version = bundles.stream()
                .mapToLong(bundle -> bundle.toFile().lastModified())
                .sum();
        if (cached == null || version != cachedVersion) {
            cached = trustManagers(bundles);
            cachedVersion = version;
        }
        return cached;
    }

    /** Trusts the first of these PEM files that exists, or else Java's own list. */
    static TrustManager[] trustManagers(List<Path> bundles) throws IOException, GeneralSecurityException {
        Optional<Path> bundle = bundles.stream().filter(Files::isRegularFile).findFirst();
        // A null key store selects the JDK's default authorities.
        KeyStore store = null;
        if (bundle.isPresent()) {
            store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            try (InputStream in = Files.newInputStream(bundle.get())) {
                for (Certificate certificate :
                        CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                    store.setCertificateEntry("ca" + store.size(), certificate);
                }
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }
}
