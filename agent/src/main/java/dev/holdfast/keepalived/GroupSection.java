package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.keepalived.Statement.Word;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Converts a {@code vrrp_sync_group} block. */
final class GroupSection extends NamedSection {
    private final List<Item> members = new ArrayList<>();
    private final TrackBlocks tracks;
    private final NotifyOptions hooks;
    private boolean usesWeights;

    /**
     * Reads the block.
     *
     * @param scriptUser the default user of hooks
     * @param scripts the scripts that are defined above this block, by name
     */
    GroupSection(
            Diagnostics diagnostics,
            ValueParser values,
            String name,
            Statement section,
            Optional<Item> scriptUser,
            Map<String, ScriptSection> scripts) {
        super(diagnostics, values, Block.VRRP_SYNC_GROUP, name, section);
        this.tracks = new TrackBlocks(diagnostics, values, scripts);
        this.hooks = new NotifyOptions(diagnostics, values, scriptUser);
        readAll(section);
    }

    @Override
    boolean read(Statement statement, String label, Source source) {
        if (hooks.read(statement, label) || tracks.read(statement, label)) {
            return true;
        }
        switch (statement.keyword()) {
            case "group" -> readMembers(statement, label);
            case "sync_group_tracking_weight", "global_tracking" -> usesWeights = true;
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Reads the member names; a line may have several. */
    private void readMembers(Statement statement, String label) {
        for (Statement entry : values.entries(statement, label)) {
            List<Word> words = new ArrayList<>(entry.arguments());
            words.addFirst(new Word(entry.keyword(), false));
            for (Word word : words) {
                String member = ValueParser.name(values.withoutComma(word.text(), entry.at(), label));
                members.add(new Item(HoconWriter.string(member), new Source(entry.at(), label)));
            }
        }
    }

    /**
     * Drops members that do not exist or belong to an earlier group, as keepalived does.
     *
     * @param ungrouped the instances that are not in a group yet; this method removes the group's members from it
     * @return whether the group still has a member
     */
    boolean keepMembers(Set<String> instances, Set<String> ungrouped) {
        members.removeIf(member -> {
            String instance = member.unquoted();
            boolean wasUngrouped = ungrouped.remove(instance);
            if (!wasUngrouped) {
                diagnostics.warnQuirk(
                        member.source(),
                        instance + (instances.contains(instance) ? " is already in a group" : " is not an instance")
                                + " and is ignored, as in keepalived");
            }
            return !wasUngrouped;
        });
        if (members.isEmpty()) {
            diagnostics.warnQuirk(header, "has no members and is ignored, as in keepalived");
        }
        return !members.isEmpty();
    }

    boolean hasMember(String instance) {
        return members.stream().map(Item::rendered).anyMatch(HoconWriter.string(instance)::equals);
    }

    /** Returns whether the instance is a member and the group lacks {@code sync_group_tracking_weight}. */
    boolean ignoresWeightsOf(String instance) {
        return !usesWeights && hasMember(instance);
    }

    /** See {@link TrackBlocks#clearWeights}. */
    void clearWeights(String why) {
        tracks.clearWeights(why);
    }

    void write(HoconWriter writer) {
        open(writer);
        writer.putListIfAny("members", members);
        tracks.write(writer, "the VIPs of its members");
        hooks.write(writer);
        writer.close();
    }
}
