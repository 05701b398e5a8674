package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.report.Position;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The base class for the named blocks of a keepalived.conf. Each becomes a HOCON object with the same name. */
abstract sealed class NamedSection permits InstanceSection, GroupSection, ScriptSection {
    final Diagnostics diagnostics;
    final ValueParser values;

    /** The block's first line, with a label such as {@code vrrp_instance VI_1}. */
    final Source header;

    final Map<String, Item> settings = new TreeMap<>();
    private final Block block;
    private final String name;
    private final Map<Position, String> omissions = new TreeMap<>();

    NamedSection(Diagnostics diagnostics, ValueParser values, Block block, String name, Statement section) {
        this.diagnostics = diagnostics;
        this.values = values;
        this.block = block;
        this.name = name;
        this.header = new Source(section.at(), section.keyword() + " " + name);
    }

    /** Reads all lines of the block. Each subclass calls this once, from its constructor. */
    final void readAll(Statement section) {
        for (Statement statement : section.inner()) {
            String label = header.label() + ": " + statement.keyword();
            if (!read(statement, label, new Source(statement.at(), label))) {
                diagnostics.reportUnconverted(statement, label, block);
                omissions.put(statement.at(), statement.keyword());
            }
        }
    }

    /** Reads one line of the block; returns false if its keyword has no equivalent. */
    abstract boolean read(Statement statement, String label, Source source);

    /** Warns about a keyword that has no equivalent, and records it for a comment in the HOCON. */
    final void skip(Position at, String label, Block within, String keyword) {
        diagnostics.warnIgnoredKeyword(at, label, within, keyword);
        omissions.put(at, keyword);
    }

    final void set(String key, Optional<Item> item) {
        item.ifPresent(found -> diagnostics.putOnce(settings, key, found));
    }

    /** Opens the HOCON object, after comments that give the block's original line and its unconverted keywords. */
    final void open(HoconWriter writer) {
        writer.comment(header.label() + ", " + diagnostics.describePosition(header.position()));
        diagnostics.writeOmissionComments(writer, omissions);
        writer.open(name, header);
    }
}
