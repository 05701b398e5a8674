package dev.holdfast.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Whoever has the secret speaks for itself alone. */
@Timeout(120)
class PinnedAgentKeysTest {
    @TempDir
    Path folder;

    private final Rig rig = new Rig();
    private final AtomicInteger heardOfB = new AtomicInteger();

    @AfterEach
    void close() throws Exception {
        rig.close();
    }

    private Rig.Agent agent(String name, int port, String keys) {
        return rig.agent(
                name,
                port,
                new PinnedAgentKeys(folder.resolve(keys)),
                Rig.LIMITS,
                (from, _) -> "heard " + from + " " + (from.equals("b") ? heardOfB.incrementAndGet() : 0),
                Rig.OLD);
    }

    @Test
    void aThirdHostCantSpeakForAConnectedAgent() {
        Rig.Agent a = agent("a", 0, "a");
        Rig.Agent b = agent("b", 0, "b");
        a.connect(b);
        Rig.awaitConnected(a, "b");
        Rig.Agent impostor = agent("b", 0, "c");
        impostor.connect(a);
        Rig.awaitRefusal(a, PeerRefusal.KEY_CHANGED);
        Rig.awaitRefusal(impostor, PeerRefusal.KEY_CHANGED);
        assertThat(impostor.ask("a", "hello")).isInstanceOf(ChannelResponse.None.class);
        b.connect(a);
        Rig.awaitConnected(b, "a");
        assertThat(b.ask("a", "hello")).isEqualTo(new ChannelResponse.Answer("heard b 1"));
    }

    @Test
    void norWhileThatAgentIsAwayOrAfterARestart() throws Exception {
        Rig.Agent a = agent("a", 0, "a");
        Rig.Agent b = agent("b", 0, "b");
        a.connect(b);
        Rig.awaitConnected(a, "b");
        b.channel().close();
        a.channel().close();
        Rig.Agent restarted = agent("a", 0, "a");
        Rig.Agent impostor = agent("b", 0, "c");
        impostor.connect(restarted);
        Rig.awaitRefusal(restarted, PeerRefusal.KEY_CHANGED);
        Rig.Agent back = agent("b", 0, "b");
        back.connect(restarted);
        restarted.connect(back);
        Rig.awaitConnected(back, "a");
        Rig.awaitConnected(restarted, "b");
        assertThat(back.ask("a", "hello")).isEqualTo(new ChannelResponse.Answer("heard b 1"));
    }

    @Test
    void whoeverSpokeForItBeforeItCameIsSilencedThen() {
        Rig.Agent a = agent("a", 0, "a");
        Rig.Agent impostor = agent("b", 0, "c");
        impostor.connect(a);
        Rig.awaitConnected(impostor, "a");
        assertThat(impostor.ask("a", "hello")).isEqualTo(new ChannelResponse.Answer("heard b 1"));
        a.connect(agent("b", 0, "b"));
        Rig.awaitConnected(a, "b");
        assertThat(impostor.ask("a", "hello")).isInstanceOf(ChannelResponse.None.class);
        assertThat(heardOfB).hasValue(1);
    }

    @Test
    void aHostInstalledAnewIsLetInWhenAnOperatorSaysSo() throws IOException {
        Rig.Agent a = agent("a", 0, "a");
        Rig.Agent b = agent("b", 0, "b");
        a.connect(b);
        Rig.awaitConnected(a, "b");
        b.channel().close();
        Rig.Agent anew = agent("b", 0, "anew");
        a.connect(anew);
        Rig.awaitRefusal(a, PeerRefusal.KEY_CHANGED);
        Path file = folder.resolve("a/b.pub");
        assertThat(a.channel().peers())
                .singleElement()
                .satisfies(peer -> assertThat(peer.detail())
                        .isEqualTo("it claims to be b; if b was reinstalled, run holdfast join there"));
        Files.delete(file);
        Rig.awaitConnected(a, "b");
        assertThat(file).exists();
    }

    /** A bad disk is no reason to lock an agent out. */
    @Test
    void aDamagedKeyIsLearntAnew() throws IOException {
        agent("a", 0, "a").channel().close();
        Path file = Files.writeString(folder.resolve("a/b.pub"), "\0\0");
        Rig.Agent a = agent("a", 0, "a");
        a.connect(agent("b", 0, "b"));
        Rig.awaitConnected(a, "b");
        assertThat(file).content().startsWith("M");
    }

    @Test
    void anAgentThatDoesNotKeepItsKeyComesBackWithAnother() {
        Rig.Agent a = agent("a", 0, "a");
        for (int i = 0; i < 2; i++) {
            Rig.Agent b = rig.agent("b", Rig.OLD);
            a.connect(b);
            Rig.awaitConnected(a, "b");
            b.channel().close();
            Rig.await("its end", () -> a.channel().peers().stream().noneMatch(PeerState::connected));
        }
        a.connect(agent("b", 0, "b"));
        Rig.awaitConnected(a, "b");
    }

    @Test
    void twoHostsWithCopiedFilesAreStillTwo() throws Exception {
        agent("a", 0, "a").channel().close();
        Files.createDirectories(folder.resolve("copy"));
        Files.copy(folder.resolve("a/own.key"), folder.resolve("copy/own.key"));
        Rig.Agent a = agent("a", 0, "a");
        Rig.Agent copy = agent("a", 0, "copy");
        a.connect(copy);
        Rig.awaitRefusal(a, PeerRefusal.NAME_TAKEN);
        assertThat(a.refused(PeerRefusal.SELF)).isZero();
    }

    @Test
    void itsOwnKeyIsForNobodyElse() throws Exception {
        PinnedAgentKeys.OwnKey own = new PinnedAgentKeys(folder).own();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve("own.key"))))
                .isEqualTo("rw-------");
        assertThat(own.kept()).isTrue();
        assertThat(new PinnedAgentKeys(folder).own().pair().getPublic())
                .isEqualTo(own.pair().getPublic());
        for (String damage : List.of("", "x", "x\ny\n")) {
            Files.writeString(folder.resolve("own.key"), damage);
            assertThat(new PinnedAgentKeys(folder).own().pair().getPublic())
                    .isNotEqualTo(own.pair().getPublic());
        }
        // A FIFO in its place is not waited for, but replaced.
        Files.delete(folder.resolve("own.key"));
        assertThat(new ProcessBuilder("mkfifo", folder.resolve("own.key").toString())
                        .start()
                        .waitFor())
                .isZero();
        assertThat(new PinnedAgentKeys(folder).own().kept()).isTrue();
    }

    @Test
    void aKeyThatCannotBeReadNowIsNotReplaced() throws Exception {
        // A regular file whose first read fails with EIO, as on a tired SD card.
        Path file = Files.createSymbolicLink(folder.resolve("own.key"), Path.of("/proc/self/mem"));
        assertThat(new PinnedAgentKeys(folder).own().kept()).isFalse();
        assertThat(file).isSymbolicLink();
    }
}
