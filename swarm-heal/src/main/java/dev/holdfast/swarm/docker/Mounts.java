package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.github.dockerjava.api.command.InspectVolumeResponse;
import com.github.dockerjava.api.command.ListVolumesResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells where mounts keep their data, as seen from this host. Data is a named volume or a writable bind mount. It is local unless it is known
 * to be on shared storage. An instance serves one listing of services or containers.
 */
final class Mounts {

    /** Paths that belong to the host and not to a service. Stack files often mount them without {@code :ro}. Disks are mounted in /run/media. */
    private static final Pattern HOST_FILES = Pattern.compile(String.join(
            "|",
            ".*\\.sock(et)?",
            "/(dev|proc|sys|(var/)?run(?!/media|/mount)|var/log|var/lib/docker/containers)(/.*)?",
            "/((usr/)?lib/modules|usr/share/zoneinfo|(usr/(local/)?)?s?bin)(/.*)?",
            "/etc/(localtime|timezone|hostname|hosts|resolv\\.conf|machine-id|os-release|passwd|group)",
            "/(tmp|etc/ssl/certs|var/lib/docker|var/lib/docker/volumes)?/?"));

    /** Containers share sockets through mounts at these paths, for example a reverse proxy with its Docker socket proxy. */
    private static final Pattern RUNTIME_FOLDER = Pattern.compile("/(var/)?run(?!/media|/mount|/secrets)(/.*)?");

    /** Other plug-ins may keep their volumes on the host. */
    private static final Pattern SHARED_PLUGIN =
            Pattern.compile("\\b(nfs|cifs|smb|efs|gluster|ceph|rbd|moosefs|lizardfs|seaweedfs|juicefs|sshfs|s3fs|rclone"
                    + "|rexray|pxd|linstor|cloudstor|hetzner|netapp|vsphere)");

    private static final Pattern UNNAMED = Pattern.compile("[0-9a-f]{64}");
    private static final Pattern NAMED_AFTER_TASK = Pattern.compile("\\.Task\\.(ID|Name)");

    /** Plug-ins are not asked, because they may hang. The pattern leaves out the unnamed volumes, of which old hosts have thousands. */
    private static final String NAMED_VOLUMES =
            "/volumes" + DockerApi.filter(Map.of("driver", List.of("local"), "name", List.of("^.{1,63}$|[^0-9a-f]")));

    private final MountTable table;
    private final Supplier<List<InspectVolumeResponse>> listVolumes;
    private @Nullable List<InspectVolumeResponse> volumes;

    Mounts(MountTable table, Supplier<List<InspectVolumeResponse>> listVolumes) {
        this.table = table;
        this.listVolumes = listVolumes;
    }

    static Mounts ofThisHost(DockerApi api) {
        return new Mounts(
                MountTable.ofThisHost(),
                () -> api.get(NAMED_VOLUMES, ListVolumesResponse.class)
                                instanceof ApiReply.Ok<ListVolumesResponse>(var listed)
                        ? orEmpty(listed.getVolumes())
                        : List.of());
    }

    /** {@return where a task of the service would keep its data if it started on this host} */
    DataLocation of(EngineService service) {
        boolean movable = SwarmService.isMovable(orEmpty(service.spec().getLabels()))
                || SwarmService.isMovable(orEmpty(service.container().getLabels()));
        return movable
                ? DataLocation.NONE
                : combine(orEmpty(service.container().getMounts()).stream().map(this::ofSpec));
    }

    /** {@return where a task that runs on this host keeps its data} */
    DataLocation of(Container container) {
        String task = orEmpty(container.getLabels()).get("com.docker.swarm.task.id");
        return combine(orEmpty(container.getMounts()).stream()
                .filter(mount -> !isUnnamed(mount)
                        && !RUNTIME_FOLDER.matcher(text(mount.getDestination())).matches()
                        && (task == null || !text(mount.getName()).contains(task)))
                .map(mount -> text(mount.getName()).isEmpty()
                        ? ofBind(text(mount.getSource()), Boolean.FALSE.equals(mount.getRw()))
                        : ofVolume(
                                text(mount.getName()),
                                text(mount.getDriver()),
                                Map.of("mountpoint", text(mount.getSource())))));
    }

    static boolean isUnnamed(ContainerMount mount) {
        return isUnnamed(text(mount.getName()));
    }

    static boolean isUnnamed(String volume) {
        return UNNAMED.matcher(volume).matches();
    }

    private static DataLocation combine(Stream<DataLocation> mounts) {
        return mounts.max(Comparator.naturalOrder()).orElse(DataLocation.NONE);
    }

    private DataLocation ofSpec(Mount mount) {
        String source = text(mount.getSource());
        if (source.isEmpty()
                || NAMED_AFTER_TASK.matcher(source).find()
                || RUNTIME_FOLDER.matcher(text(mount.getTarget())).matches()) {
            return DataLocation.NONE;
        }
        Driver driver = Optional.ofNullable(mount.getVolumeOptions())
                .map(VolumeOptions::getDriverConfig)
                .orElseGet(Driver::new);
        return switch (Objects.requireNonNullElse(mount.getType(), MountType.VOLUME)) {
            case TMPFS, IMAGE, NPIPE -> DataLocation.NONE;
            case BIND -> ofBind(source, Boolean.TRUE.equals(mount.getReadOnly()));
            // A read-only volume counts too: unlike a missing folder, a missing volume is created empty.
            case VOLUME -> ofVolume(source, text(driver.getName()), orEmpty(driver.getOptions()));
        };
    }

    private DataLocation ofBind(String path, boolean readOnly) {
        return readOnly || path.isEmpty() || HOST_FILES.matcher(path).matches()
                ? DataLocation.NONE
                : sharedIf(table.isShared(path));
    }

    private DataLocation ofVolume(String name, String driver, Map<String, String> declared) {
        if (!driver.isEmpty() && !driver.equals("local")) {
            return sharedIf(SHARED_PLUGIN.matcher(driver).find() || table.isShared(text(declared.get("mountpoint"))));
        }
        if (volumes == null) {
            volumes = listVolumes.get();
        }
        // Docker ignores the declared options if the volume exists already.
        Map<String, String> options = volumes.stream()
                .filter(volume -> name.equals(volume.getName()))
                .map(volume -> orEmpty(volume.getOptions()))
                .findFirst()
                .orElse(declared);
        if (text(options.get("o")).matches("(.*,)?r?bind(,.*)?")) {
            return ofBind(text(options.get("device")), false);
        }
        return switch (text(options.get("type"))) {
            case "tmpfs" -> DataLocation.NONE;
            case "" -> sharedIf(volumes.stream().limit(1).anyMatch(any -> isInSharedFolder(name, any)));
            case String type -> sharedIf(MountTable.isSharedType(type));
        };
    }

    /** Some hosts share Docker's folder of volumes. Engines can't share a whole data root, so one on a NAS belongs to its host. */
    private boolean isInSharedFolder(String name, InspectVolumeResponse anyVolume) {
        String root = text(anyVolume.getMountpoint()).replaceFirst("/volumes/[^/]+/_data$", "");
        return table.isShared(root + "/volumes/" + name + "/_data") && !table.isShared(root);
    }

    private static DataLocation sharedIf(boolean shared) {
        return shared ? DataLocation.SHARED : DataLocation.LOCAL;
    }
}
