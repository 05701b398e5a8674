package dev.holdfast.peer;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores this agent's key and the public keys of its peers in one folder. The shared secret would let any agent use any
 * name. So, as in SSH, a name belongs to the first key that answered with it. The key is dropped when that host
 * joins again or is forgotten.
 *
 * <p>An agent that can't save its key says so in its certificate, and peers do not pin that key.
 */
public final class PinnedAgentKeys {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);
    private static final String OWN_KEY_FILE = "own.key";

    /** Limits the stored keys: anybody with the secret could invent names. */
    private static final int MAX_KEYS = 256;

    /** Length of a P-256 public key in Base64, with the newline. */
    private static final int KEY_LENGTH = 125;

    /** The read limit for a key file, in bytes. */
    private static final int MAX_FILE_BYTES = 4096;

    private final @Nullable Path folder;
    private final Map<String, String> known = new HashMap<>();

    /** @param folder created when needed; null to store nothing */
    public PinnedAgentKeys(@Nullable Path folder) {
        this.folder = folder;
    }

    /** @param kept whether the key survives a restart */
    record OwnKey(KeyPair pair, boolean kept) {}

    /** {@return this agent's own key, made at its first start} */
    synchronized OwnKey own() throws GeneralSecurityException {
        boolean replace = true;
        try {
            KeyPair kept = folder == null ? null : read(folder.resolve(OWN_KEY_FILE));
            if (kept != null) {
                return new OwnKey(kept, true);
            }
        } catch (IOException e) {
            // The other agents know this one by that key, and the next start may be able to read it.
            replace = false;
            LOG.error(
                    "Peers: cannot read the key of this agent; the others may refuse it until it is restarted: {}",
                    e.toString());
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            LOG.warn("Peers: the key of this agent is damaged, so it creates a new one: {}", e.toString());
        }
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(CertificateAuthority.parameters());
        KeyPair fresh = generator.generateKeyPair();
        return new OwnKey(
                fresh,
                replace
                        && write(
                                OWN_KEY_FILE,
                                text(fresh.getPrivate().getEncoded())
                                        + text(fresh.getPublic().getEncoded())));
    }

    private static @Nullable KeyPair read(Path file) throws IOException, GeneralSecurityException {
        if (!Files.exists(file)) {
            return null;
        }
        List<String> lines = Files.isRegularFile(file) ? content(file).lines().toList() : List.of();
        if (lines.size() != 2) {
            throw new GeneralSecurityException(file + " has no key pair");
        }
        KeyFactory factory = KeyFactory.getInstance("EC");
        Base64.Decoder decoder = Base64.getDecoder();
        return new KeyPair(
                factory.generatePublic(new X509EncodedKeySpec(decoder.decode(lines.get(1)))),
                factory.generatePrivate(new PKCS8EncodedKeySpec(decoder.decode(lines.get(0)))));
    }

    /** {@return whether the peer's name is pinned to another key} */
    synchronized boolean isPinnedToOtherKey(PeerTrustManager.AuthenticatedPeer peer) {
        String key = text(peer.key().getEncoded());
        String pinned = known.get(peer.name());
        if (pinned == null || !pinned.equals(key)) {
            // Perhaps an operator has removed the file meanwhile.
            pinned = loadPinnedKey(peer.name(), pinned);
        }
        return pinned != null && !pinned.equals(key);
    }

    private @Nullable String loadPinnedKey(String name, @Nullable String remembered) {
        if (folder == null) {
            return remembered;
        }
        try {
            String read = content(folder.resolve(file(name)));
            if (read.length() != KEY_LENGTH) {
                LOG.warn("Peers: the key of {} is damaged and will be learned again", name);
                known.remove(name);
                return null;
            }
            known.put(name, read);
            return read;
        } catch (NoSuchFileException e) {
            known.remove(name);
            return null;
        } catch (IOException e) {
            LOG.debug("Peers: cannot read the key of {}: {}", name, e.toString());
            return remembered;
        }
    }

    /** Limits the size, and rejects a FIFO because it would block. */
    private static String content(Path file) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8);
        }
    }

    /** Pins the key of an agent that answered at an expected address. */
    synchronized void pin(PeerTrustManager.AuthenticatedPeer peer) {
        if (peer.keepsKey() && !known.containsKey(peer.name()) && known.size() < MAX_KEYS && count() < MAX_KEYS) {
            String key = text(peer.key().getEncoded());
            if (write(file(peer.name()), key)) {
                known.put(peer.name(), key);
            }
        }
    }

    /** {@return what an operator does to accept the other key} */
    String remedy(String name) {
        return "if " + name + " was reinstalled, run holdfast join there";
    }

    /** Drops the key of an agent, so that the next one is accepted. */
    public synchronized void unpin(String name) {
        known.remove(name);
        try {
            if (folder != null) {
                Files.deleteIfExists(folder.resolve(file(name)));
            }
        } catch (IOException e) {
            LOG.warn("Peers: cannot remove the key of {}: {}", name, e.toString());
        }
    }

    private long count() {
        if (folder == null) {
            return 0;
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.count();
        } catch (IOException e) {
            return 0;
        }
    }

    private static String file(String name) {
        return name + ".pub";
    }

    private static String text(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes) + "\n";
    }

    private boolean write(String name, String content) {
        if (folder == null) {
            return false;
        }
        Path fresh = folder.resolve(".new");
        try {
            Files.createDirectories(folder);
            Files.deleteIfExists(fresh);
            Files.createFile(fresh, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            // Sync before the rename: a power cut must not leave an empty key, which would lock an agent out.
            Files.write(
                    fresh, content.getBytes(StandardCharsets.UTF_8), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
            Files.move(fresh, folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            try (FileChannel directory = FileChannel.open(folder)) {
                directory.force(true);
            }
            return true;
        } catch (IOException e) {
            LOG.warn("Peers: cannot save a key: {}", e.toString());
            return false;
        }
    }
}
