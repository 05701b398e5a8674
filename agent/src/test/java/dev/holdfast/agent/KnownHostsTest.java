package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who was ever known is missed when silent, and nobody can make this agent ask elsewhere or remember without end. */
class KnownHostsTest {
    @TempDir
    Path folder;

    private KnownHosts known;

    @BeforeEach
    void open() {
        known = new KnownHosts(StateFolder.in(folder), KnownHostsTest::isNear);
    }

    private static boolean isNear(InetAddress address) {
        return address.getHostAddress().startsWith("10.0.");
    }

    private void heard(String address, String node) {
        known.recordContact(InetAddress.ofLiteral(address), node);
    }

    @Test
    void whoWasEverHeardIsKnownAfterARestartUntilForgotten() {
        heard("10.0.0.61", "cube01");
        heard("10.0.0.62", "cube02");
        open();
        assertThat(known.addresses()).containsExactlyInAnyOrder(address("10.0.0.61"), address("10.0.0.62"));
        assertThat(known.name("10.0.0.62")).isEqualTo("cube02");

        assertThat(known.forget("CUBE01")).isTrue();
        assertThat(known.forget("cube01")).isFalse();
        open();
        assertThat(known.addresses()).containsExactly(address("10.0.0.62"));
    }

    /** Nobody has looked at the status while the host was back. */
    @Test
    void aHostThatFailsAgainIsNotSaidToBeBehindAFirewall() {
        heard("10.0.0.61", "cube01");
        assertThat(silent("10.0.0.61").has("alive")).isFalse();
        heard("10.0.0.61", "cube01");
        assertThat(silent("10.0.0.61").has("alive"))
                .as("it asks, but does not answer")
                .isTrue();
        known.recordAnswer(address("10.0.0.61"), "cube01");
        assertThat(silent("10.0.0.61").has("alive")).isFalse();
    }

    private ObjectNode silent(String address) {
        ObjectNode all = JsonNodeFactory.instance.objectNode();
        ObjectNode agent = all.putArray("agents").addObject().put("address", address);
        known.describeSilent(all, Set.of());
        return agent;
    }

    @Test
    void whoWasForgottenAnywhereStaysForgottenUntilItIsHeardItself() {
        heard("10.0.0.61", "cube01");
        open();
        KnownHosts other = new KnownHosts(StateFolder.in(folder.resolve("other")), KnownHostsTest::isNear);
        other.learn(known.toJson("cube02"));
        assertThat(other.name("10.0.0.61")).isEqualTo("cube01");
        assertThat(other.forget("cube01")).isTrue();

        other.learn(known.toJson("cube02"));
        assertThat(other.addresses()).isEmpty();
        known.learn(other.toJson("cube03"));
        assertThat(known.addresses()).isEmpty();

        heard("10.0.0.61", "cube01");
        known.learn(other.toJson("cube03"));
        assertThat(known.name("10.0.0.61")).isEqualTo("cube01");
    }

    private static InetAddress address(String text) {
        return InetAddress.ofLiteral(text);
    }

    @Test
    void onlyHostsOfTheOwnNetworksAreTakenAndNotWithoutEnd() {
        heard("192.0.2.1", "elsewhere");
        heard("127.0.0.1", "itself");
        heard("10.0.0.1", " ");
        assertThat(known.addresses()).isEmpty();
        for (int i = 0; i < 1_000; i++) {
            heard("10.0." + i / 250 + "." + (i % 250 + 1), "made up");
        }
        assertThat(known.addresses()).hasSize(64);
    }

    @Test
    void anAddressIsNearIfAnInterfaceHasItsNetwork() {
        assertThat(KnownHosts.isInOwnNetwork(address("127.0.0.77"))).isTrue();
        assertThat(KnownHosts.isInOwnNetwork(address("203.0.113.7"))).isFalse();
    }

    @Test
    void aClientThatChangesItsNameDoesNotCauseAWriteForEachRequest() throws IOException {
        heard("10.0.0.61", "one");
        Files.delete(folder.resolve(KnownHosts.FILE));
        heard("10.0.0.61", "two;id");
        assertThat(folder.resolve(KnownHosts.FILE)).doesNotExist();

        known.ask(List.of(), "self", 1);
        open();
        assertThat(known.name("10.0.0.61")).isEqualTo("two_id");
    }

    /** A silent host with the name of one that answers is not reported. */
    @Test
    void nobodyRenamesAnotherHost() {
        heard("10.0.0.61", "cube01");
        KnownHosts liar = new KnownHosts(StateFolder.in(folder.resolve("liar")), _ -> true);
        liar.recordContact(address("10.0.0.61"), "liar");

        known.learn(liar.toJson("liar"));

        assertThat(known.name("10.0.0.61")).isEqualTo("cube01");
    }

    /** It can't be parsed any more once its interface is gone. */
    @Test
    void anAddressWithAScopeIsNotKept() {
        known = new KnownHosts(StateFolder.in(folder), _ -> true);
        heard("fe80::1", "a");
        heard("fd00::1%1", "b");
        assertThat(known.addresses()).isEmpty();
    }

    @Test
    void anAnswerWithoutEndIsCutOff() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, address("127.0.0.1"))) {
            FutureTask<Boolean> cutOff = new FutureTask<>(() -> {
                try (Socket client = server.accept()) {
                    client.getOutputStream()
                            .write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n"
                                    .getBytes(StandardCharsets.US_ASCII));
                    byte[] trailers = "name: a value of it\r\n".repeat(1_000).getBytes(StandardCharsets.US_ASCII);
                    for (int i = 0; i < 1_000; i++) {
                        client.getOutputStream().write(trailers);
                    }
                    return false;
                } catch (IOException e) {
                    return true;
                }
            });
            Thread.ofVirtual().start(cutOff);

            known.ask(List.of(server.getInetAddress()), "self", server.getLocalPort());

            assertThat(cutOff.get()).isTrue();
        }
    }
}
