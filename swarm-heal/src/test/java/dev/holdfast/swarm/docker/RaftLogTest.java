package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.LogPosition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link RaftLog} with hand-encoded files in etcd's write-ahead log format. */
class RaftLogTest {

    // The protobuf tags of fields 1 to 4, as varints or as byte strings.
    private static final byte VARINT_1 = 0x08;
    private static final byte VARINT_2 = 0x10;
    private static final byte VARINT_3 = 0x18;
    private static final byte BYTES_3 = 0x1a;
    private static final byte BYTES_4 = 0x22;

    // A record has a type, a checksum and data. These two types hold no log entry.
    private static final byte[] CRC_RECORD = {VARINT_1, 4, VARINT_2, 0};
    private static final byte[] STATE_RECORD = {VARINT_1, 3, VARINT_2, 1, BYTES_3, 2, VARINT_1, 2};

    // The number of zero bytes after the last frame of a file.
    private static final int PREALLOCATED_TAIL = 4096;
    private static final int TRUNCATED_TAIL = 3;

    @TempDir
    private Path swarmDirectory;

    private Path walDirectory;

    @BeforeEach
    void createWalDirectory() throws IOException {
        walDirectory = Files.createDirectories(swarmDirectory.resolve("raft/wal-v3-encrypted"));
    }

    /** Writes the 8-byte length header, the record, and padding to a multiple of 8 bytes. */
    private static void writeFrame(ByteArrayOutputStream log, byte[] record) {
        int padding = Math.floorMod(-record.length, 8);
        long length = record.length | (padding == 0 ? 0 : (0x80L | padding) << 56);
        log.writeBytes(ByteBuffer.allocate(8)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(length)
                .array());
        log.writeBytes(record);
        log.writeBytes(new byte[padding]);
    }

    /** Encodes a record of type 2, whose data is a log entry: entry type, term, index and payload. */
    private static byte[] entryRecord(int index, int payloadSize) {
        ByteArrayOutputStream entry = new ByteArrayOutputStream();
        entry.writeBytes(new byte[] {VARINT_1, 0, VARINT_2, 2});
        entry.writeBytes(tagAndVarint(VARINT_3, index));
        entry.writeBytes(tagAndVarint(BYTES_4, payloadSize));
        entry.writeBytes(new byte[payloadSize]);

        ByteArrayOutputStream record = new ByteArrayOutputStream();
        record.writeBytes(new byte[] {VARINT_1, 2, VARINT_2, (byte) 0xff, (byte) 0xff, 0x03});
        record.writeBytes(tagAndVarint(BYTES_3, entry.size()));
        record.writeBytes(entry.toByteArray());
        return record.toByteArray();
    }

    private static byte[] tagAndVarint(byte tag, int value) {
        return new byte[] {tag, (byte) ((value & 0x7f) | 0x80), (byte) (value >> 7)};
    }

    private void writeLog(String name, int lastIndex, int tailBytes) throws IOException {
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        writeFrame(log, CRC_RECORD);
        for (int index = 1; index <= lastIndex; index++) {
            writeFrame(log, entryRecord(index, /* payloadSize= */ index));
            writeFrame(log, STATE_RECORD);
        }
        log.writeBytes(new byte[tailBytes]);
        Files.write(walDirectory.resolve(name), log.toByteArray());
    }

    @Test
    void readsLastIndexFromNewestFileWithEntries() throws IOException {
        writeLog("0000000000000000-0000000000000000.wal", 100, PREALLOCATED_TAIL);
        assertThat(new RaftLog().end(swarmDirectory)).contains(new LogPosition(2, 100));
        writeLog("0000000000000001-0000000000000065.wal", 300, TRUNCATED_TAIL);
        assertThat(new RaftLog().end(swarmDirectory).map(LogPosition::index)).contains(300L);
        // A new file begins without entries.
        writeLog("0000000000000002-000000000000012d.wal", 0, PREALLOCATED_TAIL);
        assertThat(new RaftLog().end(swarmDirectory).map(LogPosition::index)).contains(300L);
    }

    @Test
    void returnsZeroForMissingOrMalformedLog() throws IOException {
        assertThat(new RaftLog().end(swarmDirectory)).isEmpty();
        assertThat(new RaftLog().end(swarmDirectory.resolve("none"))).isEmpty();
        byte[] entryRecordWithoutData = {4, 0, 0, 0, 0, 0, 0, 0, VARINT_1, 2, VARINT_2, 0};
        Files.write(walDirectory.resolve("0.wal"), entryRecordWithoutData);
        assertThat(new RaftLog().end(swarmDirectory)).isEmpty();
    }
}
