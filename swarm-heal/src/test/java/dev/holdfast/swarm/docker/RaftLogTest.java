package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftLogTest {

    @TempDir
    private Path data;

    private Path folder;

    @BeforeEach
    void makeFolder() throws IOException {
        folder = Files.createDirectories(data.resolve("swarm/raft/wal-v3-encrypted"));
    }

    private static void frame(ByteArrayOutputStream log, byte[] record) {
        int padding = Math.floorMod(-record.length, 8);
        long length = record.length | (padding == 0 ? 0 : (0x80L | padding) << 56);
        log.writeBytes(ByteBuffer.allocate(8)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(length)
                .array());
        log.writeBytes(record);
        log.writeBytes(new byte[padding]);
    }

    /** An entry of term 2 with {@code size} bytes that are nobody's business. */
    private static byte[] entry(int index, int size) {
        byte[] content = ByteBuffer.allocate(10 + size)
                .put(new byte[] {0x08, 0, 0x10, 2, 0x18, (byte) ((index & 0x7f) | 0x80), (byte) (index >> 7), 0x22})
                .put((byte) ((size & 0x7f) | 0x80))
                .put((byte) (size >> 7))
                .array();
        return ByteBuffer.allocate(9 + content.length)
                .put(new byte[] {0x08, 2, 0x10, (byte) 0xff, (byte) 0xff, 0x03, 0x1a})
                .put((byte) ((content.length & 0x7f) | 0x80))
                .put((byte) (content.length >> 7))
                .put(content)
                .array();
    }

    private void write(String name, int last, boolean cutOff) throws IOException {
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        frame(log, new byte[] {0x08, 4, 0x10, 0});
        for (int index = 1; index <= last; index++) {
            frame(log, entry(index, index));
            frame(log, new byte[] {0x08, 3, 0x10, 1, 0x1a, 2, 0x08, 2});
        }
        log.writeBytes(new byte[cutOff ? 3 : 4096]);
        Files.write(folder.resolve(name), log.toByteArray());
    }

    @Test
    void theLastEntryOfTheNewestFileCounts() throws IOException {
        write("0000000000000000-0000000000000000.wal", 100, false);
        assertThat(new RaftLog().lastIndex(data)).isEqualTo(100);
        write("0000000000000001-0000000000000065.wal", 300, true);
        assertThat(new RaftLog().lastIndex(data)).isEqualTo(300);
        // A new file begins without entries.
        write("0000000000000002-000000000000012d.wal", 0, false);
        assertThat(new RaftLog().lastIndex(data)).isEqualTo(300);
    }

    @Test
    void whatIsNotThereOrNotUnderstoodIsNotTold() throws IOException {
        assertThat(new RaftLog().lastIndex(data)).isZero();
        assertThat(new RaftLog().lastIndex(data.resolve("none"))).isZero();
        Files.write(folder.resolve("0.wal"), new byte[] {4, 0, 0, 0, 0, 0, 0, 0, 0x08, 2, 0x10, 0});
        assertThat(new RaftLog().lastIndex(data)).isZero();
    }
}
