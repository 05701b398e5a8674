package dev.holdfast.swarm.docker;

import static java.util.Map.entry;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.ContainerSpec;
import com.github.dockerjava.api.model.Endpoint;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Image;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.NetworkSettings;
import com.github.dockerjava.api.model.ObjectVersion;
import com.github.dockerjava.api.model.Service;
import com.github.dockerjava.api.model.ServicePlacement;
import com.github.dockerjava.api.model.ServiceRestartPolicy;
import com.github.dockerjava.api.model.ServiceSpec;
import com.github.dockerjava.api.model.SwarmNodeEngineDescription;
import com.github.dockerjava.api.model.SwarmSpec;
import com.github.dockerjava.api.model.Task;
import com.github.dockerjava.api.model.TaskSpec;
import com.github.dockerjava.api.model.TaskStatus;
import com.github.dockerjava.api.model.UpdateConfig;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The Jackson mapper for Docker's responses, which are read in one of two ways. They are bound to docker-java's model,
 * extended here where it lacks a field, or they are read as a {@link JsonNode} tree where the model lacks too much or
 * would lose data. Docker omits empty values from its JSON, and the static helpers turn the resulting nulls back into
 * empty values.
 */
final class DockerJson {

    /**
     * The JSON fields that are bound for each of these types. <b>The getters of all other fields return null.</b>
     * Skipping fields saves memory and avoids errors in docker-java's model: a service with {@code --group} or a
     * task with a GPU would make a whole list fail to parse. A test checks that the code calls no other getter.
     */
    static final Map<Class<?>, Set<String>> FIELDS = Map.ofEntries(
            entry(
                    TaskModel.class,
                    Set.of(
                            "ID",
                            "ServiceID",
                            "NodeID",
                            "Slot",
                            "CreatedAt",
                            "DesiredState",
                            "Status",
                            "Spec",
                            "NetworksAttachments")),
            entry(TaskStatus.class, Set.of("State", "Timestamp", "Err")),
            entry(ServiceSpec.class, Set.of("Name", "Labels", "Mode", "TaskTemplate", "UpdateConfig")),
            entry(UpdateConfig.class, Set.of("Order")),
            entry(TaskSpec.class, Set.of("ContainerSpec", "Resources", "RestartPolicy", "Placement", "ForceUpdate")),
            entry(ContainerSpec.class, Set.of("Image", "Labels", "Mounts")),
            entry(
                    LabeledContainer.class,
                    Set.of("Id", "Names", "State", "Status", "Labels", "Image", "ImageID", "Ports", "NetworkSettings")),
            entry(SwarmSpec.class, Set.of()),
            entry(SwarmNodeEngineDescription.class, Set.of("Labels")),
            entry(
                    Container.class,
                    Set.of("Id", "Command", "Created", "State", "Status", "Labels", "NetworkSettings", "Mounts")),
            entry(Image.class, Set.of("RepoTags")),
            entry(ContainerMount.class, Set.of("Name", "Source", "Destination", "Driver", "RW")),
            entry(InspectContainerResponse.class, Set.of("Id", "Name", "State", "HostConfig", "NetworkSettings")),
            entry(HostConfig.class, Set.of("RestartPolicy", "AutoRemove")),
            entry(NetworkSettings.class, Set.of("Networks")),
            entry(ContainerNetwork.class, Set.of("IPAMConfig", "NetworkID", "EndpointID", "Aliases")));

    /** The length at which names, error messages and other retained strings are truncated. */
    private static final int MAX_TEXT_LENGTH = 500;

    static final JsonMapper JSON = JsonMapper.builder(BoundedParser.factory())
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .addMixIn(MountType.class, MountTypes.class)
            .annotationIntrospector(new JacksonAnnotationIntrospector() {
                @Override
                public JsonIncludeProperties.Value findPropertyInclusionByName(MapperConfig<?> config, Annotated type) {
                    return new JsonIncludeProperties.Value(FIELDS.get(type.getRawType()), null) {};
                }

                // The factory method of TaskState fails in a Turkish locale.
                @Override
                public JsonCreator.@Nullable Mode findCreatorAnnotation(MapperConfig<?> config, Annotated method) {
                    boolean isTaskState = method.getRawType() == com.github.dockerjava.api.model.TaskState.class;
                    return isTaskState ? null : super.findCreatorAnnotation(config, method);
                }
            })
            .build();

    private DockerJson() {}

    /**
     * A Jackson mix-in that parses the mount type {@code cluster}, which docker-java lacks, as {@code NPIPE}.
     * Neither type stores data on the host.
     */
    enum MountTypes {
        @JsonAlias("cluster")
        NPIPE
    }

    /**
     * A container that a VIP may follow. The subclass exists so that more {@link #FIELDS} can be bound for these
     * containers alone, notably the ports, of which there can be thousands.
     */
    static final class LabeledContainer extends Container {
        private static final long serialVersionUID = 1L;
    }

    /** A task with its network attachments, which docker-java lacks. */
    static final class TaskModel extends Task {
        @JsonProperty("NetworksAttachments")
        JsonNode attachments = MissingNode.getInstance();

