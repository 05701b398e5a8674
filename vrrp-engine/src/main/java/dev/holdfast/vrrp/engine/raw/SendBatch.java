package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of many virtual routers with one sendmmsg(2) call. Call {@link #flush} before you change or free a
 * message's memory, close its socket, or do anything that must come after the message. Not thread-safe.
 */
public final class SendBatch {
    /** Receives send errors. */
    public interface Sender {
        /**
         * Reports that a queued message was not sent.
         *
         * @param failure -errno
         */
        void sendFailed(int failure);
    }

    /** A message ready to be sent; compared by identity. */
    static final class Message {
        private final MemorySegment header;
        private final Sender sender;

        /** Its last position in the array. */
        private int index;

        /**
         * One that can be sent many times.
         *
         * @param header a {@link Layouts#MSGHDR}
         * @param sender is told when it could not be sent
         */
        Message(MemorySegment header, Sender sender) {
            this.header = header;
            this.sender = sender;
        }
    }

    /** Twice as many as the virtual routers of an interface. */
    private static final int CAPACITY = 512;

    private final Libc libc;

    /** An array of struct mmsghdr. */
    private final MemorySegment headers;

    /** The message at each position, sent or not. */
    private final @Nullable Message[] written = new @Nullable Message[CAPACITY];

    private @Nullable RawSocket socket;

    /** The first queued position; the queue ends at {@link #end}. */
    private int start;

    private int end;

    /** The position after the range that was written last. */
    private int unused;

    /** @param arena lives as long as the object is used */
    public SendBatch(Libc libc, Arena arena) {
        this.libc = libc;
        this.headers = arena.allocate(Layouts.MMSGHDR, CAPACITY);
    }

    /**
     * Queues a message. The same messages are usually sent together in the same order, so each batch keeps its range of
     * the array and need not be written again.
     *
     * @param message what it points to must stay as it is until the flush
     */
    void post(RawSocket sendSocket, Message message) {
        if (socket != sendSocket || end == CAPACITY) {
            flush();
            socket = sendSocket;
        }
        if (start == end) {
            start = written[message.index] == message ? message.index : unused % CAPACITY;
            end = start;
        }
        if (written[end] != message) {
            MemorySegment.copy(message.header, 0, headers, offset(end), Layouts.MSGHDR.byteSize());
            written[end] = message;
            message.index = end;
            unused = end + 1;
        }
        end++;
    }

    /** Sends what waits; one that fails does not keep the others from being sent. */
    public void flush() {
        RawSocket sendSocket = socket;
        if (start == end || sendSocket == null) {
            return;
        }
        int at = start;
        int limit = end;
        end = start;
        while (at < limit) {
            int sent = Libc.sendmmsg(sendSocket.fd(), headers, offset(at), limit - at);
            if (sent > 0) {
                at += sent;
            } else {
                resendForErrno(sendSocket, at);
                at++;
            }
        }
    }

    /** The first message failed. Send it separately to get the error number. */
    private void resendForErrno(RawSocket sendSocket, int index) {
        long result = libc.sendmsg(sendSocket.fd(), headers.asSlice(offset(index), Layouts.MSGHDR), 0);
        Message message = written[index];
        if (result < 0 && message != null) {
            message.sender.sendFailed((int) result);
        }
    }

    private static long offset(int index) {
        return index * Layouts.MMSGHDR.byteSize();
    }
}
