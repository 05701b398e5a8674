package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.runtime.ControlException;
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

/**
 * Tests how agent "a" stores and merges the member list. All instances in a test share one state folder, so each
 * call of {@link #startAgent} simulates a restart.
 */
class MembershipTest {
    private static final ClusterSecret OLD_TOKEN = ClusterSecret.random();
    private static final ClusterSecret NEW_TOKEN = ClusterSecret.random();
    private static final InetAddress THIRD_HOST = InetAddress.ofLiteral("10.0.0.3");

    @TempDir
    Path stateDir;

    private Membership startAgent(ClusterSecret... secrets) {
        Membership membership = new Membership(() -> StateFolder.in(stateDir));
        membership.open(List.of(secrets));
        updateNetworkView(membership, Set.of(), Set.of());
        return membership;
    }

    /** Returns the details of a member at 10.0.0.{@code host}. */
    private static Member.Details detailsOfHost(int host) {
        return new Member.Details(List.of("10.0.0." + host), 9652, List.of(), 100, false);
    }

    private static void updateNetworkView(Membership membership, Set<String> connected, Set<InetAddress> routers) {
        membership.updateLocalEntry(
                new Membership.NetworkView("a", connected, routers, Set.of()),
                detailsOfHost(1),
                MemberList.Signing.OFF);
    }

    @Test
    void keepsListDuringTokenRotationButNotForUnrelatedToken() {
        MemberList list = startAgent(OLD_TOKEN)
                .merge(
                        "b",
                        MemberList.EMPTY.join("b", detailsOfHost(2)).advanceSigningTo(MemberList.Signing.REQUIRED),
                        Set.of());
        assertThat(startAgent(NEW_TOKEN, OLD_TOKEN).list()).isEqualTo(list);
        assertThat(startAgent(NEW_TOKEN).list()).isEqualTo(list);
        assertThat(startAgent(ClusterSecret.random()).list()).isEqualTo(MemberList.EMPTY.join("a", detailsOfHost(1)));
    }

    @Test
    void refusesToSignWhileMemberIsUnreachableOrRouterHasNotJoined() throws ControlException {
        Membership membership = startAgent(OLD_TOKEN);
        membership.merge("b", membership.list().join("b", detailsOfHost(2)), Set.of());
        assertThatThrownBy(membership::startSigning).hasMessageStartingWith("host-silent: b");
        updateNetworkView(membership, Set.of("b"), Set.of(THIRD_HOST));
        assertThatThrownBy(membership::startSigning).hasMessageStartingWith("not-joined: 10.0.0.3");

        membership.forget("10.0.0.3", Set.of());
        membership.startSigning();
        assertThat(membership.list().signing()).isEqualTo(MemberList.Signing.STARTED);
    }

    @Test
    void forgetsOnlyStoppedMembersAndPersistsRemoval() throws ControlException {
        Membership membership = startAgent(OLD_TOKEN);
        membership.merge("b", membership.list().join("b", detailsOfHost(2)).join("c", detailsOfHost(3)), Set.of());
        assertThatThrownBy(() -> membership.forget("x", Set.of())).hasMessageStartingWith("unknown-host");
        assertThatThrownBy(() -> membership.forget("a", Set.of())).hasMessageStartingWith("host-runs");
        membership.forget("10.0.0.3", Set.of());
        assertThat(startAgent(OLD_TOKEN).list().members())
                .extracting(Member::name)
                .containsExactly("a", "b");
    }

    @Test
    void keepsNewerSettingAfterTokenRotation() {
        startAgent(NEW_TOKEN, OLD_TOKEN)
                .merge("b", MemberList.EMPTY.set(SettingKey.POLICY, "observe", "b", 2_000), Set.of());
        Membership membership = startAgent(NEW_TOKEN);
        assertThat(membership.renewIfTokenRetired()).isTrue();

        membership.merge("c", MemberList.EMPTY.set(SettingKey.POLICY, "eager", "c", 1_000), Set.of());

        assertThat(membership.list().settings())
                .extracting(ClusterSetting::value)
                .containsExactly("observe");
    }

    @Test
    void dropsForgedMembersAndUnlocksForgedSettingsAfterTokenRotation() throws ControlException {
        // An entry with the maximum version wins every merge, so no regular change can replace it.
        long maxVersion = Long.MAX_VALUE;
        MemberList forged = new MemberList(
                List.of(
                        new Member("a", maxVersion, maxVersion, detailsOfHost(8), true),
                        new Member("b", 1, 0, detailsOfHost(2), false),
                        new Member("c", 1, 0, detailsOfHost(3), false),
                        new Member("ghost", maxVersion, maxVersion, detailsOfHost(9), false)),
                MemberList.Signing.REQUIRED,
                List.of(new AllowedAddress("10.0.0.3", 7, maxVersion)),
                List.of(new ClusterSetting(SettingKey.POLICY, "observe", maxVersion, "ghost")));
        Membership duringRotation = startAgent(NEW_TOKEN, OLD_TOKEN);
        Set<String> bothTokenIds = duringRotation.toSyncRequest().tokenIds();
        duringRotation.merge("b", forged, bothTokenIds);
        assertThat(duringRotation.renewIfTokenRetired()).isFalse();
        assertThatThrownBy(() -> duringRotation.forget("ghost", Set.of())).hasMessageStartingWith("forged-entry");
        assertThatThrownBy(() -> duringRotation.set(SettingKey.POLICY, "guarded"))
                .hasMessageStartingWith("forged-entry");

        Membership renewing = startAgent(NEW_TOKEN);
        updateNetworkView(renewing, Set.of("b"), Set.of());
        assertThat(renewing.renewIfTokenRetired()).isTrue();

        // Host c was off, and comes back with the old list.
        Membership afterRotation = startAgent(NEW_TOKEN);
        afterRotation.merge("c", forged, bothTokenIds);
        assertThat(afterRotation.list().entries())
                .extracting(Member::details)
                .containsExactly(detailsOfHost(1), detailsOfHost(2), detailsOfHost(3));
        assertThat(afterRotation.list().signing()).isEqualTo(MemberList.Signing.REQUIRED);
        afterRotation.set(SettingKey.POLICY, "guarded");
        afterRotation.disallow(THIRD_HOST);
        assertThat(afterRotation.list().allowedAddresses()).isEmpty();
    }

    @Test
    void doesNotAnnounceFirstMergeAfterRestart() {
        startAgent(OLD_TOKEN).merge("b", MemberList.EMPTY.join("b", detailsOfHost(2)), Set.of());
        Membership membership = startAgent(OLD_TOKEN);
        List<Boolean> announced = new ArrayList<>();
        membership.onChange(change -> announced.add(change.shouldAnnounce()));

        membership.merge("b", membership.list().join("c", detailsOfHost(3)), Set.of());
        membership.merge("b", membership.list().join("d", detailsOfHost(4)), Set.of());
        assertThat(announced).containsExactly(false, true);
    }
}
