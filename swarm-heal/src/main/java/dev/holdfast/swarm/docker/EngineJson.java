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
import com.github.dockerjava.api.model.TaskState;
import com.github.dockerjava.api.model.TaskStatus;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Binds the engine's answers to docker-java's model types. */
final class EngineJson {

    /**
     * Of these types only the named fields are read; <b>the other getters return null</b>. That saves memory, and the model is wrong about some fields:
     * a service with {@code --group} or a task with a GPU would fail the whole list.
     */
    private static final Map<Class<?>, Set<String>> FIELDS = Map.ofEntries(
            entry(
                    EngineTask.class,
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
            entry(ServiceSpec.class, Set.of("Name", "Labels", "Mode", "TaskTemplate")),
            entry(TaskSpec.class, Set.of("ContainerSpec", "Resources", "RestartPolicy", "Placement", "ForceUpdate")),
            entry(ContainerSpec.class, Set.of("Image", "Labels", "Mounts")),
            entry(
                    LabelledContainer.class,
                    Set.of(
                            "Id",
                            "State",
                            "Status",
                            "Labels",
                            "Image",
                            "ImageID",
                            "Created",
                            "Ports",
                            "NetworkSettings")),
            entry(SwarmSpec.class, Set.of()),
            entry(SwarmNodeEngineDescription.class, Set.of("Labels")),
            entry(Container.class, Set.of("Id", "State", "Labels", "NetworkSettings", "Mounts")),
            entry(ContainerMount.class, Set.of("Name", "Source", "Destination", "Driver", "RW")),
            entry(InspectContainerResponse.class, Set.of("Id", "Name", "State", "HostConfig", "NetworkSettings")),
            entry(HostConfig.class, Set.of("RestartPolicy")),
            entry(NetworkSettings.class, Set.of("Networks")),
            entry(ContainerNetwork.class, Set.of("NetworkID", "Aliases")));

    /** Texts that are kept, such as names and error messages, are cut to this length. */
    private static final int MAX_TEXT = 500;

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
                    return method.getRawType() == TaskState.class ? null : super.findCreatorAnnotation(config, method);
                }
            })
            .build();

    private EngineJson() {}

    /** The model lacks cluster volumes. They take the place of Windows' pipes: neither keeps data on a host. */
    enum MountTypes {
        @JsonAlias("cluster")
        NPIPE
    }

    /** A container that wants an address. The ports of the others are not read, because a range makes thousands. */
    static final class LabelledContainer extends Container {
        private static final long serialVersionUID = 1L;
    }

    /** A task with the field that the model lacks. */
    static final class EngineTask extends Task {
        @JsonProperty("NetworksAttachments")
        JsonNode attachments = MissingNode.getInstance();

        Optional<TaskStatus> status() {
            return Optional.ofNullable(getStatus());
        }

        String state() {
            return name(status().map(TaskStatus::getState));
        }

        String desired() {
            return name(Optional.ofNullable(getDesiredState()));
        }

        /** {@return 0 for a task of a global service} */
        int slot() {
            return Objects.requireNonNullElse(getSlot(), 0);
        }

        /** {@return Docker's default, if the service sets none} */
        Duration restartDelay() {
            return Optional.ofNullable(getSpec())
                    .map(TaskSpec::getRestartPolicy)
                    .map(ServiceRestartPolicy::getDelay)
                    .map(Duration::ofNanos)
                    .orElse(Duration.ofSeconds(5));
        }
    }

    /** The engine leaves out the empty parts of a service. These methods return them empty. */
    static final class EngineService extends Service {
        record Previous(@JsonProperty("Labels") @Nullable Map<String, String> labels) {}

        @JsonProperty("PreviousSpec")
        @Nullable
        Previous previous;

        /** Swarm takes a pin for an update that lasts while the service waits for its host. */
        boolean lastUpdateWasPin() {
            return previous != null
                    && !orEmpty(previous.labels()).containsKey(SwarmService.PIN)
                    && orEmpty(spec().getLabels()).containsKey(SwarmService.PIN);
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

        ServiceRestartPolicy restart() {
            return Objects.requireNonNullElseGet(template().getRestartPolicy(), ServiceRestartPolicy::new);
        }

        ServicePlacement placement() {
            return Objects.requireNonNullElseGet(template().getPlacement(), ServicePlacement::new);
        }
    }

    /** Any object of the Swarm, with a spec that is sent back or compared. Nothing of that spec is dropped or shortened. */
    record Verbatim(
            @JsonProperty("ID") @JsonAlias("Id") @Nullable String id,
            @JsonProperty("Name") @Nullable String name,
            @JsonProperty("Ingress") boolean ingress,
            @JsonProperty("Version") @Nullable ObjectVersion version,
            @JsonProperty("Description") @Nullable Host host,
            @JsonProperty("Spec") @Nullable ObjectNode spec) {

        record Host(@JsonProperty("Hostname") @Nullable String name) {}
    }

    static String text(@Nullable String text) {
        return text == null ? "" : text.length() > MAX_TEXT ? text.substring(0, MAX_TEXT) + "..." : text;
    }

    static String text(Optional<String> text) {
        return text(text.orElse(""));
    }

    static String text(JsonNode node, String field) {
        return node.path(field).asText("");
    }

    /** {@return the engine's word for a constant; "unknown" for one of a newer engine} */
    static String name(Optional<? extends Enum<?>> constant) {
        return constant.map(known -> known.name().toLowerCase(Locale.ROOT).intern())
                .orElse("unknown");
    }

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
