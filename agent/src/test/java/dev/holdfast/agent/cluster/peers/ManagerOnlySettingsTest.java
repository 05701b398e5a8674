package dev.holdfast.agent.cluster.peers;

import static dev.holdfast.swarm.core.peer.SettingKey.ALERTS;
import static dev.holdfast.swarm.core.peer.SettingKey.POLICY;
import static dev.holdfast.swarm.core.peer.SettingKey.WITNESSES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.cluster.peers.SettingAuthority.Role;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateDirectory;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the policy and the witnesses against an attacker who has the cluster token, but not the manager join token. */
class ManagerOnlySettingsTest {
    static final SettingAuthority NO_SWARM = withoutToken(Role.NO_SWARM);

    private static final SettingAuthority MANAGER = withToken(Role.MANAGER, "first");
    private static final SettingAuthority ROTATED = withToken(Role.MANAGER, "second");
    private static final SettingAuthority WORKER = withoutToken(Role.WORKER, "a", "b");
    private static final ClusterSecret CLUSTER_TOKEN = ClusterSecret.random();
    private static final long HUGE = Long.MAX_VALUE;
    private static final String UNSET = "unset";

    @TempDir
    Path directory;

    private static SettingAuthority withToken(Role role, String token) {
        return new SettingAuthority(
                role, Optional.of(new JoinTokens(new Secret("worker"), new Secret(token))), List.of());
    }

    private static SettingAuthority withoutToken(Role role, String... managers) {
        return new SettingAuthority(role, Optional.empty(), List.of(managers));
    }

    private final class Host {
        private final String name;
        private SettingAuthority authority;
        private Membership membership;

        Host(String name, SettingAuthority authority) {
            this.name = name;
            this.authority = authority;
            this.membership = start(CLUSTER_TOKEN);
            become(authority);
        }

        private Membership start(ClusterSecret token) {
            Membership started = new Membership(() -> StateDirectory.in(directory.resolve(name)), () -> authority);
            started.open(new ClusterIdentity(List.of(token), Set.of(InetAddress.ofLiteral("10.0.0.70")), Set.of()));
            return started;
        }

        void restart(ClusterSecret token) {
            membership = start(token);
            become(authority);
        }

        /** Changes the host's role or join token, and runs the periodic update. */
        void become(SettingAuthority next) {
            authority = next;
            membership.updateLocalEntry(
                    new Membership.NetworkView(name, Set.of(), Set.of(), Set.of()),
                    new Member.Details(List.of(), /* port= */ 9652, List.of(), /* priority= */ 100, /* signs= */ false),
                    MemberList.Signing.OFF);
        }

        void receive(String sender, ClusterSetting... settings) {
            membership.merge(sender, MemberList.EMPTY.withSettings(List.of(settings)), Set.of());
        }

        void syncWith(Host other) {
            other.receive(name, membership.list().settings().toArray(ClusterSetting[]::new));
            receive(other.name, other.membership.list().settings().toArray(ClusterSetting[]::new));
        }

        ClusterSetting set(SettingKey key, String value) throws ControlException {
            membership.set(key, value);
            return membership.list().setting(key).orElseThrow();
        }

        String get(SettingKey key) {
            return membership.list().setting(key).map(ClusterSetting::value).orElse(UNSET);
        }
    }

    @Test
    void managerRejectsEveryAlterationOfASignedSetting() throws ControlException {
        Host a = new Host("a", MANAGER);
        ClusterSetting old = a.set(POLICY, "guarded");
        ClusterSetting current = a.set(POLICY, "manual");

        for (ClusterSetting forged : List.of(
                old,
                new ClusterSetting(POLICY, "guarded", HUGE, "a"),
                new ClusterSetting(POLICY, "guarded", HUGE, "a", old.proof()),
                new ClusterSetting(POLICY, "manual", HUGE, "a", current.proof()),
                new ClusterSetting(POLICY, "observe", current.generation(), "a", current.proof()),
                new ClusterSetting(POLICY, "manual", current.generation(), "z", current.proof()),
                new ClusterSetting(WITNESSES, "manual", current.generation(), "a", current.proof()),
                withToken(Role.MANAGER, "worker").sign(new ClusterSetting(POLICY, "guarded", HUGE, "a")))) {
            a.receive("b", forged);
            assertThat(a.membership.list().settings()).containsExactly(current);
        }
        assertThat(a.set(POLICY, "observe").value()).isEqualTo("observe");
    }

    @Test
    void reportsAForgeryOnce() {
        Membership manager = new Host("a", MANAGER).membership;
        MemberList forged = MemberList.EMPTY.set(POLICY, "observe", "a", HUGE).set(ALERTS, "off", "w", 1);

        assertThat(manager.findUnprovenChanges("w", forged))
                .map(ClusterSetting::key)
                .containsExactly(POLICY);
        manager.merge("w", forged, Set.of());
        assertThat(manager.findUnprovenChanges("w", forged)).isEmpty();
    }

    @Test
    void changeSpreadsWithoutQuorum() throws ControlException {
        Host a = new Host("a", withToken(Role.LEADERLESS_MANAGER, "first"));
        Host b = new Host("b", withToken(Role.LEADERLESS_MANAGER, "first"));
        Host worker = new Host("w", WORKER);

        a.set(WITNESSES, "10.0.0.1");
        a.syncWith(worker);
        worker.syncWith(b);

        assertThat(b.get(WITNESSES)).isEqualTo("10.0.0.1");
    }

