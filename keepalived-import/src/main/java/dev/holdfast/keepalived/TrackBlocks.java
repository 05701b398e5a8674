package dev.holdfast.keepalived;

import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The {@code track_} blocks of an instance or a sync group. */
final class TrackBlocks {
    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final TrackerAndRuleLookup definitions;
    private final List<Ignored> ignored = new ArrayList<>();
    private final List<Reference> scripts = new ArrayList<>();
    private final List<Reference> interfaces = new ArrayList<>();
    private final List<Reference> files = new ArrayList<>();
    private final List<Reference> processes = new ArrayList<>();
    private Optional<Item> swarm = Optional.empty();

    /** One tracked thing. */
    private record Reference(String name, Optional<String> weight, Optional<Boolean> reverse, Source source) {}

    /** A reference that keepalived ignores. */
    private record Ignored(String name, String why, Source source) {}

    TrackBlocks(Diagnostics diagnostics, ValueParser values, TrackerAndRuleLookup definitions) {
        this.definitions = definitions;
        this.diagnostics = diagnostics;
        this.values = values;
    }

    /** Reads the statement; returns false if its keyword is not handled here. */
    boolean read(Statement statement, String label) {
        switch (statement.keyword()) {
            case "track_script" -> references(statement, label, scripts);
            case "track_interface" -> references(statement, label, interfaces);
            case "track_file" -> references(statement, label, files);
            case "track_process" -> references(statement, label, processes);
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Adds the protection that {@code holdfast init} gives a new instance. */
    void followSwarm(Source instance) {
        swarm = Optional.of(new Item("auto", instance));
    }

    /** Whether nothing is tracked. */
    boolean isEmpty() {
        return scripts.isEmpty() && interfaces.isEmpty() && files.isEmpty() && processes.isEmpty();
    }

    /**
     * Leaves out scripts and files with a weight, which keepalived ignores in some instances. There, a file's default
     * weight 1 becomes 0: any value except 0 is a fault. Interfaces and processes keep their weights.
     */
    void ignoreWeights(String why) {
        files.replaceAll(file -> weight("track_file", file).equals("1")
                ? new Reference(file.name(), Optional.of("0"), file.reverse(), file.source())
                : file);
        scripts.removeIf(script -> isIgnored("track_script", script, why));
        files.removeIf(file -> isIgnored("track_file", file, why));
    }

    /** Makes each failure a FAULT, as keepalived does in a group that has a member with priority 255. */
    void clearWeights(String why) {
        clearWeights("track_script", scripts, why);
        clearWeights("track_interface", interfaces, why);
        clearWeights("track_file", files, why);
        clearWeights("track_process", processes, why);
    }

    private void clearWeights(String keyword, List<Reference> references, String why) {
        references.replaceAll(reference -> {
            if (weight(keyword, reference).equals("0")) {
                return reference;
            }
            diagnostics.warnSurprise(
                    reference.source(),
                    reference.name() + " is tracked without a weight, as in keepalived, so its failure causes FAULT: "
                            + why);
            return new Reference(reference.name(), Optional.of("0"), reference.reverse(), reference.source());
        });
    }

    private boolean isIgnored(String keyword, Reference reference, String why) {
        boolean hasWeight = !weight(keyword, reference).equals("0");
        if (hasWeight) {
            ignored.add(new Ignored(reference.name(), why, reference.source()));
        }
        return hasWeight;
    }

    private String weight(String keyword, Reference reference) {
        return reference.weight().orElseGet(() -> definitions.weight(keyword, reference.name()));
    }

    /** Leaves out the instance's own interface: it is always tracked, and keepalived ignores a weight of it. */
    void removeOwnInterface(String ownInterface) {
        interfaces.removeIf(reference -> {
            boolean own = HoconWriter.string(reference.name()).equals(ownInterface);
            if (own) {
                diagnostics.notCarried(
                        reference.source(),
                        "the instance's own interface is always tracked, without a weight, as in keepalived");
            }
            return own;
        });
    }

    /** Reads the lines of a block: a name, and {@code weight NUMBER [reverse]} if it has its own. */
    private void references(Statement statement, String label, List<Reference> into) {
        for (Statement entry : values.entries(statement, label)) {
            Source source = new Source(entry.at(), label);
            // A trailing comma is a typo after an interface, but can be part of a tracker's name.
            String name = statement.keyword().equals("track_interface")
                    ? values.withoutComma(entry.keyword(), entry.at(), label)
                    : ValueParser.name(entry.keyword());
            List<String> words = entry.words();
            Optional<String> why = definitions.whyUntracked(statement.keyword(), name);
            if (why.isPresent()) {
                ignored.add(new Ignored(name, why.get(), source));
            } else if (!words.isEmpty()
                    && (words.size() == 1 || !words.getFirst().equals("weight"))) {
                ignored.add(new Ignored(name, "\"" + String.join(" ", words) + "\" after it is not a weight", source));
            } else if (into.stream().anyMatch(other -> other.name().equals(name))) {
                diagnostics.warnSurprise(
                        source, name + " is listed twice, and the first line is used, as in keepalived");
            } else {
                into.add(new Reference(
                        name,
                        words.stream().skip(1).findFirst().flatMap(weight -> values.weight(weight, 254, source)),
                        words.stream().skip(2).findFirst().map(word -> word.equals("reverse")),
                        source));
            }
        }
    }

    /** @param addressesText the addresses of the instance or group, as text for warnings */
    void write(HoconWriter writer, String addressesText) {
        for (Ignored reference : ignored) {
            diagnostics.warnSurprise(
                    reference.source(),
                    reference.name() + " cannot move " + addressesText + " away from this host, as in keepalived: "
                            + reference.why());
        }
        if (isEmpty() && swarm.isEmpty()) {
            return;
        }
        writer.open("track");
        write(writer, "scripts", scripts);
        write(writer, "interfaces", interfaces);
        write(writer, "files", files);
        write(writer, "processes", processes);
        swarm.ifPresent(value -> {
            writer.comment(
                    "Added by Holdfast: once this host is in a Swarm, the VIP fails over if Docker is down or the"
                            + " node is drained.");
            writer.put("swarm", value);
        });
        writer.close();
    }

    private static void write(HoconWriter writer, String key, List<Reference> references) {
        if (references.isEmpty()) {
            return;
        }
        List<Item> items = new ArrayList<>();
        for (Reference reference : references) {
            String target = HoconWriter.string(reference.name());
            String options =
                    reference.weight().map(weight -> ", weight = " + weight).orElse("")
                            + reference
                                    .reverse()
                                    .map(reverse -> ", reverse = " + reverse)
                                    .orElse("");
            items.add(new Item(options.isEmpty() ? target : "{ name = " + target + options + " }", reference.source()));
        }
        writer.putList(key, items);
    }
}
