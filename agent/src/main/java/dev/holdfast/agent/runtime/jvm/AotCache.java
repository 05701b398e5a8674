package dev.holdfast.agent.runtime.jvm;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Detects when the JVM ignores the ahead-of-time (AOT) cache that is shipped next to the jars to speed up
 * startup. The JVM uses the cache only if the jars have their original sizes and modification times, and gives
 * no clear message otherwise.
 */
public final class AotCache {
    private AotCache() {}

    /**
     * Returns a warning if the cache exists but the JVM does not use it.
     *
     * @param lib the directory that contains the JARs
     * @param vmInfo the system property {@code java.vm.info}, which contains "sharing" if the cache is in use
     */
    public static Optional<String> warningIfUnused(Path lib, String vmInfo) {
        if (vmInfo.contains("sharing") || !Files.exists(lib.resolve("holdfast.aot"))) {
            return Optional.empty();
        }
        return Optional.of("startup is slower because the AOT cache cannot be used: the files in " + lib
                + " have lost their original modification times; preserve timestamps when you copy them (cp"
                + " -a, rsync -a, tar)");
    }
}
