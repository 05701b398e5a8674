package dev.holdfast.agent.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.control.ControlException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateFolder;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembershipTest {
    private static final ClusterSecret OLD = ClusterSecret.random();
    private static final ClusterSecret NEW = ClusterSecret.random();
    private static final InetAddress THIRD = InetAddress.ofLiteral("10.0.0.3");

    @TempDir
    Path state;

    private Membership started(ClusterSecret... secrets) {
        Membership members = new Membership(() -> StateFolder.in(state));
        members.open(List.of(secrets));
        round(members, Set.of(), Set.of());
        return members;
    }

    private static Member.Details at(int host) {
        return new Member.Details(List.of("10.0.0." + host), 9652, List.of(), 100, false);
    }

    private static void round(Membership members, Set<String> connected, Set<InetAddress> routers) {
        members.round(new Membership.Surroundings("a", connected, routers, Set.of()), at(1), MemberList.Signing.OFF);
    }

    @Test
    void theListIsKeptDuringARotationButDoesNotEnterAnotherCluster() {
        MemberList list = started(OLD)
                .merge("b", MemberList.EMPTY.join("b", at(2)).atLeast(MemberList.Signing.REQUIRED), Set.of());
        assertThat(started(NEW, OLD).list()).isEqualTo(list);
        assertThat(started(NEW).list()).isEqualTo(list);
        assertThat(started(ClusterSecret.random()).list()).isEqualTo(MemberList.EMPTY.join("a", at(1)));
    }

    @Test
    void aRouterThatIsNoMemberHoldsUpSigningUntilItIsForgotten() throws ControlException {
        Membership members = started(OLD);
        members.merge("b", members.list().join("b", at(2)), Set.of());
        assertThatThrownBy(members::sign).hasMessageStartingWith("host-silent: b");
        round(members, Set.of("b"), Set.of(THIRD));
        assertThatThrownBy(members::sign).hasMessageStartingWith("not-joined: 10.0.0.3");

        members.forget("10.0.0.3", Set.of());
        members.sign();
        assertThat(members.list().signing()).isEqualTo(MemberList.Signing.STARTED);
    }

    @Test
    void onlyASilentMemberCanBeForgottenAndThatIsSaved() throws ControlException {
        Membership members = started(OLD);
        members.merge("b", members.list().join("b", at(2)).join("c", at(3)), Set.of());
        assertThatThrownBy(() -> members.forget("x", Set.of())).hasMessageStartingWith("unknown-host");
        assertThatThrownBy(() -> members.forget("a", Set.of())).hasMessageStartingWith("host-runs");
        members.forget("10.0.0.3", Set.of());
        assertThat(started(OLD).list().members()).extracting(Member::name).containsExactly("a", "b");
    }

    @Test
    void theLaterSettingStillWinsAfterANewToken() {
        started(NEW, OLD).merge("b", MemberList.EMPTY.set(SettingKey.POLICY, "observe", "b", 2_000), Set.of());
        Membership members = started(NEW);
        assertThat(members.renewIfTokenRetired()).isTrue();

        members.merge("c", MemberList.EMPTY.set(SettingKey.POLICY, "eager", "c", 1_000), Set.of());

        assertThat(members.list().settings()).extracting(ClusterSetting::value).containsExactly("observe");
    }

    @Test
    void aNewTokenDropsPlantedMembersAndUnlocksPlantedSettings() throws ControlException {
        long max = Long.MAX_VALUE;
        MemberList planted = new MemberList(
                List.of(
                        new Member("a", max, max, at(8), true),
                        new Member("b", 1, 0, at(2), false),
                        new Member("c", 1, 0, at(3), false),
                        new Member("ghost", max, max, at(9), false)),
                MemberList.Signing.REQUIRED,
                List.of(new AllowedAddress("10.0.0.3", 7, max)),
                List.of(new ClusterSetting(SettingKey.POLICY, "observe", max, "ghost")));
        Membership during = started(NEW, OLD);
        Set<String> both = during.offer().tokenIds();
        during.merge("b", planted, both);
        assertThat(during.renewIfTokenRetired()).isFalse();
        assertThatThrownBy(() -> during.forget("ghost", Set.of())).hasMessageStartingWith("forged-entry");
        assertThatThrownBy(() -> during.set(SettingKey.POLICY, "guarded")).hasMessageStartingWith("forged-entry");

        Membership renewing = started(NEW);
        round(renewing, Set.of("b"), Set.of());
        assertThat(renewing.renewIfTokenRetired()).isTrue();

        // Host c was off, and comes back with the old list.
        Membership after = started(NEW);
        after.merge("c", planted, both);
        assertThat(after.list().entries()).extracting(Member::details).containsExactly(at(1), at(2), at(3));
        assertThat(after.list().signing()).isEqualTo(MemberList.Signing.REQUIRED);
        after.set(SettingKey.POLICY, "guarded");
        after.disallow(THIRD);
        assertThat(after.list().allowed()).isEmpty();
    }

    @Test
    void catchingUpIsNoNews() {
        started(OLD).merge("b", MemberList.EMPTY.join("b", at(2)), Set.of());
        Membership members = started(OLD);
        List<Boolean> news = new ArrayList<>();
        members.onChange(change -> news.add(change.news()));

        members.merge("b", members.list().join("c", at(3)), Set.of());
        members.merge("b", members.list().join("d", at(4)), Set.of());
        assertThat(news).containsExactly(false, true);
    }
}
