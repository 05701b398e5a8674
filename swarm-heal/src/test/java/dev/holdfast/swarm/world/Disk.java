package dev.holdfast.swarm.world;

import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;

/** The state folder of a host, as one run of its agent sees it. The agent may crash before and after each write. */
final class Disk implements StateFolder {
    private final AgentProcess process;
    private final Host host;
    private boolean onReserve;

    Disk(AgentProcess process) {
        this.process = process;
        this.host = process.host;
    }

    private void write(Write write) throws IOException {
        process.mayCrash();
        if (!reserve("") && !onReserve) {
            throw new IOException("No space left on device");
        }
        write.run();
        host.world.time.work().owed +=
                host.has(Fault.Kind.SLOW_DISK) ? host.random.nextInt(4000) : 2 + host.random.nextInt(20);
        process.mayCrash();
    }

    @Override
    public boolean reserve(String name) throws IOException {
        if (host.has(Fault.Kind.READ_ONLY)) {
            throw new IOException("Read-only file system");
        }
        return !host.has(Fault.Kind.DISK_FULL);
    }

    @Override
    public void withReserve(int bytes, Write write) throws IOException {
        onReserve = true;
        try {
            write.run();
        } finally {
            onReserve = false;
        }
    }

    @Override
    public void append(String name, String line) throws IOException {
        write(() -> {
            host.files.append(name, line);
            if (line.contains("\"call\":")) {
                host.world.time.work().acts = true;
                host.actedAt = host.world.time.now();
                host.world.calls.journaled(host, JSON.readTree(line));
            }
        });
    }

    @Override
    public void replace(String name, byte[] content) throws IOException {
        write(() -> host.files.replace(name, content));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        write(() -> host.files.rename(from, to));
    }

    @Override
    public void delete(String name) throws IOException {
        write(() -> host.files.delete(name));
    }

    @Override
    public byte[] read(String name) {
        return host.files.read(name);
    }

    @Override
    public long size(String name) {
        return host.files.size(name);
    }
}
