package dev.holdfast.swarm;

import dev.holdfast.swarm.host.StateDirectory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A {@link StateDirectory} that keeps its files in memory, for tests and the simulation. */
public final class InMemoryStateDirectory implements StateDirectory {

    private final Map<String, ByteArrayOutputStream> files = new HashMap<>();
    private final Sync sync;

    /** Creates a store whose writes succeed immediately. */
    public InMemoryStateDirectory() {
        this(() -> {});
    }

    /** Stands in for {@code fsync}. Tests use it to count, delay or fail writes. */
    @FunctionalInterface
    public interface Sync {
        void run() throws IOException;
    }

    /** Creates a store that calls {@code sync} after each write. */
    public InMemoryStateDirectory(Sync sync) {
        this.sync = sync;
    }

    /** Returns the content of a file that must exist. */
    public String readText(String name) {
        return new String(read(name).orElseThrow(), StandardCharsets.UTF_8);
    }

    @Override
    public Optional<byte[]> read(String name) {
        return Optional.ofNullable(files.get(name)).map(ByteArrayOutputStream::toByteArray);
    }

    @Override
    public void replace(String name, byte[] content) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.writeBytes(content);
        files.put(name, file);
        sync.run();
    }

    @Override
    public void append(String name, String line) throws IOException {
        ByteArrayOutputStream file = files.computeIfAbsent(name, _ -> new ByteArrayOutputStream());
        file.writeBytes((line + "\n").getBytes(StandardCharsets.UTF_8));
        sync.run();
    }

    @Override
    public long size(String name) {
        ByteArrayOutputStream file = files.get(name);
        return file == null ? 0 : file.size();
    }

    @Override
    public void delete(String name) {
        files.remove(name);
    }

    @Override
    public void rename(String from, String to) {
        ByteArrayOutputStream file = files.remove(from);
        if (file != null) {
            files.put(to, file);
        }
    }

    @Override
    public byte[] readTail(String name) {
        return read(name).orElse(new byte[0]);
    }

    @Override
    public boolean reserveSpace(String name) {
        return true;
    }

    @Override
    public void writeUsingReserve(int bytes, Write write) throws IOException {
        write.run();
    }

    @Override
    public String pathOf(String name) {
        return name;
    }
}
