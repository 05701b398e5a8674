package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.Router.Mode;
import dev.holdfast.peer.ClusterSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Attacks an agent through every interface that it exposes. It must keep the VIP, keep advertising, bound its memory
 * and its log, and stay reachable for the other agents.
 */
@EndToEnd
// It measures fractions of a second, and its floods would disturb the other tests too.
@Isolated
class AttackTest {
    private static final String SECRET = "hex:" + "5a".repeat(32);

    /** A message that is small on the wire, but takes a lot of memory once it is parsed. */
    private static final String NESTED = "{\"type\":\"Report\",\"body\":{\"x\":[" + "[],".repeat(7_900) + "[]]}}";

    private static final String NEW_NAME =
            "{\"type\":\"Inventory\",\"body\":{\"€SERIAL" + "x".repeat(45_000) + "\":1}}";

    /** The duration of each attack. */
    private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("holdfast.attack.seconds", 10));

    /**
     * The longest allowed gap between advertisements, which are due every 100 ms, without the time for which the
     * machine itself stalled. It only applies to the measurements of {@code ./dev soak attack}. The regular test checks
     * that no failover happens.
     */
    private static final Duration LONGEST_GAP = Duration.ofMillis(150);

    /**
     * The two agents and three attackers: one on a third host, one on the other agent's host, and one on the target's
     * own host.
     */
    private record Scene(
            AgentProcess agent,
            AgentProcess other,
            Attacker stranger,
            Attacker neighbor,
            Attacker local,
            JsonNode instance) {
        String address() {
            return agent.host().address();
        }

        void connections(byte[] payload) {
            for (int i = 0; i < 2; i++) {
                stranger.connections(address(), payload);
                neighbor.connections(address(), payload);
                local.connections("127.0.0.1", payload);
            }
        }
    }

    enum Attack {
        HTTP_CLIENTS("HTTP: endless requests, and responses that are never read"),
        STATUS_SOCKET("status.sock: endless requests, each with a new field name"),
        ARP("ARP: a flood of claims to the VIP"),
        ADVERTISEMENTS("VRRP: a flood of advertisements for our virtual router with a forged signature"),
        SILENT("channel: idle connections"),
        HALF("channel: incomplete handshakes"),
        RECORDS("channel: endless TLS records"),
        SLOW("channel: slow handshakes"),
        WRONG_TOKEN("channel: handshakes with another secret"),
        INSIDER_HANDSHAKES("channel: repeated handshakes with the token"),
        INSIDER_MESSAGES("channel: endless messages with the token, and replies that are never read"),
        FILES("files: a FIFO, zeros, a directory or garbage as configuration, garbage as state");

        private final String what;

        Attack(String what) {
            this.what = what;
        }
    }

    private static void begin(Attack attack, Scene scene) {
        Attacker stranger = scene.stranger();
        String address = scene.address();
        switch (attack) {
            case HTTP_CLIENTS -> stranger.hostileClients(scene.agent().host(), 120);
            case STATUS_SOCKET ->
                scene.local().newFieldNames(scene.agent().host().directory().resolve("run/status.sock"));
            case ARP -> stranger.arpFlood(Router.VIP);
            case ADVERTISEMENTS ->
                stranger.advertisementFlood(
                        UnauthenticatedDeviceTest.advertisement(stranger.host(), scene.instance(), 254),
                        ClusterSecret.parse(SECRET).advertisementKeyId());
            case SILENT -> scene.connections(new byte[0]);
            case HALF -> scene.connections(Attacker.hello());
            case RECORDS -> scene.connections(Attacker.endlessRecord());
            case SLOW -> times(50, () -> stranger.slowHandshakes(address));
            case WRONG_TOKEN ->
                times(4, () -> {
                    stranger.handshakes(address, "no secret of theirs, and long enough", "");
                    scene.neighbor().handshakes(address, "no secret of theirs, and long enough", "");
                });
            case INSIDER_HANDSHAKES -> times(4, () -> stranger.handshakes(address, SECRET, ""));
            case INSIDER_MESSAGES ->
                times(8, () -> {
                    stranger.handshakes(address, SECRET, NEW_NAME);
                    stranger.handshakes(address, SECRET, NESTED);
                    stranger.handshakes(
                            address, SECRET, "{\"type\":\"Status\",\"body\":{\"brief\":false,\"services\":false}}");
                    stranger.handshakes(address, SECRET, "[".repeat(60_000));
                    stranger.handshakes(address, SECRET, "{\"type\":\"Inventory\",\"body\":{}}");
                });
            case FILES -> scene.local().files(scene.agent());
        }
    }

    private static void times(int count, Runnable action) {
        for (int i = 0; i < count; i++) {
            action.run();
        }
    }

    @Test
    void keepsAdvertisementsAndRolesUnderAllAttacks(Lab lab) {
        attack(lab, EnumSet.allOf(Attack.class), false).assertAcceptable();
    }

    @Test
    void onlyVrrpAndGarbageCollectorRunInRealTime(Lab lab) {
        Host a = lab.host("a");
        AgentProcess agent = AgentProcess.start(a, config(a, 200, List.of(a)));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        assumeFalse(agent.log().contains("Cannot enable real-time scheduling"), "needs real-time scheduling");

        String threads = Command.run(
                        "ps",
                        "-T",
                        "-o",
                        "cls=,comm=",
                        "-p",
                        Long.toString(agent.process().pid()))
                .orThrow()
                .out();

        assertThat(threads.lines().map(String::strip).filter(thread -> thread.startsWith("RR ")))
                .containsExactlyInAnyOrder("RR vrrp", "RR vrrp-renewals", "RR VM Thread", "RR GC Thread#0");
    }

    private static Stream<Set<Attack>> eachAndAll() {
        return Stream.concat(Stream.of(Attack.values()).map(Set::of), Stream.of(EnumSet.allOf(Attack.class)));
    }

    @Tag("attack")
    @ParameterizedTest
    @MethodSource("eachAndAll")
    void withstandsAttacksSinglyAndCombined(Set<Attack> attacks, Lab lab) throws IOException {
        AttackCost cost = attack(lab, attacks, true);
        String name = attacks.size() == 1 ? attacks.iterator().next().what : "all of these together";
        String table = System.getProperty("holdfast.attack.table", "");
        if (!table.isEmpty()) {
            Files.writeString(Path.of(table), cost.row(name), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
        cost.assertAcceptable();
        assertThat(cost.longestOwnGap()).as("%s", cost).isLessThan(LONGEST_GAP);
    }

    private static AttackCost attack(Lab lab, Set<Attack> attacks, boolean alone) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host stranger = lab.host("stranger");
        List<Host> known = List.of(a, b, stranger);
        AgentProcess agent = AgentProcess.start(a, config(a, 200, known));
        AgentProcess other = AgentProcess.start(b, config(b, 100, known));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        awaitConnected(agent, other);
        int lines = other.process().lines().size();
        AttackCost cost;
        try (Attacker first = new Attacker(stranger, alone);
                Attacker second = new Attacker(b, alone);
                Attacker third = new Attacker(a, alone)) {
            Scene scene =
                    new Scene(agent, other, first, second, third, agent.status().at("/instances/0"));
            cost = AttackCost.of(lab, agent, () -> attacks.forEach(attack -> begin(attack, scene)), LENGTH, alone);
            if (cost.stallsExplainFailover()) {
                lab.awaitSoleOwner(a, Router.VIP, LIMIT);
            } else {
                assertThat(other.process().linesFrom(lines))
                        .noneMatch(line -> line.text().contains("Entering MASTER"));
                assertThat(lab.ownersOf(Router.VIP)).containsExactly(a);
            }
            // A peer must also be able to reconnect during the attack.
            other.restart();
            long up = System.nanoTime();
            awaitConnected(agent, other);
            cost = cost.withReconnectTime(Duration.ofNanos(System.nanoTime() - up));
            System.out.println(attacks + ": " + cost);
        }
        if (attacks.contains(Attack.ADVERTISEMENTS)) {
            waitFor("forged signatures to be counted")
                    .until(() -> agent.metric("holdfast_vrrp_rejected_total", "reason", "hmac_bad") > 0);
        }
        // The agent must still react to a reload.
        Command.run("rm", "-rf", a.directory().resolve("holdfast.conf").toString())
                .orThrow();
        agent.reload(config(a, 200, known));
        assertThat(agent.log()).contains("Configuration reloaded");
        return cost;
    }

    private static void awaitConnected(AgentProcess... agents) {
        for (AgentProcess agent : agents) {
            waitFor("the other agent to be connected to " + agent.host())
                    .until(() -> agent.metric("holdfast_peers_connected") >= 1);
        }
    }

    private static String config(Host host, int priority, List<Host> agents) {
        return """
                holdfast {
                  node = %s
                  %s
                  peers { seeds = [%s], secret { file = "%s" }, sign-adverts = always }
                  swarm.enabled = false
                }
                """.formatted(
                host.name(),
                Router.of(Mode.V3_FAST, priority).vrrpSection(host, "", ""),
                String.join(
                        ", ",
                        agents.stream().map(each -> '"' + each.address() + '"').toList()),
                host.writeSecret("peers", SECRET + "\n"));
    }
}
