package dev.holdfast.agent;

import dev.holdfast.vrrp.engine.ffi.StartUpMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AOT cache next to the jars. The JVM only uses it if the jars have their original sizes and modification times,
 * and gives no clear message otherwise.
 */
final class StartCache {
    private static final Logger LOG = LoggerFactory.getLogger(StartCache.class);

    /** The start is over after this time: the engine and the Swarm client have each run once. */
    private static final Duration START_DURATION = Duration.ofSeconds(15);

    /** Each page fault also loads nearby pages, so the release must be repeated. */
    private static final Duration RELEASE_INTERVAL = Duration.ofMinutes(1);

    private StartCache() {}

    /**
     * Regularly releases unused memory pages of the cache and the JVM, in the background.
     *
     * @param rehearsal reloads the pages that a take-over needs
     */
    static void releasePagesRegularly(Runnable rehearsal) {
        Thread.ofVirtual().name("start-cache").start(() -> {
            try {
                Thread.sleep(START_DURATION);
                StartUpMemory memory = new StartUpMemory("/holdfast.aot", "/libjvm.so", "/lib/modules");
                while (true) {
                    long releasedBytes = memory.giveBack();
                    rehearsal.run();
                    LOG.debug("{} bytes of the start cache and of Java may leave memory", releasedBytes);
                    Thread.sleep(RELEASE_INTERVAL);
                }
            } catch (IOException e) {
                LOG.debug("the start cache stays in memory: {}", e.getMessage());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /**
     * Returns a warning if the cache exists but the JVM does not use it.
     *
     * @param lib the folder of the jars
     * @param vmInfo the system property {@code java.vm.info}
     */
    static Optional<String> warningIfUnused(Path lib, String vmInfo) {
        if (vmInfo.contains("sharing") || !Files.exists(lib.resolve("holdfast.aot"))) {
            return Optional.empty();
        }
        return Optional.of(
                "starts are slower than they could be: the files in " + lib
                        + " have lost their original modification times; keep the times when you copy them (cp -a, rsync -a, tar)");
    }
}
