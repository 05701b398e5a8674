package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.monitoring.history.Description;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Notifies operators when a host joins the cluster or a shared setting changes, so that misuse of the cluster token is
 * noticed. Every host that sees a change records a notice, and the history removes the duplicates by key.
 */
public final class ChangeNotices {
    private static final int MAX_JOIN_NOTICES = 10;

    private ChangeNotices() {}

    /** Records the notices for a change. If the alert URL was replaced, also sends a last alert to the old URL. */
    public static void announce(
            Membership.Change change, HoldfastConfig config, HistoryRecorder history, Alerts alerts) {
        noticesByKey(change).forEach(history::recordNotice);
        // Reconstruct the previous webhook by applying the previous URL to this host's configuration.
        EffectiveSettings fileSettings = EffectiveSettings.of(config, MemberList.EMPTY);
        Optional<AlertsConfig.Webhook> formerWebhook = findReplacedUrlToNotify(change)
                .flatMap(fileSettings::withIfValid)
                .flatMap(formerConfig -> formerConfig.alerts().webhook());
        formerWebhook.ifPresent(former -> alerts.notifyFormerReceiver(
                former,
                config.node(),
                describe(change.after().setting(SettingKey.ALERTS).orElseThrow())
                        .text()));
    }

    /** Returns the text of each notice, under a key that is the same on all hosts. */
    static Map<String, Description> noticesByKey(Membership.Change change) {
        Map<String, Description> notices = new LinkedHashMap<>();
        // Limit the notices, because a single peer message can add many members, and must not flood the history.
        List<Member> joined = change.after().members().stream()
                .filter(member -> isNewRemoteMember(change, member))
                .limit(MAX_JOIN_NOTICES)
                .toList();
        for (Member member : joined) {
            String address = member.details().addresses().stream().findFirst().orElse("unknown");
            notices.put(
                    "joined/" + member.name() + "/" + member.generation(),
                    Description.of(member.name(), member.name() + " has joined the cluster")
                            .and("Its IP address is " + address + "."));
        }
        changedSettings(change)
                // Initial values have generation 0. Learning one is not a change, and neither is a new manager's first
                // sight of a manager-only setting, which it only accepts once it has the join token.
                .filter(setting -> (setting.generation() > 0 && !setting.key().isManagerOnly())
                        || setting.setBy().equals(localName(change))
                        || change.before().setting(setting.key()).isPresent())
                .forEach(setting ->
                        notices.put("set/" + setting.key().label() + "/" + setting.generation(), describe(setting)));
        return notices;
    }

    /** Returns whether another host has joined. A host that joins again gets an entry with a higher generation. */
    private static boolean isNewRemoteMember(Membership.Change change, Member member) {
        long previousGeneration =
                change.before().entry(member.name()).map(Member::generation).orElse(0L);
        return change.shouldAnnounce()
                && !member.name().equals(localName(change))
                && member.generation() > previousGeneration;
    }

    /** Returns the previous alert URL, if it was replaced and this host is responsible for notifying it. */
    static Optional<ClusterSetting> findReplacedUrlToNotify(Membership.Change change) {
        boolean mustNotify = changedSettings(change)
                .anyMatch(setting -> setting.key() == SettingKey.ALERTS && isNotifier(change, setting));
        return mustNotify ? change.before().setting(SettingKey.ALERTS) : Optional.empty();
    }

    /**
     * Returns whether this host notifies the previous URL. That is the job of the first running host by name, skipping
     * the host that made the change unless it is the only one.
     */
    private static boolean isNotifier(Membership.Change change, ClusterSetting setting) {
        String notifier = change.runningAgents().stream()
                .filter(host -> !host.equals(setting.setBy()))
                .min(String::compareTo)
                .orElse(localName(change));
        return notifier.equals(localName(change));
    }

    /** Returns this host's name, which a change always lists first. */
    private static String localName(Membership.Change change) {
        return change.runningAgents().getFirst();
    }

    private static Stream<ClusterSetting> changedSettings(Membership.Change change) {
        if (!change.shouldAnnounce()) {
            return Stream.empty();
        }
        return change.after().settings().stream().filter(setting -> {
            Optional<String> previousValue =
                    change.before().setting(setting.key()).map(ClusterSetting::value);
            return !previousValue.equals(Optional.of(setting.value()));
        });
    }

    private static Description describe(ClusterSetting setting) {
        String summary = switch (setting.key()) {
            case UNKNOWN -> "A cluster-wide setting has changed";
            case POLICY -> "The recovery policy is now " + setting.value();
            case WITNESSES -> "The witnesses have changed: " + setting.value();
            case ALERTS ->
                setting.value().equals(EffectiveSettings.OFF)
                        ? "The alert URL was removed"
                        : "The alert URL has changed";
        };
        return Description.of(setting.key().label(), summary).and("The change was made on " + setting.setBy() + ".");
    }
}
