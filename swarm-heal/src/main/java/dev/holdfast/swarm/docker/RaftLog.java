package dev.holdfast.swarm.docker;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the last raft index from disk, because the engine does not report it without a leader. The log has etcd's
 * format: each frame is a length (8 bytes, little-endian, padding in the highest byte) and a record. The encrypted
 * parts are not needed.
 */
final class RaftLog {

    private static final int ENTRY_TYPE = 2;
    /** The beginning of a record, up to an entry's index: six varints, each with a tag byte. */
    private static final int MAX_HEADER_BYTES = 66;

    /** The last result. A file has up to 64 MB, so it is read again only after it has changed. */
    private record Scan(Path file, FileTime modified, long last) {}

    private @Nullable Scan scan;

    /** {@return raft's index of the last entry, 0 if unknown} */
    synchronized long lastIndex(Path dataFolder) {
        try (Stream<Path> files = Files.list(dataFolder.resolve("swarm/raft/wal-v3-encrypted"))) {
            List<Path> newestFirst = files.filter(file -> file.toString().endsWith(".wal"))
                    .sorted(Comparator.reverseOrder())
                    .toList();
            for (Path file : newestFirst) {
                FileTime modified = Files.getLastModifiedTime(file);
                if (scan == null
                        || !scan.file().equals(file)
                        || !scan.modified().equals(modified)) {
                    scan = new Scan(file, modified, lastIndexIn(file));
                }
                if (scan.last() > 0) {
                    return scan.last();
                }
            }
        } catch (IOException | BufferUnderflowException e) {
            // Missing, unreadable or in an unknown format.
            return 0;
        }
        return 0;
    }

    private static long lastIndexIn(Path file) throws IOException {
        long last = 0;
        try (DataInputStream log = new DataInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 16))) {
            // Preallocated space is zero.
            for (long frame = readFrameLength(log); frame != 0; frame = readFrameLength(log)) {
                long size = frame & 0xff_ffff_ffff_ffffL;
                long padding = frame < 0 ? frame >>> 56 & 7 : 0;
                byte[] head = log.readNBytes((int) Math.min(size, MAX_HEADER_BYTES));
                log.skipNBytes(size - head.length + padding);
                ByteBuffer record = ByteBuffer.wrap(head);
                if (readVarintField(record) == ENTRY_TYPE) {
                    // Skip checksum, length, entry type and term.
                    for (int i = 0; i < 4; i++) {
                        readVarintField(record);
                    }
                    last = readVarintField(record);
                }
            }
        } catch (EOFException e) {
            return last;
        }
        return last;
    }

    private static long readFrameLength(DataInputStream log) throws IOException {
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
