package dev.holdfast.peer;

import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import dev.holdfast.peer.PeerTrustManager.DistrustException;
import dev.holdfast.peer.net.Deadline;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * What both ends of a connection share: TLS, frames, and limits for time and size. Its state belongs to the loop.
 *
 * <p>A frame is a 4-byte length of the rest, a 4-byte number that matches an answer to its request, and UTF-8 text.
 */
abstract class PeerConnection extends SimpleChannelInboundHandler<ByteBuf> {
    /**
     * The number of the server's first frame, which is empty. In TLS 1.3 the client finishes before
     * the server has checked its certificate, so it needs this confirmation.
     */
    static final int GREETING = 0;

    /** An agent's side of a handshake takes less than 2 KB. */
    static final int HANDSHAKE_BYTES = 8 * 1024;

    record Frame(int number, String body) {}

    final Channel channel;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final Deadline deadline;
    private long bytesLeft = HANDSHAKE_BYTES;
    private boolean idle;
    private boolean ended;
    private volatile long lastByteNanos = System.nanoTime();

    PeerConnection(Channel channel, TlsIdentity identity, PeerLimits limits) {
        this.channel = channel;
        this.identity = identity;
        this.limits = limits;
        this.deadline = new Deadline(channel, this::timeOut);
    }

    /** The other side has proven the secret. */
    abstract void onAuthenticated(AuthenticatedPeer peer);

    abstract void onFrame(Frame frame);

    /** Called once, with the first reason. */
    abstract void onEnd(RefusedException reason);

    /** Builds the pipeline around {@link #tls}, or around a handler that replaces itself with it. */
    final void start(ChannelInboundHandlerAdapter tls) {
        deadline.start(limits.handshake());
        channel.pipeline()
                .addLast(
                        new InputLimit(),
                        tls,
                        new LengthFieldBasedFrameDecoder(
                                limits.frameBytes() + 2 * Integer.BYTES, 0, Integer.BYTES, 0, Integer.BYTES),
                        new LengthFieldPrepender(Integer.BYTES),
                        this);
        channel.config().setAutoRead(true);
    }

    /** @param server the address to connect to; null to be the server */
    final SslHandler tls(@Nullable InetAddress server) {
        SSLEngine engine = identity.engine(server);
        // Signatures take milliseconds, so they are not computed on the loop.
        SslHandler tls = new SslHandler(engine, Thread::startVirtualThread);
        tls.setHandshakeTimeoutMillis(0);
        var _ = tls.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                authenticate(engine);
            } else {
                end(RefusedException.of(handshake.cause()));
            }
        });
        return tls;
    }

    private void authenticate(SSLEngine engine) {
        try {
            AuthenticatedPeer peer = PeerTrustManager.identify(
                    (X509Certificate) engine.getSession().getPeerCertificates()[0]);
            if (identity.isSelf(peer)) {
                end(PeerRefusal.SELF, "");
            } else if (peer.name().equals(identity.name())) {
                end(PeerRefusal.NAME_TAKEN, "its name is " + peer.name() + ", as is ours");
            } else {
                onAuthenticated(peer);
            }
        } catch (SSLException | DistrustException e) {
            end(RefusedException.of(e));
        }
    }

    /** The idle limit applies to the next frame's first byte, the request limit to the rest. */
    final void expectFrame() {
        idle = true;
        // With room for TLS, and for what is read together with the frame's end.
        bytesLeft = 2L * limits.frameBytes() + 4 * NetworkLoop.READ_BYTES;
        deadline.start(limits.idle());
    }

    /** Sits before TLS, which would otherwise collect input without a limit while a handshake waits. */
    private final class InputLimit extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            lastByteNanos = System.nanoTime();
            if (idle) {
                idle = false;
                deadline.start(limits.request());
            }
            bytesLeft -= bytes.readableBytes();
            if (bytesLeft < 0) {
                end(PeerRefusal.TOO_LARGE, "");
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
            end(PeerRefusal.MALFORMED, "not a number and UTF-8 text");
        } else if (!ended) {
            expectFrame();
            onFrame(new Frame(frame.readInt(), frame.toString(StandardCharsets.UTF_8)));
        }
    }

    /** Sends a frame, and ends the connection if that is not done in time. Any thread may call it. */
    final ChannelFuture send(int number, String body) throws RefusedException {
        int length = ByteBufUtil.utf8Bytes(body);
        if (length > limits.frameBytes()) {
            throw new RefusedException(PeerRefusal.TOO_LARGE, length + " bytes to send");
        }
        ByteBuf frame = channel.alloc().buffer(Integer.BYTES + length).writeInt(number);
        ByteBufUtil.reserveAndWriteUtf8(frame, body, length);
        ChannelFuture sent = channel.writeAndFlush(frame);
        Future<?> timer = startRequestTimer();
        return sent.addListener(_ -> timer.cancel(false));
    }

    final Future<?> startRequestTimer() {
        return channel.eventLoop().schedule(this::timeOut, limits.request().toNanos(), TimeUnit.NANOSECONDS);
    }

    private void timeOut() {
        end(PeerRefusal.TOO_SLOW, "timed out");
    }

    /** {@return for how long nothing has arrived} */
    final Duration silence() {
        return Duration.ofNanos(System.nanoTime() - lastByteNanos);
    }

    final void end(PeerRefusal refusal, String detail) {
        end(new RefusedException(refusal, detail));
    }

    /** Closes the connection. Any thread may call it. */
    final void end(RefusedException reason) {
        if (channel.eventLoop().inEventLoop()) {
            report(reason);
        }
        // Later, so that TLS can still send its alert, or the end of its handshake.
        channel.eventLoop().execute(() -> {
            report(reason);
            NetworkLoop.close(channel);
        });
    }

    /** Settles why the connection ends, before it is closed. */
    private void report(RefusedException reason) {
        if (!ended) {
            ended = true;
            onEnd(reason);
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext context) {
        report(new RefusedException(PeerRefusal.CUT_OFF, "closed by the other side"));
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        end(RefusedException.of(cause));
    }
}
