package dev.holdfast.agent.cluster.peers;

import static dev.holdfast.swarm.core.peer.SettingKey.ALERTS;
import static dev.holdfast.swarm.core.peer.SettingKey.POLICY;
import static dev.holdfast.swarm.core.peer.SettingKey.WITNESSES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.cluster.peers.SettingAuthority.Role;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.StateFormat;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a host notices when it cannot rely on its saved policy and witnesses. */
class MembersFileTest {
    private static final ClusterSecret TOKEN = ClusterSecret.random();

    @TempDir
    private Path root;

    private Path directory;
    private Path file;
    private SettingAuthority authority = manager(Optional.of(new JoinTokens(new Secret("w"), new Secret("m"))));

    /** The list that the other hosts have. */
    private MemberList complete;

    private static SettingAuthority manager(Optional<JoinTokens> tokens) {
        return new SettingAuthority(Role.LEADERLESS_MANAGER, tokens, List.of());
    }

    @BeforeEach
    void saveSettings() throws ControlException {
        directory = root.resolve("state");
        file = directory.resolve("members");
        Membership membership = start();
        membership.set(POLICY, "manual");
        membership.set(WITNESSES, "10.0.0.254");
        membership.set(ALERTS, "https://ntfy.example.org/topic");
        complete = membership.list();
    }

    private Membership start() {
        Membership membership = new Membership(() -> StateDirectory.in(directory), () -> authority);
        membership.open(new ClusterIdentity(List.of(TOKEN), Set.of(InetAddress.ofLiteral("10.0.0.70")), Set.of()));
        membership.setIfAbsent(POLICY, "guarded");
        membership.updateLocalEntry(
                new Membership.NetworkView("a", Set.of(), Set.of(), Set.of()),
                new Member.Details(List.of(), /* port= */ 9652, List.of(), /* priority= */ 100, /* signs= */ false),
                MemberList.Signing.OFF);
        return membership;
    }

    private static void receive(Membership membership, MemberList list) {
        membership.merge("b", list, Set.of());
    }

    private static String problemOf(Membership membership) {
        return membership.findSettingsProblem().map(Finding::title).orElse("");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{\"tokenIds\":[", "\0\0garbage\n\n"})
    void keepsDamagedFileAndDoubtsSettingsUntilAnotherHostRestoresThem(String damage) throws IOException {
        Files.writeString(file, damage);
        assertThat(problemOf(start())).contains("has lost the cluster's settings");

        Membership restarted = start();
        assertThat(problemOf(restarted)).contains("has lost the cluster's settings");
        assertThat(restarted.list().settings()).map(ClusterSetting::key).containsExactly(ALERTS);
        assertThat(directory.resolve("members.damaged")).hasContent(damage);

        receive(restarted, complete);
        assertThat(problemOf(restarted)).isEmpty();
        assertThat(problemOf(start())).isEmpty();
        assertThat(start().list().settings()).isEqualTo(complete.settings());
        assertThat(directory.resolve("members.damaged")).hasContent(damage);
    }

    @Test
    void learnsNothingFromANewHost() throws IOException {
        Files.writeString(file, "");
        Membership membership = start();

        receive(membership, MemberList.EMPTY);
        receive(membership, membership.toSyncRequest().members());

        assertThat(problemOf(membership)).isNotEmpty();
    }

    @Test
    void keepsDoubtingIfTheDamagedFileIsDeleted() throws IOException {
        Files.writeString(file, "");
        start();
        Files.delete(directory.resolve("members.damaged"));
        assertThat(problemOf(start())).isNotEmpty();
    }

    @Test
    void noticesThatTheFileHasVanished() throws IOException {
        Files.delete(file);
        assertThat(problemOf(start())).contains("has lost the cluster's settings");
        assertThat(problemOf(start())).contains("has lost the cluster's settings");
    }

    @Test
    void keepsDoubtingSettingsThatItCannotVerify() throws IOException {
        Files.writeString(file, "");
        authority = manager(Optional.empty());
        Membership membership = start();

        receive(membership, complete);

        assertThat(problemOf(membership)).isNotEmpty();
    }

    @Test
    void trustsAPolicyThatAnOperatorSets() throws IOException, ControlException {
        Files.writeString(file, "");
        start().set(POLICY, "guarded");
        assertThat(problemOf(start())).isEmpty();
    }

    @Test
    void refusesAChangeThatItCannotSave() throws IOException {
        Membership membership = start();
        makeUnwritable();

        assertThatThrownBy(() -> membership.set(POLICY, "guarded")).hasMessageStartingWith("not-saved");

        receive(membership, MemberList.EMPTY);
        assertThat(membership.list().settings()).isEqualTo(complete.settings());
        assertThat(problemOf(membership)).isEmpty();
    }

    @Test
    void reportsAReceivedPolicyUntilItIsSaved() throws IOException {
        Membership membership = start();
        makeUnwritable();
        ClusterSetting observe = authority.sign(new ClusterSetting(POLICY, "observe", Long.MAX_VALUE / 2, "b"));

        receive(membership, complete.withSettings(List.of(observe)));
        assertThat(problemOf(membership)).contains("cannot save");

        Files.delete(directory);
        receive(membership, MemberList.EMPTY);
        assertThat(problemOf(membership)).isEmpty();
        assertThat(start().list().setting(POLICY)).contains(observe);
    }

    /** Permissions would not stop root. */
    private void makeUnwritable() throws IOException {
        Files.move(directory, root.resolve("moved"));
        Files.createFile(directory);
    }

    @Test
    void leavesANewerFormatUnchanged() throws IOException {
        Files.writeString(directory.resolve(StateFormat.FILE), (StateFormat.CURRENT + 1) + "\n");
        Files.writeString(file, "a later format");

        Membership membership = start();

        assertThat(problemOf(membership)).contains("later version");
        assertThatThrownBy(() -> membership.set(POLICY, "guarded")).hasMessageContaining("later version");
        assertThat(file).hasContent("a later format");
    }
}
