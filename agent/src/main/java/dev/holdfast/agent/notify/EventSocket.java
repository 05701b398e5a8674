package dev.holdfast.agent.notify;

import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;

/**
 * Streams events to each client: first the last transition of each instance, then every new event. Each is one line of
 * JSON, for example
 * {@code {"time":"2026-01-02T03:04:05Z","type":"INSTANCE","name":"VI_1","state":"MASTER","priority":100}}. A slow
 * client blocks nobody. It gets {@code {"type":"LOST","count":3}} in place of three dropped events.
 */
final class EventSocket {
    private EventSocket() {}

    /** Sends the backlog to the client, until one of them is closed. */
    static void serve(Channel client, EventBacklog backlog) {
        client.config().setAutoRead(false);
        client.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                NetworkLoop.close(client);
            }
        });
        Thread.ofVirtual().name("event-client").start(() -> write(client, backlog));
    }

    private static void write(Channel client, EventBacklog backlog) {
        try {
            while (true) {
                // Reading only detects a client that has left. One that ends its input at once still gets the last
                // states.
                if (backlog.isEmpty()) {
                    client.config().setAutoRead(true);
                }
                Optional<ByteBuf> lines =
                        backlog.take().map(entry -> Unpooled.copiedBuffer(lines(entry), StandardCharsets.UTF_8));
                if (lines.isEmpty()
                        || !client.writeAndFlush(lines.get()).await().isSuccess()) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            NetworkLoop.close(client);
        }
    }

    private static String lines(EventBacklog.Entry entry) {
        NotifyEvent event = entry.event().event();
        String lost = entry.lostBefore() == 0 ? "" : JsonCodec.write(new Lost("LOST", entry.lostBefore())) + "\n";
        Line line = new Line(
                entry.event().time(),
                event.kind().name(),
                event.name(),
                event.state().name(),
                event.priority());
        return lost + JsonCodec.write(line) + "\n";
    }

    record Line(Instant time, String type, String name, String state, int priority) {}

    record Lost(String type, long count) {}
}
