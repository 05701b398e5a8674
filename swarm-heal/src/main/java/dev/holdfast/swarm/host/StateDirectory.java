package dev.holdfast.swarm.host;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the agent's persistent state in small files. Writes are durable when a method returns, and after a
 * crash a replaced file has either its old or its new content. A preallocated reserve file lets essential writes
 * succeed on a full disk.
 */
public interface StateDirectory {

    Logger LOG = LoggerFactory.getLogger(StateDirectory.class);

    /** The paths whose last {@link #trySave} failed, so that a repeated failure is logged only once. */
    Set<String> FAILING_FILES = ConcurrentHashMap.newKeySet();

    /** The paths whose last {@link #tryLoad} failed, for the same purpose. */
    Set<String> UNREADABLE_FILES = ConcurrentHashMap.newKeySet();

    /**
     * The mapper for state files. It ignores unknown fields, but rejects a file that lacks a field which is not
     * {@link Optional}.
     */
    JsonMapper JSON = JsonMapper.builder()
            .addModule(new Jdk8Module())
            .addMixIn(SwarmService.Mode.class, ModeJson.class)
            .registerSubtypes(SwarmService.Mode.class.getPermittedSubclasses())
            .annotationIntrospector(new JacksonAnnotationIntrospector() {
                @Override
                public Boolean hasRequiredMarker(AnnotatedMember member) {
                    return member.getRawType() != Optional.class;
                }
            })
            // This module extends the introspector, so it must come after it.
            .addModule(new EnumDefaults())
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .visibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE)
            .visibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
            .addModule(new SimpleModule()
                    .addSerializer(Instant.class, ToStringSerializer.instance)
                    .addDeserializer(Instant.class, new JsonDeserializer<Instant>() {
                        @Override
                        public Instant deserialize(JsonParser parser, DeserializationContext context)
                                throws IOException {
                            return Instant.parse(parser.getText());
                        }
                    }))
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /** Makes {@link #JSON} write a service's mode by name. An unknown mode counts as a job, as one from Docker does. */
    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "type", defaultImpl = SwarmService.Mode.Job.class)
    interface ModeJson {}

    /** Returns the file's content, or empty if the file does not exist. */
    Optional<byte[]> read(String name) throws IOException;

    /** Returns the last lines of a log, or all of them if it has an ordinary size. The first one may be incomplete. */
    byte[] readTail(String name) throws IOException;

    default boolean exists(String name) {
        try {
            return read(name).isPresent();
        } catch (IOException _) {
            return true;
        }
    }

    /** Replaces or creates a file. */
    void replace(String name, byte[] content) throws IOException;

    /** Appends a line. If a crash left the last line incomplete, that line is terminated first. */
    void append(String name, String line) throws IOException;

    /** Returns the file's size in bytes, or 0 if the file does not exist. */
    long size(String name) throws IOException;

    /** Renames a file over another. */
    void rename(String from, String to) throws IOException;

    /** Removes a file, if there is one. */
    void delete(String name) throws IOException;

    /** A write operation that may be retried. */
    interface Write {
        void run() throws IOException;
    }

    /**
     * Allocates the disk space for {@link #writeUsingReserve}, and checks that the named file is writable.
     *
     * @return false if the disk is full apart from the reserve
     * @throws IOException if the file could not be written even with the reserve
     */
    boolean reserveSpace(String name) throws IOException;

    /** Runs a write. If it fails, releases about {@code bytes} of the reserve and retries once. */
    void writeUsingReserve(int bytes, Write write) throws IOException;

    /** Describes an I/O error for operators. */
    static String describeError(IOException e) {
        return e instanceof AccessDeniedException
                ? "permission denied"
                : Objects.toString(e.getMessage(), e.toString());
    }

    /** Returns the file's location, for messages. */
    String pathOf(String name);

    /**
     * Reads a record that {@link #save} wrote. The result is empty if the file does not exist.
     *
     * @throws IOException if the file is unreadable or invalid
     */
    default <T> Optional<T> load(String name, Class<T> type) throws IOException {
        Optional<byte[]> content = read(name);
        if (content.isEmpty()) {
            return Optional.empty();
        }
        String json = verifiedLine(name, content.get());
        try {
            return Optional.ofNullable(JSON.readerFor(type)
                    .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readValue(json, type));
        } catch (JacksonException e) {
            throw new IOException(pathOf(name) + " cannot be parsed: " + e.getOriginalMessage(), e);
        }
    }

    /** Replaces a file with a record, encoded as JSON with a checksum. */
    default void save(String name, Object content) throws IOException {
        replace(name, withChecksum(JSON.writeValueAsString(content)));
    }

    /**
     * Like {@link #load}, but returns empty on failure. Use this for state that can be rebuilt. Only the first of
     * consecutive failures is logged.
     */
    default <T> Optional<T> tryLoad(String name, Class<T> type) {
        try {
            Optional<T> content = load(name, type);
            UNREADABLE_FILES.remove(pathOf(name));
            return content;
        } catch (IOException e) {
            if (UNREADABLE_FILES.add(pathOf(name))) {
                LOG.warn("Swarm: cannot read saved state: {}", e.toString());
            }
            return Optional.empty();
        }
    }

    /**
     * Like {@link #save}, but returns false on failure. Use this for state that can be rebuilt. Only the first of
     * consecutive failures is logged.
     */
    default boolean trySave(String name, Object content) {
        try {
            save(name, content);
            FAILING_FILES.remove(pathOf(name));
            return true;
        } catch (IOException e) {
            if (FAILING_FILES.add(pathOf(name))) {
                LOG.warn("Cannot save {}: {}", pathOf(name), describeError(e));
            }
            return false;
        }
    }

    /** Encodes the line, followed by a second line with its {@link #checksum}. */
    private static byte[] withChecksum(String line) {
        return (line + "\n" + checksum(line) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /** Verifies the checksum and returns the first line. */
    private String verifiedLine(String name, byte[] content) throws IOException {
        String text = new String(content, StandardCharsets.UTF_8);
        int end = text.indexOf('\n');
        String line = end < 0 ? text : text.substring(0, end);
        if (!Arrays.equals(content, withChecksum(line))) {
            throw new IOException(pathOf(name) + " is corrupt: checksum mismatch");
        }
        return line;
    }

    /** Returns the SHA-256 hash of the text, in hexadecimal. */
    static String checksum(String text) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /** Returns a store in the directory, which is created at the first write. */
    static StateDirectory in(Path directory) {
        return new OnDisk(directory);
    }

    /** The implementation on a real file system. It changes nothing in a directory with a newer {@link StateFormat}. */
    record OnDisk(Path directory) implements StateDirectory {

        /**
         * The read limit, which stops a huge file from exhausting memory. The largest file is the saved task map,
         * which takes less than 1 KB for each service, or 2 KB with long names and many nodes.
         */
        private static final int MAX_BYTES = 16 << 20;

        private static final String RESERVE_FILE = "reserve";

        /** The size of the reserve, which is enough for the journal entries of several repairs. */
        private static final int RESERVE_BYTES = 512 << 10;

        private static final int BLOCK_BYTES = 4 << 10;

        /** Rotation keeps the logs smaller than this. */
        private static final int MAX_LOG_BYTES = 4 << 20;

        /** With less space than this, the disk or the reserve counts as exhausted. */
        private static final int MIN_USABLE_BYTES = 4 * BLOCK_BYTES;

        private void prepareToWrite() throws IOException {
            if (StateFormat.isNewer(this)) {
                throw new IOException("a later version of Holdfast has written the state directory");
            }
            Files.createDirectories(directory);
        }

        @Override
        public boolean reserveSpace(String name) throws IOException {
            prepareToWrite();
            if (!Files.isWritable(directory) || !Files.isWritable(privateFile(name))) {
                throw new IOException("the directory or file is read-only");
            }
            long missingReserveBytes = RESERVE_BYTES - size(RESERVE_FILE);
            // Testing for exhausted inodes writes a file, so do that only while a save in this directory is failing.
            boolean saveFails =
                    FAILING_FILES.stream().anyMatch(file -> Path.of(file).startsWith(directory));
            boolean diskFull = DiskSpace.writableBytes(directory) < Math.max(missingReserveBytes, 0) + MIN_USABLE_BYTES
                    || (saveFails && DiskSpace.isOutOfInodes(directory));
            if (diskFull) {
                if (size(RESERVE_FILE) < MIN_USABLE_BYTES) {
                    throw new IOException("the disk is full");
                }
                return false;
            }
            if (missingReserveBytes > 0) {
                // The filler is random, so that a compressing file system really allocates the space.
                byte[] filler = new byte[(int) missingReserveBytes];
                ThreadLocalRandom.current().nextBytes(filler);
                Files.write(privateFile(RESERVE_FILE), filler, APPEND, SYNC);
            }
            return true;
        }

        @Override
        public void writeUsingReserve(int bytes, Write write) throws IOException {
            try {
                write.run();
            } catch (IOException e) {
                if (size(RESERVE_FILE) == 0 || StateFormat.isNewer(this)) {
                    throw e;
                }
                // Release only what this write needs, because the process that filled the disk would take the rest.
                try (FileChannel reserve = FileChannel.open(directory.resolve(RESERVE_FILE), WRITE)) {
                    reserve.truncate(Math.max(0, reserve.size() - bytes - 2L * BLOCK_BYTES));
                    reserve.force(true);
                }
                write.run();
            }
        }

        @Override
        public String pathOf(String name) {
            return directory.resolve(name).toString();
        }

        @Override
        public Optional<byte[]> read(String name) throws IOException {
            Path file = directory.resolve(name);
            // This is not the same as !exists(), which is also true after an I/O error.
            if (Files.notExists(file)) {
                return Optional.empty();
            }
            // Opening a FIFO would block.
            if (!Files.isRegularFile(file)) {
                throw new IOException(file + " is not a regular file");
            }
            try (InputStream in = Files.newInputStream(file)) {
                byte[] content = in.readNBytes(MAX_BYTES + 1);
                if (content.length > MAX_BYTES) {
                    throw new IOException(file + " has more than " + MAX_BYTES + " bytes");
                }
                return Optional.of(content);
            }
        }

        @Override
        public byte[] readTail(String name) throws IOException {
            if (size(name) <= MAX_LOG_BYTES) {
                return read(name).orElse(new byte[0]);
            }
            try (InputStream in = Files.newInputStream(directory.resolve(name))) {
                in.skipNBytes(size(name) - MAX_LOG_BYTES);
                return in.readNBytes(MAX_LOG_BYTES);
            }
        }

        /**
         * Returns the file's path. A missing file is created with access for its owner only, regardless of the umask.
         */
        private Path privateFile(String name) throws IOException {
            Path file = directory.resolve(name);
            return Files.exists(file)
                    ? file
                    : Files.createFile(
                            file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }

        @Override
        public void replace(String name, byte[] content) throws IOException {
            prepareToWrite();
            AtomicFile.write(directory.resolve(name), content, AtomicFile.Mode.PRIVATE_DURABLE);
        }

        @Override
        public void append(String name, String line) throws IOException {
            prepareToWrite();
            Path file = privateFile(name);
            long size = size(name);
            try (RandomAccessFile old = new RandomAccessFile(file.toFile(), "rw")) {
                old.seek(Math.max(0, size - 1));
                boolean lastLineIncomplete = size > 0 && old.read() != '\n';
                Files.write(
                        file,
                        ((lastLineIncomplete ? "\n" : "") + line + "\n").getBytes(StandardCharsets.UTF_8),
                        APPEND,
                        SYNC);
            }
            if (size == 0) {
                AtomicFile.syncDirectory(directory);
            }
        }

        @Override
        public long size(String name) throws IOException {
            Path file = directory.resolve(name);
            return Files.exists(file) ? Files.size(file) : 0;
        }

        @Override
        public void rename(String from, String to) throws IOException {
            prepareToWrite();
            Files.move(
                    directory.resolve(from),
                    directory.resolve(to),
                    StandardCopyOption.REPLACE_EXISTING,
                    StandardCopyOption.ATOMIC_MOVE);
            AtomicFile.syncDirectory(directory);
        }

        @Override
        public void delete(String name) throws IOException {
            if (exists(name)) {
                prepareToWrite();
                Files.deleteIfExists(directory.resolve(name));
            }
        }
    }
}
