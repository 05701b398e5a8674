package dev.holdfast.swarm.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.Endpoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@link SwarmCa#verifyManager} against a local TLS server. The certificates are generated with
 * {@code keytool}, and have Swarm's subject format: node ID, role and cluster ID.
 */
class SwarmCaTest {
    private static final String PASSWORD = "changeit";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    static Path directory;

    private static KeyStore keys;
    private static SwarmCa swarmCa;

    @BeforeAll
    static void generateCertificates() throws Exception {
        generateKeyPair("ca", "CN=swarm-ca", "-ext", "bc:c=ca:true");
        generateKeyPair("stranger", "CN=swarm-ca", "-ext", "bc:c=ca:true");
        generateKeyPair("manager", "CN=n2,OU=swarm-manager,O=c1", "-signer", "ca");
        generateKeyPair("worker", "CN=n3,OU=swarm-worker,O=c1", "-signer", "ca");
        generateKeyPair("foreign", "CN=n2,OU=swarm-manager,O=c1", "-signer", "stranger");
        // A worker also has a key and a certificate, but is not allowed to sign other certificates.
        generateKeyPair("made-up", "CN=n2,OU=swarm-manager,O=c1", "-signer", "worker");
        keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(directory.resolve("keys"))) {
            keys.load(in, PASSWORD.toCharArray());
        }
        swarmCa = authority("c1");
    }

    private static SwarmCa authority(String cluster) throws Exception {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'})
                .encodeToString(keys.getCertificate("ca").getEncoded());
        return new SwarmCa(cluster, "-----BEGIN CERTIFICATE-----\n" + body + "\n-----END CERTIFICATE-----\n");
    }

    private static void generateKeyPair(String alias, String name, String... extraOptions) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-J-Dkeystore.pkcs12.keyProtectionIterationCount=1",
                "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                "-J-Dkeystore.pkcs12.macIterationCount=1",
                "-genkeypair",
                "-keyalg",
                "EC",
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-keystore",
                directory.resolve("keys").toString(),
                "-alias",
                alias,
                "-dname",
                name));
        command.addAll(List.of(extraOptions));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        process.getInputStream().transferTo(output);
        assertThat(process.waitFor())
                .as(output.toString(StandardCharsets.UTF_8))
                .isZero();
    }

    /** Starts a TLS server with the certificate of that alias, and returns whether it is verified as a manager. */
    private static boolean isVerified(SwarmCa swarm, String alias, String ownNodeId) throws Exception {
        KeyStore serverKeys = KeyStore.getInstance("PKCS12");
        serverKeys.load(null, null);
        char[] password = PASSWORD.toCharArray();
        serverKeys.setKeyEntry(alias, keys.getKey(alias, password), password, keys.getCertificateChain(alias));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(serverKeys, password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(factory.getKeyManagers(), null, null);
        try (ServerSocket server =
                context.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.startVirtualThread(() -> {
                try (SSLSocket socket = (SSLSocket) server.accept()) {
                    socket.startHandshake();
                } catch (IOException e) {
                    // The client rejected the certificate.
                }
            });
            return swarm.verifyManager(
                    new Endpoint("127.0.0.1", server.getLocalPort()), Optional.of(ownNodeId), TIMEOUT);
        }
    }

    @Test
    void acceptsOnlyOtherManagersOfSameSwarm() throws Exception {
        assertThat(isVerified(swarmCa, "manager", "n1")).isTrue();
        assertThat(isVerified(swarmCa, "manager", "n2"))
                .as("this node's own certificate")
                .isFalse();
        assertThat(isVerified(authority("c2"), "manager", "n1")).isFalse();
        for (String alias : List.of("worker", "foreign", "made-up")) {
            assertThat(isVerified(swarmCa, alias, "n1")).as(alias).isFalse();
        }
    }

    @Test
    void rejectsServerThatNeverCompletesHandshake() throws Exception {
        try (ServerSocket unresponsive = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Endpoint manager = new Endpoint("127.0.0.1", unresponsive.getLocalPort());
            assertThat(swarmCa.verifyManager(manager, Optional.of("n1"), Duration.ofMillis(200)))
                    .isFalse();
        }
    }
}
