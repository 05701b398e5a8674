package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.text;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.CheckResult;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The containers that belong to no service. They outlive a force or a rejoin of their node, but the engine does not
 * announce them again on an overlay network. Then their names are not found, and other hosts don't reach them.
 */
final class StandaloneContainers {
    /** The Swarm's ids have this length. Those of local networks have 64 characters. */
    private static final int SWARM_ID_LENGTH = 25;

    private static final String NEWEST_STOPPED =
            "/containers/json" + DockerApi.filter("status", "exited") + "&limit=1000";

    private StandaloneContainers() {}

    /** Inspects those that run, and those that have stopped as far as the engine can tell: old hosts have thousands, and damaged ones. */
    static <T> ApiReply<List<T>> inspect(DockerApi api, Function<JsonNode, T> read) {
        return api.get("/containers/json", StandaloneContainers::ids).then(running -> {
            List<T> all = new ArrayList<>();
            Set<String> ids = new LinkedHashSet<>(running);
            if (api.get(NEWEST_STOPPED, StandaloneContainers::ids)
                    instanceof ApiReply.Ok<List<String>>(List<String> stopped)) {
                ids.addAll(stopped);
            }
            for (String id : ids) {
                ApiReply<T> reply = api.get("/containers/" + id + "/json", read);
                if (reply instanceof ApiReply.Ok<T>(T container)) {
                    all.add(container);
                } else if (!(reply instanceof ApiReply.Refused<T>(int status, String _)
                        && (status == 404 || !running.contains(id)))) {
                    return reply.then(_ -> new ApiReply.NotAsked<>());
                }
            }
            return new ApiReply.Ok<>(List.copyOf(all));
        });
    }

    private static List<String> ids(JsonNode list) {
        return DockerApi.items(list, container -> container).stream()
                .filter(StandaloneContainers::isStandalone)
                .map(container -> text(container, "Id"))
                .toList();
    }

    private static boolean isStandalone(JsonNode container) {
        return !container.path("Labels").has("com.docker.swarm.service.id");
    }

    static String name(JsonNode inspected) {
        return text(inspected, "Name").replaceFirst("^/", "");
    }

    /** {@return a failed check for each container that has dropped off a network} */
    static List<CheckResult> check(DockerApi api) {
        if (!(api.get("/containers/json", list -> DockerApi.items(list, container -> container))
                instanceof ApiReply.Ok<List<JsonNode>>(List<JsonNode> all))) {
            return List.of(CheckResult.notChecked("containers outside of services, because the engine did not answer"));
        }
        List<JsonNode> standalone =
                all.stream().filter(StandaloneContainers::isStandalone).toList();
        Set<String> ids = standalone.stream().map(each -> text(each, "Id")).collect(Collectors.toSet());
        List<CheckResult> checks = new ArrayList<>();
        standalone.stream()
                .flatMap(container -> container.at("/NetworkSettings/Networks").valueStream())
                .map(network -> text(network, "NetworkID"))
                .filter(StandaloneContainers::isSwarmId)
                .distinct()
                .forEach(id -> checks.addAll(
                        api.get("/networks/" + id + "?verbose=true", network -> droppedOff(network, ids))
                                        instanceof ApiReply.Ok<List<CheckResult>>(List<CheckResult> dropped)
                                ? dropped
                                : List.of(CheckResult.notChecked("containers outside of services on network " + id))));
        return List.copyOf(checks);
    }

    /** {@code Containers} has the endpoints on this host, and {@code Services} those that all hosts know. */
    static List<CheckResult> droppedOff(JsonNode network, Set<String> containerIds) {
        List<String> announced = network.path("Services").findValuesAsText("EndpointID");
        return network.path("Containers")
                .propertyStream()
                .filter(each -> text(network, "Driver").equals("overlay")
                        && containerIds.contains(each.getKey())
                        && !announced.contains(text(each.getValue(), "EndpointID")))
                .map(each -> CheckResult.of(
                        CheckResult.Kind.CONTAINER,
                        each.getKey(),
                        false,
                        "container %1$s has dropped off network %2$s; docker restart %1$s brings it back"
                                .formatted(text(each.getValue(), "Name"), text(network, "Name"))))
                .toList();
    }

    static boolean isSwarmId(String networkId) {
        return networkId.length() == SWARM_ID_LENGTH;
    }
}
