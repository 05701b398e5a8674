package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateDirectory;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how agent "a" stores and merges the member list. All instances in a test share one state directory, so each
 * call of {@link #startAgent} simulates a restart.
 *
 * <p>A token is rotated by restarting first with both tokens and then with only the new one. The agent then rebuilds
 * its list from the connected members, because a holder of the old token could have forged entries.
 */
class MembershipTest {
    private static final ClusterSecret OLD_TOKEN = ClusterSecret.random();
    private static final ClusterSecret NEW_TOKEN = ClusterSecret.random();
    private static final InetAddress THIRD_HOST = InetAddress.ofLiteral("10.0.0.3");
    private static final Set<InetAddress> VIPS = Set.of(InetAddress.ofLiteral("10.0.0.70"));
    private static final Set<InetAddress> OTHER_VIPS = Set.of(InetAddress.ofLiteral("10.0.0.80"));
    private static final InetAddress SERVICE_VIP = InetAddress.ofLiteral("10.0.0.71");
    private static final String ALERT_URL = "https://ntfy.example.org/secret-topic";
    private static final Set<String> NO_CONFIGURED_NAMES = Set.of();

    /** A list that names no tokens names no retired token either, so it is merged in full. */
    private static final Set<String> NO_TOKEN_IDS = Set.of();

    @TempDir
    Path stateDir;

    private Membership startAgent(ClusterSecret... secrets) {
        return startAgent(new ClusterIdentity(List.of(secrets), VIPS, /* seeds= */ Set.of()));
    }

    private Membership startAgent(ClusterIdentity cluster) {
        Membership membership =
                new Membership(() -> StateDirectory.in(stateDir), () -> ManagerOnlySettingsTest.NO_SWARM);
        membership.open(cluster);
        updateNetworkView(membership, /* connected= */ Set.of(), /* routers= */ Set.of());
        return membership;
    }

    /** Returns the details of a member at 10.0.0.{@code host}. */
    private static Member.Details detailsOfHost(int host) {
        return new Member.Details(
                List.of("10.0.0." + host), /* port= */ 9652, List.of(), /* priority= */ 100, /* signs= */ false);
    }

    private static void updateNetworkView(Membership membership, Set<String> connected, Set<InetAddress> routers) {
        membership.updateLocalEntry(
                new Membership.NetworkView("a", connected, routers, Set.of()),
                detailsOfHost(1),
                MemberList.Signing.OFF);
    }

    @Test
    void keepsMembersDuringTokenRotationButNotForUnrelatedToken() {
        MemberList list = startAgent(OLD_TOKEN)
                .merge(
                        "b",
                        MemberList.EMPTY.join("b", detailsOfHost(2)).advanceSigningTo(MemberList.Signing.REQUIRED),
                        NO_TOKEN_IDS);
        assertThat(startAgent(NEW_TOKEN, OLD_TOKEN).list()).isEqualTo(list);
        assertThat(startAgent(NEW_TOKEN).list()).isEqualTo(list);
        assertThat(startAgent(ClusterSecret.random()).list()).isEqualTo(MemberList.EMPTY.join("a", detailsOfHost(1)));
    }

    /** Runs a cluster of this host and {@link #THIRD_HOST} under the old token, with every setting changed. */
    private Membership startConfiguredCluster() throws ControlException {
        Membership membership = startAgent(OLD_TOKEN);
        membership.merge("c", MemberList.EMPTY.join("c", detailsOfHost(3)), NO_TOKEN_IDS);
        membership.set(SettingKey.POLICY, "observe");
        membership.set(SettingKey.WITNESSES, "10.0.0.254");
        membership.set(SettingKey.ALERTS, ALERT_URL);
        membership.allow(SERVICE_VIP, /* routerId= */ 71);
        return membership;
    }

    private static void assertKeepsSettings(MemberList list) {
        assertThat(list.settings()).map(ClusterSetting::value).containsExactly("observe", "10.0.0.254", ALERT_URL);
        assertThat(list.allows(SERVICE_VIP)).isTrue();
    }

    @Test
    void keepsSettingsWhenTokenIsReplaced() throws ControlException {
        startConfiguredCluster();

        // The agent reads the policy before it opens the peer channel.
        assertKeepsSettings(new Membership(() -> StateDirectory.in(stateDir), () -> ManagerOnlySettingsTest.NO_SWARM)
                .loadFor(new ClusterIdentity(List.of(NEW_TOKEN), VIPS, /* seeds= */ Set.of())));
        Membership replaced = startAgent(NEW_TOKEN);
        replaced.setIfAbsent(SettingKey.ALERTS, "https://ntfy.example.org/initial-topic");
        replaced.merge(
                "b", MemberList.EMPTY.set(SettingKey.POLICY, "guarded", "b", /* epochMillis= */ 0), NO_TOKEN_IDS);

        assertKeepsSettings(replaced.list());
        assertKeepsSettings(startAgent(NEW_TOKEN).list());
        assertThat(replaced.list().hasMember("c")).isFalse();
    }

    @Test
    void keepsSettingsWhenRejoiningKnownHostWithReplacedToken() throws ControlException {
        startConfiguredCluster();

        assertKeepsSettings(startAgent(new ClusterIdentity(List.of(NEW_TOKEN), VIPS, Set.of(THIRD_HOST)))
                .list());
    }

    @Test
    void keepsSettingsWhenTokenIsReplacedAfterVipWasChanged() throws ControlException {
        Membership before = startConfiguredCluster();
        before.recordVips(OTHER_VIPS);
        updateNetworkView(before, /* connected= */ Set.of(), /* routers= */ Set.of());

        assertKeepsSettings(startAgent(new ClusterIdentity(List.of(NEW_TOKEN), OTHER_VIPS, /* seeds= */ Set.of()))
                .list());
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.80, 10.0.0.3", // a different VIP
        "10.0.0.70, 10.0.0.9", // the same VIP, but on hosts that were never members
    })
    void discardsMembersAndSettingsWhenMovedToDifferentCluster(String vip, String seed) throws ControlException {
        startConfiguredCluster();

        Membership moved = startAgent(new ClusterIdentity(
                List.of(NEW_TOKEN), Set.of(InetAddress.ofLiteral(vip)), Set.of(InetAddress.ofLiteral(seed))));

        assertThat(moved.list()).isEqualTo(MemberList.EMPTY.join("a", detailsOfHost(1)));
    }

    @Test
    void prefersAnySettingMadeUnderNewTokenToCarriedOverOne() throws ControlException {
        startConfiguredCluster();
        long yesterday = System.currentTimeMillis() - Duration.ofDays(1).toMillis();

        MemberList merged = startAgent(NEW_TOKEN)
                .merge("b", MemberList.EMPTY.set(SettingKey.POLICY, "manual", "b", yesterday), NO_TOKEN_IDS);

        assertThat(merged.settings()).map(ClusterSetting::value).containsExactly("manual", "10.0.0.254", ALERT_URL);
    }

    @Test
    void prefersLaterOfTwoCarriedOverSettings() {
        long now = System.currentTimeMillis();
        MemberList stale = MemberList.EMPTY.set(SettingKey.POLICY, "guarded", "z", now - 60_000);
        MemberList current = stale.set(SettingKey.POLICY, "observe", "a", now);

        assertThat(stale.afterTokenReplacement(now)
                        .merge(current.afterTokenReplacement(now))
                        .settings())
                .map(ClusterSetting::value)
                .containsExactly("observe");
    }

    @Test
    void reinstalledHostCountsAsStarted() {
        Membership membership = startAgent(OLD_TOKEN);
        membership.merge("b", MemberList.EMPTY.join("b", detailsOfHost(2)), NO_TOKEN_IDS);
        membership.join(new PeerRequest.Join("b", detailsOfHost(2)));
        membership.join(new PeerRequest.Join("c", detailsOfHost(3)));

        assertThat(membership.list().members())
                .filteredOn(Member::hasNeverStarted)
                .map(Member::name)
                .containsExactly("c");
    }

    @Test
    void remembersPlannedShutdownAcrossRestart() {
        Membership first = startAgent(OLD_TOKEN);
        first.merge("b", MemberList.EMPTY.join("b", detailsOfHost(2)), NO_TOKEN_IDS);
        first.recordPlannedShutdown("b");

        assertThat(startAgent(OLD_TOKEN).list().entry("b").flatMap(Member::absence))
                .map(Member.Absence::justJoined)
                .contains(false);
    }

    @Test
    void runningAgentClearsItsOwnAbsenceOnAllHosts() {
        Membership membership = startAgent(OLD_TOKEN);
        MemberList ofPeer =
                membership.list().withAbsence("a", Optional.of(new Member.Absence(/* justJoined= */ true, 1)));
        membership.merge("b", ofPeer, NO_TOKEN_IDS);
        updateNetworkView(membership, Set.of("b"), Set.of());

        assertThat(ofPeer.merge(membership.list()).entry("a").flatMap(Member::absence))
                .isEmpty();
    }

    @Test
    void savesNothingAfterTheAgentHasStopped() {
        Membership stopped = startAgent(OLD_TOKEN);
        stopped.close();
        stopped.merge("b", stopped.list().join("b", detailsOfHost(2)), NO_TOKEN_IDS);
        assertThat(startAgent(OLD_TOKEN).list().hasMember("b")).isFalse();
    }

    @Test
    void refusesToSignWhileMemberIsUnreachableOrRouterHasNotJoined() throws ControlException {
        Membership membership = startAgent(OLD_TOKEN);
        membership.merge("b", membership.list().join("b", detailsOfHost(2)), NO_TOKEN_IDS);
        assertThatThrownBy(membership::startSigning).hasMessageStartingWith("host-unreachable: b");
        updateNetworkView(membership, /* connected= */ Set.of("b"), /* routers= */ Set.of(THIRD_HOST));
        assertThatThrownBy(membership::startSigning).hasMessageStartingWith("not-joined: 10.0.0.3");

        membership.forget("10.0.0.3", NO_CONFIGURED_NAMES);
        membership.startSigning();
        assertThat(membership.list().signing()).isEqualTo(MemberList.Signing.STARTED);
    }

    @Test
    void forgetsOnlyStoppedMembersAndPersistsRemoval() throws ControlException {
        Membership membership = startAgent(OLD_TOKEN);
        membership.merge("b", membership.list().join("b", detailsOfHost(2)).join("c", detailsOfHost(3)), NO_TOKEN_IDS);
        assertThatThrownBy(() -> membership.forget("x", NO_CONFIGURED_NAMES)).hasMessageStartingWith("unknown-host");
        assertThatThrownBy(() -> membership.forget("a", NO_CONFIGURED_NAMES)).hasMessageStartingWith("host-running");
        membership.forget("10.0.0.3", NO_CONFIGURED_NAMES);
        assertThat(startAgent(OLD_TOKEN).list().members())
                .extracting(Member::name)
                .containsExactly("a", "b");
    }

    @Test
    void keepsNewerSettingAfterTokenRotation() {
        startAgent(NEW_TOKEN, OLD_TOKEN)
                .merge(
                        "b",
                        MemberList.EMPTY.set(SettingKey.POLICY, "observe", "b", /* epochMillis= */ 2_000),
                        NO_TOKEN_IDS);
        Membership membership = startAgent(NEW_TOKEN);
        assertThat(membership.rebuildIfTokenRetired()).isTrue();

        membership.merge(
                "c", MemberList.EMPTY.set(SettingKey.POLICY, "eager", "c", /* epochMillis= */ 1_000), NO_TOKEN_IDS);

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
                        new Member("a", maxVersion, maxVersion, detailsOfHost(8), /* maintenance= */ true),
                        new Member(
                                "b",
                                /* generation= */ 1,
                                /* revision= */ 0,
                                detailsOfHost(2),
                                /* maintenance= */ false),
                        new Member(
                                "c",
                                /* generation= */ 1,
                                /* revision= */ 0,
                                detailsOfHost(3),
                                /* maintenance= */ false),
                        new Member("ghost", maxVersion, maxVersion, detailsOfHost(9), /* maintenance= */ false)),
                MemberList.Signing.REQUIRED,
                List.of(new AllowedAddress("10.0.0.3", /* routerId= */ 7, maxVersion)),
                List.of(new ClusterSetting(SettingKey.POLICY, "observe", maxVersion, "ghost")));

        // While the old token is accepted, the forged entries get in and cannot be changed.
        Membership duringRotation = startAgent(NEW_TOKEN, OLD_TOKEN);
        Set<String> bothTokenIds = duringRotation.toSyncRequest().tokenIds();
        duringRotation.merge("b", forged, bothTokenIds);
        assertThat(duringRotation.rebuildIfTokenRetired()).isFalse();
        assertThatThrownBy(() -> duringRotation.forget("ghost", NO_CONFIGURED_NAMES))
                .hasMessageStartingWith("forged-entry");
        assertThatThrownBy(() -> duringRotation.set(SettingKey.POLICY, "guarded"))
                .hasMessageStartingWith("forged-entry");

        // Without the old token, only this agent and the connected host b remain members.
        Membership rebuilding = startAgent(NEW_TOKEN);
        updateNetworkView(rebuilding, /* connected= */ Set.of("b"), /* routers= */ Set.of());
        assertThat(rebuilding.rebuildIfTokenRetired()).isTrue();

        // Host c was off, and comes back with the forged list. Only its own entry is taken from that list.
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
        startAgent(OLD_TOKEN).merge("b", MemberList.EMPTY.join("b", detailsOfHost(2)), NO_TOKEN_IDS);
        Membership membership = startAgent(OLD_TOKEN);
        List<Boolean> announced = new ArrayList<>();
        membership.onChange(change -> announced.add(change.shouldAnnounce()));

        membership.merge("b", membership.list().join("c", detailsOfHost(3)), NO_TOKEN_IDS);
        membership.merge("b", membership.list().join("d", detailsOfHost(4)), NO_TOKEN_IDS);
        assertThat(announced).containsExactly(false, true);
    }
}
