package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.monitoring.history.Description;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ChangeNoticesTest {

    @Test
    void doesNotAnnounceWhatANewHostLearns() {
        MemberList learned = MemberList.EMPTY
                .set(SettingKey.POLICY, "observe", "b", 1_000)
                .set(SettingKey.ALERTS, "https://example.com/hook", "b", 0);
        var change = new Membership.Change(MemberList.EMPTY, learned, /* shouldAnnounce= */ true, List.of("a"));

        assertThat(ChangeNotices.noticesByKey(change)).isEmpty();
    }

    @Test
    void announcesTheFirstPolicyOnTheHostThatSetItAndLaterOnesEverywhere() {
        MemberList first = MemberList.EMPTY.set(SettingKey.POLICY, "manual", "a", 1_000);
        MemberList second = first.set(SettingKey.POLICY, "observe", "b", 2_000);

        assertThat(Stream.of(
                                new Membership.Change(
                                        MemberList.EMPTY, first, /* shouldAnnounce= */ true, List.of("a")),
                                new Membership.Change(first, second, /* shouldAnnounce= */ true, List.of("a")))
                        .flatMap(change -> ChangeNotices.noticesByKey(change).values().stream()))
                .map(Description::text)
                .containsExactly(
                        "The recovery policy is now manual. The change was made on a.",
                        "The recovery policy is now observe. The change was made on b.");
    }
}
