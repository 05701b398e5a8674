package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.swarm.host.DiskSpace;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the {@link EventLog} in the state directory, with one JSON entry per line. I/O errors are only
 * logged, because the entries remain in memory and on the other hosts. Not thread-safe.
 */
final class EventLogFile {
    static final String NAME = "history.jsonl";

    private static final Logger LOG = LoggerFactory.getLogger(EventLogFile.class);

    /** The file is compacted when it would grow beyond this number of lines. */
    private static final long MAX_LINES = 2L * EventLog.MAX_ENTRIES;

    /** Nothing is written below this much free space, which is reserved for the more important self-healing journal. */
    private static final long MIN_FREE_BYTES = 2 << 20;

    private final Path directory;
    private final StateDirectory stateFiles;
    private List<LogEntry> saved = List.of();
    private long lineCount;
    private boolean failing;

    EventLogFile(Path directory) {
        this.directory = directory;
        this.stateFiles = StateDirectory.in(directory);
    }

    /** Reads the stored entries, skipping lines that cannot be parsed. */
    List<LogEntry> load() {
        try {
            byte[] tail = stateFiles.readTail(NAME);
            List<String> lines =
                    new String(tail, StandardCharsets.UTF_8).lines().toList();
            // A file that was too large to be read completely is compacted by the next save.
            lineCount = tail.length < stateFiles.size(NAME) ? MAX_LINES + 1 : lines.size();
            saved = lines.stream()
                    .skip(Math.max(0, lines.size() - MAX_LINES))
                    .flatMap(line -> parse(line).stream())
                    .toList();
        } catch (IOException e) {
            onFailure(e);
        }
        return saved;
    }

    private static Optional<LogEntry> parse(String line) {
        try {
            return Optional.of(JsonCodec.read(line, LogEntry.class));
        } catch (IOException e) {
            // A power loss can leave a partly written line.
            return Optional.empty();
        }
    }

    /**
     * Appends the entries that are not yet stored. Rewrites the whole file if it is too long or an earlier access
     * failed.
     */
    void save(List<LogEntry> entries) {
        List<LogEntry> unsaved = new ArrayList<>(entries);
        unsaved.removeAll(new HashSet<>(saved));
        try {
            if (DiskSpace.writableBytes(directory) < MIN_FREE_BYTES) {
                throw new IOException("the disk is full");
            }
            if (failing || lineCount + unsaved.size() > MAX_LINES) {
                stateFiles.replace(NAME, (toJsonLines(entries) + "\n").getBytes(StandardCharsets.UTF_8));
                lineCount = entries.size();
            } else if (!unsaved.isEmpty()) {
                stateFiles.append(NAME, toJsonLines(unsaved));
                lineCount += unsaved.size();
            }
            saved = entries;
            failing = false;
        } catch (IOException e) {
            onFailure(e);
        }
    }

    private static String toJsonLines(List<LogEntry> entries) {
        return entries.stream().map(JsonCodec::writeVerbatim).collect(Collectors.joining("\n"));
    }

    private void onFailure(IOException e) {
        if (!failing) {
            LOG.warn("Cannot save the history to {}: {}", stateFiles.pathOf(NAME), StateDirectory.describeError(e));
        }
        failing = true;
    }
}
