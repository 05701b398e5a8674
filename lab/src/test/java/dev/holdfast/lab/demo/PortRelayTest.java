package dev.holdfast.lab.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.EndToEnd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Polling;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

@EndToEnd
class PortRelayTest {
    private static final int PORT = 9651;
    private static final int LIMIT_MILLIS = (int) Polling.LIMIT.toMillis();

    @Test
    void relaysBothDirectionsBetweenLoopbackAndLabHost(Lab lab) throws IOException {
        Host host = lab.host("server");
        try (ServerSocket server = host.call(() -> new ServerSocket(PORT));
                PortRelay relay = new PortRelay(lab.host("client"), host.address(), PORT);
                Socket browser = connect(relay)) {
            server.setSoTimeout(LIMIT_MILLIS);
            browser.getOutputStream().write("request".getBytes(UTF_8));
            browser.shutdownOutput();
            try (Socket accepted = server.accept()) {
                accepted.setSoTimeout(LIMIT_MILLIS);
                assertThat(accepted.getInputStream().readAllBytes())
                        .asString(UTF_8)
                        .isEqualTo("request");
                accepted.getOutputStream().write("response".getBytes(UTF_8));
            }

            assertThat(browser.getInputStream()).hasContent("response");
        }
    }

    @Test
    void closesConnectionIfNobodyListens(Lab lab) throws IOException {
        try (PortRelay relay =
                        new PortRelay(lab.host("client"), lab.host("server").address(), PORT);
                Socket browser = connect(relay)) {
            assertThat(browser.getInputStream()).isEmpty();
        }
    }

    private static Socket connect(PortRelay relay) throws IOException {
        Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), relay.port());
        socket.setSoTimeout(LIMIT_MILLIS);
        return socket;
    }
}
