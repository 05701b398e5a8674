package dev.holdfast.vrrp.fsm;

import java.util.stream.IntStream;

/**
 * A fault or other event in a simulation. No event depends on an earlier one, so any subset of a schedule is valid too.
 */
record Fault(long at, Kind kind) implements Comparable<Fault> {
    sealed interface Kind {}

    /** The process starts, if it does not run. */
    record Boot(int host) implements Kind {}

    /** The process is killed, and its VIPs disappear. */
    record Kill(int host) implements Kind {}

    /** The process stops immediately, with a resignation. */
    record ShutDown(int host) implements Kind {}

    /** The process is told to leave, and hands over first. */
    record Leave(int host) implements Kind {}

    /** An operator has the host hand over. */
    record Handover(int host) implements Kind {}

    /** The process stands still, as after SIGSTOP or in a long collection; its socket fills up meanwhile. */
    record Stall(int host, long nanos) implements Kind {}

    /** The whole host stands still, as a virtual machine does; what is sent to it meanwhile is lost. */
    record Pause(int host, long nanos) implements Kind {}

    /** The network is partitioned. Bit i selects the side of host i. */
    record Split(int parts) implements Kind {}

    /** The partition ends. */
    record Mend() implements Kind {}

    /** From now on so many advertisements of a thousand are lost. */
    record Lose(int permille) implements Kind {}

    /** From now on advertisements are so late that they overtake each other. */
    record Slow(boolean on) implements Kind {}

    /** Nothing reaches this host, what it says reaches the others. */
    record Deafen(int host) implements Kind {}

    /** Nothing that this host says reaches the others. */
    record Mute(int host) implements Kind {}

    /** All hosts hear and are heard again. */
    record Unstop() implements Kind {}

    /** A tracker fails, or succeeds again. */
    record Tracker(int host, boolean failed) implements Kind {}

    /** Trackers change the priority of a host that is not the owner. */
    record Priority(int host, int priority) implements Kind {}

    /** The host's own address is replaced, as by a DHCP server; an owner that has none but the virtual one keeps it. */
    record Readdress(int host, int number) implements Kind {}

    /** The wall clock is set so many seconds from the truth. */
    record SetClock(int host, int seconds) implements Kind {}

    /** From now on another virtual router with the same id advertises with this priority; negative: it is gone. */
    record Foreign(int priority) implements Kind {}

    /** A reload with another interval, in shortest intervals, and other options. */
    record Reload(int host, int intervals, boolean preempt) implements Kind {}

    @Override
    public int compareTo(Fault other) {
        return Long.compare(at, other.at);
    }

    @Override
    public String toString() {
        return "%12.3f ms  %s".formatted(at / 1e6, kind instanceof Split(int parts) ? "Split" + sides(parts) : kind);
    }

    private static String sides(int parts) {
        return IntStream.range(0, Schedule.MAX_HOSTS)
                .mapToObj(i -> (parts >> i & 1) == 0 ? "a" : "b")
                .toList()
                .toString();
    }
}
