package dev.holdfast.agent.config;

import dev.holdfast.agent.config.HoconSection.Placed;
import dev.holdfast.agent.config.VrrpConfig.GroupConfig;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Suggestions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Reads the sync groups and checks them against the instances and each other. */
final class GroupReader {
    private static final String MEMBERS_FORM = "a list of the names of instances, at least one";

    private final ConfigReport report;
    private final Map<String, InstanceConfig> instances = new LinkedHashMap<>();
    private final Map<String, String> groupOf = new LinkedHashMap<>();

    GroupReader(ConfigReport report, List<InstanceConfig> instances) {
        this.report = report;
        instances.forEach(instance -> this.instances.put(instance.name(), instance));
    }

    /**
     * Reads {@code groups}.
     *
     * @param tracks reads what a group tracks
     * @param hooks reads a group's hooks
     */
    List<GroupConfig> groups(
            HoconSection vrrp, Function<HoconSection, TrackConfig> tracks, Function<HoconSection, NotifyConfig> hooks) {
        List<GroupConfig> groups = new ArrayList<>();
        for (HoconSection.Named named : vrrp.named("groups")) {
            HoconSection section = named.section();
            NameRules.check(report, section.path(), named.name());
            List<String> members = members(named.name(), section);
            TrackConfig track = tracks.apply(section.section("track"));
            NotifyConfig notify = hooks.apply(section.section("notify"))
                    .withPriorityChanges(section.bool("notify-priority-changes", false));
            section.finish();
            groups.add(new GroupConfig(named.name(), members, track, notify));
        }
        return groups;
    }

    private List<String> members(String group, HoconSection section) {
        section.requirePresent("members", MEMBERS_FORM);
        if (section.isEmptyList("members")) {
            report.fault(FaultReason.OUT_OF_RANGE, section.path("members"), "[]", MEMBERS_FORM);
        }
        List<String> members = new ArrayList<>();
        for (Placed<String> member : section.list("members", MEMBERS_FORM, text -> text)) {
            String name = member.value();
            if (!instances.containsKey(name)) {
                String known = instances.isEmpty() ? "there is none" : String.join(", ", instances.keySet());
                report.fault(
                        FaultReason.DANGLING_REFERENCE,
                        member.path(),
                        name,
                        "the name of an instance under holdfast.vrrp.instances (" + known + ")"
                                + Suggestions.didYouMean(name, instances.keySet()));
                continue;
            }
            String other = groupOf.putIfAbsent(name, group);
            if (other != null) {
                report.fault(
                        FaultReason.DUPLICATE, member.path(), name, "each instance in one group; it is in " + other);
                continue;
            }
            members.add(name);
        }
        comparePriorities(section, members);
        return members;
    }

    private void comparePriorities(HoconSection section, List<String> members) {
        long priorities = members.stream()
                .map(instances::get)
                .map(member -> member == null ? 0 : member.spec().priority())
                .distinct()
                .count();
        if (priorities > 1) {
            report.warn(
                    WarningReason.GROUP_PRIORITIES,
                    section.path("members"),
                    "the members have different priorities; if each of two hosts has the higher priority"
                            + " in one member, the current MASTER stays MASTER");
        }
    }
}
