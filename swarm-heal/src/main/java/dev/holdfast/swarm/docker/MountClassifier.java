package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.github.dockerjava.api.command.InspectVolumeResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines the {@link DataLocation} of a service or container from its mounts, so that a recovery does not move a
 * task away from its data. Named volumes and writable bind mounts count as data, and data is local unless it is known
 * to be on shared storage. {@link LocalVolumes} creates an instance for each listing.
 */
final class MountClassifier {

    /**
     * Matches system paths that hold no service data, although stack files often mount them writable.
     * {@code /run/media} and {@code /run/mount} are excluded, because disks are mounted there.
     */
    private static final Pattern HOST_FILES = Pattern.compile(String.join(
            "|",
            ".*\\.sock(et)?",
            "/(dev|proc|sys|(var/)?run(?!/media|/mount)|var/log|var/lib/docker/containers)(/.*)?",
            "/((usr/)?lib/modules|usr/share/zoneinfo|(usr/(local/)?)?s?bin)(/.*)?",
            "/etc/(localtime|timezone|hostname|hosts|resolv\\.conf|machine-id|os-release|passwd|group)",
            // The root directory and these directories themselves, but not the paths below them.
            "/(tmp|etc/ssl/certs|var/lib/docker|var/lib/docker/volumes)?/?"));

    /**
     * Matches the runtime directories in which containers share sockets, for example a reverse proxy with its Docker
     * socket proxy. Mounts at these paths hold no data.
     */
    private static final Pattern RUNTIME_DIRECTORY = Pattern.compile("/(var/)?run(?!/media|/mount|/secrets)(/.*)?");

    /**
     * Matches the volume plug-ins that are known to use shared storage. Other plug-ins may store their volumes on
     * the host.
     */
    private static final Pattern SHARED_PLUGIN =
            Pattern.compile("\\b(nfs|cifs|smb|efs|gluster|ceph|rbd|moosefs|lizardfs|seaweedfs|juicefs|sshfs|s3fs|rclone"
                    + "|rexray|pxd|linstor|cloudstor|hetzner|netapp|vsphere)");

    private static final Pattern ANONYMOUS_VOLUME = Pattern.compile("[0-9a-f]{64}");
    /** Matches a mount source whose template gives every task a new volume, so that no data carries over. */
    private static final Pattern NAMED_AFTER_TASK = Pattern.compile("\\.Task\\.(ID|Name)");

    private final MountTable table;
    private final Function<String, Map<String, InspectVolumeResponse>> volumesForService;
    private final BiFunction<String, String, Map<String, InspectVolumeResponse>> volumesForContainer;

    /**
     * Both functions return existing volumes by name, which include the requested one if it exists.
     *
     * @param volumesForService takes the name of a volume
     * @param volumesForContainer takes the ID of a container and the name of one of its volumes
     */
    MountClassifier(
            MountTable table,
            Function<String, Map<String, InspectVolumeResponse>> volumesForService,
            BiFunction<String, String, Map<String, InspectVolumeResponse>> volumesForContainer) {
        this.table = table;
        this.volumesForService = volumesForService;
        this.volumesForContainer = volumesForContainer;
    }

    /** Returns where a task of the service would store its data if it started on this host. */
    DataLocation classify(ServiceModel service) {
        boolean movable = SwarmService.isMovable(orEmpty(service.spec().getLabels()))
                || SwarmService.isMovable(orEmpty(service.container().getLabels()));
        return movable
                ? DataLocation.NONE
                : combine(orEmpty(service.container().getMounts()).stream().map(this::classifyServiceMount));
    }

    /** Returns the volume names and host paths in which the service keeps data. */
    List<String> dataSources(ServiceModel service) {
        return orEmpty(service.container().getMounts()).stream()
                .filter(mount -> classifyServiceMount(mount) != DataLocation.NONE)
                .map(mount -> text(mount.getSource()))
                .distinct()
                .toList();
    }

    /** Returns where a task container that runs on this host stores its data. */
    DataLocation classify(Container container) {
        return combine(orEmpty(container.getMounts()).stream().map(mount -> classifyContainerMount(container, mount)));
    }

    /** Returns the volume names and host paths of the local data that the container may write to. */
    Set<String> writableLocalData(Container container) {
        return orEmpty(container.getMounts()).stream()
                .filter(mount -> Boolean.TRUE.equals(mount.getRw())
                        && classifyContainerMount(container, mount) == DataLocation.LOCAL)
                .map(mount -> text(mount.getName()).isEmpty() ? text(mount.getSource()) : text(mount.getName()))
                .collect(Collectors.toSet());
    }

