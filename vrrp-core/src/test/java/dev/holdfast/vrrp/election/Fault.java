package dev.holdfast.vrrp.election;

import java.util.stream.IntStream;

/**
 * A fault or other event in a simulation. No event depends on an earlier one, so any subset of a schedule is valid too.
 */
record Fault(long at, Kind kind) implements Comparable<Fault> {
    sealed interface Kind {}

    /** The process starts, unless it is already running. */
    record Boot(int host) implements Kind {}

    /** The process is killed, and its VIPs disappear. */
    record Kill(int host) implements Kind {}

    /** The process stops immediately, with a resignation. */
    record ShutDown(int host) implements Kind {}

    /** The process is asked to stop, and hands over first. */
    record Leave(int host) implements Kind {}

    /** An operator requests a handover from this host. */
    record Handover(int host) implements Kind {}

    /** The process is suspended, as by SIGSTOP or a long GC pause. Incoming packets queue up in its socket. */
    record Stall(int host, long nanos) implements Kind {}

    /** The whole host is suspended, like a paused virtual machine. Incoming packets are lost. */
    record Pause(int host, long nanos) implements Kind {}

    /** The network is partitioned. Bit i selects the side of host i. */
    record Partition(int sideMask) implements Kind {}

    /** The partition ends. */
    record EndPartition() implements Kind {}

    /** Sets the packet loss rate, in packets per thousand. */
    record PacketLoss(int permille) implements Kind {}

    /** Turns on or off a delay that is long enough to reorder advertisements. */
    record SlowLink(boolean on) implements Kind {}

    /** The host's incoming packets are dropped. It can still send. */
    record BlockIncoming(int host) implements Kind {}

    /** The host's outgoing packets are dropped. It can still receive. */
    record BlockOutgoing(int host) implements Kind {}

    /** Ends {@link BlockIncoming} and {@link BlockOutgoing} on all hosts. */
    record Unblock() implements Kind {}

    /** A tracker fails, or succeeds again. */
    record Tracker(int host, boolean failed) implements Kind {}

    /** Trackers change the priority of a host that is not the owner. */
    record Priority(int host, int priority) implements Kind {}

    /** The host's own address changes, as with DHCP. This does not affect an owner whose only address is the VIP. */
    record ChangeAddress(int host, int number) implements Kind {}

    /** Sets the host's wall clock to this many seconds ahead of the true time. */
    record SetClock(int host, int seconds) implements Kind {}

    /** An unrelated virtual router with the same ID advertises this priority. A negative priority removes it. */
    record ForeignRouter(int priority) implements Kind {}

    /** A reload changes the preemption setting and the interval, which is in units of {@link Schedule#shortest}. */
    record Reload(int host, int intervals, boolean preempt) implements Kind {}

    @Override
    public int compareTo(Fault other) {
        return Long.compare(at, other.at);
    }

    @Override
    public String toString() {
        return "%12.3f ms  %s"
                .formatted(at / 1e6, kind instanceof Partition(int sideMask) ? "Partition" + sides(sideMask) : kind);
    }

    private static String sides(int sideMask) {
        return IntStream.range(0, Schedule.MAX_HOSTS)
                .mapToObj(i -> (sideMask >> i & 1) == 0 ? "a" : "b")
                .toList()
                .toString();
    }
}