    @Test
    void managerThatMissedAChangeAndARotationCatchesUp() throws ControlException {
        Host a = new Host("a", MANAGER);
        Host offline = new Host("b", MANAGER);
        Host worker = new Host("w", WORKER);
        offline.set(POLICY, "guarded");
        a.syncWith(offline);
        a.set(WITNESSES, "10.0.0.1");
        a.syncWith(worker);

        a.restart(CLUSTER_TOKEN);
        a.become(ROTATED);
        a.syncWith(worker);
        offline.restart(CLUSTER_TOKEN);
        offline.become(ROTATED);
        offline.syncWith(a);

        assertThat(offline.membership.list().settings())
                .isEqualTo(a.membership.list().settings())
                .isEqualTo(worker.membership.list().settings())
                .map(ClusterSetting::value)
                .containsExactly("guarded", "10.0.0.1");
    }

    @Test
    void rotationLocksOutAFormerManager() {
        Host a = new Host("a", ROTATED);

        a.receive("x", MANAGER.sign(new ClusterSetting(POLICY, "observe", 1, "x")));

        assertThat(a.get(POLICY)).isEqualTo(UNSET);
    }

    @Test
    void oldSettingCannotBeReplayedAfterTheClusterTokenWasReplaced() {
        Host a = new Host("a", MANAGER);
        ClusterSetting old = MANAGER.sign(new ClusterSetting(POLICY, "guarded", 1_000_000, "b"));
        a.receive("b", MANAGER.sign(new ClusterSetting(POLICY, "manual", 2_000_000, "b")));

        a.restart(ClusterSecret.random());
        a.receive("w", old);

        assertThat(a.get(POLICY)).isEqualTo("manual");
    }

    @Test
    void workerListensOnlyToManagersAndDropsForgeriesWhenPromoted() throws ControlException {
        Host a = new Host("a", MANAGER);
        Host promoted = new Host("w", WORKER);
        a.set(POLICY, "manual");
        ClusterSetting[] forged = {
            new ClusterSetting(POLICY, "guarded", HUGE, "w"), new ClusterSetting(WITNESSES, "10.0.0.9", HUGE, "w")
        };

        promoted.receive("other-worker", forged);
        assertThat(promoted.get(POLICY)).isEqualTo(UNSET);
        // The attacker can impersonate a manager.
        promoted.receive("b", forged);
        assertThat(promoted.get(POLICY)).isEqualTo("guarded");
        promoted.restart(CLUSTER_TOKEN);
        promoted.become(MANAGER);
        promoted.syncWith(a);

        for (Host host : List.of(a, promoted)) {
            assertThat(host.membership.list().settings())
                    .map(ClusterSetting::value)
                    .containsExactly("manual");
        }
    }

    @Test
    void settingsFromBeforeTheSwarmExistedAreSignedByTheirAuthor() throws ControlException {
        Host a = new Host("a", NO_SWARM);
        Host b = new Host("b", NO_SWARM);
        a.receive("x", new ClusterSetting(POLICY, "guarded", HUGE, "x"));
        a.membership.setIfAbsent(POLICY, "manual");
        b.receive("x", new ClusterSetting(WITNESSES, "10.0.0.9", HUGE - 2, "x"));
        b.set(WITNESSES, "10.0.0.1");

        a.become(MANAGER);
        b.become(MANAGER);
        a.syncWith(b);

        assertThat(b.get(POLICY)).isEqualTo("manual");
        assertThat(a.get(WITNESSES)).isEqualTo("10.0.0.1");
        assertThat(a.membership.list().settings()).allMatch(setting -> setting.generation() < HUGE / 2);
    }

    @Test
    void enablingAutolockKeepsTheSettingsAndFreezesThem() throws ControlException {
        Host a = new Host("a", MANAGER);
        a.set(POLICY, "manual");

        a.become(withoutToken(Role.AUTOLOCKED_MANAGER));
        a.restart(CLUSTER_TOKEN);
        a.receive("b", new ClusterSetting(POLICY, "observe", HUGE, "b"));

        assertThat(a.get(POLICY)).isEqualTo("manual");
    }

    @ParameterizedTest
    @CsvSource({"POLICY, manual, manual", "POLICY, guarded, unset", "WITNESSES, 10.0.0.9, unset"})
    void managerWithoutTokenOnlyFollowsAPolicyThatDoesNotForce(SettingKey key, String offered, String expected) {
        Host a = new Host("a", withoutToken(Role.LEADERLESS_MANAGER));

        a.receive("b", new ClusterSetting(key, offered, HUGE, "b"));
        assertThat(a.get(key)).isEqualTo(expected);

        a.become(MANAGER);
        assertThat(a.get(key)).isEqualTo(UNSET);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            WORKER             | not-a-manager: only a Swarm manager can change the policy. Run this command on cube01
            NO_SWARM           | not-a-manager: only a Swarm manager can change the policy. Run this command on cube01
            AUTOLOCKED_MANAGER | no-manager-proof: this host cannot prove that it is a manager, because Holdfast does not save the join token of a Swarm that uses autolock. Set holdfast.swarm.heal.policy in the configuration file on each host, and run sudo holdfast reload there
            LEADERLESS_MANAGER | no-manager-proof: this host cannot prove that it is a manager, because it has not saved the join token and the Swarm has no leader. Set holdfast.swarm.heal.policy in the configuration file on each host, and run sudo holdfast reload there
            """)
    void explainsWhyAHostCannotChangeThePolicyButLetsItChangeTheAlertUrl(Role role, String error)
            throws ControlException {
        Host host = new Host("x", withoutToken(role, "cube01", "cube02"));

        assertThatThrownBy(() -> host.set(POLICY, "manual")).hasMessage(error);
        assertThat(host.get(POLICY)).isEqualTo(UNSET);
        assertThat(host.set(ALERTS, "off").value()).isEqualTo("off");
    }
}
