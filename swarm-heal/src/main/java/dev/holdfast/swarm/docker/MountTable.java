package dev.holdfast.swarm.docker;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Determines from the mount table whether a path on this host is on shared storage, such as NFS. It never
 * accesses shared storage, because a dead server would block the caller. {@link OwnContainer} also uses the table, to
 * find out whether a path in the agent's container is on a volume.
 *
 * @param types the file system type of each mount point
 */
record MountTable(Map<String, String> types) {

    /**
     * The types of shared file systems. An idle automount appears only as {@code autofs} and is assumed to be
     * shared. If it is a local disk, the host that uses it sees the real type and reports that.
     */
    private static final Pattern SHARED_TYPES = Pattern.compile("nfs4?|cifs|smb3|autofs|ocfs2|gfs2|lustre|beegfs|gpfs"
            + "|(fuse\\.)?(glusterfs|ceph|ceph-fuse|mfs|moosefs|lizardfs|seaweedfs|juicefs|sshfs|s3fs|rclone|gcsfuse)");

    /**
     * Reads the mounts of this process and of process 1. The latter are the host's if the agent runs in a container
     * with {@code pid: host}.
     */
    static MountTable ofThisHost() {
        return parse(read("/proc/self/mounts") + read("/proc/1/mounts"));
    }

    static MountTable ofThisProcess() {
        return parse(read("/proc/self/mounts"));
    }

    static String read(String file) {
        try {
            return new String(Files.readAllBytes(Path.of(file)), StandardCharsets.UTF_8);
        } catch (IOException _) {
            // Without a table, every path counts as local, which is the safe assumption.
            return "";
        }
    }

    /** Parses the format of fstab(5). A later mount hides an earlier one at the same point. */
    static MountTable parse(String table) {
        Map<String, String> types = new HashMap<>();
        table.lines()
                .map(line -> line.split(" ", -1))
                .filter(fields -> fields.length > 2)
                .forEach(fields -> types.put(fields[1].replace("\\040", " "), fields[2]));
        return new MountTable(types);
    }

    static boolean isSharedType(String type) {
        return SHARED_TYPES.matcher(type).matches();
    }

    /** Returns whether the path is on a mount other than the root file system. */
    boolean isOnMount(Path path) {
        return findMountType(path).isPresent();
    }

    /** Returns whether the path is on a mount other than the root file system, and that mount is not a tmpfs. */
    boolean isOnVolume(Path path) {
        return findMountType(path).filter(type -> !type.equals("tmpfs")).isPresent();
    }

    private Optional<String> findMountType(Path path) {
        return Stream.iterate(path.toAbsolutePath().normalize(), parent -> parent.getNameCount() > 0, Path::getParent)
                .map(directory -> types.get(directory.toString()))
                .filter(Objects::nonNull)
                .findFirst();
    }

    /** Returns whether the path is on shared storage. A relative or unresolvable path counts as local. */
    boolean isShared(String path) {
        try {
            return path.startsWith("/")
                    && types.values().stream().anyMatch(MountTable::isSharedType)
                    && isSharedType(typeOf(HostFiles.ofThisHost(), Path.of(path).normalize(), HostFiles.MAX_SYMLINKS));
        } catch (IOException | InvalidPathException _) {
            return false;
        }
    }

    /**
     * Returns the type of the file system that contains the path, following symbolic links. The root file system
     * yields an empty string, because even an NFS root belongs to one host.
     */
    private String typeOf(HostFiles files, Path path, int linksLeft) throws IOException {
        String type = "";
        Path prefix = Path.of("/");
        for (Path name : path) {
            prefix = prefix.resolve(name);
            type = types.getOrDefault(prefix.toString(), type);
            boolean mayBlock = isSharedType(type) || type.startsWith("fuse");
            Optional<Path> target = mayBlock || linksLeft == 0 ? Optional.empty() : files.readLink(prefix);
            if (target.isPresent()) {
                return typeOf(
                        files, target.get().resolve(prefix.relativize(path)).normalize(), linksLeft - 1);
            }
        }
        return type;
    }
}
