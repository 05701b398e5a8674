package dev.holdfast.swarm.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.Secret;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.managers.ManagersConfig.RejoinMode;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Reason;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A locked engine gets its key, a few times, and nothing else. */
class UnlockTest {

    private static final String KEY = "SWMKEY-1-key";

    @TempDir
    Path stateDir;

    private final FakeClock clock = new FakeClock();
    private final FakeAdministration administration = new FakeAdministration();
    private Keepers keepers;

    @BeforeEach
    void start() {
        keepers = keepers(KEY);
    }

    private Keepers keepers(String key) {
        return new Keepers(
                config(key),
                Looks.SWARM,
                Looks.ports(administration, NoPeers.NONE, clock),
                new Journal(StateFolder.in(stateDir), clock));
    }

    private static ManagersConfig config(String key) {
        return new ManagersConfig(
                3,
                MaintenanceMode.ON,
                Duration.ofMinutes(5),
                RejoinMode.AUTO,
                key.isEmpty() ? null : new Secret(key),
                false,
                false);
    }

    private ManagersStatus.Task poll(SwarmState state) {
        keepers.maintain(Looks.round(Looks.poll(state, clock.nanos()), true));
        clock.advance(Duration.ofSeconds(2));
        return keepers.status().tasks().getFirst();
    }

    private void lookFor(SwarmState state, Duration howLong) {
        for (long seconds = 0; seconds < howLong.toSeconds(); seconds += 2) {
            poll(state);
        }
    }

    @ParameterizedTest
    @EnumSource(SwarmState.class)
    void withoutAKeyNothingIsEverDone(SwarmState state) {
        keepers = keepers("");
        lookFor(state, Duration.ofHours(1));
        assertThat(administration.calls).isEmpty();
        assertThat(poll(state).reason())
                .isEqualTo(state == SwarmState.LOCKED ? Reason.NO_KEY.label() : Reason.AS_IT_SHOULD_BE.label());
    }

    @ParameterizedTest
    @EnumSource(value = SwarmState.class, mode = EnumSource.Mode.EXCLUDE, names = "LOCKED")
    void anEngineThatIsNotLockedGetsNoKey(SwarmState state) {
        lookFor(state, Duration.ofMinutes(5));
        assertThat(administration.calls).isEmpty();
    }

    @Test
    void theKeyOpensItAndEachCallIsInTheJournalBeforeAndAfterButNeverTheKey() throws Exception {
        poll(SwarmState.LOCKED);
        assertThat(administration.calls).containsExactly("unlock " + KEY);
        lookFor(SwarmState.HAS_LEADER, Duration.ofMinutes(1));
        assertThat(administration.calls).hasSize(1);
        String journal = Files.readString(stateDir.resolve(Journal.FILE));
        assertThat(journal.lines())
                .satisfiesExactly(
                        before -> assertThat(before).contains("\"before\"").contains("\"unlock\""),
                        after -> assertThat(after).contains("\"after\"").contains("\"success\""));
        try (var files = Files.list(stateDir)) {
            assertThat(files)
                    .allSatisfy(file -> assertThat(Files.readString(file)).doesNotContain(KEY));
        }
        assertThat(keepers.status().repairs().get(Action.UNLOCK)).isEqualTo(new Journal.Count(1, 0));
    }

    @Test
    void aWrongKeyIsTriedThreeTimesWithGrowingPausesAlsoByAnAgentThatIsStartedAgain() {
        administration.answer = _ -> new ApiReply.Refused<>(400, "invalid key provided");
        poll(SwarmState.LOCKED);
        assertThat(administration.calls).hasSize(1);
        assertThat(poll(SwarmState.LOCKED).reason()).isEqualTo(Reason.BACKOFF.label());
        keepers = keepers(KEY);
        assertThat(poll(SwarmState.LOCKED).reason()).isEqualTo(Reason.BACKOFF.label());
        lookFor(SwarmState.LOCKED, Duration.ofMinutes(10));
        assertThat(administration.calls).hasSize(UnlockKeeper.MAX_TRIES);
        keepers = keepers(KEY);
        lookFor(SwarmState.LOCKED, Duration.ofMinutes(10));
        assertThat(administration.calls).hasSize(UnlockKeeper.MAX_TRIES);
        assertThat(poll(SwarmState.LOCKED).reason()).isEqualTo(Reason.KEY_REFUSED.label());
    }

    @Test
    void anotherKeyIsTriedAnew() {
        administration.answer = _ -> new ApiReply.Refused<>(400, "invalid key provided");
        lookFor(SwarmState.LOCKED, Duration.ofMinutes(10));
        keepers.reconfigure(config("SWMKEY-1-other"), Looks.SWARM);
        lookFor(SwarmState.LOCKED, Duration.ofMinutes(10));
        assertThat(administration.calls).hasSize(2 * UnlockKeeper.MAX_TRIES).endsWith("unlock SWMKEY-1-other");
    }

    @Test
    void oneThatWorkedCountsAfreshAtTheNextRestartOfTheEngine() {
        for (int restarts = 1; restarts <= 10; restarts++) {
            poll(SwarmState.LOCKED);
            poll(SwarmState.STARTING);
            poll(SwarmState.HAS_LEADER);
            assertThat(administration.calls).hasSize(restarts);
        }
    }

    @Test
    void aTryThatCantBeCountedIsNotMade() throws Exception {
        Files.writeString(stateDir.resolve(UnlockKeeper.FILE), "{torn");
        assertThat(poll(SwarmState.LOCKED).reason()).isEqualTo(Reason.STATE_NOT_SAVED.label());
        assertThat(administration.calls).isEmpty();
    }

    @Test
    void aCallThatCantBeWrittenDownIsNotMade() throws Exception {
        Files.createDirectory(stateDir.resolve(Journal.FILE));
        poll(SwarmState.LOCKED);
        assertThat(administration.calls).isEmpty();
    }

    @Test
    void aTornLineOfTheJournalDoesNotSpoilTheNext() throws Exception {
        Files.write(stateDir.resolve(Journal.FILE), "{\"at\":\"20".getBytes(StandardCharsets.UTF_8));
        poll(SwarmState.LOCKED);
        List<String> lines = Files.readAllLines(stateDir.resolve(Journal.FILE));
        assertThat(lines).hasSize(3).last().asString().contains("\"after\"");
    }
}
