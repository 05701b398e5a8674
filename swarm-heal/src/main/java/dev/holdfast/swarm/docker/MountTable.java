package dev.holdfast.swarm.docker;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Tells which paths of this host are on shared storage. It never accesses such storage, because a dead server would block the caller.
 *
 * @param types the type of the file system at each mount point
 */
record MountTable(Map<String, String> types) {

    /** An idle automount shows only as autofs. The host that uses it sees its real type, and reports a local disk. */
    private static final Pattern SHARED = Pattern.compile("nfs4?|cifs|smb3|autofs|ocfs2|gfs2|lustre|beegfs|gpfs"
            + "|(fuse\\.)?(glusterfs|ceph|ceph-fuse|mfs|moosefs|lizardfs|seaweedfs|juicefs|sshfs|s3fs|rclone|gcsfuse)");

    private static final int MAX_LINKS = 40;

    /** Reads the table of process 1 too, which is the host's if the agent runs in a container with {@code pid: host}. */
    static MountTable ofThisHost() {
        return parse(read("/proc/self/mounts") + read("/proc/1/mounts"));
    }

    private static String read(String file) {
        try {
            return new String(Files.readAllBytes(Path.of(file)), StandardCharsets.UTF_8);
        } catch (IOException _) {
            // Without a table every path counts as local, which is the safe side.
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
        return SHARED.matcher(type).matches();
    }

    boolean isShared(String path) {
        try {
            return path.startsWith("/")
                    && types.values().stream().anyMatch(MountTable::isSharedType)
                    && isSharedType(typeOf(Path.of(path).normalize(), MAX_LINKS));
        } catch (IOException | InvalidPathException _) {
            return false;
        }
    }

    /** The type of the root is ignored: a host that boots from NFS has that root to itself. */
    private String typeOf(Path path, int linksLeft) throws IOException {
        String type = "";
        Path prefix = Path.of("/");
        for (Path name : path) {
            prefix = prefix.resolve(name);
            type = types.getOrDefault(prefix.toString(), type);
            boolean mayBlock = isSharedType(type) || type.startsWith("fuse");
            if (!mayBlock && linksLeft > 0 && Files.isSymbolicLink(prefix)) {
                Path target = prefix.resolveSibling(Files.readSymbolicLink(prefix));
                return typeOf(target.resolve(prefix.relativize(path)).normalize(), linksLeft - 1);
            }
        }
        return type;
    }
}
