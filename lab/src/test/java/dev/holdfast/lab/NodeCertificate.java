package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Makes a Swarm node's certificate expire. Swarm's certificates are too long-lived for a test, and a Docker daemon's
 * clock cannot be set separately, so the test installs its own certificate authority and issues an expired certificate.
 */
final class NodeCertificate {
    private final Path directory;
    private final Path file;

    private NodeCertificate(Path directory, Path file) {
        this.directory = directory;
        this.file = file;
    }

    /** Rotates the Swarm's root CA to the test's own, and waits until the node has a certificate from it. */
    static NodeCertificate of(Dockerd engine) {
        Path directory = engine.host().directory();
        Path file = engine.data().resolve("swarm/certificates/swarm-node.crt");
        shell(directory, """
                openssl ecparam -name prime256v1 -genkey -noout -out ca.key &&
                faketime -f -60d openssl req -x509 -new -key ca.key -subj /CN=swarm-ca -days 3650 -out ca.crt""");
        engine.docker(
                "swarm",
                "ca",
                "--rotate",
                "--ca-cert",
                directory.resolve("ca.crt").toString(),
                "--ca-key",
                directory.resolve("ca.key").toString());
        waitFor("a certificate of the new authority")
                .until(() -> Command.run(
                                "openssl",
                                "verify",
                                "-CAfile",
                                directory.resolve("ca.crt").toString(),
                                file.toString())
                        .ok());
        return new NodeCertificate(directory, file);
    }

    /** Waits until a file in an agent's state directory contains the new CA certificate. */
    void awaitKnown(Path stateFile) {
        waitFor("the new authority in " + stateFile).until(() -> {
            try {
                // Look for the first line after the PEM header.
                String text = Files.readAllLines(directory.resolve("ca.crt")).get(1);
                return Files.readString(stateFile).contains(text);
            } catch (IOException e) {
                return false;
            }
        });
    }

    /** Replaces the certificate with one that expired a month ago. Docker must be stopped. */
    void expire() {
        try {
            Files.copy(file, directory.resolve("good.crt"), StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new LabException("cannot keep " + file, e);
        }
        // Docker's key file has additional PEM headers that openssl does not understand.
        shell(directory, """
                grep -v -e : -e '^$' %1$s/swarm-node.key > node.key &&
                openssl x509 -x509toreq -in good.crt -signkey node.key -out node.csr &&
                faketime -f -30d openssl x509 -req -in node.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 1 -out %1$s/swarm-node.crt
                """.formatted(file.getParent()));
    }

    private static void shell(Path directory, String script) {
        Command.run("sh", "-c", "cd " + directory + " && " + script).orThrow();
    }
}
