package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.github.dockerjava.api.command.InspectVolumeResponse;
import com.github.dockerjava.api.command.ListVolumesResponse;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads and caches this host's named volumes of the local driver. Thread-safe.
 *
 * <p>Since Docker 23, a manager also asks the leader when it lists volumes, or inspects one that does not exist
 * ({@code volume_routes.go} in Moby). If the quorum has just been lost, that takes 20 seconds, and holds a lock that a
 * forced recovery needs. The list is therefore only requested for services, whose listing needs a leader anyway.
 */
final class LocalVolumes {
    /** Matches the names that cannot be an anonymous volume's, because they are too short or not hexadecimal. */
    private static final String NAMED_VOLUME_REGEX = "^.{1,63}$|[^0-9a-f]";

    /** The request excludes plug-ins, which may hang, and anonymous volumes, of which old hosts have thousands. */
    private static final String NAMED_VOLUMES =
            "/volumes" + DockerApi.filter(Map.of("driver", List.of("local"), "name", List.of(NAMED_VOLUME_REGEX)));

    /** The list is reused for this long, so that restoring a pin after a deploy rarely has to wait for it. */
    private static final Duration MAX_LIST_AGE = Duration.ofSeconds(30);

    /** The cache of containers' volumes is emptied at this size, which discards those of removed containers. */
    private static final int MAX_MOUNTED = 10_000;

    /**
     * The last list of volumes.
     *
     * @param wanted the names that services have referred to, whether or not such a volume exists
     */
    private record Listing(long nanos, Map<String, InspectVolumeResponse> byName, Set<String> wanted) {}

    private final DockerApi api;
    private final Map<String, InspectVolumeResponse> mounted = new ConcurrentHashMap<>();
    private volatile Listing listing = new Listing(System.nanoTime(), Map.of(), ConcurrentHashMap.newKeySet());

    LocalVolumes(DockerApi api) {
        this.api = api;
    }

    /** Returns a classifier for one listing of services or containers. */
    MountClassifier newClassifier() {
        long startNanos = System.nanoTime();
        return new MountClassifier(MountTable.ofThisHost(), name -> listFor(name, startNanos), this::inspect);
    }

    /**
     * Returns all volumes by name. They are listed again if the last list is old, or if a service refers to a new
     * name, but at most once after {@code startNanos}.
     */
    private Map<String, InspectVolumeResponse> listFor(String name, long startNanos) {
        Listing current = listing;
        long ageNanos = startNanos - current.nanos();
        boolean expired = ageNanos > MAX_LIST_AGE.toNanos();
        if (expired || (ageNanos >= 0 && !current.wanted().contains(name))) {
            Map<String, InspectVolumeResponse> byName = current.byName();
            if (api.get(NAMED_VOLUMES, ListVolumesResponse.class) instanceof ApiReply.Ok<ListVolumesResponse> reply) {
                byName = new HashMap<>();
                for (InspectVolumeResponse volume : orEmpty(reply.value().getVolumes())) {
                    byName.put(text(volume.getName()), volume);
                }
            }
            Set<String> wanted = expired ? ConcurrentHashMap.newKeySet() : current.wanted();
            current = new Listing(System.nanoTime(), byName, wanted);
            listing = current;
        }
        current.wanted().add(name);
        return current.byName();
    }

    /**
     * Returns a container's volume by its name, or nothing if Docker does not describe it. The result stays valid,
     * because a volume can be neither changed nor removed while a container refers to it.
     */
    private Map<String, InspectVolumeResponse> inspect(String containerId, String name) {
        String key = containerId + "/" + name;
        InspectVolumeResponse volume = mounted.get(key);
        if (volume == null
                && api.get("/volumes/" + name, InspectVolumeResponse.class)
                        instanceof ApiReply.Ok<InspectVolumeResponse> reply) {
            if (mounted.size() >= MAX_MOUNTED) {
                mounted.clear();
            }
            volume = reply.value();
            mounted.put(key, volume);
        }
        return volume == null ? Map.of() : Map.of(name, volume);
    }
}
