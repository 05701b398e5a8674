package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.Peer.Program;
import dev.holdfast.lab.Router.Mode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests interoperability with keepalived and FRR: the right router is the VIP's only owner, and each accepts the
 * others' advertisements. {@link FailoverTest} checks what clients see.
 */
@EndToEnd
@Order(4)
@Execution(ExecutionMode.CONCURRENT)
class RealPeersTest {
    static Stream<Arguments> pairs() {
        List<Arguments> pairs = new ArrayList<>();
        addBothWays(pairs, Mode.V3_FAST, Program.FRR);
        addBothWays(pairs, Mode.V3_UNICAST, Program.KEEPALIVED);
        return pairs.stream();
    }

    static Stream<Arguments> morePairs() {
        List<Arguments> pairs = new ArrayList<>();
        addBothWays(pairs, Mode.V2_MULTICAST, Program.FRR);
        addBothWays(pairs, Mode.V3_IPV6, Program.FRR);
        addBothWays(pairs, Mode.V2_MULTICAST, Program.KEEPALIVED);
        addBothWays(pairs, Mode.V3_FAST, Program.KEEPALIVED);
        addBothWays(pairs, Mode.V3_IPV6, Program.KEEPALIVED);
        addBothWays(pairs, Mode.V3_FAST, Program.KEEPALIVED_VMAC);
        addBothWays(pairs, Mode.V3_IPV6_UNICAST, Program.KEEPALIVED);
        addBothWays(pairs, Mode.V3_IPV6, Program.KEEPALIVED_VMAC);
        return pairs.stream();
    }

    @ParameterizedTest(name = "{0}: {1}, then {2}")
    @MethodSource("morePairs")
    @Tag("soak")
    void backupTakesOverAndGivesBackInOtherModes(Mode mode, Program first, Program second, Lab lab) {
        backupTakesOverAndGivesBack(mode, first, second, lab);
    }

    private static void addBothWays(List<Arguments> pairs, Mode mode, Program other) {
        pairs.add(Arguments.of(mode, Program.HOLDFAST, other));
        pairs.add(Arguments.of(mode, other, Program.HOLDFAST));
    }

    @ParameterizedTest(name = "{0}: {1} is MASTER, stops and is killed, {2} takes over and gives back")
    @MethodSource("pairs")
    void backupTakesOverAndGivesBack(Mode mode, Program first, Program second, Lab lab) {
        Segment segment = new Segment(lab, mode, first, second);
        Peer master = segment.peers.get(0);
        Peer backup = segment.peers.get(1);
        segment.startAll();
        segment.awaitSoleOwner(master);
        segment.assertStaysSoleOwner(master);
        backup.awaitBackup();

        segment.assertNoErrors();
        master.stop();
        segment.awaitSoleOwner(backup);
        master.start();
        segment.awaitSoleOwner(master);

        backup.awaitBackup();
        segment.assertNoErrors();
        master.crash();
        segment.awaitSoleOwner(backup);
        master.start();
        segment.awaitSoleOwner(master);
        backup.awaitBackup();
        segment.assertNoErrors();
    }

    static Stream<Arguments> otherOrders() {
        return Stream.of(
                Arguments.of(Mode.V3_FAST, Program.FRR, Program.HOLDFAST, Program.KEEPALIVED),
                Arguments.of(Mode.V3_FAST, Program.KEEPALIVED, Program.FRR, Program.HOLDFAST),
                Arguments.of(Mode.V3_IPV6, Program.FRR, Program.HOLDFAST, Program.KEEPALIVED),
                Arguments.of(Mode.V2_MULTICAST, Program.KEEPALIVED, Program.HOLDFAST, Program.FRR));
    }

    @Tag("soak")
    @ParameterizedTest(name = "{0}: {1}, {2} and {3} on one segment")
    @MethodSource("otherOrders")
    void electsOneOfThreeInAnyOrder(Mode mode, Program first, Program second, Program third, Lab lab) {
        electsOneOfThreeMixedRoutersAfterEachKillAndReturn(mode, first, second, third, lab);
    }

