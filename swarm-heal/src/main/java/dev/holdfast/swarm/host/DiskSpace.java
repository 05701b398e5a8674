package dev.holdfast.swarm.host;

import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures how much space root can still use on a file system. Both the agent and Docker run as root. */
public final class DiskSpace {
    /** Ext4 withholds 2% of its blocks, up to 16 MiB, even from root. This constant and the next include a margin. */
    private static final double EXT4_INTERNAL_SHARE = 0.03;

    private static final long EXT4_MAX_INTERNAL_BYTES = 17 << 20;

    /** If unprivileged users have this much space, the blocks reserved for root make no difference to any caller. */
    private static final long PLENTY_BYTES = 256 << 20;

    private DiskSpace() {}

    /**
     * Returns a lower bound on the number of bytes that root can write, or {@link Long#MAX_VALUE} if that is unknown.
     * Neither of the kernel's figures gives this directly: the usable space excludes the blocks reserved for root, and
     * the free space includes blocks that nobody can use.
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
     * Returns whether creating a file fails although the directory is writable. Java cannot count free inodes, so this
     * method creates a test file. Call it only when a problem is suspected, because an idle agent should not wear out
     * an SD card.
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
