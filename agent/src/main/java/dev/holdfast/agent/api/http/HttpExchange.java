package dev.holdfast.agent.api.http;

import dev.holdfast.agent.api.http.PageCache.Response;
import dev.holdfast.peer.net.Deadline;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.FutureListener;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one HTTP connection, which carries a single request without a body and its response. Both have a
 * deadline, so that slow clients cannot hold connections open.
 *
 * <p>{@link #start} waits for the request and passes it to the router. The router responds with exactly one call of
 * {@code send}, {@link #refuse} or {@link #stream}, each of which closes the connection in the end. Everything runs on
 * Netty's event loop, except for the body of a stream.
 */
final class HttpExchange extends SimpleChannelInboundHandler<HttpObject> {
    /** The limit for the request line, and for the headers, in bytes. */
    static final int MAX_REQUEST_BYTES = 8 * 1024;

    private static final Logger LOG = LoggerFactory.getLogger(HttpExchange.class);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);
    /** How long the connection stays open after {@link #refuse}, so that the client can read the error. */
    private static final Duration LINGER = Duration.ofMillis(500);

    private final Channel client;
    private final ClientLimits limits;
    private final BiConsumer<HttpRequest, HttpExchange> router;
    /** Disconnects the client when it expires. Starting it again replaces the previous timeout. */
    private final Deadline deadline;

    /** Browsers must not cache the response, guess its type, run scripts in it or embed it. */
    private final HttpHeaders headers = new DefaultHttpHeaders()
            .set("Connection", "close")
            .set("Cache-Control", "no-store")
            .set("X-Content-Type-Options", "nosniff")
            .set("Referrer-Policy", "no-referrer")
            .set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");

    /** Creates the handler. The router is called on the event loop, and responds through this exchange. */
    HttpExchange(Channel client, ClientLimits limits, BiConsumer<HttpRequest, HttpExchange> router) {
        this.client = client;
        this.limits = limits;
        this.router = router;
        this.deadline = new Deadline(client, () -> limits.disconnect(client));
    }

    void start() {
        limits.admit(client);
        deadline.start(REQUEST_TIMEOUT);
        client.pipeline().addLast(new HttpServerCodec(MAX_REQUEST_BYTES, MAX_REQUEST_BYTES, MAX_REQUEST_BYTES), this);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
        // Auto-read is turned off at the first request, so that pipelined requests are ignored.
        if (message instanceof HttpRequest request
                && client.isActive()
                && client.config().isAutoRead()) {
            client.config().setAutoRead(false);
            deadline.start(RESPONSE_TIMEOUT);
            setHeader("Date", DateFormatter.format(Date.from(Instant.now())));
            router.accept(request, this);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("an HTTP connection failed: {}", cause.getClass().getName());
        NetworkLoop.close(client);
    }

    InetAddress clientAddress() {
        return ((InetSocketAddress) client.remoteAddress()).getAddress();
    }

    void setHeader(String name, String value) {
        headers.set(name, value);
    }

    /** Sends a page once it is built. If the client disconnects first, its listener is removed to free the memory. */
    void send(Future<Response> page) {
        FutureListener<Response> whenBuilt = built -> send(built.getNow());
        var _ = page.addListener(whenBuilt);
        var _ = client.closeFuture().addListener(_ -> {
            var _ = page.removeListener(whenBuilt);
        });
    }

    void send(Response content) {
        var _ = write(content).addListener(ChannelFutureListener.CLOSE);
    }

    /**
     * Sends an error and closes after a short delay. Closing with unread input causes a TCP reset, which could
     * discard the response.
     */
    void refuse(int status, String message) {
        var _ = write(Response.text(status, message)).addListener(_ -> {
            var _ = ((DuplexChannel) client).shutdownOutput();
            deadline.start(LINGER);
        });
    }

    private ChannelFuture write(Response content) {
        HttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(content.status()),
                Unpooled.wrappedBuffer(content.body()));
        response.headers()
                .set(headers)
                .set("Content-Type", content.contentType())
                .setInt("Content-Length", content.body().length);
        return limits.write(client, response, content.body());
    }

    /**
     * Starts a streaming response. The {@code body} writes it with {@link #writeChunk}, on a virtual thread that is
     * interrupted when the client disconnects.
     */
    void stream(HttpRequest request, String contentType, Runnable body) {
        HttpResponse head = new DefaultHttpResponse(
                HttpVersion.HTTP_1_1, HttpResponseStatus.OK, headers.set("Content-Type", contentType));
        // HTTP/1.0 has no chunked encoding. For such a client, closing the connection ends the body.
        boolean isHttp11 = request.protocolVersion().minorVersion() > 0;
        HttpUtil.setTransferEncodingChunked(head, isHttp11);
        var _ = client.write(head);
        Thread writer = Thread.startVirtualThread(() -> {
            if (!request.method().equals(HttpMethod.HEAD)) {
                body.run();
            }
            var _ = client.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).addListener(ChannelFutureListener.CLOSE);
        });
        var _ = client.closeFuture().addListener(_ -> writer.interrupt());
    }

    /**
     * Writes a chunk of a streaming response and blocks until it is sent. Returns false if the client has
     * disconnected.
     */
    boolean writeChunk(byte[] chunk) throws InterruptedException {
        return limits.write(client, new DefaultHttpContent(Unpooled.wrappedBuffer(chunk)), chunk)
                .await()
                .isSuccess();
    }
}
