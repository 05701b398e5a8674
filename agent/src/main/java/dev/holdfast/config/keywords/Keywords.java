package dev.holdfast.config.keywords;

import static dev.holdfast.config.keywords.Keywords.Block.TOP;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import dev.holdfast.config.report.Suggestions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The VRRP keywords of keepalived, with the result of importing each, as listed in {@code keywords.conf}.
 */
public final class Keywords {
    /** The block that contains a keyword. */
    public enum Block {
        /** Outside of all blocks. */
        TOP,
        GLOBAL_DEFS,
        VRRP_INSTANCE,
        AUTHENTICATION,
        AUTH_HMAC,
        VRRP_SCRIPT,
        VRRP_SYNC_GROUP,
        GARP_GROUP,
        TRACK_GROUP;

        /** Returns the keyword that opens the block, or {@code top level}. */
        public String title() {
            return this == TOP ? "top level" : name().toLowerCase(Locale.ROOT);
        }
    }

    /** What the importer does with a keyword. */
    public enum Outcome {
        SUPPORTED,
        PARTIALLY_SUPPORTED,
        IGNORED,
        /** The keyword is an error, because ignoring it would change the failover. Its note names the replacement. */
        REJECTED
    }

    /**
     * One keyword in one block.
     *
     * @param note the equivalent or replacement in Holdfast, or the reason why the keyword is ignored
     */
    public record Keyword(Block block, String name, Outcome outcome, String note) {}

    private static final Config FILE =
            ConfigFactory.parseResources(Keywords.class, "keywords.conf").resolve(ConfigResolveOptions.noSystem());

    private static final Set<String> NESTED_BLOCKS = Set.copyOf(FILE.getStringList("nested-blocks"));
    private static final List<Keyword> TABLE =
            Stream.of(Block.values()).flatMap(Keywords::read).toList();
    private static final Map<String, List<Keyword>> BY_NAME =
            TABLE.stream().collect(Collectors.groupingBy(Keyword::name));
    private static final Map<Block, List<String>> NAMES = TABLE.stream()
            .sorted(Comparator.comparing(Keyword::name))
            .collect(Collectors.groupingBy(Keyword::block, Collectors.mapping(Keyword::name, Collectors.toList())));

    private Keywords() {}

    private static Stream<Keyword> read(Block block) {
        List<Keyword> keywords = new ArrayList<>();
        for (Config entry : FILE.getConfigList("blocks." + block.name().toLowerCase(Locale.ROOT))) {
            for (Outcome outcome : Outcome.values()) {
                String key = outcome.name().toLowerCase(Locale.ROOT).replace('_', '-');
                if (entry.hasPath(key)) {
                    String note = entry.getString("note");
                    entry.getStringList(key).forEach(name -> keywords.add(new Keyword(block, name, outcome, note)));
                }
            }
        }
        return keywords.stream();
    }

    /** Returns all keywords, ordered by block. */
    public static List<Keyword> all() {
        return TABLE;
    }

    /** Looks up a keyword that is valid in the given block. */
    public static Optional<Keyword> find(Block block, String name) {
        return named(name).filter(keyword -> keyword.block() == block).findFirst();
    }

    private static Stream<Keyword> named(String name) {
        return BY_NAME.getOrDefault(name, List.of()).stream();
    }

    /** Returns the block that a keyword opens, if its inner keywords are in the table. */
    public static Optional<Block> blockOf(String keyword) {
        return Stream.of(Block.values())
                .filter(block -> block != TOP && block.title().equals(keyword))
                .findFirst();
    }

    /** Returns whether a keyword opens a block; {@code outer} is the enclosing keyword, empty at the top level. */
    public static boolean opensBlock(String outer, String keyword) {
        if (outer.isEmpty()) {
            return blockOf(keyword).isPresent();
        }
        return NESTED_BLOCKS.contains(keyword)
                && blockOf(outer).flatMap(block -> find(block, keyword)).isPresent();
    }

    /** Returns whether the keyword's value is a command line, with quotes and escapes as in a shell. */
    public static boolean takesCommand(String keyword) {
        return keyword.equals("script") || keyword.startsWith("notify");
    }

    public static boolean isKnown(String name) {
        return BY_NAME.containsKey(name);
    }

    /** Returns the warning text for a keyword that was not converted. */
    public static String explain(Block block, String name) {
        Optional<Keyword> known = find(block, name);
        if (known.isPresent() && known.get().outcome() == Outcome.IGNORED) {
            return "is ignored: " + known.get().note();
        }
        if (isKnown(name)) {
            return "is not valid here and is ignored; it belongs in "
                    + named(name)
                            .map(Keyword::block)
                            .sorted()
                            .distinct()
                            .map(Block::title)
                            .collect(Collectors.joining(" or "));
        }
        return "is not a known keyword and is ignored"
                + Suggestions.didYouMean(name, NAMES.getOrDefault(block, List.of()));
    }
}
