package dev.holdfast.config.loader;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.VrrpConfig.GroupConfig;
import dev.holdfast.config.loader.HoconSection.ListItem;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Suggestions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads {@code vrrp.groups}. A sync group is a set of VRRP instances that fail over together. This reader checks
 * that every member exists and belongs to only one group.
 */
final class GroupReader {
    /** Describes a valid value in error messages. */
    private static final String ACCEPTED_MEMBERS = "a list of one or more instance names";

    private final ConfigReport report;
    private final Map<String, InstanceConfig> instances = new LinkedHashMap<>();
    private final Map<String, String> groupByInstance = new LinkedHashMap<>();

    GroupReader(ConfigReport report, List<InstanceConfig> instances) {
        this.report = report;
        instances.forEach(instance -> this.instances.put(instance.name(), instance));
    }

    /**
     * Reads all groups, sorted by name.
     *
     * @param trackReader reads a group's {@code track} section
     * @param hookReader reads a group's {@code notify} section
     */
    List<GroupConfig> read(
            HoconSection vrrp,
            Function<HoconSection, TrackConfig> trackReader,
            Function<HoconSection, NotifyConfig> hookReader) {
        List<GroupConfig> groups = new ArrayList<>();
        for (HoconSection.NamedSection named : vrrp.namedSections("groups")) {
            HoconSection section = named.section().withTemplate("group");
            NameRules.checkName(report, section.path(), named.name());
            List<String> members = readMembers(named.name(), section);
            TrackConfig track = trackReader.apply(section.section("track"));
            NotifyConfig notify = hookReader.apply(section.section("notify"));
            section.rejectUnknownKeys();
            groups.add(new GroupConfig(named.name(), members, track, notify));
        }
        return groups;
    }

    private List<String> readMembers(String group, HoconSection section) {
        section.requirePresent("members", ACCEPTED_MEMBERS);
        if (section.isEmptyList("members")) {
            report.addFault(FaultReason.OUT_OF_RANGE, section.path("members"), "[]", ACCEPTED_MEMBERS);
        }
        List<String> members = new ArrayList<>();
        for (ListItem<String> member : section.readList("members", ACCEPTED_MEMBERS, text -> text)) {
            String name = member.value();
            if (!instances.containsKey(name)) {
                String knownNames = instances.isEmpty() ? "none is defined" : String.join(", ", instances.keySet());
                report.addFault(
                        FaultReason.DANGLING_REFERENCE,
                        member.path(),
                        name,
                        "the name of an instance under holdfast.vrrp.instances (" + knownNames + ")"
                                + Suggestions.didYouMean(name, instances.keySet()));
                continue;
            }
            String otherGroup = groupByInstance.putIfAbsent(name, group);
            if (otherGroup != null) {
                report.addFault(
                        FaultReason.DUPLICATE,
                        member.path(),
                        name,
                        "each instance in only one group; this one is already in " + otherGroup);
                continue;
            }
            members.add(name);
        }
        warnIfPrioritiesDiffer(section, members);
        return members;
    }

    private void warnIfPrioritiesDiffer(HoconSection section, List<String> members) {
        long distinctPriorities = instances.values().stream()
                .filter(instance -> members.contains(instance.name()))
                .map(instance -> instance.spec().priority())
                .distinct()
                .count();
        if (distinctPriorities > 1) {
            report.addWarning(
                    WarningReason.GROUP_PRIORITIES,
                    section.path("members"),
                    "the members have different priorities; if each of two hosts has the higher priority"
                            + " in one member, the current MASTER stays MASTER");
        }
    }
}
