package dev.holdfast.swarm.host;

import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures the room that a file system has left for root, as which both the agent and Docker run. */
public final class DiskSpace {
    /** Ext4 keeps 2% of its blocks, and at most 16 MiB, even from root. Both figures include a margin. */
    private static final double EXT4_INTERNAL_SHARE = 0.03;

    private static final long EXT4_MAX_INTERNAL_BYTES = 17 << 20;

    /** With this much space for all users, root's reserve makes no difference to any caller. */
    private static final long PLENTY_BYTES = 256 << 20;

    private DiskSpace() {}

    /**
     * Returns how many bytes root can write at least, or {@link Long#MAX_VALUE} if that is unknown. Neither of the
     * kernel's figures fits: "usable" leaves out root's reserve, and "free" includes blocks that nobody can use.
     */
    public static long writableBytes(Path directory) {
        File disk = directory.toFile();
        long total = disk.getTotalSpace();
        long usable = total == 0 ? Long.MAX_VALUE : disk.getUsableSpace();
        if (usable >= PLENTY_BYTES || !mayReserveForRoot(directory)) {
            return usable;
        }
        long internal = Math.min((long) (total * EXT4_INTERNAL_SHARE), EXT4_MAX_INTERNAL_BYTES);
        return Math.max(usable, disk.getFreeSpace() - internal);
    }

    private static boolean mayReserveForRoot(Path directory) {
        try {
            return Files.getFileStore(directory).type().startsWith("ext");
        } catch (IOException _) {
            return true;
        }
    }

    /**
     * Returns whether a writable directory takes no further file. Java cannot count inodes, so this creates a file.
     * Call it only when there is trouble, because an idle agent should not wear an SD card.
     */
    public static synchronized boolean isOutOfInodes(Path directory) {
        try (AtomicFile probe = new AtomicFile(directory.resolve("holdfast-probe"), AtomicFile.Mode.PUBLIC_VOLATILE)) {
            probe.stage(new byte[0]);
            return false;
        } catch (IOException e) {
            return !(e instanceof AccessDeniedException) && Files.isWritable(directory);
        }
    }
}
