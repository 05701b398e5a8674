package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the requests that {@link DockerSwarmAdministration} sends, and how it handles the responses of a
 * {@link StubDockerServer}.
 */
class DockerSwarmAdministrationTest {

    private static final String TOKEN = "SWMTKN-1-abcdefghijklmnopqrstuvwxyz0123456789+/ABCDE";

    private StubDockerServer docker;
    private DockerSwarmAdministration administration;

    @BeforeEach
    void start() throws IOException {
        docker = new StubDockerServer();
        administration = new DockerSwarmAdministration(docker.client(), new DockerSwarmGateway(docker.client()));
    }

    @AfterEach
    void stop() {
        docker.stop();
    }

    @Test
    void redactsJoinTokenInErrorMessage() {
        docker.respond("/swarm/join", 400, "{\"message\":\"invalid key " + TOKEN + "\"}");
        assertThat(administration.join(joinRequest(TOKEN)))
                .isEqualTo(new ApiReply.Refused<>(400, "invalid key (hidden)"));
    }

    private static JoinRequest joinRequest(String token) {
        return new JoinRequest(
                new Secret(token),
                /* managers= */ List.of(new Endpoint("10.0.0.2", 2377)),
                /* advertise= */ InetAddress.ofLiteral("10.0.0.1"),
                2377,
                /* availability= */ Optional.empty(),
                NodeAddresses.DEFAULTS);
    }

    @Test
    void demotesNodeAndPreservesRestOfSpec() {
        docker.respond(
                "/nodes/w1",
                200,
                "{\"Version\":{\"Index\":17},\"Spec\":{\"Labels\":{\"a\":\"b\"},\"Role\":\"manager\",\"Availability\":\"drain\",\"Future\":[1]}}");
        docker.respond("/nodes/w1/update", 200, "");
        assertThat(administration.demote("w1")).isEqualTo(new ApiReply.Ok<>("done"));
        assertThat(docker.requests())
                .containsExactly(
                        "GET /nodes/w1 ",
                        "POST /nodes/w1/update?version=17 {\"Labels\":{\"a\":\"b\"},\"Role\":\"worker\",\"Availability\":\"drain\",\"Future\":[1]}");
    }

    @Test
    void forcesServiceUpdateAndPreservesRestOfSpec() {
        docker.respond(
                "/services/s1",
                200,
                "{\"Version\":{\"Index\":17},\"Spec\":{\"Name\":\"web\",\"TaskTemplate\":{\"ForceUpdate\":2},\"UpdateConfig\":{\"Delay\":5}}}");
        docker.respond("/services/s1/update", 200, "{\"Warnings\":null}");
        var services = new DockerServiceGateway(docker.client());
        assertThat(services.forceUpdate("s1")).isEqualTo(new ApiReply.Ok<>("done"));
        assertThat(docker.requests().getLast())
                .isEqualTo(
                        "POST /services/s1/update?version=17&registryAuthFrom=spec {\"Name\":\"web\",\"TaskTemplate\":{\"ForceUpdate\":3},\"UpdateConfig\":{\"Delay\":5}}");
    }

    @Test
    void reportsVersionConflictThatPersistsAsRefusal() {
        docker.respond("/nodes/w1", 200, "{\"Version\":{\"Index\":17},\"Spec\":{\"Role\":\"manager\"}}");
        docker.respond("/nodes/w1/update", 500, "{\"message\":\"update out of sequence\"}");
        assertThat(administration.demote("w1")).isEqualTo(new ApiReply.Refused<>(500, "update out of sequence"));
    }

    @Test
    void asksSwarmWhichTasksOfANodeAreUpToDate() {
        docker.respond("/tasks", 200, "[{\"ID\":\"t1\"}]");

        assertThat(new DockerServiceGateway(docker.client()).listUpToDateTasks("w1"))
                .isEqualTo(new ApiReply.Ok<>(Set.of("t1")));
        assertThat(URLDecoder.decode(docker.requests().getLast(), StandardCharsets.UTF_8))
                .isEqualTo(
                        "GET /tasks?filters={\"_up-to-date\":[\"true\"],\"desired-state\":[\"ready\",\"running\"],\"node\":[\"w1\"]} ");
    }

