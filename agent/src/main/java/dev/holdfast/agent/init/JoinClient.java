package dev.holdfast.agent.init;

import dev.holdfast.agent.init.InitRefusedException.InitRefusal;
import dev.holdfast.agent.peers.PeerCodec;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.peer.RefusalLog.PeerCounters;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** Talks to one member for {@code holdfast join}. TLS proves that both sides have the secret; it is never sent. */
public final class JoinClient implements AutoCloseable {
    /** On a slow host, the first handshake loads so much code that the member gives up on it. This leaves time for the next ones. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final Duration POLL = Duration.ofMillis(20);

    /** An agent that was just started may not listen yet. */
    private static final Duration START_TIME = Duration.ofSeconds(8);

    private final PeerChannel channel;
    private final InetSocketAddress address;
    private final String where;

    /** Starts to connect. It uses a name of its own, because this host's agent may be connected already. */
    public JoinClient(InetSocketAddress address, ClusterSecret secret) throws GeneralSecurityException {
        this.address = address;
        this.where = address.getAddress().getHostAddress();
        this.channel = new PeerChannel(
                "join-" + UUID.randomUUID(),
                new InetSocketAddress(0),
                List.of(secret),
                (_, _) -> "",
                new PeerCounters(),
                PeerLimits.DEFAULT);
        channel.connect(List.of(address));
    }

    /** {@return the member's name, once it is connected} */
    public String member() throws InitRefusedException, InterruptedException {
        long start = System.nanoTime();
        while (true) {
            PeerState state = channel.peers().getFirst();
            PeerRefusal refusal = state.refusal();
            if (state.connected() && state.name() != null) {
                return state.name();
            }
            if (refusal == PeerRefusal.WRONG_TOKEN) {
                throw new InitRefusedException(
                        InitRefusal.WRONG_TOKEN, where + " has another token; print it there: sudo holdfast token");
            }
            if (System.nanoTime() - start > (refusal == PeerRefusal.UNREACHABLE ? START_TIME : TIMEOUT).toNanos()) {
                throw new InitRefusedException(
                        InitRefusal.UNREACHABLE,
                        "no agent answers at " + where + ", TCP port " + address.getPort()
                                + (refusal == null ? "" : " (" + refusal.text() + ")")
                                + ". Holdfast must run there, have a token, and no firewall may close that port");
            }
            Thread.sleep(POLL);
        }
    }

    /** {@return the member's answer} */
    public <T extends PeerReply> T ask(PeerRequest request, Class<T> expected)
            throws InitRefusedException, InterruptedException {
        PeerReply reply;
        try {
            reply = switch (channel.ask(member(), PeerCodec.encode(request), TIMEOUT)) {
                case ChannelResponse.Answer(String body) -> PeerCodec.reply(body);
                case ChannelResponse.None none ->
                    new PeerReply.NoAnswer(none.reason().text());
            };
        } catch (PeerCodec.UnreadableException e) {
            reply = new PeerReply.NoAnswer(e.refusal().text());
        }
        if (!expected.isInstance(reply)) {
            throw new InitRefusedException(InitRefusal.NOT_ADMITTED, where + ": " + reply.objection());
        }
        return expected.cast(reply);
    }

    @Override
    public void close() {
        channel.close();
    }
}
