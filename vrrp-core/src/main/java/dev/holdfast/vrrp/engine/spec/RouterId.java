package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpFamily;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Identifies a virtual router on this host. Unlike an instance's name, it cannot change in a reload.
 *
 * @param interfaceName the network interface that advertisements use
 * @param family the address family of the advertisements
 * @param virtualRouterId 1..255
 * @param number 0, or a higher number for further instances that differ only in their unicast peers
 */
public record RouterId(String interfaceName, IpFamily family, int virtualRouterId, int number) {
    private static final int MAX_ID = 255;

    /** Returns the first unused virtual router ID from {@code start} on, wrapping around from 255 to 1. */
    public static OptionalInt firstUnused(int start, Set<Integer> used) {
        return IntStream.range(start, start + MAX_ID)
                .map(id -> Math.floorMod(id - 1, MAX_ID) + 1)
                .filter(id -> !used.contains(id))
                .findFirst();
    }
}
