package dev.holdfast.vrrp.engine.ffi;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Releases the resident pages of read-only file mappings, most of which only the start-up needs. A page that is used again comes back from the page
 * cache, with a minor fault. No data is lost: these mappings have no private pages (smaps(5): {@code Anonymous}).
 */
public final class StartUpMemory {
    private static final Path SMAPS = Path.of("/proc/self/smaps");
    private static final String ANONYMOUS = "Anonymous:";
    private static final Set<String> READ_ONLY = Set.of("r--p", "r--s", "r-xp");
    private static final int MADV_DONTNEED = 4;

    private final List<Mapping> mappings;

    /** Memory from {@code start} to before {@code end}, in bytes. */
    record Mapping(long start, long end) {}

    /**
     * Finds the read-only mappings of files with these endings, which must stay mapped until the process ends. Blocks for some milliseconds.
     *
     * @throws IOException if the system does not tell what is mapped
     */
    public StartUpMemory(String... suffixes) throws IOException {
        mappings = untouched(Files.readAllLines(SMAPS, StandardCharsets.ISO_8859_1), suffixes);
    }

    /** Releases the resident pages. {@return the size of the released mappings in bytes; 0 if the kernel refuses} */
    public long giveBack() {
        long released = 0;
        for (Mapping mapping : mappings) {
            long size = mapping.end() - mapping.start();
            released += Libc.madvise(mapping.start(), size, MADV_DONTNEED) ? size : 0;
        }
        return released;
    }

    /** Parses smaps(5) for mappings of such files that are read-only and were never written. */
    static List<Mapping> untouched(List<String> smaps, String... suffixes) {
        List<Mapping> found = new ArrayList<>();
        Mapping candidate = null;
        for (String line : smaps) {
            if (line.contains("/") && Stream.of(suffixes).anyMatch(line::endsWith)) {
                String[] fields = line.split(" ", 3);
                String[] range = fields[0].split("-", 2);
                candidate = READ_ONLY.contains(fields[1])
                        ? new Mapping(Long.parseUnsignedLong(range[0], 16), Long.parseUnsignedLong(range[1], 16))
                        : null;
            } else if (candidate != null && line.startsWith(ANONYMOUS)) {
                if (line.endsWith(" 0 kB")) {
                    found.add(candidate);
                }
                candidate = null;
            }
        }
        return found;
    }
}
