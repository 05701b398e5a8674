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
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node knows its own Swarm. */
class SwarmCaTest {
    private static final String PASSWORD = "changeit";
    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    static Path folder;

    private static KeyStore keys;
    private static SwarmCa own;

    @BeforeAll
    static void certificates() throws Exception {
        keytool("ca", "CN=swarm-ca", "-ext", "bc:c=ca:true");
        keytool("stranger", "CN=swarm-ca", "-ext", "bc:c=ca:true");
        keytool("manager", "CN=n2,OU=swarm-manager,O=c1", "-signer", "ca");
        keytool("worker", "CN=n3,OU=swarm-worker,O=c1", "-signer", "ca");
        keytool("foreign", "CN=n2,OU=swarm-manager,O=c1", "-signer", "stranger");
        // A worker has a key and a certificate as well, but may sign nothing with them.
        keytool("made-up", "CN=n2,OU=swarm-manager,O=c1", "-signer", "worker");
        keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(folder.resolve("keys"))) {
            keys.load(in, PASSWORD.toCharArray());
        }
        own = authority("c1");
    }

    private static SwarmCa authority(String cluster) throws Exception {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'})
                .encodeToString(keys.getCertificate("ca").getEncoded());
        return new SwarmCa(cluster, "-----BEGIN CERTIFICATE-----\n" + body + "\n-----END CERTIFICATE-----\n");
    }

    private static void keytool(String alias, String name, String... more) throws Exception {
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
                folder.resolve("keys").toString(),
                "-alias",
                alias,
                "-dname",
                name));
        command.addAll(List.of(more));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        process.getInputStream().transferTo(said);
        assertThat(process.waitFor()).as(said.toString(StandardCharsets.UTF_8)).isZero();
    }

    /** Whether a manager with that certificate is taken for one of the Swarm. */
    private static boolean proves(SwarmCa swarm, String alias, String ownNodeId) throws Exception {
        KeyStore one = KeyStore.getInstance("PKCS12");
        one.load(null, null);
        char[] password = PASSWORD.toCharArray();
        one.setKeyEntry(alias, keys.getKey(alias, password), password, keys.getCertificateChain(alias));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(one, password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(factory.getKeyManagers(), null, null);
        try (ServerSocket server =
                context.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.startVirtualThread(() -> {
                try (SSLSocket socket = (SSLSocket) server.accept()) {
                    socket.startHandshake();
                } catch (IOException e) {
                    // The client did not like it.
                }
            });
            return swarm.verifyManager(new Endpoint("127.0.0.1", server.getLocalPort()), ownNodeId, LONG);
        }
    }

    @Test
    void onlyAManagerOfTheSameSwarmProvesIt() throws Exception {
        assertThat(proves(own, "manager", "n1")).isTrue();
        assertThat(proves(own, "manager", "n2")).as("led back to itself").isFalse();
        assertThat(proves(authority("c2"), "manager", "n1")).isFalse();
        for (String alias : List.of("worker", "foreign", "made-up")) {
            assertThat(proves(own, alias, "n1")).as(alias).isFalse();
        }
    }

    @Test
    void whoeverSaysNothingProvesNothing() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Endpoint manager = new Endpoint("127.0.0.1", silent.getLocalPort());
            assertThat(own.verifyManager(manager, "n1", Duration.ofMillis(200))).isFalse();
        }
    }
}
