package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.monitoring.history.Description;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangeNoticesTest {

    @Test
    void announcesTheInitialPolicyOfAJoiningHostButNotItsInitialAlertUrl() {
        MemberList initialValues = MemberList.EMPTY
                .set(SettingKey.POLICY, "observe", "b", 0)
                .set(SettingKey.ALERTS, "https://example.com/hook", "b", 0);
        var change = new Membership.Change(MemberList.EMPTY, initialValues, /* shouldAnnounce= */ true, List.of("a"));

        assertThat(ChangeNotices.noticesByKey(change).values())
                .map(Description::text)
                .containsExactly("The self-healing policy is now observe. The change was made on b."
                        + " If you did not expect this, rotate the cluster token.");
    }
}
