package dev.holdfast.agent.cli.init;

import dev.holdfast.agent.cluster.peers.PeerCodec;
import dev.holdfast.agent.cluster.survey.InitRefusedException;
import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * A short-lived connection from {@code holdfast join} to one member of the cluster. Mutual TLS proves that both
 * sides know the cluster's secret, which is never transmitted.
 */
public final class JoinClient implements AutoCloseable {
    /**
     * The timeout for connecting and for each request. It allows for retries, because class loading on a slow host
     * can make the first TLS handshake time out.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /**
     * How long to retry while the member is unreachable, since an agent that was just started may not be listening
     * yet.
     */
    private static final Duration UNREACHABLE_TIMEOUT = Duration.ofSeconds(8);

    private final PeerChannel channel;
    private final InetSocketAddress address;
    private final String memberHost;

    /**
     * Starts to connect. The client uses a random name, because this host's agent may already be connected under the
     * host's name.
     */
    public JoinClient(InetSocketAddress address, ClusterSecret secret) throws GeneralSecurityException {
        this.address = address;
        this.memberHost = address.getAddress().getHostAddress();
        // The channel connects and retries in the background. This client serves no requests, so its handler is a
        // stub.
        this.channel = new PeerChannel(
                "join-" + UUID.randomUUID(),
                new InetSocketAddress(0),
                List.of(secret),
                (_, _) -> "",
                new RefusalCounters(),
                PeerLimits.DEFAULT);
        channel.connect(List.of(address));
    }

    /** Returns the address of the member that this client contacts. */
    public InetSocketAddress address() {
        return address;
    }

    /**
     * Waits for the connection and returns the member's name.
     *
     * @throws InitRefusedException if the token is wrong or the connection times out
     */
    public String awaitMemberName() throws InitRefusedException, InterruptedException {
        long start = System.nanoTime();
        while (true) {
            PeerState state = channel.peers().getFirst();
            PeerRefusal refusal = state.refusal().orElse(null);
            if (state.connected() && state.name().isPresent()) {
                return state.name().get();
            }
            if (refusal == PeerRefusal.WRONG_TOKEN) {
                throw new InitRefusedException(
                        InitRefusal.WRONG_TOKEN,
                        memberHost
                                + " uses a different cluster token; to print it, run 'sudo holdfast token' on that host");
            }
            Duration timeout = refusal == PeerRefusal.UNREACHABLE ? UNREACHABLE_TIMEOUT : TIMEOUT;
            if (System.nanoTime() - start > timeout.toNanos()) {
                throw new InitRefusedException(
                        InitRefusal.UNREACHABLE,
                        "cannot connect to an agent at " + memberHost + ", TCP port " + address.getPort()
                                + (refusal == null ? "" : " (" + refusal.text() + ")")
                                + ". Check that Holdfast is running there with a"
                                + " cluster token, and that no firewall blocks the port");
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /**
     * Sends a request to the member and returns the reply.
     *
     * @throws InitRefusedException if there is no reply of the expected type
     */
    public <T extends PeerReply> T ask(PeerRequest request, Class<T> expected)
            throws InitRefusedException, InterruptedException {
        PeerReply reply;
        try {
            reply = switch (channel.request(awaitMemberName(), PeerCodec.encode(request), TIMEOUT)) {
                case ChannelResponse.Success(String body) -> PeerCodec.decodeReply(body);
                case ChannelResponse.Failure failure ->
                    new PeerReply.NoAnswer(failure.reason().text());
            };
        } catch (PeerCodec.DecodeException e) {
            reply = new PeerReply.NoAnswer(e.refusal().text());
        }
        if (!expected.isInstance(reply)) {
            throw new InitRefusedException(InitRefusal.NOT_ADMITTED, memberHost + ": " + reply.describeFailure());
        }
        return expected.cast(reply);
    }

    @Override
    public void close() {
        channel.close();
    }
}
