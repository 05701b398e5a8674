package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.sense.SavedJoinTokens;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes a quarantine's files in the state directory. Besides the record, there is a plain list of the
 * blocks, from which the script {@code holdfast-quarantine} restores them after a boot, long before a JVM could.
 */
record QuarantineFiles(StateDirectory directory) {

    static final String RECORD = "quarantine.json";
    static final String BASELINE = "baseline.json";

    /** Has a line with an address and a port for each block that must exist after a boot. */
    static final String BLOCKS = "quarantine.blocks";

    private static final Logger LOG = LoggerFactory.getLogger(QuarantineFiles.class);

    /** The space that the files of a quarantine need at most. */
    private static final int MAX_BYTES = 64 << 10;

    /** Loads the record. If it is missing or unreadable, the listed blocks stay in place. */
    Quarantine loadRecord() {
        return directory
                .tryLoad(RECORD, Quarantine.class)
                .orElseGet(() -> Quarantine.NONE.withUnexplainedBlocks(loadBlocks()));
    }

    Baseline loadBaseline() {
        return directory.tryLoad(BASELINE, Baseline.class).orElse(Baseline.UNKNOWN);
    }

    Set<Quarantine.Block> loadBlocks() {
        try {
            return directory.read(BLOCKS).stream()
                    .flatMap(content -> new String(content, StandardCharsets.UTF_8).lines())
                    .map(line -> line.strip().split(" ", -1))
                    .filter(words -> words.length == 2
                            && AdvertiseAddress.parseLiteral(words[0]).isPresent()
                            && words[1].matches("\\d{1,5}"))
                    .map(words -> new Quarantine.Block(words[0], Integer.parseInt(words[1])))
                    .collect(Collectors.toSet());
        } catch (IOException e) {
            LOG.warn("Swarm: cannot read {}: {}", directory.pathOf(BLOCKS), StateDirectory.describeError(e));
            return Set.of();
        }
    }

    /**
     * Stores the record and its blocks. The list of blocks never exists without the record, so a crash in between cannot
     * look like a lost record.
     */
    void save(Quarantine quarantine) throws IOException {
        Quarantine afterRestart = quarantine.afterRestart();
        String lines = afterRestart.blocks().stream()
                .map(block -> block.address() + " " + block.port() + "\n")
                .sorted()
                .collect(Collectors.joining());
        directory.writeUsingReserve(MAX_BYTES, () -> {
            directory.save(RECORD, quarantine);
            if (lines.isEmpty()) {
                directory.delete(BLOCKS);
            } else {
                directory.replace(BLOCKS, lines.getBytes(StandardCharsets.UTF_8));
            }
            SavedJoinTokens.keepForQuarantine(directory, afterRestart.phase() == Quarantine.Phase.ACTIVE);
            if (quarantine.phase() == Quarantine.Phase.NONE) {
                directory.delete(RECORD);
            }
        });
    }
}
