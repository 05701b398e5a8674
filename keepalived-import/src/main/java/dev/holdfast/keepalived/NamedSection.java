package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.report.Position;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A block of keepalived.conf that has a name, and becomes a HOCON object of that name. */
abstract sealed class NamedSection permits InstanceSection, GroupSection, ScriptSection {
    final Diagnostics diagnostics;
    final ValueParser values;

    /** The block's first line, with a label such as {@code vrrp_instance VI_1}. */
    final Source header;

    final Map<String, Item> settings = new TreeMap<>();
    private final Block block;
    private final String name;
    private final Map<Position, String> omissions = new TreeMap<>();

    /**
     * @param block the kind of block
     * @param name what the user calls it
     */
    NamedSection(Diagnostics diagnostics, ValueParser values, Block block, String name, Statement section) {
        this.diagnostics = diagnostics;
        this.values = values;
        this.block = block;
        this.name = name;
        this.header = new Source(section.at(), section.keyword() + " " + name);
    }

    /** To be called once by the constructor of each kind. */
    final void readAll(Statement section) {
        for (Statement statement : section.inner()) {
            String label = header.label() + ": " + statement.keyword();
            if (!read(statement, label, new Source(statement.at(), label))) {
                diagnostics.reportUnconverted(statement, label, block);
                omissions.put(statement.at(), statement.keyword());
            }
        }
    }

    /** Reads one keyword; false if it has no counterpart. */
    abstract boolean read(Statement statement, String label, Source source);

    /** Warns about a keyword without a counterpart, and notes it for a comment in the HOCON. */
    final void skip(Position at, String label, Block within, String keyword) {
        diagnostics.warnIgnoredKeyword(at, label, within, keyword);
        omissions.put(at, keyword);
    }

    final void set(String key, Optional<Item> item) {
        item.ifPresent(found -> diagnostics.putOnce(settings, key, found));
    }

    /** Opens the HOCON object, below comments that say where it comes from and what was left out. */
    final void open(HoconWriter writer) {
        writer.comment(header.label() + ", " + diagnostics.describePosition(header.position()));
        diagnostics.writeOmissionComments(writer, omissions);
        writer.open(name, header);
    }
}
