package dev.holdfast.peer;

import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import dev.holdfast.peer.PeerTrustManager.UntrustedCertificateException;
import dev.holdfast.peer.net.Deadline;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The Netty handler logic that the client and server sides of a connection share: TLS, framing, and limits on
 * time and size. Its state is confined to the {@link NetworkLoop}, except where a method says otherwise.
 *
 * <p>A frame consists of a 4-byte length, a 4-byte id that matches a response to its request, and UTF-8 text.
 */
abstract class PeerConnection extends SimpleChannelInboundHandler<ByteBuf> {
    /**
     * The id of the greeting, an empty frame that the server sends first. In TLS 1.3 the client finishes its
     * handshake before the server has verified the client's certificate, so the client needs this confirmation.
     */
    static final int GREETING_ID = 0;

    /** The input limit before authentication. A real agent's handshake takes less than 2 KB. */
    static final int MAX_HANDSHAKE_BYTES = 8 * 1024;

    /** A decoded request or response. */
    record Frame(int id, String body) {}

    final Channel channel;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final DuplicateNames duplicateNames;

    /** The timeout of the current phase: the handshake, the wait for a frame, or the rest of a begun frame. */
    private final Deadline deadline;

    /** How many more raw bytes may arrive before the handshake or the current frame must be complete. */
    private long bytesLeft = MAX_HANDSHAKE_BYTES;

    /** Whether the connection is waiting for the first byte of the next frame. */
    private boolean idle;

    private @Nullable AuthenticatedPeer remotePeer;
    private boolean disconnected;
    private volatile long lastByteNanos = System.nanoTime();

    PeerConnection(Channel channel, TlsIdentity identity, PeerLimits limits, DuplicateNames duplicateNames) {
        this.channel = channel;
        this.identity = identity;
        this.limits = limits;
        this.duplicateNames = duplicateNames;
        this.deadline = new Deadline(channel, this::timeOut);
    }

    /** Called when the TLS handshake has proven that the other side knows the secret. */
    abstract void onAuthenticated(AuthenticatedPeer peer);

    /** Called for each valid frame. */
    abstract void onFrame(Frame frame);

    /** Called once when the connection ends, with the first reason that was reported. */
    abstract void onDisconnect(RefusedException reason);

    /**
     * Builds the pipeline and starts reading.
     *
     * @param tls an {@link SslHandler}, or a handler that later replaces itself with one
     */
    final void start(ChannelInboundHandlerAdapter tls) {
        deadline.start(limits.handshakeTimeout());
        channel.pipeline()
                .addLast(
                        new InputLimit(),
                        tls,
                        new LengthFieldBasedFrameDecoder(
                                /* maxFrameLength= */ limits.maxFrameBytes() + 2 * Integer.BYTES,
                                /* lengthFieldOffset= */ 0,
                                /* lengthFieldLength= */ Integer.BYTES,
                                /* lengthAdjustment= */ 0,
                                /* initialBytesToStrip= */ Integer.BYTES),
                        new LengthFieldPrepender(Integer.BYTES),
                        this);
        channel.config().setAutoRead(true);
    }

