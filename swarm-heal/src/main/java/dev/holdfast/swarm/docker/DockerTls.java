package dev.holdfast.swarm.docker;

import com.github.dockerjava.transport.SSLConfig;
import dev.holdfast.swarm.probe.SwarmCa;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyManagementException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;

/** TLS to an engine, from the files that the docker command uses: {@code ca.pem}, {@code cert.pem} and {@code key.pem} in one folder. */
record DockerTls(Path folder) implements SSLConfig {

    private static final char[] NO_PASSWORD = {};

    @Override
    public SSLContext getSSLContext() throws KeyManagementException {
        try {
            KeyStore own = KeyStore.getInstance("JKS");
            own.load(null, null);
            Certificate[] chain = certificates("cert.pem");
            own.setKeyEntry("client", key(chain[0].getPublicKey().getAlgorithm()), NO_PASSWORD, chain);
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(own, NO_PASSWORD);

            return SwarmCa.tlsContext(Files.readString(folder.resolve("ca.pem")), keys.getKeyManagers());
        } catch (IOException | GeneralSecurityException e) {
            throw new KeyManagementException(folder + " must have ca.pem, cert.pem and key.pem: " + e.getMessage(), e);
        }
    }

    private Certificate[] certificates(String file) throws IOException, GeneralSecurityException {
        try (InputStream pem = Files.newInputStream(folder.resolve(file))) {
            Certificate[] read = CertificateFactory.getInstance("X.509")
                    .generateCertificates(pem)
                    .toArray(Certificate[]::new);
            if (read.length == 0) {
                throw new IOException(file + " is empty");
            }
            return read;
        }
    }

    /** The JDK reads only PKCS #8. OpenSSL also writes PKCS #1 and SEC 1, the latter after the curve's parameters. */
    private PrivateKey key(String algorithm) throws IOException, GeneralSecurityException {
        try (PEMParser pem = new PEMParser(Files.newBufferedReader(folder.resolve("key.pem")))) {
            for (Object block = pem.readObject(); block != null; block = pem.readObject()) {
                if ((block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block)
                        instanceof PrivateKeyInfo key) {
                    return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
                }
            }
        }
        throw new IOException("key.pem has no private key without a password");
    }
}
