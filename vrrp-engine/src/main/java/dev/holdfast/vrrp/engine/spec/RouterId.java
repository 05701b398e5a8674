package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpFamily;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * What tells the virtual routers of this host apart on the network. The name of an instance is for people and may change.
 *
 * @param interfaceName the network interface that advertisements use
 * @param family of the advertisements
 * @param virtualRouterId 1..255
 * @param number usually 0; counts up for further instances that differ only in their peers
 */
public record RouterId(String interfaceName, IpFamily family, int virtualRouterId, int number) {
    private static final int MAX_ID = 255;

    /** The first virtual router id that is not used, from {@code start} on. It wraps around: 256 is 1, and 0 is 255. */
    public static OptionalInt firstUnused(int start, Set<Integer> used) {
        return IntStream.range(start, start + MAX_ID)
                .map(id -> Math.floorMod(id - 1, MAX_ID) + 1)
                .filter(id -> !used.contains(id))
                .findFirst();
    }
}
