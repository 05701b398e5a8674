package dev.holdfast.swarm;

import dev.holdfast.swarm.host.StateFolder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A disk for simulations. */
public final class MemoryFiles implements StateFolder {

    private final Map<String, ByteArrayOutputStream> files = new HashMap<>();
    private final Sync sync;

    /** A fast one. */
    public MemoryFiles() {
        this(() -> {});
    }

    /** Something that the disk does, or why it does not. */
    @FunctionalInterface
    public interface Sync {
        void run() throws IOException;
    }

    /** @param sync waits until what was written is on the disk */
    public MemoryFiles(Sync sync) {
        this.sync = sync;
    }

    @Override
    public byte @Nullable [] read(String name) {
        ByteArrayOutputStream file = files.get(name);
        return file == null ? null : file.toByteArray();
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
}
