import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lets a Java runtime from Debian 13 run with glibc 2.34. Usage: java LowerGlibc.java RUNTIME
 *
 * <p>glibc 2.38 added variants of a few old functions, and the compiler picks them unasked. The new scanf and strtol also read binary
 * numbers, and the new fmod drops SVID error handling. This binds the calls to the old variants, as a build on an older system would. No
 * code changes. It leaves a file that needs any other new function as it is, and exits with status 1.
 */
final class LowerGlibc {
    private static final int NEWEST_MINOR = 34;
    private static final String C23 = "__isoc23_";

    // The names in comments are those of elf(5), for 64 bits.
    private static final int ELF_MAGIC = 0x464c457f;
    private static final int SHT_DYNSYM = 11;
    private static final int SHT_GNU_VERNEED = 0x6ffffffe;
    private static final int SHT_GNU_VERSYM = 0x6fffffff;
    private static final int SECTION_SIZE = 64;
    private static final int SYMBOL_SIZE = 24;
    /** The loader binds a symbol without a version to its original variant. */
    private static final short VER_NDX_GLOBAL = 1;

    private record Section(int type, int offset, int size, int link) {}

    private final Path file;
    private final ByteBuffer elf;
    private final List<Section> sections = new ArrayList<>();

    private LowerGlibc(Path file) throws IOException {
        this.file = file;
        this.elf = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        if (elf.limit() < Integer.BYTES || elf.getInt(0) != ELF_MAGIC) {
            return;
        }
        for (int i = 0; i < elf.getShort(60); i++) { // e_shnum
            int at = elf.getInt(40) + i * SECTION_SIZE; // e_shoff
            sections.add(
                    new Section(elf.getInt(at + 4), elf.getInt(at + 24), elf.getInt(at + 32), elf.getInt(at + 40)));
        }
    }

    public static void main(String[] args) throws IOException {
        try (Stream<Path> files = Files.walk(Path.of(args[0]))) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                new LowerGlibc(file).lower();
            }
        } catch (UnsupportedOperationException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }

    private void lower() throws IOException {
        if (sections.stream().noneMatch(section -> section.type() == SHT_GNU_VERNEED)) {
            return;
        }
        Set<Short> dropped = dropNewVersions();
        if (dropped.isEmpty()) {
            return;
        }
        Section symbols = section(SHT_DYNSYM);
        for (int i = 0; i < symbols.size() / SYMBOL_SIZE; i++) {
            int version = section(SHT_GNU_VERSYM).offset() + i * Short.BYTES;
            if (dropped.contains(elf.getShort(version))) {
                useOldName(symbols.offset() + i * SYMBOL_SIZE); // st_name
                elf.putShort(version, VER_NDX_GLOBAL);
            }
        }
        Files.write(file, elf.array());
    }

    /** Overwrites each need for a new version with an older need from the same library. Returns the indexes of those versions. */
    private Set<Short> dropNewVersions() {
        Set<Short> dropped = new HashSet<>();
        for (int library : chain(section(SHT_GNU_VERNEED).offset())) {
            List<Integer> needs = chain(library + elf.getInt(library + 8)); // vn_aux
            for (int need : needs.stream().filter(this::isNew).toList()) {
                int old = needs.stream()
                        .filter(other -> !isNew(other))
                        .findFirst()
                        .orElseThrow(() -> missing(string(need + 8)));
                elf.putInt(need, elf.getInt(old)); // vna_hash
                elf.putInt(need + 8, elf.getInt(old + 8)); // vna_name
                dropped.add(elf.getShort(need + 6)); // vna_other
            }
        }
        return dropped;
    }

    private boolean isNew(int need) {
        String version = string(need + 8); // vna_name
        if (version.startsWith("GLIBC_ABI_")) {
            throw missing(version);
        }
        return version.startsWith("GLIBC_2.") && Integer.parseInt(version.split("\\.")[1]) > NEWEST_MINOR;
    }

    private void useOldName(int field) {
        String name = string(field);
        if (name.matches(C23 + "v?[fs]scanf")) {
            elf.put(stringOffset(field), "__isoc99_".getBytes(StandardCharsets.US_ASCII));
        } else if (name.matches(C23 + "strtou?ll?")) {
            elf.putInt(field, elf.getInt(field) + C23.length());
        } else if (!name.matches("fmodf?")) {
            throw missing(name);
        }
    }

    private UnsupportedOperationException missing(String name) {
        return new UnsupportedOperationException(file + " needs " + name + " from a glibc after 2." + NEWEST_MINOR);
    }

    /** The offsets of a list's entries. vn_next and vna_next are in the same place. */
    private List<Integer> chain(int first) {
        return Stream.iterate(first, at -> at != 0, at -> elf.getInt(at + 12) == 0 ? 0 : at + elf.getInt(at + 12))
                .toList();
    }

    private Section section(int type) {
        return sections.stream()
                .filter(section -> section.type() == type)
                .findFirst()
                .orElseThrow();
    }

    private int stringOffset(int field) {
        return sections.get(section(SHT_DYNSYM).link()).offset() + elf.getInt(field);
    }

    private String string(int field) {
        StringBuilder text = new StringBuilder();
        for (int at = stringOffset(field); elf.get(at) != 0; at++) {
            text.append((char) elf.get(at));
        }
        return text.toString();
    }
}
