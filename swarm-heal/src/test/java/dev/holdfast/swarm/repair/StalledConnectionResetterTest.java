package dev.holdfast.swarm.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.peer.NoPeers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StalledConnectionResetterTest implements StalledConnectionResetter.Connections {
    private static final List<Manager> MANAGERS = List.of(
            new Manager("n2", "b", new Endpoint("10.0.0.2", 2377), "", false), new Manager("n3", "c", null, "", false));

    @TempDir
    Path folder;

    private final FakeClock clock = new FakeClock();
    private boolean stalled = true;
    private int resets;

    @Override
    public boolean isStalled(Endpoint manager) {
        return stalled;
    }

    @Override
    public ApiReply<String> reset(Endpoint manager) {
        resets++;
        return new ApiReply.Ok<>("");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # stalled, answers, policy, seconds, resets
              true,    true,    GUARDED,      2,      1
              false,   true,    GUARDED,    100,      0
              true,    false,   GUARDED,    100,      0
              true,    true,    OBSERVE,    100,      0
              true,    true,    QUORUM,      60,      2
              true,    true,    GUARDED,   3600,     20
              true,    true,    GUARDED,   3610,     21
            """)
    void onlyAStalledConnectionToAManagerThatAnswersIsReset(
            boolean isStalled, boolean answers, HealMode policy, int seconds, int expected) throws IOException {
        stalled = isStalled;
        Journal journal = new Journal(StateFolder.in(folder), clock);
        StalledConnectionResetter reconnector =
                new StalledConnectionResetter(this, _ -> answers, NoPeers.NONE, journal, clock, () -> policy);
        for (int passed = 0; passed < seconds; passed += 2) {
            reconnector.run(MANAGERS, false);
            clock.advance(StalledConnectionResetter.EVERY);
        }
        assertThat(resets).isEqualTo(expected);
        assertThat(journal.countCalls(Action.RECONNECT, Duration.ofDays(1))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # a leader here, b, c, resets of the connection to b
            false, NO_LEADER,  HAS_LEADER, 0
            false, NO_LEADER,  NO_LEADER,  1
            false, HAS_LEADER, NO_LEADER,  1
            true,  NO_LEADER,  HAS_LEADER, 1
            """)
    void managersThatWereLeftOutReachTheLeaderFirst(boolean hasLeader, SwarmState b, SwarmState c, int expected) {
        Journal journal = new Journal(StateFolder.in(folder), clock);
        new StalledConnectionResetter(
                        this,
                        _ -> true,
                        new NoPeers() {
                            @Override
                            public List<Heard> heard() {
                                return List.of(
                                        new Heard(report(2, b), clock.nanos()), new Heard(report(3, c), clock.nanos()));
                            }
                        },
                        journal,
                        clock,
                        () -> HealMode.GUARDED)
                .run(MANAGERS, hasLeader);
        assertThat(resets).isEqualTo(expected);
    }

    private static AgentReport report(int host, SwarmState state) {
        return new AgentReport(
                "", false, state, 0, "n" + host, "10.0.0." + host, "", "", StateVersion.NONE, false, null);
    }
}