    @ParameterizedTest(name = "{0}: {1}, {2} and {3} on one segment")
    @CsvSource("V3_FAST, HOLDFAST, KEEPALIVED, FRR")
    void electsOneOfThreeMixedRoutersAfterEachKillAndReturn(
            Mode mode, Program first, Program second, Program third, Lab lab) {
        Segment segment = new Segment(lab, mode, first, second, third);
        Peer a = segment.peers.get(0);
        Peer b = segment.peers.get(1);
        Peer c = segment.peers.get(2);
        segment.startAll();
        segment.awaitSoleOwner(a);
        segment.assertStaysSoleOwner(a);
        segment.assertNoErrors();

        a.crash();
        segment.awaitSoleOwner(b);
        b.crash();
        segment.awaitSoleOwner(c);
        b.start();
        segment.awaitSoleOwner(b);
        a.start();
        segment.awaitSoleOwner(a);
        segment.assertStaysSoleOwner(a);
        b.awaitBackup();
        c.awaitBackup();
        segment.assertNoErrors();
    }

    @Test
    void reportsConflictWithVipLeftByKilledFrr(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Frr.VirtualRouter preferred = Router.of(Mode.V3_FAST, 200).frr();
        Frr frr = Frr.start(a, preferred);
        AgentProcess agent = AgentProcess.start(b, Router.of(Mode.V3_FAST, 100).holdfast(b));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agent.awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);

        frr.kill();
        agent.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        agent.process().awaitLine("is also in use by " + preferred.mac(), LIMIT);
        assertThat(lab.ownersOf(Router.VIP)).containsExactly(a, b);

        Frr.start(a, preferred);
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agent.awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);
    }

    @Test
    void frrRejectsPassword(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        AgentProcess.start(a, Router.of(Mode.V2_PASS, 200).holdfast(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        Frr frr = Frr.start(b, Router.of(Mode.V2_PASS, 100).frr());
        // FRR ignores the higher priority, because it rejects advertisements with a password.
        frr.awaitState("Master", LIMIT);
        assertThat(frr.advertisementsReceived()).isZero();
    }

    /** Hosts that share one virtual router, in descending order of priority, and a client that uses the VIP. */
    private static final class Segment {
        private static final int HIGHEST = 200;

        /** With an interval of 100 ms, a 250 ms stall of the test machine would cause a legitimate failover. */
        private static final int SHORTEST_INTERVAL_MILLIS = 300;

        private final Lab lab;
        private final Mode mode;
        private final Host client;
        private final List<Peer> peers = new ArrayList<>();

        Segment(Lab lab, Mode mode, Program... programs) {
            this.lab = lab;
            this.mode = mode;
            List<Host> hosts = new ArrayList<>();
            for (Program program : programs) {
                hosts.add(lab.host(program.name().substring(0, 1).toLowerCase(Locale.ROOT)));
            }
            client = lab.host("client");
            if (mode.isIpv6()) {
                lab.hosts().forEach(Router::giveIpv6);
            }
            for (int i = 0; i < programs.length; i++) {
                List<Host> others = new ArrayList<>(hosts);
                Host host = others.remove(i);
                peers.add(Peer.of(
                        programs[i],
                        host,
                        new Router(
                                mode,
                                HIGHEST - 50 * i,
                                others,
                                Math.max(mode.intervalMillis, SHORTEST_INTERVAL_MILLIS))));
            }
        }

        void startAll() {
            peers.forEach(Peer::start);
        }

        /** Waits until this peer is the VIP's only owner, and the client reaches it there. */
        void awaitSoleOwner(Peer peer) {
            lab.awaitSoleOwner(peer.host(), mode.vip(), LIMIT);
            waitFor("the client to reach " + mode.vip() + " at " + peer)
                    .until(() -> client.succeeds("ping", "-c1", "-W1", mode.vip())
                            && client.neighbor(mode.vip()).equals(Optional.of(peer.mac())));
        }

        /** Asserts that this peer stays the only owner for longer than any BACKUP's Master_Down_Interval. */
        void assertStaysSoleOwner(Peer peer) {
            Duration masterDown = Duration.ofMillis(4L * peer.router.intervalMillis());
            holdsFor(
                    peer + " alone holds " + mode.vip(),
                    masterDown.plusMillis(500),
                    () -> lab.ownersOf(mode.vip()).equals(List.of(peer.host())));
        }

        void assertNoErrors() {
            assertThat(peers).allSatisfy(Peer::assertNoErrors);
        }
    }
}
