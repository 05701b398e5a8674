package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.util.Optional;

/**
 * The agent's state directory in the simulation. It stores files in the memory of the {@link SimulatedHost}, adds write
 * latency, injects the host's disk faults, and may crash the agent before or after each write. Journal entries are
 * passed on to the {@link OperationChecker}.
 */
final class SimulatedDisk implements StateDirectory {
    private static final int MAX_SLOW_WRITE_MILLIS = 4000;
    private final AgentProcess process;
    private final SimulatedHost host;

    /** Whether the current write uses the space that was set aside for a full disk. */
    private boolean usingReserve;

    SimulatedDisk(AgentProcess process) {
        this.process = process;
        this.host = process.host;
    }

    private void write(Write write) throws IOException {
        process.maybeCrash();
        checkWritable();
        if (host.has(Fault.Kind.DISK_FULL) && !usingReserve) {
            throw new IOException("No space left on device");
        }
        write.run();
        // The caller may hold a lock, and sleeping with a lock can deadlock the simulation. Therefore the latency is
        // only recorded here, and the task sleeps for it in its next blocking call.
        host.simulation.time.currentTask().deferredMillis += writeLatencyMillis();
        process.maybeCrash();
    }

    private int writeLatencyMillis() {
        return host.has(Fault.Kind.SLOW_DISK)
                ? host.random.nextInt(MAX_SLOW_WRITE_MILLIS)
                : 2 + host.random.nextInt(20);
    }

    private void checkWritable() throws IOException {
        if (host.has(Fault.Kind.READ_ONLY)) {
            throw new IOException("Read-only file system");
        }
    }

    @Override
    public boolean reserveSpace(String name) throws IOException {
        checkWritable();
        return !host.has(Fault.Kind.DISK_FULL);
    }

    @Override
    public void writeUsingReserve(int bytes, Write write) throws IOException {
        usingReserve = true;
        try {
            write.run();
        } finally {
            usingReserve = false;
        }
    }

    @Override
    public void append(String name, String line) throws IOException {
        write(() -> {
            host.files.append(name, line);
            // A journal entry is a line of JSON, in which the key "call" describes the operation.
            boolean describesOperation = line.contains("\"call\":");
            if (describesOperation) {
                host.simulation.time.currentTask().executingAction = true;
                host.lastActionAt = host.simulation.time.now();
                host.simulation.operationChecker.onJournalEntry(host, JSON.readTree(line));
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
    public Optional<byte[]> read(String name) {
        return host.files.read(name);
    }

    @Override
    public long size(String name) {
        return host.files.size(name);
    }

    @Override
    public byte[] readTail(String name) {
        return host.files.readTail(name);
    }

    @Override
    public String pathOf(String name) {
        return name;
    }
}
