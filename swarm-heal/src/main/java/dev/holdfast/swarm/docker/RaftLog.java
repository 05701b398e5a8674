package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.LogPosition;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the position of the last entry from a manager's Raft write-ahead log. Agents compare it to find the
 * manager with the newest state, and Docker does not report it without a leader.
 *
 * <p>The log has etcd's format. Each frame consists of a little-endian 8-byte header, a protobuf record and
 * padding. The header's low 56 bits are the record's length; if its sign bit is set, its highest byte also holds
 * the padding's length. Only an entry's payload is encrypted, not its term and index.
 */
final class RaftLog {

    private static final int LENGTH_BITS = 56;
    private static final long LENGTH_MASK = (1L << LENGTH_BITS) - 1;
    private static final int PADDING_MASK = 0x7;
    private static final int BUFFER_BYTES = 64 << 10;

    /** The type of the records that contain a log entry. */
    private static final int ENTRY_TYPE = 2;
    /** The maximum size of a record up to the entry's index: six varints, each with a tag byte. */
    private static final int MAX_PREFIX_BYTES = 66;

    /** A cached result. A file has up to 64 MB, so it is scanned again only after it has changed. */
    private record Scan(Path file, FileTime modified, Optional<LogPosition> end) {}

    private @Nullable Scan scan;

    /** Returns the position of the last entry, or empty if no entry is readable. */
    synchronized Optional<LogPosition> end(Path swarmDirectory) {
        try (Stream<Path> files = Files.list(swarmDirectory.resolve("raft/wal-v3-encrypted"))) {
            List<Path> newestFirst = files.filter(file -> file.toString().endsWith(".wal"))
                    .sorted(Comparator.reverseOrder())
                    .toList();
            for (Path file : newestFirst) {
                FileTime modified = Files.getLastModifiedTime(file);
                if (scan == null
                        || !scan.file().equals(file)
                        || !scan.modified().equals(modified)) {
                    scan = new Scan(file, modified, endOf(file));
                }
                // A newly started file has no entries yet, in which case the previous file has the last one.
                if (scan.end().isPresent()) {
                    return scan.end();
                }
            }
        } catch (IOException | UncheckedIOException | BufferUnderflowException e) {
            // The log is missing, unreadable or in an unknown format.
            return Optional.empty();
        }
        return Optional.empty();
    }

    /** Returns empty if the file has no entries. */
    private static Optional<LogPosition> endOf(Path file) throws IOException {
        Optional<LogPosition> end = Optional.empty();
        try (DataInputStream log =
                new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES))) {
            // The file is preallocated with zeros, so a zero header marks the end.
            for (long header = readFrameHeader(log); header != 0; header = readFrameHeader(log)) {
                long size = header & LENGTH_MASK;
                long padding = header < 0 ? (header >>> LENGTH_BITS) & PADDING_MASK : 0;
                byte[] prefix = log.readNBytes((int) Math.min(size, MAX_PREFIX_BYTES));
                log.skipNBytes(size - prefix.length + padding);
                ByteBuffer record = ByteBuffer.wrap(prefix);
                if (readVarintField(record) == ENTRY_TYPE) {
                    // The record continues with its checksum and the length of its data. The data is the entry, whose
                    // type precedes its term and its index. Skip those three fields.
                    for (int i = 0; i < 3; i++) {
                        readVarintField(record);
                    }
                    end = Optional.of(new LogPosition(readVarintField(record), readVarintField(record)));
                }
            }
        } catch (EOFException e) {
            // The file ends without zeros, possibly within a frame that Docker is still writing.
            return end;
        }
        return end;
    }

    private static long readFrameHeader(DataInputStream log) throws IOException {
        return Long.reverseBytes(log.readLong());
    }

    /** Reads a protobuf field: a tag byte, then a varint. */
    private static long readVarintField(ByteBuffer record) {
        record.get();
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = record.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }
}
