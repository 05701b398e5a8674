package dev.holdfast.agent.runtime.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the warning about an AOT cache that the JVM ignores. "sharing" in the VM info means that the cache is in
 * use.
 */
class AotCacheTest {
    @TempDir
    Path lib;

    @Test
    void warnsWhenCacheExistsButIsUnused() throws IOException {
        Files.createFile(lib.resolve("holdfast.aot"));

        assertThat(AotCache.warningIfUnused(lib, "mixed mode, emulated-client"))
                .hasValueSatisfying(text -> assertThat(text).contains("cp -a").contains(lib.toString()));
    }

    @Test
    void doesNotWarnWhenCacheIsUsed() throws IOException {
        Files.createFile(lib.resolve("holdfast.aot"));

        assertThat(AotCache.warningIfUnused(lib, "mixed mode, emulated-client, sharing"))
                .isEmpty();
    }

    @Test
    void doesNotWarnWithoutCache() {
        assertThat(AotCache.warningIfUnused(lib, "mixed mode")).isEmpty();
    }
}
