package dev.holdfast.vrrp.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.advertisement.Sockets;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimSocket;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The role comes and goes, and the host is as it was. */
@Tag("e2e")
@Timeout(60)
class TakeOverWarmUpTest {
    private static final int HOST = 11;
    private static final int TAKE_OVERS = 20;

    /** In a line of /proc/net/dev. */
    private static final int SENT_PACKETS = 10;

    private TestNet net;

    @BeforeAll
    static void needsRoot() {
        TestNet.assumePossible();
    }

    @BeforeEach
    void setUp() {
        net = new TestNet(HOST);
    }

    @AfterEach
    void tearDown() {
        net.close();
    }

    private int rehearse(Callable<Integer> rehearsal) throws Exception {
        CompletableFuture<Integer> came = new CompletableFuture<>();
        net.threads(HOST)
                .newThread(() -> {
                    try {
                        came.complete(rehearsal.call());
                    } catch (Throwable t) {
                        came.completeExceptionally(t);
                    }
                })
                .start();
        return came.get(30, TimeUnit.SECONDS);
    }

    /** How many packets have left by each link. */
    private Map<String, Long> sent() {
        return net.on(HOST, "cat /proc/net/dev")
                .lines()
                .filter(line -> line.contains(":"))
                .map(line -> line.strip().split("[:\\s]+"))
                .collect(Collectors.toMap(words -> words[0], words -> Long.parseLong(words[SENT_PACKETS])));
    }

    /** Not by ip(8), which complains of other namespaces that are just being removed. */
    private String addresses() {
        return net.on(HOST, "cat /proc/net/fib_trie /proc/net/if_inet6 /proc/net/arp");
    }

    private String sockets() {
        return net.on(HOST, "cat /proc/net/raw /proc/net/raw6 /proc/net/packet /proc/net/netlink");
    }

    @Test
    void rehearsesFailoversWithoutSideEffects() throws Exception {
        Map<String, Long> sent = sent();
        String addresses = addresses();
        String sockets = sockets();
        assertThat(rehearse(() -> TakeOverWarmUp.run(TAKE_OVERS)))
                .as("two families")
                .isEqualTo(2 * TAKE_OVERS);
        assertThat(sent()).containsOnlyKeys("lo", "eth0").isEqualTo(sent);
        assertThat(addresses()).isEqualTo(addresses);
        assertThat(sockets()).as("what it left open").isEqualTo(sockets);
    }

    /** For example for IPv6, on a host whose kernel was told to have none. */
    @Test
    void endsImmediatelyWithoutSockets() throws Exception {
        String before = sockets();
        assertThat(rehearse(() -> TakeOverWarmUp.run(TAKE_OVERS, _ -> new NoSockets())))
                .isZero();
        assertThat(sockets()).as("what it left open").isEqualTo(before);
    }

    private static final class NoSockets implements Sockets {
        @Override
        public RawSocket raw(IpFamily family, int ifindex) {
            throw new SystemCallException("cannot open a raw socket", -Errno.EMFILE.number());
        }

        @Override
        public RawSocket ownerAdvertisements(int ifindex, Collection<IpAddress> sources) {
            throw new SystemCallException("a packet socket cannot be opened", -Errno.EMFILE.number());
        }

        @Override
        public AddressClaimSocket claims(IpFamily family, int ifindex) {
            throw new SystemCallException("a packet socket cannot be opened", -Errno.EMFILE.number());
        }
    }
}
