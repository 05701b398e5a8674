package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.vrrp.engine.netlink.TcpConnections;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EndToEnd
class TcpConnectionsTest {
    @ParameterizedTest(name = "IPv6: {0}")
    @ValueSource(booleans = {false, true})
    void resetsOnlyStalledConnectionToGivenEndpoint(boolean ipv6, Lab lab) throws Exception {
        Host a = lab.host("a");
        Host b = lab.host("b");
        lab.hosts().forEach(Router::giveIpv6);
        InetSocketAddress raft = new InetSocketAddress(ipv6 ? Router.ipv6(b) : b.address(), 2377);
        InetSocketAddress web = new InetSocketAddress(raft.getAddress(), 80);
        InetSocketAddress elsewhere = new InetSocketAddress(ipv6 ? Router.VIP6 : Router.VIP, 2377);
        // Shortens the retransmissions from seconds to milliseconds.
        a.exec("ip", "route", "add", raft.getHostString(), "dev", a.interfaceName(), "rto_min", "10ms");
        try (ServerSocket server = b.call(() -> new ServerSocket(2377));
                ServerSocket _ = b.call(() -> new ServerSocket(80));
                SocketChannel stalled = a.call(() -> connect(raft));
                // Without a reference, the garbage collector would close this end.
                Socket accepted = server.accept();
                SocketChannel idle = a.call(() -> connect(raft));
                SocketChannel other = a.call(() -> connect(web))) {
            assertThat(a.call(() -> TcpConnections.stalledTo(raft))).isFalse();
            assertThat(a.call(() -> TcpConnections.silencesTo(2377)))
                    .as("nothing was received yet")
                    .isEmpty();
            Instant written = Instant.now();
            accepted.getOutputStream().write(1);
            waitFor("the silence to grow")
                    .until(() -> a.call(() -> TcpConnections.silencesTo(2377))
                                    .getOrDefault(raft.getAddress(), Duration.ZERO)
                                    .toMillis()
                            > 100);
            assertThat(a.call(() -> TcpConnections.silencesTo(2377)).get(raft.getAddress()))
                    .isLessThan(written.until(Instant.now()).plusSeconds(1));
            b.link().cut();
            stalled.write(ByteBuffer.allocate(1));
            other.write(ByteBuffer.allocate(1));
            waitFor("both to stall")
                    .until(() -> a.call(() -> TcpConnections.stalledTo(raft) && TcpConnections.stalledTo(web)));

            assertThat(a.call(() -> TcpConnections.resetStalledTo(elsewhere))).isZero();
            assertThat(a.call(() -> TcpConnections.resetStalledTo(raft))).isOne();

            assertThatThrownBy(() -> stalled.write(ByteBuffer.allocate(1))).isInstanceOf(IOException.class);
            assertThat(idle.write(ByteBuffer.allocate(1))).isOne();
            assertThat(other.write(ByteBuffer.allocate(1))).isOne();
        }
    }

    /** Connects with an IPv4 socket if the address is IPv4, as Docker does. */
    private static SocketChannel connect(InetSocketAddress to) throws IOException {
        SocketChannel channel = SocketChannel.open(
                to.getAddress() instanceof Inet4Address ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6);
        channel.connect(to);
        return channel;
    }
}
