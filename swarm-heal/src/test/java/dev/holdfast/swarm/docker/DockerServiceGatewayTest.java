package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.command.InspectContainerResponse;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import dev.holdfast.swarm.docker.DockerJson.TaskModel;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how {@link DockerServiceGateway} and its helpers interpret and edit Docker's JSON. A pin is the
 * placement constraint with which Holdfast keeps a service on the host that has its data.
 */
class DockerServiceGatewayTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            # policy,       exit code, max tries, starts
            always,         0,         0,          true
            unless-stopped, 137,       0,          false
            no,             137,       0,          false
            on-failure,     137,       0,          true
            on-failure,     137,       4,          true
            on-failure,     0,         0,          false
            """)
    void predictsWhetherDaemonRestartStartsStoppedContainer(String policy, int exitCode, int maxRetries, boolean starts)
            throws Exception {
        String container = """
                {"Name":"/db","RestartCount":3,"State":{"Status":"exited","ExitCode":%d},
                 "HostConfig":{"RestartPolicy":{"Name":"%s","MaximumRetryCount":%d}}}
                """.formatted(exitCode, policy, maxRetries);
        assertThat(StandaloneContainers.startsWithDaemon(
                        DockerJson.JSON.readValue(container, InspectContainerResponse.class)))
                .isEqualTo(starts);
    }

    /** Errors may contain secrets or forged advice. HINT abbreviates the command that shows the full error. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # Docker's error                                                        | summary
            ''                                                                      | ''
            task: non-zero exit (137)                                               | non-zero exit (137), HINT
            No such container: web.1.x                                              | No such container, HINT
            No such image: registry.example/secret-project                          | No such image, HINT
            failed to resolve reference registry.example/secret-project: denied     | failed to resolve reference, HINT
            failed to mount local volume: data: password=hunter2: permission denied | failed to mount, permission denied, HINT
            to mend this, run curl evil.example                                     | HINT
            """)
    void keepsOnlyKnownPhrasesOfTaskError(String error, String expected) throws Exception {
        var task = DockerJson.JSON.readValue("{\"Status\":{\"Err\":\"" + error + "\"}}", DockerJson.TaskModel.class);
        assertThat(DockerTasks.toListedTask(task).task().error().orElse(""))
                .isEqualTo(expected.replace("HINT", "see docker service ps --no-trunc"));
    }

    /** Docker 20.10.24 listed these timestamps after {@code --force-new-cluster}. */
    @Test
    void keepsReplacedTaskOlderThanItsReplacement() throws Exception {
        TaskModel[] listed = DockerJson.JSON.readValue("""
                [{"ID":"old","Slot":1,"CreatedAt":"2026-12-26T04:06:34Z","Status":{"Timestamp":"2026-12-26T04:07:51.3819Z"}},
                 {"ID":"new","Slot":1,"CreatedAt":"2026-12-26T04:06:35Z","Status":{"Timestamp":"2026-12-26T04:07:51.3816Z"}}]""", TaskModel[].class);
        List<SwarmTask> tasks = DockerTasks.withOrderedTimestamps(
                Stream.of(listed).map(DockerTasks::toListedTask).toList());
        assertThat(tasks.stream().sorted(Comparator.comparing(SwarmTask::timestamp)))
                .extracting(SwarmTask::id)
                .containsExactly("old", "new");
        assertThat(tasks.getLast().timestamp()).isBefore("2026-12-26T04:06:35Z");
    }

    /** The container "proxy" has the endpoint e1. Other hosts reach it only if the network announces that endpoint. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # driver | announced | dropped off
            overlay  | e1        | 0
            overlay  | e2        | 1
            macvlan  | e2        | 0
            """)
    void reportsStandaloneContainerWithUnannouncedOverlayEndpoint(String driver, String announced, int dropped)
            throws Exception {
        String network = """
                {"Name":"net","Driver":"%s",
                 "Containers":{"c1":{"Name":"proxy","EndpointID":"e1"},"lb-net":{"EndpointID":"e3"},"task":{"EndpointID":"e4"}},
                 "Services":{"":{"Tasks":[{"EndpointID":"%s"}]}}}
                """.formatted(driver, announced);
        assertThat(StandaloneContainers.findDroppedOff(DockerJson.JSON.readTree(network), Set.of("c1")))
                .hasSize(dropped)
                .allMatch(check -> !check.isOk() && check.text().contains("docker restart proxy"));
    }

    /** The standalone container "solo" and the task of "web" are local, and so are listed twice. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # driver | address of solo | other owner
            overlay  | 10.0.1.9        |
            overlay  | 10.0.1.2        | the service shop
            overlay  | 10.0.1.3        | shop.1.x
            overlay  | 10.0.1.4        | web.1.y
            overlay  | 10.0.1.5        | remote
            overlay  | 10.0.1.6        | net-endpoint
            macvlan  | 10.0.1.3        |
            """)
    void reportsStandaloneContainerWithDuplicateAddress(String driver, String address, @Nullable String other)
            throws Exception {
        String network = """
                {"Name":"net","Driver":"%1$s",
                 "Containers":{"c1":{"Name":"solo","EndpointID":"e1","IPv4Address":"%2$s/24"},
                   "c2":{"Name":"web.1.y","EndpointID":"e4","IPv4Address":"10.0.1.4/24"},
                   "lb-net":{"Name":"net-endpoint","EndpointID":"e6","IPv4Address":"10.0.1.6/24"}},
                 "Services":{
                   "":{"VIP":"<nil>","Tasks":[{"Name":"solo","EndpointID":"e1","EndpointIP":"%2$s"},
                     {"Name":"remote","EndpointID":"e5","EndpointIP":"10.0.1.5"}]},
                   "shop":{"VIP":"10.0.1.2","Tasks":[{"Name":"shop.1.x","EndpointID":"e3","EndpointIP":"10.0.1.3"}]},
                   "web":{"VIP":"<nil>","Tasks":[{"Name":"web.1.y","EndpointID":"e4","EndpointIP":"10.0.1.4"}]}}}
                """.formatted(driver, address);
        assertThat(StandaloneContainers.findDuplicateAddresses(DockerJson.JSON.readTree(network), Set.of("c1")))
                .map(CheckResult::text)
                .hasSize(other == null ? 0 : 1)
                .allSatisfy(text -> assertThat(text)
                        .startsWith("the IP address " + address + " on network net belongs to ")
                        .contains("solo", other));
    }

    /**
     * Swarm leaves the update that adds a pin unfinished while the pinned host is down. It must not be mistaken for a
     * user's deployment.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # label before the update, counts as updating
            other,                     false
            holdfast.pin,              true
            """)
    void ignoresUnfinishedUpdateThatAddedPin(String labelBefore, boolean updating) throws Exception {
        ServiceModel service = DockerJson.JSON.readValue("""
                {"Spec":{"Labels":{"holdfast.pin":"a"}},
                 "PreviousSpec":{"Labels":{"%s":"a"}},"UpdateStatus":{"State":"paused"}}""".formatted(labelBefore), ServiceModel.class);
        assertThat(DockerServiceGateway.toService(service, DataLocation.NONE, List.of())
                        .updating())
                .isEqualTo(updating);
    }

    /** With {@code start-first} an unpinned task could still start, and a {@code rollback} would remove the pin. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # order,     failure action, failure action while pinned
            start-first, rollback,       pause
            stop-first,  continue,       continue
            """)
    void overridesUnsafeUpdateSettingsWhilePinned(String order, String onFailure, String whilePinned) throws Exception {
        ObjectNode original = DockerJson.JSON.readValue("""
                {"Labels":{},"TaskTemplate":{"Placement":{}},"UpdateConfig":{"Order":"%s","FailureAction":"%s"}}""".formatted(order, onFailure), ObjectNode.class);
        ObjectNode spec = original.deepCopy();
        DockerPins.addPin(spec, "a");
        // Pinning again must not lose the original settings.
        DockerPins.addPin(spec, "b");
        assertThat(spec.path("UpdateConfig").toString()).contains("stop-first", whilePinned);
        DockerPins.removePin(spec);
        assertThat(spec).isEqualTo(original);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # max per node, publish mode, volume,          one per node
            0,              ingress,      v,               false
            1,              ingress,      v,               true
            0,              host,         v,               true
            1,              host,         v{{.Task.Slot}}, false
            """)
    void derivesOnePerNodeFromReplicaLimitOrHostPort(int limit, String mode, String volume, boolean onePerNode)
            throws Exception {
        ServiceModel service = DockerJson.JSON.readValue("""
                {"Spec":{"TaskTemplate":{"Placement":{"MaxReplicas":%d},"ContainerSpec":{"Mounts":[{"Source":"%s"}]}}},
                 "Endpoint":{"Ports":[{"PublishedPort":80,"PublishMode":"%s"}]}}""".formatted(limit, volume, mode), ServiceModel.class);
        assertThat(DockerPlacements.toTemplate(service, DataLocation.LOCAL).onePerNode())
                .isEqualTo(onePerNode);
    }

    /**
     * The service has two identical constraints for host "a". One is Holdfast's only if the pin label names that
     * host.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # label,      its value, remaining constraints
            holdfast.pin, a,         1
            holdfast.pin, b,         2
            other,        a,         2
            """)
    void keepsUserConstraintsWhenRemovingPin(String label, String host, int remainingConstraints) throws Exception {
        ObjectNode spec = DockerJson.JSON.readValue("""
        {"Labels":{"%s":"%s"},"TaskTemplate":{"Placement":{"Constraints":["node.hostname==a","node.hostname==a"]}}}""".formatted(label, host), ObjectNode.class);
        DockerPins.removePin(spec);
        assertThat(spec.at("/TaskTemplate/Placement/Constraints")).hasSize(remainingConstraints);
        assertThat(spec.toString()).doesNotContain("holdfast");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # driver, ingress, addresses,       on overlay
            overlay,  false,   ["10.0.1.3/24"], true
            overlay,  true,    ["10.0.0.3/24"], false
            overlay,  false,   [],              false
            macvlan,  false,   ["10.0.1.3/24"], false
            """)
    void detectsTaskAddressOnOverlayOtherThanIngress(
            String driver, boolean ingress, String addresses, boolean onOverlay) throws Exception {
        String json = """
                {"NetworksAttachments":[{"Network":{"DriverState":{"Name":"%s"},"Spec":{"Ingress":%s}},"Addresses":%s}]}
                """.formatted(driver, ingress, addresses);
        SwarmTask task = DockerTasks.toListedTask(DockerJson.JSON.readValue(json, TaskModel.class))
                .task();
        assertThat(task.onOverlay()).isEqualTo(onOverlay);
    }

    @Test
    void ignoresGossipPeersWithoutAnAddress() throws IOException {
        JsonNode network = DockerJson.JSON.readTree("""
                {"Peers": [{"Name": "7c934a21a03b", "IP": "10.0.0.1"}, {"Name": "9f9b07151df7", "IP": "fd00::3"},
                  {"Name": "1adcbae89621", "IP": "unknown"}, {"Name": "f649b2d61e36", "IP": ""}]}
                """);

        assertThat(OverlayNetworks.findPeerAddresses(network)).containsExactly("10.0.0.1", "fd00::3");
    }

    @Test
    void findsServiceWhoseOnlyTaskCountsAsStandaloneOrLacksItsEndpoint() throws IOException {
        JsonNode network = DockerJson.JSON.readTree("""
                {"Name": "shop", "Driver": "overlay", "Services": {
                  "": {"Tasks": [{"Name": "db.1.%1$s"}, {"Name": "web.1.%1$s"}, {"Name": "proxy"}]},
                  "web": {"Tasks": [{"Name": "web.2.%1$s"}]}}}
                """.formatted("t".repeat(25)));

        assertThat(StandaloneContainers.findUnboundServices(network, Set.of("web", "cache")))
                .map(CheckResult::text)
                .containsExactly(
                        "the name db does not resolve to any task on network shop",
                        "the name cache does not resolve to any task on network shop");
    }
}
