package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a device on the LAN without the cluster token cannot influence hosts that init and join have set up. */
@EndToEnd
class UnauthenticatedDeviceTest {

    /** The name of the {@link LyingAgent}, which must never appear in any output of the real agents. */
    private static final String WORD = "liar";

    @Test
    void cannotWinElectionOrInjectStatusText(Lab lab) {
        AgentCluster joined = new AgentCluster();
        List<AgentProcess> agents = Stream.of("a", "b")
                .map(name -> joined.add(lab.host(name), "holdfast.swarm.enabled = false"))
                .toList();
        Host a = agents.getFirst().host();
        lab.awaitSoleOwner(a, Router.VIP, SwarmTrial.SOON);
        VipWatch watch = lab.watch(Router.VIP);

        AtomicInteger asked = attack(lab, agents);

        agents.forEach(UnauthenticatedDeviceTest::assertNoWord);
        assertThat(asked).as("requests to its HTTP port").hasValue(0);
        assertThat(lab.ownersOf(Router.VIP)).containsExactly(a);
        assertThat(watch.ownerships()).hasSize(1);
        assertThat(agents.getFirst().json("status", "--all", "--json").path("agents"))
                .hasSize(2);
    }

    @Test
    @Tag("soak")
    void cannotBlockHealing(Lab lab) throws Exception {
        SwarmTrial.run("a stranger on the LAN", lab, SwarmTrial.Setup.of(2), trial -> {
            Dockerd survivor = trial.manager(2);
            attack(lab, trial.managers().stream().map(trial::agent).toList());
            // A router that advertises but answers no ARP request looks like a one-way network failure.
            Host deaf = lab.host("deaf");
            deaf.exec("ip", "link", "set", "eth0", "arp", "off");
            advertise(lab, deaf, trial.agent(survivor), 1, 0);

            trial.manager(1).host().link().cut();

            SwarmCluster.awaitLeader(List.of(survivor), SwarmTrial.REJOIN);
            trial.assertForces(1);
            assertNoWord(trial.agent(survivor));
        });
    }

    @Test
    @Tag("soak")
    void lastManagerWithoutSecretHealsAndReportsMissingSecret(Lab lab) {
        SwarmCluster swarm = SwarmCluster.start(lab, 2, 0);
        Dockerd survivor = swarm.managers().getLast();
        AgentProcess agent =
                AgentProcess.start(survivor.host(), SwarmStatesTest.config(survivor.host(), 100, survivor.url(), ""));
        agent.awaitSwarmState("HAS_LEADER", SwarmTrial.SOON);
        assertThat(agent.command("status")).contains("[host-not-joined]", "last surviving manager", "holdfast join");

        swarm.managers().getFirst().host().link().cut();

        SwarmCluster.awaitLeader(List.of(survivor), SwarmTrial.REJOIN);
        assertThat(swarm.forceCalls()).isOne();
    }

    private static void assertNoWord(AgentProcess agent) {
        assertThat(List.of(
                        agent.command("status", "--all", "--json"),
                        agent.cluster().toString(),
                        agent.metrics(),
                        agent.log()))
                .allSatisfy(text -> assertThat(text).isNotEmpty().doesNotContain(WORD));
    }

    /** Poses as a MASTER and as an agent until the lab is closed. Returns a counter of the HTTP requests it gets. */
    private static AtomicInteger attack(Lab lab, List<AgentProcess> agents) {
        Host stranger = lab.host("stranger");
        AtomicInteger asked = new AtomicInteger();
        HttpServer server = stranger.call(() -> HttpServer.create(new InetSocketAddress(stranger.address(), 9651), 0));
        server.createContext("/", exchange -> {
            asked.incrementAndGet();
            exchange.close();
        });
        server.start();
        lab.closeWithLab(() -> server.stop(0));
        advertise(lab, stranger, agents.getFirst(), 254);
        LyingAgent.start(
                stranger,
                "a secret that the others do not have",
                agents.stream().map(AgentProcess::host).toList(),
                "",
                List.of("node"));
        for (AgentProcess agent : agents) {
            for (String path : List.of("hosts", "goodbye", "probe")) {
                assertThat(agent.httpStatus("/api/v1/" + path)).isEqualTo(404);
            }
            waitFor("its advertisements and its certificate to be rejected", SwarmTrial.RAFT)
                    .until(() -> agent.metric("holdfast_vrrp_rejected_total", "reason", "hmac_missing") > 0
                            && agent.status().at("/peers/refused/wrong-token").asInt() > 0);
        }
        return asked;
    }

    /** Keeps sending advertisements that are valid except that they are unsigned. */
    private static void advertise(Lab lab, Host from, AgentProcess like, int... priorities) {
        JsonNode instance = like.status().at("/instances/0");
        RawVrrp raw = RawVrrp.open(from);
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        var _ = timer.scheduleWithFixedDelay(
                () -> IntStream.of(priorities)
                        .forEach(priority -> raw.send(advertisement(from, instance, priority), 255)),
                0,
                200,
                TimeUnit.MILLISECONDS);
        lab.closeWithLab(() -> {
            timer.close();
            raw.close();
        });
    }

    static byte[] advertisement(Host from, JsonNode instance, int priority) {
        int version = instance.path("version").asInt();
        ByteBuffer advertisement = ByteBuffer.allocate(version == 2 ? 20 : 12)
                .put(new byte[] {
                    (byte) (version << 4 | 1), (byte) instance.path("vrid").asInt(), (byte) priority, 1
                })
                .putShort((short) (instance.path("advertisementIntervalMillis").asInt() / (version == 2 ? 1000 : 10)))
                .putShort((short) 0)
                .put(bytes(Router.VIP));
        int pseudoHeader = version == 2
                ? 0
                : sum(bytes(from.address())) + sum(bytes("224.0.0.18")) + 112 + advertisement.capacity();
        return advertisement
                .putShort(6, (short) ~((pseudoHeader + sum(advertisement.array())) % 0xffff))
                .array();
    }

    private static byte[] bytes(String address) {
        return InetAddress.ofLiteral(address).getAddress();
    }

    private static int sum(byte[] words) {
        return ByteBuffer.wrap(words).asCharBuffer().chars().sum();
    }
}
