package dev.holdfast.keepalived;

import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Converts the {@code track_script} and {@code track_interface} blocks of an instance or a sync group. */
final class TrackBlocks {
    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final Map<String, ScriptSection> definitions;
    private final List<Ignored> ignored = new ArrayList<>();
    private final List<Reference> scripts = new ArrayList<>();
    private final List<Reference> interfaces = new ArrayList<>();
    private Optional<Item> swarm = Optional.empty();

    /** A tracked script or interface. If the entry has no weight of its own, {@code defaultWeight} applies. */
    private record Reference(
            String name, Optional<String> weight, String defaultWeight, Optional<Boolean> reverse, Source source) {
        boolean isWeighted() {
            return !weight.orElse(defaultWeight).equals("0");
        }
    }

    /** A reference that keepalived ignores. */
    private record Ignored(String name, String why, Source source) {}

    TrackBlocks(Diagnostics diagnostics, ValueParser values, Map<String, ScriptSection> definitions) {
        this.definitions = definitions;
        this.diagnostics = diagnostics;
        this.values = values;
    }

    /** Reads the statement; returns false if its keyword is not handled here. */
    boolean read(Statement statement, String label) {
        switch (statement.keyword()) {
            case "track_script" -> readReferences(statement, label, scripts);
            case "track_interface" -> readReferences(statement, label, interfaces);
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Adds {@code track.swarm = auto}, which {@code holdfast init} also gives every new instance. */
    void trackSwarm(Source instance) {
        swarm = Optional.of(new Item("auto", instance));
    }

    /** Drops the scripts that have a weight, which keepalived ignores in some instances. Interfaces keep theirs. */
    void ignoreWeights(String why) {
        for (Reference script : List.copyOf(scripts)) {
            if (script.isWeighted()) {
                scripts.remove(script);
                ignored.add(new Ignored(script.name(), why, script.source()));
            }
        }
    }

    /**
     * Sets all weights to 0, so that any failure causes FAULT. keepalived does this if a group member has priority 255.
     */
    void clearWeights(String why) {
        scripts.replaceAll(script -> withoutWeight(script, why));
        interfaces.replaceAll(link -> withoutWeight(link, why));
    }

    private Reference withoutWeight(Reference reference, String why) {
        if (!reference.isWeighted()) {
            return reference;
        }
        diagnostics.warnQuirk(
                reference.source(),
                reference.name() + " is tracked without a weight, as in keepalived, so its failure causes FAULT: "
                        + why);
        return new Reference(
                reference.name(), Optional.of("0"), reference.defaultWeight(), reference.reverse(), reference.source());
    }

    /** Drops the instance's own interface, which is always tracked. keepalived ignores its weight too. */
    void removeOwnInterface(String ownInterface) {
        interfaces.removeIf(reference -> {
            boolean own = HoconWriter.string(reference.name()).equals(ownInterface);
            if (own) {
                diagnostics.warnNotConverted(
                        reference.source(),
                        "the instance's own interface is always tracked, without a weight, as in keepalived");
            }
            return own;
        });
    }

    /** Reads a block in which each line has the form {@code NAME [weight NUMBER [reverse]]}. */
    private void readReferences(Statement statement, String label, List<Reference> into) {
        boolean isScript = statement.keyword().equals("track_script");
        for (Statement entry : values.entries(statement, label)) {
            Source source = new Source(entry.at(), label);
            // A trailing comma is a typo after an interface, but can be part of a tracker's name.
            String name = isScript
                    ? ValueParser.name(entry.keyword())
                    : values.withoutComma(entry.keyword(), entry.at(), label);
            List<String> words = entry.words();
            Optional<String> why = isScript ? whyUntracked(name) : Optional.empty();
            if (why.isPresent()) {
                ignored.add(new Ignored(name, why.get(), source));
            } else if (!words.isEmpty()
                    && (words.size() == 1 || !words.getFirst().equals("weight"))) {
                ignored.add(new Ignored(name, "\"" + String.join(" ", words) + "\" after it is not a weight", source));
            } else if (into.stream().anyMatch(other -> other.name().equals(name))) {
                diagnostics.warnQuirk(source, name + " is listed twice, and the first line is used, as in keepalived");
            } else {
                into.add(new Reference(
                        name,
                        words.stream().skip(1).findFirst().flatMap(weight -> values.weight(weight, 254, source)),
                        isScript ? Objects.requireNonNull(definitions.get(name)).weight() : "0",
                        words.stream().skip(2).findFirst().map(word -> word.equals("reverse")),
                        source));
            }
        }
    }

    /**
     * Returns the reason why keepalived does not track a script, or empty if it does. keepalived resolves names while
     * it reads the file, so it does not find a script that is defined later.
     */
    private Optional<String> whyUntracked(String script) {
        ScriptSection definition = definitions.get(script);
        return definition == null ? Optional.of("it is not defined above this line") : definition.cannotRun();
    }

    /**
     * Writes the {@code track} section, and warns about the entries that keepalived ignores.
     *
     * @param addressesText describes the VIPs of the instance or group in those warnings
     */
    void write(HoconWriter writer, String addressesText) {
        for (Ignored reference : ignored) {
            diagnostics.warnQuirk(
                    reference.source(),
                    reference.name() + " cannot move " + addressesText + " away from this host, as in keepalived: "
                            + reference.why());
        }
        if (scripts.isEmpty() && interfaces.isEmpty() && swarm.isEmpty()) {
            return;
        }
        writer.open("track");
        write(writer, "scripts", scripts);
        write(writer, "interfaces", interfaces);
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
