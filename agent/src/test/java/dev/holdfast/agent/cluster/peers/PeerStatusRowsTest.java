package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerRefusal;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerStatusRowsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            UNREACHABLE       | Connection refused | Connection refused
            CONNECTION_CLOSED | closed             | the connection was closed
            WRONG_TOKEN       |                    | wrong-token: the peer has a different cluster token
            """)
    void describesFailureWithoutRepetition(PeerRefusal refusal, @Nullable String detail, String expected) {
        PeerState state = new PeerState(
                new InetSocketAddress("10.0.0.2", 9652),
                Optional.of("cube02"),
                /* connected= */ false,
                Optional.of(refusal),
                Optional.ofNullable(detail));

        assertThat(PeerStatusRows.describeFailure(state)).isEqualTo(expected);
    }
}