    DataLocation classifyContainerMount(Container container, ContainerMount mount) {
        String volume = text(mount.getName());
        String taskId = orEmpty(container.getLabels()).get("com.docker.swarm.task.id");
        boolean onlyForThisTask = isAnonymousVolume(volume) || (taskId != null && volume.contains(taskId));
        if (onlyForThisTask
                || RUNTIME_DIRECTORY.matcher(text(mount.getDestination())).matches()) {
            return DataLocation.NONE;
        }
        if (volume.isEmpty()) {
            return classifyBind(text(mount.getSource()), Boolean.FALSE.equals(mount.getRw()));
        }
        return text(mount.getDriver()).equals("local")
                ? classifyLocalDriverVolume(
                        volume, Map.of(), volumesForContainer.apply(text(container.getId()), volume))
                : classifyPluginVolume(text(mount.getDriver()), text(mount.getSource()));
    }

    /** Returns whether a volume only refers to a device or a directory, whose data outlasts the volume. */
    boolean isBoundToDirectory(Container container, ContainerMount mount) {
        String name = text(mount.getName());
        InspectVolumeResponse volume =
                volumesForContainer.apply(text(container.getId()), name).get(name);
        return volume == null || orEmpty(volume.getOptions()).containsKey("device");
    }

    static boolean isAnonymousVolume(ContainerMount mount) {
        return isAnonymousVolume(text(mount.getName()));
    }

    static boolean isAnonymousVolume(String volume) {
        return ANONYMOUS_VOLUME.matcher(volume).matches();
    }

    /** Returns the most restrictive location: LOCAL before SHARED before NONE. */
    private static DataLocation combine(Stream<DataLocation> mounts) {
        return mounts.max(Comparator.naturalOrder()).orElse(DataLocation.NONE);
    }

    private DataLocation classifyServiceMount(Mount mount) {
        String source = text(mount.getSource());
        if (source.isEmpty()
                || NAMED_AFTER_TASK.matcher(source).find()
                || RUNTIME_DIRECTORY.matcher(text(mount.getTarget())).matches()) {
            return DataLocation.NONE;
        }
        Driver driver = Optional.ofNullable(mount.getVolumeOptions())
                .map(VolumeOptions::getDriverConfig)
                .orElseGet(Driver::new);
        return switch (Objects.requireNonNullElse(mount.getType(), MountType.VOLUME)) {
            case TMPFS, IMAGE, NPIPE -> DataLocation.NONE;
            case BIND -> classifyBind(source, Boolean.TRUE.equals(mount.getReadOnly()));
            // A read-only volume counts too. On another host, a bind mount of a missing directory would fail, but
            // Docker would silently create an empty volume.
            case VOLUME -> classifyVolume(source, text(driver.getName()), orEmpty(driver.getOptions()));
        };
    }

    private DataLocation classifyBind(String path, boolean readOnly) {
        return readOnly || path.isEmpty() || HOST_FILES.matcher(path).matches()
                ? DataLocation.NONE
                : sharedIf(table.isShared(path));
    }

    private DataLocation classifyVolume(String name, String driver, Map<String, String> declaredOptions) {
        return driver.isEmpty() || driver.equals("local")
                ? classifyLocalDriverVolume(name, declaredOptions, volumesForService.apply(name))
                : classifyPluginVolume(driver, text(declaredOptions.get("mountpoint")));
    }

    /** An unknown plug-in counts as shared if shared storage is mounted at the volume's path on the host. */
    private DataLocation classifyPluginVolume(String driver, String path) {
        return sharedIf(SHARED_PLUGIN.matcher(driver).find() || table.isShared(path));
    }

    /** The local driver passes its options "type", "device" and "o" (comma-separated flags) on to {@code mount}. */
    private DataLocation classifyLocalDriverVolume(
            String name, Map<String, String> declaredOptions, Map<String, InspectVolumeResponse> volumes) {
        // Docker ignores the declared options if the volume exists already.
        InspectVolumeResponse existing = volumes.get(name);
        Map<String, String> options = existing == null ? declaredOptions : orEmpty(existing.getOptions());
        boolean isBindMount = text(options.get("o")).matches("(.*,)?r?bind(,.*)?");
        if (isBindMount) {
            return classifyBind(text(options.get("device")), /* readOnly= */ false);
        }
        return switch (text(options.get("type"))) {
            case "tmpfs" -> DataLocation.NONE;
            // A volume without a file system type is a plain directory under Docker's data root.
            case "" -> sharedIf(volumes.values().stream().limit(1).anyMatch(any -> isInSharedDirectory(name, any)));
            case String type -> sharedIf(MountTable.isSharedType(type));
        };
    }

    /**
     * Returns whether the volume's directory under Docker's data root is mounted from shared storage. A whole data
     * root on a NAS does not count, because daemons cannot share one.
     *
     * @param anyVolume any local volume, whose mount point reveals the data root
     */
    private boolean isInSharedDirectory(String name, InspectVolumeResponse anyVolume) {
        String root = text(anyVolume.getMountpoint()).replaceFirst("/volumes/[^/]+/_data$", "");
        return table.isShared(root + "/volumes/" + name + "/_data") && !table.isShared(root);
    }

    private static DataLocation sharedIf(boolean shared) {
        return shared ? DataLocation.SHARED : DataLocation.LOCAL;
    }
}
