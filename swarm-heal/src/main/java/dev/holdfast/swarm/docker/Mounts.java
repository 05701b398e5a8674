package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells which mounts hold data that a new task could lack. */
final class Mounts {

    /** What every host has of its own: sockets, devices, the kernel's files and the time zone. Disks are mounted in /run/media. */
    private static final Pattern NO_DATA =
            Pattern.compile(".*\\.sock(et)?|/(dev|proc|sys|(var/)?run(?!/media))(/.*)?|/etc/(localtime|timezone)");

    private Mounts() {}

    /** {@return whether a task on another host would find one of the service's mounts empty} */
    static boolean hasLocalData(EngineService service) {
        return localMounts(service).findAny().isPresent();
    }

    /** A volume without a name, or named after the task, belongs to one container, also on the same host. */
    static boolean hasUnnamedVolume(EngineService service) {
        return localMounts(service).anyMatch(mount -> text(mount.getSource()).matches("|.*\\.Task\\.(ID|Name).*"));
    }

    /** Only a container shows the volumes of its image too. */
    static boolean hasUnnamedVolume(Container container) {
        Map<String, String> labels = orEmpty(container.getLabels());
        String task = labels.get("com.docker.swarm.task.id");
        return !SwarmService.isMovable(labels)
                && orEmpty(container.getMounts()).stream()
                        .map(mount -> text(mount.getName()))
                        .anyMatch(name -> name.matches("[0-9a-f]{64}") || (task != null && name.contains(task)));
    }

    private static Stream<Mount> localMounts(EngineService service) {
        boolean movable = Stream.of(
                        orEmpty(service.spec().getLabels()),
                        orEmpty(service.container().getLabels()))
                .anyMatch(SwarmService::isMovable);
        return orEmpty(service.container().getMounts()).stream().filter(mount -> !movable && isLocal(mount));
    }

    private static boolean isLocal(Mount mount) {
        Map<String, String> options = Optional.ofNullable(mount.getVolumeOptions())
                .map(VolumeOptions::getDriverConfig)
                .map(Driver::getOptions)
                .orElse(Map.of());
        return switch (Objects.requireNonNullElse(mount.getType(), MountType.VOLUME)) {
            case TMPFS, IMAGE, NPIPE -> false;
            // A missing folder keeps a task from starting. A missing volume is created, empty.
            case BIND ->
                !Boolean.TRUE.equals(mount.getReadOnly())
                        && !NO_DATA.matcher(text(mount.getSource())).matches();
            // A plug-in may keep its volumes on the host too, so only these file systems are known to be safe.
            case VOLUME -> !text(options.get("type")).matches("nfs4?|cifs|smb3|ceph|tmpfs");
        };
    }
}
