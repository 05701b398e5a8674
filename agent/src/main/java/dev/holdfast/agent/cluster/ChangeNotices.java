package dev.holdfast.agent.cluster;

import dev.holdfast.agent.alerts.Alerts;
import dev.holdfast.agent.config.EffectiveSettings;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.history.Recorder;
import dev.holdfast.agent.peers.Membership;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells people of new members and changed settings. Every host that sees a change announces it, and the history merges the duplicates. */
public final class ChangeNotices {
    private static final String IF_NOT_YOU = " If that was not you, change the token.";
    private static final int MAX_JOINS = 10;

    private ChangeNotices() {}

    /** Writes the notices of a change, and tells an alert URL that it has been replaced. */
    public static void announce(Membership.Change change, HoldfastConfig file, Recorder history, Alerts alerts) {
        of(change).forEach(history::notice);
        replacedUrl(change)
                .flatMap(EffectiveSettings.of(file, MemberList.EMPTY)::withIfValid)
                .flatMap(former -> former.alerts().webhook())
                .ifPresent(former -> alerts.tellFormerReceiver(
                        former,
                        file.node(),
                        text(change.after().setting(SettingKey.ALERTS).orElseThrow())));
    }

    /** {@return the texts, by a key that is the same on all hosts} */
    static Map<String, String> of(Membership.Change change) {
        Map<String, String> notices = new LinkedHashMap<>();
        List<Member> joined = change.after().members().stream()
                .filter(member ->
                        change.news() && !member.name().equals(change.running().getFirst()))
                .filter(member -> member.generation()
                        > change.before()
                                .entry(member.name())
                                .map(Member::generation)
                                .orElse(0L))
                .toList();
        // One message can bring a whole list, and must not push the history out.
        for (Member member : joined.subList(0, Math.min(joined.size(), MAX_JOINS))) {
            String address = member.details().addresses().stream().findFirst().orElse("an unknown address");
            notices.put(
                    "joined/" + member.name() + "/" + member.generation(),
                    member.name() + " has joined the cluster. It is at " + address + "." + IF_NOT_YOU);
        }
        changedSettings(change)
                .forEach(setting ->
                        notices.put("set/" + setting.key().label() + "/" + setting.generation(), text(setting)));
        return notices;
    }

    /** {@return the former URL, if this host is the one to tell it} That is not left to the host that made the change, unless it is alone. */
    static Optional<ClusterSetting> replacedUrl(Membership.Change change) {
        String self = change.running().getFirst();
        return changedSettings(change)
                .filter(setting -> setting.key() == SettingKey.ALERTS)
                .filter(setting -> change.running().stream()
                        .filter(host -> !host.equals(setting.setBy()))
                        .min(String::compareTo)
                        .orElse(self)
                        .equals(self))
                .findFirst()
                .flatMap(_ -> change.before().setting(SettingKey.ALERTS));
    }

    private static Stream<ClusterSetting> changedSettings(Membership.Change change) {
        return change.after().settings().stream()
                .filter(setting -> change.news()
                        && change.before()
                                .setting(setting.key())
                                .filter(old -> old.value().equals(setting.value()))
                                .isEmpty());
    }

    private static String text(ClusterSetting setting) {
        String what = switch (setting.key()) {
            case POLICY -> "The healing policy is now " + setting.value();
            case WITNESSES -> "The witnesses have changed: " + setting.value();
            case ALERTS ->
                setting.value().equals(EffectiveSettings.OFF)
                        ? "The alert URL was removed"
                        : "The alert URL has changed";
        };
        return what + ". That was set on " + setting.setBy() + "." + IF_NOT_YOU;
    }
}
