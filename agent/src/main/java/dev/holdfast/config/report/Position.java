package dev.holdfast.config.report;

import java.util.Optional;

/**
 * The location in a configuration file that an error or a warning refers to. Positions sort by file, then by
 * line.
 *
 * @param file the file's name as the user gave it
 * @param line the line number, starting at 1; 0 refers to the file as a whole
 */
public record Position(String file, int line) implements Comparable<Position> {

    /** Returns the position of a file as a whole, for problems that have no particular line. */
    public static Position of(String file) {
        return new Position(file, 0);
    }

    @Override
    public int compareTo(Position other) {
        int byFile = file.compareTo(other.file);
        return byFile != 0 ? byFile : Integer.compare(line, other.line);
    }

    /**
     * Formats the position followed by the key. The key is cut off at its first unusual character, because a syntax
     * mistake can turn a secret value into part of a key.
     */
    public String withKey(Optional<String> key) {
        return this
                + key.map(name -> ", " + name.replaceFirst("(?s)\\.?[^\\w.\\[\\]-].*", ""))
                        .orElse("");
    }

    /** Returns {@code FILE:LINE}, or {@code FILE} for the file as a whole. */
    @Override
    public String toString() {
        return line > 0 ? file + ":" + line : file;
    }
}