    @Test
    void retriesPauseAtOnceAfterVersionConflict() {
        String node = "{\"Version\":{\"Index\":%d},\"Spec\":{\"Availability\":\"active\"}}";
        docker.respond("/nodes/w1", 200, node.formatted(17));
        docker.handle("/nodes/w1/update", exchange -> {
            docker.respond("/nodes/w1", 200, node.formatted(18));
            docker.respond("/nodes/w1/update", 200, "");
            try (exchange) {
                byte[] body = "{\"message\":\"rpc error: code = Unknown desc = update out of sequence\"}"
                        .getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(500, body.length);
                exchange.getResponseBody().write(body);
            }
        });

        assertThat(administration.pause("w1")).isEqualTo(new ApiReply.Ok<>("done"));
        assertThat(docker.requests().getLast()).startsWith("POST /nodes/w1/update?version=18 ");
    }

    @Test
    void doesNotUpdateMissingNode() {
        docker.respond("/nodes/w1", 404, "{\"message\":\"node w1 not found\"}");
        assertThat(administration.demote("w1")).isEqualTo(new ApiReply.Refused<>(404, "node w1 not found"));
        assertThat(docker.requests()).hasSize(1);
    }

    @Test
    void usesForceFlagToLeaveButNotToRemoveNode() {
        docker.respond("/nodes/n1", 200, "");
        docker.respond("/swarm/leave", 200, "");
        administration.removeNode("n1");
        administration.leave();
        assertThat(docker.requests()).containsExactly("DELETE /nodes/n1?force=false ", "POST /swarm/leave?force=true ");
    }

    @Test
    void sendsManagersAddressesAndTokenWhenJoining() {
        docker.respond("/swarm/join", 503, "{\"message\":\"can't join with TOKEN-1\"}");
        ApiReply<String> reply = administration.join(new JoinRequest(
                new Secret("TOKEN-1"),
                List.of(new Endpoint("10.0.0.2", 2377), new Endpoint("fd00::3", 2377)),
                InetAddress.ofLiteral("10.0.0.1"),
                2377,
                Optional.of(Availability.DRAIN),
                NodeAddresses.DEFAULTS));
        assertThat(reply).isEqualTo(new ApiReply.Refused<>(503, "can't join with (hidden)"));
        assertThat(docker.requests().getFirst())
                .contains("\"ListenAddr\":\"0.0.0.0:2377\"")
                .contains("\"AdvertiseAddr\":\"10.0.0.1:2377\"")
                .contains("\"Availability\":\"drain\"")
                .contains("\"JoinToken\":\"TOKEN-1\"")
                .contains("\"RemoteAddrs\":[\"10.0.0.2:2377\",\"[fd00::3]:2377\"]");
    }

