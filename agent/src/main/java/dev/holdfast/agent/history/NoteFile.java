package dev.holdfast.agent.history;

import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The notes on disk, one on each line. If the disk fails, they are still in memory and on the other hosts. For one thread. */
final class NoteFile {
    static final String NAME = "history.jsonl";

    private static final Logger LOG = LoggerFactory.getLogger(NoteFile.class);

    /** The last free space belongs to healing's journal. */
    private static final long MIN_FREE_BYTES = 2 << 20;

    private final Path directory;
    private final StateFolder folder;
    private List<Note> saved = List.of();
    private long lines;
    private boolean failing;

    NoteFile(Path directory) {
        this.directory = directory;
        this.folder = StateFolder.in(directory);
    }

    List<Note> load() {
        try {
            String text =
                    new String(Objects.requireNonNullElse(folder.read(NAME), new byte[0]), StandardCharsets.UTF_8);
            lines = text.lines().count();
            saved = text.lines()
                    .limit(2L * EventLog.MAX_NOTES)
                    .flatMap(line -> parse(line).stream())
                    .toList();
        } catch (IOException e) {
            fail(e);
        }
        return saved;
    }

    private static Optional<Note> parse(String line) {
        try {
            return Optional.of(JsonCodec.read(line, Note.class));
        } catch (IOException e) {
            // A power loss can tear a line.
            return Optional.empty();
        }
    }

    /** Appends what is new. Now and then it writes the file anew, without the notes that were dropped. */
    void save(List<Note> all) {
        List<Note> fresh = new ArrayList<>(all);
        fresh.removeAll(new HashSet<>(saved));
        try {
            if (Files.exists(directory) && directory.toFile().getFreeSpace() < MIN_FREE_BYTES) {
                throw new IOException("the disk is full");
            }
            if (failing || lines + fresh.size() > 2L * EventLog.MAX_NOTES) {
                folder.replace(NAME, (text(all) + "\n").getBytes(StandardCharsets.UTF_8));
                lines = all.size();
            } else if (!fresh.isEmpty()) {
                folder.append(NAME, text(fresh));
                lines += fresh.size();
            }
            saved = all;
            failing = false;
        } catch (IOException e) {
            fail(e);
        }
    }

    private static String text(List<Note> notes) {
        return notes.stream().map(JsonCodec::verbatim).collect(Collectors.joining("\n"));
    }

    private void fail(IOException e) {
        if (!failing) {
            LOG.warn("The history is not kept in {}: {}", folder.pathOf(NAME), StateFolder.explain(e));
        }
        failing = true;
    }
}