    /** Creates a TLS handler that reports the result of its handshake to this connection. */
    final SslHandler newSslHandler(SSLEngine engine) {
        // Signing takes milliseconds, so the handshake's delegated tasks run outside the event loop.
        SslHandler tls = new SslHandler(engine, Thread::startVirtualThread) {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
                // A task may fail after the client has left and the pipeline is empty. Netty would log its stack trace.
                if (!context.isRemoved()) {
                    super.exceptionCaught(context, cause);
                }
            }
        };
        // The connection's own deadline replaces Netty's handshake timeout.
        tls.setHandshakeTimeoutMillis(0);
        var _ = tls.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                authenticate(engine);
            } else {
                disconnect(RefusedException.of(handshake.cause()));
            }
        });
        return tls;
    }

    private void authenticate(SSLEngine engine) {
        try {
            AuthenticatedPeer peer = PeerTrustManager.identify(
                    (X509Certificate) engine.getSession().getPeerCertificates()[0]);
            if (identity.isSelf(peer)) {
                disconnect(PeerRefusal.SELF);
            } else if (peer.name().equals(identity.name())) {
                recordActivity(identity.self(), channel.localAddress());
                recordActivity(peer, channel.remoteAddress());
                disconnect(PeerRefusal.NAME_TAKEN, "both agents are named " + peer.name());
            } else {
                remotePeer = peer;
                onAuthenticated(peer);
            }
        } catch (SSLException | UntrustedCertificateException e) {
            disconnect(RefusedException.of(e));
        }
    }

    /**
     * Resets the limits for the next frame. The idle timeout applies until its first byte, then the request timeout.
     */
    final void expectFrame() {
        idle = true;
        // Leave room for TLS overhead, and for bytes of later frames that arrive in the same read.
        bytesLeft = 2L * limits.maxFrameBytes() + 4 * NetworkLoop.MAX_READ_BYTES;
        deadline.start(limits.idleTimeout());
    }

    /** Limits raw input. It precedes the TLS handler, which would buffer without limit during a delayed handshake. */
    private final class InputLimit extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            lastByteNanos = System.nanoTime();
            if (idle) {
                idle = false;
                deadline.start(limits.requestTimeout());
            }
            bytesLeft -= bytes.readableBytes();
            if (bytesLeft < 0) {
                disconnect(PeerRefusal.TOO_LARGE);
            } else {
                context.fireChannelRead(bytes.retain());
            }
        }
    }

    @Override
    protected final void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
        int length = frame.readableBytes() - Integer.BYTES;
        if (length < 0
                || !ByteBufUtil.isText(frame, frame.readerIndex() + Integer.BYTES, length, StandardCharsets.UTF_8)) {
            disconnect(PeerRefusal.MALFORMED, "expected a request number followed by UTF-8 text");
        } else if (!disconnected) {
            expectFrame();
            recordActivity(remotePeer, channel.remoteAddress());
            onFrame(new Frame(frame.readInt(), frame.toString(StandardCharsets.UTF_8)));
        }
    }

    private void recordActivity(@Nullable AuthenticatedPeer peer, SocketAddress address) {
        if (peer != null && address instanceof InetSocketAddress socket) {
            duplicateNames.record(peer, socket.getAddress(), System.nanoTime());
        }
    }

    /** Sends a frame, and ends the connection if that is not done in time. Any thread may call it. */
    final ChannelFuture send(int id, String body) throws RefusedException {
        int length = ByteBufUtil.utf8Bytes(body);
        if (length > limits.maxFrameBytes()) {
            throw new RefusedException(PeerRefusal.TOO_LARGE, length + " bytes to send");
        }
        ByteBuf frame = channel.alloc().buffer(Integer.BYTES + length).writeInt(id);
        ByteBufUtil.reserveAndWriteUtf8(frame, body, length);
        ChannelPromise sent = channel.newPromise();
        // Do this in a single task, so that the event loop is woken only once. Most writes complete immediately and
        // need no timer.
        channel.eventLoop().execute(() -> {
            if (!channel.writeAndFlush(frame, sent).isDone()) {
                Future<?> timer = startRequestTimer();
                var _ = sent.addListener(_ -> timer.cancel(false));
            }
        });
        return sent;
    }

    /** Starts a timer that disconnects after the request timeout, unless the caller cancels it. */
    final Future<?> startRequestTimer() {
        return channel.eventLoop()
                .schedule(this::timeOut, limits.requestTimeout().toNanos(), TimeUnit.NANOSECONDS);
    }

    private void timeOut() {
        disconnect(PeerRefusal.TOO_SLOW, "timed out");
    }

    /** Returns the time since the last byte arrived. Any thread may call it. */
    final Duration timeSinceLastRead() {
        return Duration.ofNanos(System.nanoTime() - lastByteNanos);
    }

    final void disconnect(PeerRefusal refusal, String detail) {
        disconnect(new RefusedException(refusal, detail));
    }

    final void disconnect(PeerRefusal refusal) {
        disconnect(new RefusedException(refusal));
    }

    /** Closes the connection. Any thread may call it. */
    final void disconnect(RefusedException reason) {
        if (channel.eventLoop().inEventLoop()) {
            reportDisconnect(reason);
        }
        // Close in a later task, so that TLS can still send its alert or the end of its handshake.
        channel.eventLoop().execute(() -> {
            reportDisconnect(reason);
            NetworkLoop.close(channel);
        });
    }

    /** Reports the first reason for a disconnect to the subclass, and ignores later ones. */
    private void reportDisconnect(RefusedException reason) {
        if (!disconnected) {
            disconnected = true;
            onDisconnect(reason);
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext context) {
        reportDisconnect(new RefusedException(PeerRefusal.CONNECTION_CLOSED, "closed by the peer"));
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        disconnect(RefusedException.of(cause));
    }
}
