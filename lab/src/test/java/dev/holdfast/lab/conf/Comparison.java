package dev.holdfast.lab.conf;

import dev.holdfast.lab.LabException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Lets keepalived and Holdfast parse the same file, and compares the resulting settings. */
final class Comparison {
    private static final String NOTHING = "-";

    private final Path directory;
    private final KeepalivedReader keepalived;

    Comparison(Path directory, List<String> moreInterfaces) {
        this.directory = directory;
        keepalived = new KeepalivedReader(directory, moreInterfaces);
    }

    /** Returns the reason why keepalived rejects a file, or empty if it accepts the file. */
    Optional<String> keepalivedRefusal(String text) {
        return keepalived.read(write(text)).refusal();
    }

    /** Returns all differences that are not among the {@link KnownDifferences}. */
    List<Difference> of(String text) {
        Path conf = write(text);
        Reading theirs = keepalived.read(conf);
        if (theirs.refusal().isPresent()) {
            // No user can be running a file that keepalived rejects, so Holdfast may treat it in any way.
            return List.of();
        }
        Reading ours = HoldfastReader.read(conf);
        if (ours.refusal().isPresent()) {
            Difference refused =
                    new Difference(Difference.REFUSED, "runs it", ours.refusal().get());
            return KnownDifferences.covers(refused, text) ? List.of() : List.of(refused);
        }
        return differences(theirs.settings(), ours.settings()).stream()
                .filter(difference -> !KnownDifferences.covers(difference, text))
                .toList();
    }

    private static List<Difference> differences(Map<String, String> theirs, Map<String, String> ours) {
        Set<String> owners = owners(theirs);
        owners.retainAll(owners(ours));
        Set<String> names = new TreeSet<>(theirs.keySet());
        names.addAll(ours.keySet());
        Set<Difference> differences = new LinkedHashSet<>();
        for (String name : names) {
            String owner = owner(name);
            if (!owners.contains(owner)) {
                // If only one program has this instance, group or script, report that instead of each of its settings.
                boolean there = theirs.containsKey(name);
                differences.add(new Difference(
                        owner + ": " + owner.replaceFirst("(^group|^script)? .*", "$1") + " exists",
                        String.valueOf(there),
                        String.valueOf(!there)));
            } else if (!theirs.getOrDefault(name, NOTHING).equals(ours.getOrDefault(name, NOTHING))) {
                differences.add(
                        new Difference(name, theirs.getOrDefault(name, NOTHING), ours.getOrDefault(name, NOTHING)));
            }
        }
        return List.copyOf(differences);
    }

    private static String owner(String setting) {
        return setting.substring(0, setting.indexOf(": "));
    }

    private static Set<String> owners(Map<String, String> settings) {
        return settings.keySet().stream().map(Comparison::owner).collect(Collectors.toCollection(HashSet::new));
    }

    private Path write(String text) {
        try (DirectoryStream<Path> stale = Files.newDirectoryStream(directory, "*.inc")) {
            for (Path file : stale) {
                Files.delete(file);
            }
            String[] files = text.split("(?m)^" + RandomConf.FILE + "(?=\\w+\\.inc\\R)", -1);
            for (int i = 1; i < files.length; i++) {
                String[] nameAndText = files[i].split("\\R", 2);
                Files.writeString(directory.resolve(nameAndText[0]), nameAndText[1]);
            }
            return Files.writeString(directory.resolve("keepalived.conf"), files[0]);
        } catch (IOException e) {
            throw new LabException("cannot write into " + directory, e);
        }
    }

    /** Removes as many lines as possible while the file still shows the given kind of difference. */
    String shrink(String text, String kind) {
        List<String> lines = new ArrayList<>(List.of(text.split("\n", -1)));
        for (int size = lines.size() / 2; size > 0; size /= 2) {
            for (int from = 0; from < lines.size(); ) {
                List<String> fewer = new ArrayList<>(lines);
                fewer.subList(from, Math.min(from + size, lines.size())).clear();
                if (differs(fewer, kind)) {
                    lines = fewer;
                } else {
                    from += size;
                }
            }
        }
        return String.join("\n", lines) + "\n";
    }

    private boolean differs(List<String> lines, String kind) {
        return of(String.join("\n", lines) + "\n").stream()
                .anyMatch(difference -> difference.kind().equals(kind));
    }
}
