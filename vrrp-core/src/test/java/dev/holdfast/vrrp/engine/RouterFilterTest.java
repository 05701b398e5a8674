package dev.holdfast.vrrp.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.ffi.Ipv6Layouts;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Ipv4Header;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that the socket filter for floods drops packets for other virtual routers and from blocked senders, and nothing
 * else.
 */
@Tag("e2e")
class RouterFilterTest {
    private static final int LOOPBACK = 1;
    private static final int MESSAGE_LENGTH = 8;

    private static final Map<IpFamily, IpAddress> HOME =
            Map.of(IpFamily.IPV4, IpAddress.parse("127.0.0.1"), IpFamily.IPV6, IpAddress.parse("::1"));

    /** Addresses that each differ from the loopback address in only one place. */
    private static final Map<IpFamily, List<IpAddress>> OTHERS = Map.of(
            IpFamily.IPV4,
            List.of(IpAddress.parse("127.0.0.2"), IpAddress.parse("128.0.0.1")),
            IpFamily.IPV6,
            List.of(IpAddress.parse("::2"), IpAddress.parse("1::1"), IpAddress.parse("::1:0:0:1")));

    @BeforeAll
    static void needsNamespaces() {
        TestNet.assumePossible();
    }

    @ParameterizedTest
    @EnumSource(IpFamily.class)
    void dropsOnlyUnwantedAdvertisements(IpFamily family) throws Exception {
        try (TestNet net = new TestNet(1)) {
            net.on(1, "sysctl -qw net.ipv6.conf.lo.disable_ipv6=0");
            List<List<Integer>> heard = net.inside(1, () -> {
                try (Arena arena = Arena.ofConfined();
                        RawSocket socket = RawSocket.open(new Libc(arena), family, LOOPBACK)) {
                    int[] own = {1, 51, 255};
                    List<IpAddress> others = OTHERS.get(family);
                    List<List<Integer>> all = new ArrayList<>();
                    socket.setFilter(own, others);
                    all.add(heardOfAll(arena, family, socket));
                    socket.setFilter(null, others);
                    all.add(heardOfAll(arena, family, socket));
                    for (int[] ids : new int[][] {own, null}) {
                        socket.setFilter(ids, List.of(others.getFirst(), HOME.get(family)));
                        all.add(heardOfAll(arena, family, socket));
                    }
                    return all;
                }
            });
            assertThat(heard).containsExactly(List.of(1, 51, 255), List.of(1, 2, 51, 52, 255), List.of(), List.of());
        }
    }

    private static List<Integer> heardOfAll(Arena arena, IpFamily family, RawSocket socket) {
        Libc libc = new Libc(arena);
        int headerLength = family == IpFamily.IPV4 ? Ipv4Header.MIN_LENGTH : 0;
        List<Integer> heard = new ArrayList<>();
        for (int vrid : List.of(1, 2, 51, 52, 255)) {
            MemorySegment data = arena.allocate(headerLength + MESSAGE_LENGTH);
            data.set(ValueLayout.JAVA_BYTE, headerLength + 1, (byte) vrid);
            assertThat(libc.sendmsg(socket.fd(), message(arena, family, data), 0))
                    .isPositive();
            if (socket.receive() > 0) {
                heard.add(socket.datagram().get(headerLength + 1) & 0xFF);
            }
        }
        return heard;
    }

    private static MemorySegment message(Arena arena, IpFamily family, MemorySegment data) {
        if (family == IpFamily.IPV4) {
            IpAddress home = HOME.get(family);
            Ipv4Header.write(data.asByteBuffer(), 0, 255, home.low(), home.low());
            return Layouts.message(arena, data, Layouts.sockaddrIn(arena, home.low()));
        }
        IpAddress home = HOME.get(family);
        return Ipv6Layouts.message(
                arena,
                data,
                Ipv6Layouts.sockaddr(arena, home.high(), home.low(), LOOPBACK),
                home.high(),
                home.low(),
                LOOPBACK,
                255);
    }
}
