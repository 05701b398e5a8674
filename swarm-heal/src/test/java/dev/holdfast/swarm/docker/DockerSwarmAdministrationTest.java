package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The administrative calls against an engine made of canned answers, over loopback. */
class DockerSwarmAdministrationTest {

    private static final String TOKEN = "SWMTKN-1-abcdefghijklmnopqrstuvwxyz0123456789+/ABCDE";

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private DockerSwarmAdministration administration;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
        URI uri = URI.create("tcp://127.0.0.1:" + server.getAddress().getPort());
        administration =
                new DockerSwarmAdministration(new EngineClient(uri), new DockerSwarmGateway(new EngineClient(uri)));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(String path, int status, String body) {
        server.createContext(path, exchange -> {
            byte[] sent = exchange.getRequestBody().readAllBytes();
            requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " "
                    + new String(sent, StandardCharsets.UTF_8));
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
            exchange.getResponseBody().write(bytes);
            exchange.close();
        });
    }

    @Test
    void anEngineThatQuotesTheTokenDoesNotMakeItPartOfTheFailure() {
        answer("/swarm/join", 400, "{\"message\":\"invalid key " + TOKEN + "\"}");
        assertThat(administration.join(new JoinRequest(
                        new Secret(TOKEN),
                        List.of(new Endpoint("10.0.0.2", 2377)),
                        InetAddress.ofLiteral("10.0.0.1"),
                        2377,
                        null,
                        NodeAddresses.DEFAULTS)))
                .isEqualTo(new ApiReply.Refused<>(400, "invalid key (hidden)"));
    }

    @Test
    void aRoleIsChangedAndAllElseOfTheSpecSentBackAsItWas() {
        answer(
                "/nodes/w1",
                200,
                "{\"Version\":{\"Index\":17},\"Spec\":{\"Labels\":{\"a\":\"b\"},\"Role\":\"manager\",\"Availability\":\"drain\",\"Future\":[1]}}");
        answer("/nodes/w1/update", 200, "");
        assertThat(administration.demote("w1")).isEqualTo(new ApiReply.Ok<>("done"));
        assertThat(requests)
                .containsExactly(
                        "GET /nodes/w1 ",
                        "POST /nodes/w1/update?version=17 {\"Labels\":{\"a\":\"b\"},\"Role\":\"worker\",\"Availability\":\"drain\",\"Future\":[1]}");
    }

    @Test
    void aServiceIsPlacedAnewWithItsOwnSettings() {
        answer(
                "/services/s1",
                200,
                "{\"Version\":{\"Index\":17},\"Spec\":{\"Name\":\"web\",\"TaskTemplate\":{\"ForceUpdate\":2},\"UpdateConfig\":{\"Delay\":5}}}");
        answer("/services/s1/update", 200, "{\"Warnings\":null}");
        var services = new DockerServiceGateway(new EngineClient(
                URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())));
        assertThat(services.refresh("s1")).isEqualTo(new ApiReply.Ok<>("done"));
        assertThat(requests.getLast())
                .isEqualTo(
                        "POST /services/s1/update?version=17&registryAuthFrom=spec {\"Name\":\"web\",\"TaskTemplate\":{\"ForceUpdate\":3},\"UpdateConfig\":{\"Delay\":5}}");
    }

    @Test
    void aNodeThatChangedMeanwhileIsARefusal() {
        answer("/nodes/w1", 200, "{\"Version\":{\"Index\":17},\"Spec\":{\"Role\":\"manager\"}}");
        answer("/nodes/w1/update", 500, "{\"message\":\"update out of sequence\"}");
        assertThat(administration.demote("w1")).isEqualTo(new ApiReply.Refused<>(500, "update out of sequence"));
    }

    @Test
    void aNodeThatIsNotThereIsNotUpdated() {
        answer("/nodes/w1", 404, "{\"message\":\"node w1 not found\"}");
        assertThat(administration.demote("w1")).isEqualTo(new ApiReply.Refused<>(404, "node w1 not found"));
        assertThat(requests).hasSize(1);
    }

    @Test
    void aNodeIsRemovedOrLeavesWithForceOnlyWhereToldSo() {
        answer("/nodes/n1", 200, "");
        answer("/swarm/leave", 200, "");
        administration.removeNode("n1");
        administration.leave();
        assertThat(requests).containsExactly("DELETE /nodes/n1?force=false ", "POST /swarm/leave?force=true ");
    }

    @Test
    void aJoinNamesTheManagersAndTheAddress() {
        answer("/swarm/join", 503, "{\"message\":\"can't join with TOKEN-1\"}");
        ApiReply<String> reply = administration.join(new JoinRequest(
                new Secret("TOKEN-1"),
                List.of(new Endpoint("10.0.0.2", 2377), new Endpoint("fd00::3", 2377)),
                InetAddress.ofLiteral("10.0.0.1"),
                2377,
                "drain",
                NodeAddresses.DEFAULTS));
        assertThat(reply).isEqualTo(new ApiReply.Refused<>(503, "can't join with (hidden)"));
        assertThat(requests.getFirst())
                .contains("\"ListenAddr\":\"0.0.0.0:2377\"")
                .contains("\"AdvertiseAddr\":\"10.0.0.1:2377\"")
                .contains("\"Availability\":\"drain\"")
                .contains("\"JoinToken\":\"TOKEN-1\"")
                .contains("\"RemoteAddrs\":[\"10.0.0.2:2377\",\"[fd00::3]:2377\"]");
    }

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0:2377, 10.0.0.1:2377, '', 0.0.0.0:2377, ''",
        "127.0.0.1:2377, 10.0.0.1:2377, 127.0.0.1, 127.0.0.1:2377, 127.0.0.1",
        "127.0.0.1:2377, 127.0.0.1:2377, '', 10.0.0.1:2377, ''",
        "203.0.113.1:2377, 10.0.0.1:2377, 203.0.113.2, 10.0.0.1:2377, 203.0.113.2",
        "203.0.113.1:2377, 203.0.113.1:2377, 203.0.113.2, 10.0.0.1:2377, ''"
    })
    void onlyAddressesThatStillFitAreRepeated(
            String listen, String advertise, String dataPath, String newListen, String newDataPath) {
        var body = new DockerNodeAddresses(new NodeAddresses(listen, advertise, dataPath))
                .request(InetAddress.ofLiteral("10.0.0.1"), 2377);
        assertThat(EngineJson.text(body, "ListenAddr")).isEqualTo(newListen);
        assertThat(EngineJson.text(body, "DataPathAddr")).isEqualTo(newDataPath);
    }

    /** The transport repeats what was answered with 503, a second later, unless it can't. */
    @Test
    void whatChangesSomethingIsSentOnceWhateverTheAnswer() {
        answer("/", 503, "{\"message\":\"later\"}");
        InetAddress here = InetAddress.ofLiteral("10.0.0.1");
        administration.leave();
        administration.removeNode("n1");
        administration.attach(new Attachment("proxy", "web", List.of()));
        administration.join(new JoinRequest(
                new Secret("T"), List.of(new Endpoint("10.0.0.2", 2377)), here, 2377, null, NodeAddresses.DEFAULTS));
        assertThat(requests)
                .extracting(request -> request.split("[ ?]", 3)[1])
                .containsExactly("/swarm/leave", "/nodes/n1", "/networks/web/connect", "/swarm/join");
    }

    /** The engine refuses a body of unknown length for the one, and needs a body for the other. */
    @Test
    void aContainerIsStartedWithoutABodyAndACommandWithOne() {
        List<Boolean> chunked = new CopyOnWriteArrayList<>();
        server.createContext("/", exchange -> {
            chunked.add(exchange.getRequestHeaders().containsKey("Transfer-Encoding"));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        var api = new DockerApi(
                new EngineClient(
                        URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())),
                DockerApi.READ_TIMEOUT);
        api.command("POST", "/containers/c1/start", null);
        api.command("POST", "/containers/c1/update", EngineJson.JSON.createObjectNode());
        assertThat(chunked).containsExactly(false, true);
    }

    @Test
    void tokensAreReadAndAnAnswerWithoutThemIsNotUnderstood() {
        answer("/swarm", 200, "{\"JoinTokens\":{\"Worker\":\"w\",\"Manager\":\"m\"}}");
        assertThat(administration.tokens())
                .isEqualTo(new ApiReply.Ok<>(new JoinTokens(new Secret("w"), new Secret("m"))));
        server.removeContext("/swarm");
        answer("/swarm", 200, "{\"ID\":\"c1\"}");
        assertThat(administration.tokens())
                .isInstanceOfSatisfying(
                        ApiReply.Failed.class,
                        failed -> assertThat(failed.fault()).isEqualTo(ConnectionFault.NOT_UNDERSTOOD));
    }

    @Test
    void theInventoryIsWhatPeopleMadeAndNothingOfTheEnginesOwn() {
        answer("/services", 200, "[{\"ID\":\"s1\",\"Spec\":{\"Name\":\"web\"}}]");
        answer("/swarm", 200, "{\"ID\":\"c1\"}");
        answer("/nodes", 200, """
                [{"ID":"m1","Spec":{"Labels":{},"Role":"manager","Availability":"active"}},
                 {"ID":"m2","Spec":{"Labels":{"disk":"ssd"},"Availability":"active"},"Description":{"Hostname":"pi2"}}]""");
        answer("/secrets", 200, "[{\"ID\":\"x1\",\"Spec\":{\"Name\":\"password\"}}]");
        answer("/configs", 200, "[]");
        answer(
                "/networks",
                200,
                "[{\"Id\":\"n0\",\"Name\":\"ingress\",\"Ingress\":true},{\"Id\":\"n1\",\"Name\":\"back\",\"Ingress\":false}]");
        assertThat(administration.inventory())
                .isInstanceOfSatisfying(
                        ApiReply.Ok.class,
                        ok -> assertThat(((SwarmObjects) ok.value()).items())
                                .extracting(SwarmObjects.Item::displayName, SwarmObjects.Item::id)
                                .containsExactly(
                                        org.assertj.core.groups.Tuple.tuple("service web", "s1"),
                                        org.assertj.core.groups.Tuple.tuple("secret password", "x1"),
                                        org.assertj.core.groups.Tuple.tuple("network back", "n1"),
                                        org.assertj.core.groups.Tuple.tuple("node pi2", "m2"),
                                        org.assertj.core.groups.Tuple.tuple("swarm settings or join tokens", "c1")));
    }

    @Test
    void aNewTokenChangesTheInventoryAndARestartOfTasksDoesNot() {
        List.of("/secrets", "/configs", "/networks", "/nodes").forEach(path -> answer(path, 200, "[]"));
        ApiReply<SwarmObjects> before = inventoryWith(0, "SWMTKN-old");
        assertThat(inventoryWith(1, "SWMTKN-old")).isEqualTo(before);
        assertThat(inventoryWith(0, "SWMTKN-new"))
                .isNotEqualTo(before)
                .asString()
                .doesNotContain("SWMTKN");
    }

    private ApiReply<SwarmObjects> inventoryWith(int restarts, String token) {
        answer("/services", 200, "[{\"ID\":\"s1\",\"Spec\":{\"TaskTemplate\":{\"ForceUpdate\":" + restarts + "}}}]");
        answer("/swarm", 200, "{\"ID\":\"c1\",\"JoinTokens\":{\"Worker\":\"" + token + "\"}}");
        ApiReply<SwarmObjects> inventory = administration.inventory();
        List.of("/services", "/swarm").forEach(server::removeContext);
        return inventory;
    }

    @Test
    void anInventoryThatIsNotWholeIsNone() {
        answer("/services", 200, "[]");
        answer("/secrets", 500, "{\"message\":\"no leader\"}");
        assertThat(administration.inventory()).isEqualTo(new ApiReply.Refused<>(500, "no leader"));
    }

    @ParameterizedTest
    @CsvSource({
        "a, active, true, drain, true",
        "a, drain, true, drain, false",
        "a, pause, true, pause, false",
        "holdfast.drained, drain, false, active, false",
        "holdfast.drained, pause, false, pause, false",
        "a, drain, false, drain, false"
    })
    void aDrainKeepsWhatTheOwnerHasChosen(String label, String before, boolean drain, String after, boolean labelled) {
        answer("/nodes/w1", 200, """
        {"Version":{"Index":1},"Spec":{"Labels":{"%s":"true"},"Availability":"%s"}}""".formatted(label, before));
        administration.setDrained("w1", drain);
        if (label.equals("a") && before.equals(after)) {
            assertThat(requests).containsExactly("GET /nodes/w1 ");
            return;
        }
        assertThat(requests.getLast())
                .contains("\"Availability\":\"" + after)
                .matches(sent -> sent.contains("holdfast.drained") == labelled);
    }
}