    /**
     * The node now advertises 10.0.0.1. The machine that runs the test has 127.0.0.1, but not 203.0.113.x. A
     * specific listen address is kept if it is local and the advertised address is unchanged. For the data path
     * address, either is enough.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # old listen,     old advertise,    old data path, new listen,     new data path
            0.0.0.0:2377,     10.0.0.1:2377,    '',            0.0.0.0:2377,   ''
            127.0.0.1:2377,   10.0.0.1:2377,    127.0.0.1,     127.0.0.1:2377, 127.0.0.1
            127.0.0.1:2377,   127.0.0.1:2377,   '',            10.0.0.1:2377,  ''
            203.0.113.1:2377, 10.0.0.1:2377,    203.0.113.2,   10.0.0.1:2377,  203.0.113.2
            203.0.113.1:2377, 203.0.113.1:2377, 203.0.113.2,   10.0.0.1:2377,  ''
            """)
    void repeatsOnlyAddressOptionsThatAreStillValid(
            String listen, String advertise, String dataPath, String newListen, String newDataPath) {
        var body = new DockerNodeAddresses(new NodeAddresses(
                        DockerJson.nonEmpty(listen), DockerJson.nonEmpty(advertise), DockerJson.nonEmpty(dataPath)))
                .createRequestBody(InetAddress.ofLiteral("10.0.0.1"), 2377);
        assertThat(DockerJson.text(body, "ListenAddr")).isEqualTo(newListen);
        assertThat(DockerJson.text(body, "DataPathAddr")).isEqualTo(newDataPath);
    }

    /** By default, the HTTP client would retry a request one second after a 503. */
    @Test
    void neverRetriesMutatingRequests() {
        docker.respond("/", 503, "{\"message\":\"later\"}");
        administration.leave();
        administration.removeNode("n1");
        administration.attach(new NetworkAttachment("proxy", "web", List.of()));
        administration.join(joinRequest(TOKEN));
        assertThat(docker.requests())
                .extracting(DockerSwarmAdministrationTest::pathOf)
                .containsExactly("/swarm/leave", "/nodes/n1", "/networks/web/connect", "/swarm/join");
    }

    /** Returns the path of a recorded request, which has the form "METHOD path?query body". */
    private static String pathOf(String request) {
        return request.split("[ ?]", 3)[1];
    }