        Optional<TaskStatus> status() {
            return Optional.ofNullable(getStatus());
        }

        TaskState state() {
            return toEnum(status().map(TaskStatus::getState), TaskState.UNKNOWN);
        }

        TaskState desired() {
            return toEnum(Optional.ofNullable(getDesiredState()), TaskState.UNKNOWN);
        }

        /** Returns the replica number, or 0 for a task of a global service. */
        int slot() {
            return Objects.requireNonNullElse(getSlot(), 0);
        }

        /** Returns the restart delay, or Docker's default if the service sets none. */
        Duration restartDelay() {
            return Optional.ofNullable(getSpec())
                    .map(TaskSpec::getRestartPolicy)
                    .map(ServiceRestartPolicy::getDelay)
                    .map(Duration::ofNanos)
                    .orElse(DockerPlacements.DEFAULT_RESTART_DELAY);
        }
    }

    /**
     * A service with its previous labels, and with accessors that return empty objects for the parts that Docker
     * omits.
     */
    static final class ServiceModel extends Service {
        record Previous(@JsonProperty("Labels") @Nullable Map<String, String> labels) {}

        @JsonProperty("PreviousSpec")
        @Nullable
        Previous previous;

        /**
         * Returns whether the last update added Holdfast's placement constraint. Swarm reports that update as
         * unfinished while the pinned host is down.
         */
        boolean lastUpdateWasPin() {
            return previous != null
                    && !orEmpty(previous.labels()).containsKey(SwarmService.PIN_LABEL)
                    && orEmpty(spec().getLabels()).containsKey(SwarmService.PIN_LABEL);
        }

        ServiceSpec spec() {
            return Objects.requireNonNullElseGet(getSpec(), ServiceSpec::new);
        }

        Endpoint endpoint() {
            return Objects.requireNonNullElseGet(getEndpoint(), Endpoint::new);
        }

        TaskSpec template() {
            return Objects.requireNonNullElseGet(spec().getTaskTemplate(), TaskSpec::new);
        }

        ContainerSpec container() {
            return Objects.requireNonNullElseGet(template().getContainerSpec(), ContainerSpec::new);
        }

        ServiceRestartPolicy restartPolicy() {
            return Objects.requireNonNullElseGet(template().getRestartPolicy(), ServiceRestartPolicy::new);
        }

        ServicePlacement placement() {
            return Objects.requireNonNullElseGet(template().getPlacement(), ServicePlacement::new);
        }
    }

    /**
     * Any Swarm object with its spec as raw JSON. Nothing in the spec is dropped or truncated, so it can be written
     * back or compared. All other fields are skipped, because they can be large, and a worker controls its description.
     */
    record RawObject(
            @JsonProperty("ID") @JsonAlias("Id") @Nullable String id,
            @JsonProperty("Version") @Nullable ObjectVersion version,
            @JsonProperty("Description") @Nullable Host host,
            @JsonProperty("Spec") @Nullable ObjectNode spec) {
        record Host(@JsonProperty("Hostname") @Nullable String name) {}
    }

    /** Returns the string truncated to {@link #MAX_TEXT_LENGTH}, or an empty string if Docker omitted it. */
    static String text(@Nullable String text) {
        if (text == null) {
            return "";
        }
        return text.length() > MAX_TEXT_LENGTH ? text.substring(0, MAX_TEXT_LENGTH) + "..." : text;
    }

    static String text(Optional<String> text) {
        return text(text.orElse(""));
    }

    static String text(JsonNode node, String field) {
        return node.path(field).asText("");
    }

    /** Converts a string that Docker leaves empty when there is no value. */
    static Optional<String> nonEmpty(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    /** Converts a docker-java constant to Holdfast's constant of the same name, or else to the fallback. */
    static <E extends Enum<E>> E toEnum(Optional<? extends Enum<?>> constant, E fallback) {
        String name = constant.map(Enum::name).orElse("unknown");
        for (E candidate : EnumSet.allOf(fallback.getDeclaringClass())) {
            if (candidate.name().equalsIgnoreCase(name)) {
                return candidate;
            }
        }
        return fallback;
    }

    /** Returns Docker's name for an enum constant, or "unknown" if docker-java did not recognize the value. */
    static String name(Optional<? extends Enum<?>> constant) {
        return constant.map(known -> known.name().toLowerCase(Locale.ROOT).intern())
                .orElse("unknown");
    }

    /** Parses a timestamp. A missing or invalid one becomes {@link Instant#EPOCH}. */
    static Instant instant(@Nullable String text) {
        try {
            return Instant.parse(text(text));
        } catch (DateTimeParseException e) {
            return Instant.EPOCH;
        }
    }

    static <T> List<T> orEmpty(@Nullable List<T> list) {
        return list == null ? List.of() : list;
    }

    static <T> List<T> orEmpty(T @Nullable [] array) {
        return array == null ? List.of() : List.of(array);
    }

    static <T> Map<String, T> orEmpty(@Nullable Map<String, T> map) {
        return map == null ? Map.of() : map;
    }

    static long orZero(@Nullable Number number) {
        return number == null ? 0 : number.longValue();
    }
}
