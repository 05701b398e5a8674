package dev.holdfast.swarm.promise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.promise.PromiseState;
import dev.holdfast.swarm.core.promise.PromiseState.LocalSwarmView;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.NullSource;

/** Who is promised what. */
class PromiseStateTest {

    private static final LocalSwarmView ALONE = new LocalSwarmView(SwarmState.NO_LEADER, "", "c", StateVersion.NONE);

    private PromiseState book = PromiseState.fresh("me");

    private static PeerRequest.Promise ask(String who, long epoch) {
        return ask(who, epoch, 0, "c", StateVersion.NONE);
    }

    private static PeerRequest.Promise ask(String who, long epoch, long called, String cluster, StateVersion lineage) {
        return new PeerRequest.Promise(who, epoch, called, who + "-node", cluster, lineage, 3);
    }

    private @Nullable Reason answer(PeerRequest.Promise ask, LocalSwarmView view) {
        PromiseState.Answer answer = book.answer(ask.identity(), ask, view);
        book = answer.state();
        return answer.refusal();
    }

    private @Nullable Reason answer(PeerRequest.Promise ask) {
        return answer(ask, ALONE);
    }

    private List<Long> epochs() {
        return book.grants().stream().map(PromiseState.Grant::epoch).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "HAS_LEADER, PEER_SEES_LEADER",
        "ELECTING, PEER_NOT_SURE",
        "STARTING, PEER_NOT_SURE",
        "NO_LEADER, ",
        "WORKER, ",
        "INACTIVE, ",
        "DOCKER_DOWN, ",
        "LOCKED, ",
        "BROKEN, "
    })
    void whoeverMayHaveALeaderDoesNotPromise(SwarmState state, @Nullable Reason refusal) {
        assertThat(answer(ask("a", 1), new LocalSwarmView(state, "", "c", StateVersion.NONE)))
                .isEqualTo(refusal);
        assertThat(book.grants()).hasSize(refusal == null ? 1 : 0);
    }

    @ParameterizedTest
    @NullSource
    @EnumSource(names = {"HAS_LEADER", "ELECTING"})
    void whatItDidNotLookAtLatelyItIsNotSureOf(@Nullable SwarmState state) {
        LocalSwarmView elsewhere = new LocalSwarmView(state, "", "other", new StateVersion(0, 9));
        LocalSwarmView unknown = new LocalSwarmView(state, "", "", StateVersion.NONE);
        assertThat(answer(ask("a", 1), unknown)).isNotNull();
        // The leader of another cluster has nothing to do with it.
        assertThat(answer(ask("a", 1), elsewhere)).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        // own state, own epoch and index, asked epoch and index, stale?
        "NO_LEADER, 1, 5, 1, 5, false",
        "NO_LEADER, 1, 6, 1, 5, true",
        "NO_LEADER, 1, 5, 2, 0, false",
        "NO_LEADER, 2, 0, 1, 5, true",
        "DOCKER_DOWN, 1, 6, 1, 5, false",
        "DOCKER_DOWN, 2, 0, 1, 5, true",
        "WORKER, 0, 0, 0, 0, false"
    })
    void anOlderCopyThanItsOwnIsNotPromised(
            SwarmState state, long epoch, long index, long askedEpoch, long askedIndex, boolean stale) {
        LocalSwarmView own = new LocalSwarmView(state, "", "c", new StateVersion(epoch, index));
        PeerRequest.Promise ask = ask("a", 9, 0, "c", new StateVersion(askedEpoch, askedIndex));
        assertThat(answer(ask, own)).isEqualTo(stale ? Reason.STALE_COPY : null);
    }

    @Test
    void aSecondHolderWaitsForTheFirst() {
        assertThat(answer(ask("a", 1))).isNull();
        PromiseState.Answer second = book.answer("b", ask("b", 2), ALONE);
        assertThat(second.refusal()).isEqualTo(Reason.PROMISE_OUTSTANDING);
        assertThat(second.detail()).contains("epoch 1").contains("a");

        book = book.released("a", 0, 1);
        assertThat(answer(ask("b", 2))).isNull();
    }

    @Test
    void aCopyThatComesFromThatForceNeedNotWait() {
        answer(ask("a", 3));
        assertThat(answer(ask("b", 4, 0, "c", new StateVersion(2, 9)))).isEqualTo(Reason.PROMISE_OUTSTANDING);
        assertThat(answer(ask("b", 5, 0, "c", new StateVersion(3, 0)))).isNull();
        // Whoever asks may lie, so that it is no fact yet that the force has happened.
        assertThat(answer(ask("d", 6, 0, "c", new StateVersion(2, 9)))).isEqualTo(Reason.PROMISE_OUTSTANDING);
    }

    @Test
    void theSameRequestIsAnsweredTheSameAgainAndAnotherOfItsEpochIsNot() {
        assertThat(answer(ask("a", 2))).isNull();
        PromiseState once = book;
        assertThat(answer(ask("a", 2))).isNull();
        assertThat(book).isEqualTo(once);
        assertThat(answer(ask("b", 2, 0, "other", StateVersion.NONE))).isEqualTo(Reason.EPOCH_PASSED);
    }

    @Test
    void aReleasedEpochIsNeverPromisedAgain() {
        answer(ask("a", 2));
        book = book.released("a", 0, 2);
        assertThat(answer(ask("a", 2))).isEqualTo(Reason.EPOCH_PASSED);
        assertThat(PromiseState.fresh("x")
                        .released("a", 0, 2)
                        .answer("a", ask("a", 2), ALONE)
                        .refusal())
                .as("the release came before the request")
                .isEqualTo(Reason.EPOCH_PASSED);
    }

    @Test
    void theNextRequestReleasesWhatTheHolderDidNotCall() {
        answer(ask("a", 1));
        answer(ask("a", 2));
        assertThat(epochs()).containsExactly(2L);
        answer(ask("a", 3, 2, "c", StateVersion.NONE));
        assertThat(epochs()).as("2 was called").containsExactly(2L, 3L);
        answer(ask("a", 4, 3, "c", StateVersion.NONE));
        assertThat(epochs()).as("of what was called the last says it all").containsExactly(3L, 4L);
        book = book.released("a", 3, 4);
        assertThat(answer(ask("b", 5))).isEqualTo(Reason.PROMISE_OUTSTANDING);
    }

    @Test
    void aHolderThatLostItsBookCannotReleaseWhatItForgot() {
        answer(new PeerRequest.Promise("a-before", 5, 0, "a-node", "c", StateVersion.NONE, 3));
        PeerRequest.Promise again = new PeerRequest.Promise("a-after", 6, 0, "a-node", "c", StateVersion.NONE, 3);
        assertThat(answer(again)).as("the very node that may have been forced").isNull();
        book = book.released("a-after", 0, 6);
        assertThat(epochs()).containsExactly(5L);
    }

    @Test
    void clustersDoNotConcernEachOtherUnlessOneIsNotKnown() {
        book = book.learned("old", 7);
        answer(ask("a", 8, 0, "old", new StateVersion(7, 0)));
        assertThat(answer(ask("b", 9))).isNull();
        assertThat(answer(
                        ask("d", 10, 0, "", StateVersion.NONE),
                        new LocalSwarmView(SwarmState.NO_LEADER, "", "", StateVersion.NONE)))
                .isEqualTo(Reason.STALE_COPY);
        assertThat(answer(ask("d", 11, 0, "", new StateVersion(7, 0)))).isEqualTo(Reason.PROMISE_OUTSTANDING);
    }

    @Test
    void itsOwnEpochIsItsToCallOnceUntilItGivesItUpOrASecondForceIsKnown() {
        answer(ask("me", 1));
        assertThat(book.holds(1, "me-node")).isTrue();
        assertThat(book.holds(1, "other-node")).isFalse();
        assertThat(book.abandoned().holds(1, "me-node")).isFalse();
        assertThat(book.learned("c", 2).holds(1, "me-node")).isFalse();
        assertThat(book.called(1, "me-node").holds(1, "me-node")).isFalse();
        // What was called is never given up.
        assertThat(book.called(1, "me-node").abandoned().grants()).hasSize(1);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> book.called(1, "me-node").called(1, "me-node"))
                .withMessageContaining("does not follow");
    }

    @Test
    void nobodyFillsABook() {
        List<PromiseState.Grant> grants = LongStream.rangeClosed(1, 1_000)
                .mapToObj(epoch -> new PromiseState.Grant(epoch, "id" + epoch, "liar", "a-node", "c"))
                .toList();
        book = new PromiseState("me", 1_000, 0, 0, "", grants, new TreeMap<>());
        PromiseState.Answer full = book.answer("a", ask("a", 1_001), ALONE);
        assertThat(full.refusal()).isEqualTo(Reason.PROMISE_OUTSTANDING);
        assertThat(full.detail()).contains("liar");
    }

    @Test
    void aBookOutOfOrderIsNone() {
        for (long[] n : new long[][] {{0, 1, 0}, {1, 0, 1}, {-1, 0, 0}, {1, 1, -1}}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new PromiseState("x", n[0], n[1], n[2], "", List.of(), new TreeMap<>()))
                    .withMessageContaining("out of order");
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new PromiseState(
                        "x", 1, 0, 0, "", List.of(new PromiseState.Grant(2, "a", "a", "n", "c")), new TreeMap<>()))
                .withMessageContaining("epoch 2");
    }

    @Test
    void requestsOutOfRangeAreNone() {
        assertThatIllegalArgumentException().isThrownBy(() -> ask("a", 0));
        assertThatIllegalArgumentException().isThrownBy(() -> ask("a", PeerRequest.Promise.MAX_EPOCH + 1));
        assertThatIllegalArgumentException().isThrownBy(() -> ask("a", 3, 3, "c", StateVersion.NONE));
        assertThatIllegalArgumentException().isThrownBy(() -> ask("", 1));
        assertThatIllegalArgumentException().isThrownBy(() -> ask("a", 1, 0, "c".repeat(400), StateVersion.NONE));
        assertThatIllegalArgumentException().isThrownBy(() -> new PeerRequest.Release("a", 2, 1));
    }
}
