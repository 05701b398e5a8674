package dev.holdfast.agent;

import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/** The only input from VRRP to healing: whether this host is MASTER of any instance, and since when. */
final class Mastership {
    /** Receives the changes. Must not block. */
    interface Follower {
        /**
         * This host is MASTER.
         *
         * @param nanos since when, on the clock of {@link System#nanoTime()}
         */
        void masterSince(long nanos);

        /** This host is not MASTER. */
        void notMaster();
    }

    private static final Follower NOBODY = new Follower() {
        @Override
        public void masterSince(long nanos) {}

        @Override
        public void notMaster() {}
    };

    private final LongSupplier clock;
    private final Set<RouterId> masters = new HashSet<>();
    private Follower follower = NOBODY;
    private long since;

    /** @param clock {@link System#nanoTime()}, or a test's */
    Mastership(LongSupplier clock) {
        this.clock = clock;
    }

    /** An instance entered a state. */
    synchronized void entered(RouterId instance, VrrpState state) {
        boolean before = !masters.isEmpty();
        if (state == VrrpState.MASTER) {
            masters.add(instance);
        } else {
            masters.remove(instance);
        }
        if (before == masters.isEmpty()) {
            since = clock.getAsLong();
            tell();
        }
    }

    /** Whether this host is MASTER of anything. */
    synchronized boolean isMaster() {
        return !masters.isEmpty();
    }

    /** Sets the follower and sends it the current state. */
    synchronized void follow(Follower next) {
        follower = next;
        tell();
    }

    /** Removes the follower. */
    synchronized void unfollow() {
        follower = NOBODY;
    }

    private void tell() {
        if (masters.isEmpty()) {
            follower.notMaster();
        } else {
            follower.masterSince(since);
        }
    }
}