    /** Docker rejects a chunked body in the request that starts a container. */
    @Test
    void sendsChunkedBodyExceptToStartContainer() {
        List<Boolean> chunked = new CopyOnWriteArrayList<>();
        docker.handle("/", exchange -> {
            chunked.add(exchange.getRequestHeaders().containsKey("Transfer-Encoding"));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        var api = new DockerApi(docker.client(), DockerApi.READ_TIMEOUT);
        api.command("POST", "/containers/c1/start");
        api.command("POST", "/containers/c1/update", DockerJson.JSON.createObjectNode());
        assertThat(chunked).containsExactly(false, true);
    }

    @Test
    void readsJoinTokensAndFailsIfTheyAreMissing() {
        docker.respond("/swarm", 200, "{\"JoinTokens\":{\"Worker\":\"w\",\"Manager\":\"m\"}}");
        assertThat(administration.readJoinTokens())
                .isEqualTo(new ApiReply.Ok<>(new JoinTokens(new Secret("w"), new Secret("m"))));
        docker.respond("/swarm", 200, "{\"ID\":\"c1\"}");
        assertThat(administration.readJoinTokens())
                .isInstanceOfSatisfying(
                        ApiReply.Failed.class,
                        failed -> assertThat(failed.fault()).isEqualTo(ConnectionFault.NOT_UNDERSTOOD));
    }

    @Test
    void listsObjectsAndHostsInInventory() {
        docker.respond("/services", 200, "[{\"ID\":\"s1\",\"Spec\":{\"Name\":\"web\"}}]");
        docker.respond("/swarm", 200, "{\"ID\":\"c1\"}");
        docker.respond("/nodes", 200, """
                [{"ID":"m1","Spec":{"Labels":{},"Role":"manager","Availability":"active"}},
                 {"ID":"m2","Spec":{"Labels":{"disk":"ssd"},"Availability":"active"},"Description":{"Hostname":"pi2"}}]""");
        docker.respond("/secrets", 200, "[{\"ID\":\"x1\",\"Spec\":{\"Name\":\"password\"}}]");
        docker.respond("/configs", 200, "[]");
        docker.respond(
                "/networks",
                200,
                "[{\"Id\":\"n0\",\"Name\":\"ingress\",\"Ingress\":true},{\"Id\":\"n1\",\"Name\":\"back\",\"Ingress\":false}]");
        assertThat(administration.readInventory())
                .isInstanceOfSatisfying(
                        ApiReply.Ok.class,
                        ok -> assertThat(((SwarmInventory) ok.value()).items())
                                .extracting(SwarmInventory.Item::displayName, SwarmInventory.Item::id)
                                .containsExactly(
                                        tuple("service web", "s1"),
                                        tuple("secret password", "x1"),
                                        tuple("network back", "n1"),
                                        tuple("network ingress", "n0"),
                                        tuple("node pi2", "pi2"),
                                        tuple("swarm settings or join tokens", "c1")));
    }

    /** Fingerprints are stored and sent to other agents, so they must not change between releases. */
    @Test
    void keepsFingerprintsStable() {
        String network = """
                'Name':'n','Id':'a','Labels':{'k':'v'},'Scope':'swarm','Options':{'encrypted':''},'Attachable':true,
                'IPAM':{'Driver':'default','Options':null,'Config':[{'Subnet':'10.0.1.0/24'}]},'Driver':'overlay'""";
        String service = "'ID':'a','Spec':{'Name':'web','Labels':{'k':'v'}},'PreviousSpec':{'Name':'old'}";
        String node = "'ID':'a','Description':{'Hostname':'h'},'Spec':{'Role':'worker','Availability':'drain'}";
        assertThat(List.of(
                        digestWith("/networks", network),
                        digestWith("/networks", "'Id':'a','Driver':null"),
                        digestWith("/services", service),
                        digestWith("/nodes", node)))
                .containsExactly(
                        7196054215297584578L, 7299706609204514916L, -4090358121666355839L, 8262377872003122835L);
    }

    @Test
    void changesInventoryOnTokenRotationButNotOnForcedUpdate() {
        List.of("/secrets", "/configs", "/networks", "/nodes").forEach(path -> docker.respond(path, 200, "[]"));
        ApiReply<SwarmInventory> before = inventoryWith(/* restarts= */ 0, "SWMTKN-old");
        assertThat(inventoryWith(/* restarts= */ 1, "SWMTKN-old")).isEqualTo(before);
        assertThat(inventoryWith(/* restarts= */ 0, "SWMTKN-new"))
                .isNotEqualTo(before)
                .asString()
                .doesNotContain("SWMTKN");
    }

    private ApiReply<SwarmInventory> inventoryWith(int restarts, String token) {
        docker.respond(
                "/services", 200, "[{\"ID\":\"s1\",\"Spec\":{\"TaskTemplate\":{\"ForceUpdate\":" + restarts + "}}}]");
        docker.respond("/swarm", 200, "{\"ID\":\"c1\",\"JoinTokens\":{\"Worker\":\"" + token + "\"}}");
        return administration.readInventory();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
        # edit                  | counts | list      | before | after
        new image               | true   | /services | 'Spec':{'TaskTemplate':{'ContainerSpec':{'Image':'a'}}} | 'Spec':{'TaskTemplate':{'ContainerSpec':{'Image':'b'}}}
        scaled service          | true   | /services | 'Spec':{'Mode':{'Replicated':{'Replicas':0}}} | 'Spec':{'Mode':{'Replicated':{'Replicas':1}}}
        temporary pin           | false  | /services | 'Spec':{} | 'Spec':{'Labels':{'holdfast.pin':'a'},'TaskTemplate':{'Placement':{'Constraints':['node.hostname==a']}}}
        user constraint         | true   | /services | 'Spec':{} | 'Spec':{'TaskTemplate':{'Placement':{'Constraints':['node.hostname==a']}}}
        requeue                 | false  | /services | 'Spec':{} | 'Spec':{'TaskTemplate':{'Placement':{'Constraints':['node.id!=holdfast-requeue']}}}
        run of a cron job       | false  | /services | 'Spec':{'Labels':{'swarm.cronjob.enable':'true','swarm.cronjob.scaledown':'true'},'Mode':{'Replicated':{'Replicas':0}}} | 'Spec':{'Labels':{'swarm.cronjob.enable':'true'},'Mode':{'Replicated':{'Replicas':1}},'TaskTemplate':{'ForceUpdate':7}}
        same service, other ID  | false  | /services | 'ID':'a','Spec':{'Name':'web'} | 'ID':'b','Spec':{'Name':'web'}
        same config, other ID   | false  | /configs  | 'ID':'a','Spec':{'Name':'c','Data':'YQ=='} | 'ID':'b','Spec':{'Name':'c','Data':'YQ=='}
        replaced secret         | true   | /secrets  | 'ID':'a','Spec':{'Name':'s'} | 'ID':'b','Spec':{'Name':'s'}
        same network, other ID  | false  | /networks | 'Id':'a','Name':'n' | 'Id':'b','Name':'n'
        recreated network       | true   | /networks | 'Id':'a','Name':'n' | 'Id':'b','Name':'n','Attachable':true
        rejoined node           | false  | /nodes    | 'ID':'a','Description':{'Hostname':'h'},'Spec':{'Role':'manager'} | 'ID':'b','Description':{'Hostname':'h'},'Spec':{'Role':'worker'}
        drain by Holdfast       | false  | /nodes    | 'Description':{'Hostname':'h'},'Spec':{'Availability':'active'} | 'Description':{'Hostname':'h'},'Spec':{'Availability':'drain','Labels':{'holdfast.drained':'true'}}
        drain by an operator    | true   | /nodes    | 'Description':{'Hostname':'h'},'Spec':{'Availability':'active'} | 'Description':{'Hostname':'h'},'Spec':{'Availability':'drain'}
        another host has joined | true   | /nodes    | 'Description':{'Hostname':'h'} | 'Description':{'Hostname':'i'}
        """, quoteCharacter = '"')
    void countsOnlyDecisionsOfUsersAsChanges(String edit, boolean counts, String list, String before, String after) {
        assertThat(digestWith(list, before) != digestWith(list, after)).as(edit).isEqualTo(counts);
    }

    private long digestWith(String list, String fields) {
        List.of("/services", "/secrets", "/configs", "/networks", "/nodes")
                .forEach(path -> docker.respond(path, 200, "[]"));
        docker.respond("/swarm", 200, "{}");
        docker.respond(list, 200, "[{" + fields.replace('\'', '"') + "}]");
        return SwarmContents.of(((ApiReply.Ok<SwarmInventory>) administration.readInventory()).value())
                .digest();
    }

    @Test
    void failsInventoryIfAnyListFails() {
        docker.respond("/networks", 200, "[]");
        docker.respond("/services", 200, "[]");
        docker.respond("/secrets", 500, "{\"message\":\"no leader\"}");
        assertThat(administration.readInventory()).isEqualTo(new ApiReply.Refused<>(500, "no leader"));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # operator's choice, Holdfast drains (or else undoes its drain)
            drain,               true
            pause,               true
            drain,               false
            """)
    void keepsAvailabilityChosenByOperator(String availability, boolean drain) {
        stubNode("other", availability);
        administration.setDrained("w1", drain);
        assertThat(docker.requests()).containsExactly("GET /nodes/w1 ");
    }

    /** Holdfast marks its own drains with the node label {@code holdfast.drained}. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # label,          before, drain, after,  labeled
            other,            active, true,  drain,  true
            holdfast.drained, drain,  false, active, false
            holdfast.drained, pause,  false, pause,  false
            holdfast.paused,  pause,  false, active, false
            holdfast.paused,  drain,  false, drain,  false
            holdfast.paused,  pause,  true,  drain,  true
            """)
    void labelsAndUndoesOwnDrain(String label, String before, boolean drain, String after, boolean labeled) {
        stubNode(label, before);
        administration.setDrained("w1", drain);
        assertThat(docker.requests().getLast())
                .contains("\"Availability\":\"" + after)
                .doesNotContain("holdfast.paused")
                .matches(sent -> sent.contains("holdfast.drained") == labeled);
    }

    private void stubNode(String label, String availability) {
        docker.respond("/nodes/w1", 200, """
                {"Version":{"Index":1},"Spec":{"Labels":{"%s":"true"},"Availability":"%s"}}""".formatted(label, availability));
    }
}
