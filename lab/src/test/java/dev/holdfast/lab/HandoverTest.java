package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Router.Mode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests handovers to Holdfast and to keepalived, triggered by SIGTERM or by the command, while a client probes the VIP
 * 1000 times a second.
 */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class HandoverTest {
    private static final int HIGH = 200;
    private static final int LOW = 100;

    /**
     * The number of probes that may be lost. The benchmark shows none on an idle machine, whereas releasing the VIP
     * before the successor took over lost more than 500.
     */
    private static final int LOST = 20;

    /** A router that becomes MASTER immediately, and waits six seconds for a successor when it stops. */
    private static final Router SLOW_TO_LEAVE = new Router(Mode.V3_FAST, 255, List.of(), 3000);

    enum Program {
        HOLDFAST,
        KEEPALIVED
    }

    enum Trigger {
        TERM,
        COMMAND
    }

    @ParameterizedTest(name = "{0}: by {1}, {2} takes over")
    // Every two values of different parameters meet in one of these cases.
    @CsvSource({
        "V2_MULTICAST, TERM, HOLDFAST",
        "V2_MULTICAST, COMMAND, KEEPALIVED",
        "V3_FAST, TERM, KEEPALIVED",
        "V3_FAST, COMMAND, HOLDFAST"
    })
    void losesAlmostNoProbes(Mode mode, Trigger trigger, Program successor, Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host client = lab.host("client");
        AgentProcess master = AgentProcess.start(a, Router.tolerant(mode, HIGH).holdfast(a));
        switch (successor) {
            case HOLDFAST ->
                AgentProcess.start(b, Router.tolerant(mode, LOW).holdfast(b))
                        .awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);
            case KEEPALIVED -> Keepalived.start(b, Router.tolerant(mode, LOW).keepalived(b));
        }
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        Probe probe = new Probe(client, Router.VIP, List.of(a, b));
        lab.closeWithLab(probe);
        awaitAnswersOf(a, probe);

        master.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        Instant asked = Instant.now();
        String output = "";
        switch (trigger) {
            case TERM -> master.process().signal("TERM");
            case COMMAND -> output = master.command("handover");
        }

        awaitAnswersOf(b, probe);
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
        holdsFor("b owns the VIP", Duration.ofSeconds(1), () -> b.holds(Router.VIP));
        assertThat(probe.lostSince(asked)).as("lost probes").isLessThanOrEqualTo(LOST);
        switch (trigger) {
            case TERM -> {
                assertThat(master.process().awaitExit(LIMIT)).isZero();
                // The agent only names its successor if it has kept the VIP until that host took over.
                assertThat(master.log()).contains("stopped (" + b.address() + " took over");
            }
            case COMMAND -> {
                assertThat(output).startsWith("VI_1: " + b.address() + " took over after ");
                master.process().awaitLine("Entering BACKUP STATE: handed over on request", LIMIT);
                master.awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);
                // Longer than a preemption takes.
                holdsFor(
                        "a does not preempt",
                        Duration.ofMillis(4L * Router.tolerant(mode, HIGH).intervalMillis() + 500),
                        () -> master.vrrpState(Router.INSTANCE).equals("BACKUP"));
                assertThat(master.log())
                        .contains("(VI_1) Entering BACKUP STATE: handed over on request")
                        .doesNotContain("VIP conflict");
            }
        }
    }

    @Test
    void failsAndKeepsVipWithoutSuccessor(Lab lab) {
        Host a = lab.host("a");
        Host client = lab.host("client");
        AgentProcess master =
                AgentProcess.start(a, Router.of(Mode.V3_FAST, HIGH).holdfast(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        Probe probe = new Probe(client, Router.VIP, List.of(a));
        lab.closeWithLab(probe);
        awaitAnswersOf(a, probe);

        Instant asked = Instant.now();
        assertThat(master.tryCommand("handover")).satisfies(result -> {
            assertThat(result.exit()).isEqualTo(1);
            assertThat(result.err()).contains("no other host took over").contains("remains MASTER");
        });

        master.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        assertThat(probe.lostSince(asked)).isLessThanOrEqualTo(LOST);
    }

    @Test
    void vipExpiresIfKilledDuringHandover(Lab lab) {
        Host a = lab.host("a");
        AgentProcess master = AgentProcess.start(a, SLOW_TO_LEAVE.holdfast(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        master.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        master.process().signal("TERM");
        master.process().awaitLine("Stopping Holdfast", LIMIT);
        assertThat(a.holds(Router.VIP)).isTrue();
        master.process().signal("KILL");

        waitFor("the kernel to remove the VIP").until(() -> !a.holds(Router.VIP));
    }

    @Test
    void secondSigtermEndsWaitForSuccessor(Lab lab) {
        Host a = lab.host("a");
        AgentProcess master = AgentProcess.start(a, SLOW_TO_LEAVE.holdfast(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        master.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        master.process().signal("TERM");
        master.process().awaitLine("Stopping Holdfast", LIMIT);
        master.process().signal("TERM");

        assertThat(master.process().awaitExit(LIMIT)).isZero();
        assertThat(master.log()).contains("Stopping without waiting for another host to take over");
        assertThat(a.holds(Router.VIP)).isFalse();
    }

    private static void awaitAnswersOf(Host host, Probe probe) {
        waitFor("answers from " + host).until(() -> probe.currentResponder(), equalTo(Optional.of(host.name())));
    }
}
