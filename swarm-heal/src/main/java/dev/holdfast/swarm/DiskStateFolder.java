package dev.holdfast.swarm;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/** The files of a directory, which is made when something is written. */
record DiskStateFolder(Path directory) implements StateFolder {

    /** Several times the size of the largest file, the journal. A huge file must not exhaust memory at startup. */
    private static final int MOST_BYTES = 4 << 20;

    /** Static, because two instances may write to the same file. */
    private static final Object LOCK = new Object();

    @Override
    public String where(String name) {
        return directory.resolve(name).toString();
    }

    @Override
    public byte @Nullable [] read(String name) throws IOException {
        Path file = directory.resolve(name);
        if (!Files.exists(file)) {
            return null;
        }
        // Opening a FIFO would block.
        if (!Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] content = in.readNBytes(MOST_BYTES + 1);
            if (content.length > MOST_BYTES) {
                throw new IOException(file + " has more than " + MOST_BYTES + " bytes");
            }
            return content;
        }
    }

    @Override
    public void replace(String name, byte[] content) throws IOException {
        Files.createDirectories(directory);
        Path temporary = directory.resolve(name + ".tmp");
        try (FileChannel channel = FileChannel.open(
                temporary, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            write(channel, content);
        }
        rename(temporary.getFileName().toString(), name);
    }

    @Override
    public void append(String name, String line) throws IOException {
        // Several threads append to the journal.
        synchronized (LOCK) {
            Files.createDirectories(directory);
            Path file = directory.resolve(name);
            boolean isNew = !Files.exists(file);
            try (FileChannel channel = FileChannel.open(
                    file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                long size = channel.size();
                ByteBuffer last = ByteBuffer.allocate(1);
                boolean torn = size > 0 && channel.read(last, size - 1) == 1 && last.get(0) != '\n';
                channel.position(size);
                write(channel, ((torn ? "\n" : "") + line + "\n").getBytes(StandardCharsets.UTF_8));
            }
            if (isNew) {
                sync();
            }
        }
    }

    @Override
    public long size(String name) throws IOException {
        Path file = directory.resolve(name);
        return Files.exists(file) ? Files.size(file) : 0;
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(
                directory.resolve(from),
                directory.resolve(to),
                StandardCopyOption.REPLACE_EXISTING,
                StandardCopyOption.ATOMIC_MOVE);
        sync();
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
    }

    private void sync() throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private static void write(FileChannel channel, byte[] content) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(content);
        while (buffer.hasRemaining()) {
            channel.write(buffer);
        }
        channel.force(true);
    }
}
