package dev.holdfast.swarm.promise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.promise.PromiseState;
import dev.holdfast.swarm.core.promise.PromiseState.LocalSwarmView;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Votes;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The book on its disk. */
class PromiseStoreTest {

    private static final LocalSwarmView ALONE = new LocalSwarmView(SwarmState.NO_LEADER, "own", "c", StateVersion.NONE);
    private static final LocalSwarmView OWN = new LocalSwarmView(SwarmState.NO_LEADER, "node", "c", StateVersion.NONE);

    @TempDir
    Path directory;

    private PromiseStore desk() {
        return new PromiseStore(StateFolder.in(directory), HealClock.system());
    }

    private static PeerRequest.Promise ask(String who, long epoch) {
        return new PeerRequest.Promise(who, epoch, 0, who + "-node", "c", StateVersion.NONE, 3);
    }

    private static PromiseState full() {
        return new PromiseState(
                "me",
                9,
                6,
                4,
                "n",
                List.of(
                        new PromiseState.Grant(4, "me", "this agent", "n", "c"),
                        new PromiseState.Grant(9, "b", "Zürich", "m", "")),
                new TreeMap<>(Map.of("c", 3L, "d", 1L)));
    }

    /** A promise on a disk must not be lost by an upgrade. */
    @Test
    void aBookOfTheFirstVersionIsReadAndWrittenAsItWas() throws IOException {
        String file = """
            {"version":1,"identity":"me","highest":9,"lastOwn":6,"lastCalled":4,"calledNode":"n",\
            "grants":[{"epoch":4,"identity":"me","holder":"this agent","node":"n","cluster":"c"},\
            {"epoch":9,"identity":"b","holder":"Zürich","node":"m","cluster":""}],"forces":{"c":3,"d":1}}
            99d7fb3a72eaa5fa930c09aecc21703786538da91b704e4ae2b8a105b0cddea5
            """;
        Files.writeString(directory.resolve(PromiseStore.FILE), file);
        assertThat(read()).isEqualTo(full());
        assertThat(encode(full())).asString(StandardCharsets.UTF_8).isEqualTo(file);
    }

    @Test
    void aFileThatIsCutOffOrChangedNeverGivesOtherPromises() throws IOException {
        byte[] whole = encode(full());
        for (int i = 0; i < whole.length; i++) {
            Files.write(directory.resolve(PromiseStore.FILE), Arrays.copyOf(whole, i));
            assertThatIOException().as("cut at %d", i).isThrownBy(this::read);
            byte[] changed = whole.clone();
            changed[i] ^= 1;
            Files.write(directory.resolve(PromiseStore.FILE), changed);
            assertThatIOException().as("changed at %d", i).isThrownBy(this::read);
        }
    }

    @Test
    void aFileOfALaterVersionIsUnreadable() throws IOException {
        StateFolder.in(directory).save(PromiseStore.FILE, new PromiseStore.Line(2, full()));
        assertThat(desk().propose(OWN, 3).refusal()).isEqualTo(Reason.PROMISES_UNREADABLE);
    }

    private PromiseState read() throws IOException {
        return StateFolder.in(directory)
                .load(PromiseStore.FILE, PromiseStore.Line.class)
                .state();
    }

    private static byte[] encode(PromiseState state) throws IOException {
        MemoryStore store = new MemoryStore();
        store.save(PromiseStore.FILE, new PromiseStore.Line(1, state));
        return store.read(PromiseStore.FILE);
    }

    @Test
    void aPromiseOutlivesTheProcess() {
        assertThat(desk().answer("a", ask("a", 1), ALONE, 3)).isEqualTo(new PeerReply.Promised(1, "own", false));
        assertThat(desk().answer("b", ask("b", 2), ALONE, 3))
                .isInstanceOfSatisfying(
                        PeerReply.NotPromised.class,
                        no -> assertThat(no.reason()).isEqualTo(Reason.PROMISE_OUTSTANDING.label()));
        assertThat(desk().release("a", new PeerRequest.Release("a", 0, 1))).isEqualTo(new PeerReply.Done(""));
        assertThat(desk().answer("b", ask("b", 2), ALONE, 3)).isEqualTo(new PeerReply.Promised(2, "own", false));
    }

    @Test
    void aCallOutlivesTheProcessAndIsNotGivenUp() {
        PromiseStore before = desk();
        assertThat(before.propose(OWN, 3).refusal()).isNull();
        assertThat(before.begin(1, "node")).isNull();
        assertThat(before.begin(1, "node")).isEqualTo(Reason.EPOCH_PASSED);
        PromiseStore after = desk();
        assertThat(after.called()).isEqualTo(new PromiseStore.Called(1, "node"));
        assertThat(after.abandon()).isNull();
        assertThat(after.answer("a", ask("a", 2), ALONE, 3)).isInstanceOf(PeerReply.NotPromised.class);
    }

    @Test
    void whatWasOnlyAskedForIsGivenUpAfterARestart() {
        PromiseStore before = desk();
        before.propose(OWN, 3);
        PeerRequest.Release release = desk().abandon();
        assertThat(release).isNotNull();
        assertThat(release.after()).isZero();
        assertThat(release.through()).isEqualTo(1);
        PromiseStore after = desk();
        assertThat(after.abandon()).as("and told again after the next").isEqualTo(release);
        assertThat(after.begin(1, "node")).isEqualTo(Reason.EPOCH_PASSED);
        assertThat(after.answer("a", ask("a", 2), ALONE, 3)).isEqualTo(new PeerReply.Promised(2, "own", false));
    }

    @Test
    void anUnreadableBookPromisesAndForcesNothing() throws IOException {
        Path file = directory.resolve(PromiseStore.FILE);
        desk().answer("a", ask("a", 1), ALONE, 3);
        Files.writeString(file, Files.readString(file).replace("\"a\"", "\"b\""));
        PromiseStore desk = desk();
        byte[] before = Files.readAllBytes(file);
        String label = Reason.PROMISES_UNREADABLE.label();
        String why = file + " is damaged: the checksum is wrong";
        assertThat(desk.answer("b", ask("b", 2), ALONE, 3)).isEqualTo(new PeerReply.NotPromised(label, why, 0));
        assertThat(desk.release("a", new PeerRequest.Release("a", 0, 1))).isEqualTo(new PeerReply.Refused(label, why));
        assertThat(desk.propose(OWN, 3).refusal()).isEqualTo(Reason.PROMISES_UNREADABLE);
        assertThat(desk.begin(1, "node")).isEqualTo(Reason.PROMISES_UNREADABLE);
        assertThat(desk.abandon()).isNull();
        desk.learned("c", 3);
        desk.heardOf(3);
        assertThat(Files.readAllBytes(file)).as("left for people to look at").isEqualTo(before);
    }

    @Test
    void whatCannotBeWrittenIsNotPromised() throws IOException {
        Path file = Files.writeString(directory.resolve("no-directory"), "");
        PromiseStore desk = new PromiseStore(StateFolder.in(file), HealClock.system());
        // On Linux such a file cannot even be read, which is no answer either.
        assertThat(desk.answer("a", ask("a", 1), ALONE, 3)).isInstanceOf(PeerReply.NotPromised.class);

        PromiseStore full = new PromiseStore(new FullDisk(), HealClock.system());
        String label = Reason.STATE_NOT_SAVED.label();
        assertThat(full.answer("a", ask("a", 1), ALONE, 3))
                .isEqualTo(new PeerReply.NotPromised(label, PromiseStore.FILE, 0));
        assertThat(full.release("a", new PeerRequest.Release("a", 0, 1)))
                .isEqualTo(new PeerReply.Refused(label, PromiseStore.FILE));
        assertThat(full.propose(OWN, 3).refusal()).isEqualTo(Reason.STATE_NOT_SAVED);
        assertThat(full.beginUnpromised("node")).isEqualTo(Reason.STATE_NOT_SAVED);
    }

    private static final class FullDisk extends MemoryStore {
        @Override
        public byte[] read(String name) {
            return null;
        }

        @Override
        public void replace(String name, byte[] content) throws IOException {
            throw new IOException("no space left");
        }
    }

    @Test
    void agentsThatDifferInWhoTheyArePromiseNothing() {
        PromiseStore desk = desk();
        PeerReply reply = desk.answer("a", ask("a", 1), ALONE, 5);
        assertThat(reply)
                .isEqualTo(new PeerReply.NotPromised(
                        Reason.PEERS_DIFFER.label(), "3 agents are configured there and 5 here", 0));
        PeerRequest.Promise own = desk.propose(OWN, 3).request();
        assertThat(own).isNotNull();
        assertThat(desk.answer("clone", own, ALONE, 3))
                .isInstanceOfSatisfying(
                        PeerReply.NotPromised.class,
                        no -> assertThat(no.detail()).contains("copy"));
        assertThat(desk.release("clone", new PeerRequest.Release(own.identity(), 0, 1)))
                .isInstanceOf(PeerReply.Refused.class);
        assertThat(desk.begin(own.epoch(), "node")).isNull();
    }

    /** Every agent that is asked for a promise learns the holder's identity. */
    @Test
    void nobodyGivesUpWhatAnotherWasPromised() {
        PromiseStore desk = desk();
        desk.answer("a", ask("a", 1), ALONE, 3);
        desk.release("liar", new PeerRequest.Release("a", 0, 1));
        desk.answer("liar", new PeerRequest.Promise("a", 2, 0, "liar-node", "d", StateVersion.NONE, 3), ALONE, 3);
        assertThat(reason(desk.answer("b", ask("b", 9), ALONE, 3))).isEqualTo(Reason.PROMISE_OUTSTANDING);
    }

    /** As an epoch, as one that came to nothing, as the greatest one known, and as that of a force long ago. */
    @Test
    void aHugeEpochLocksNobody() {
        long huge = PeerRequest.Promise.MAX_EPOCH;
        PromiseStore desk = new PromiseStore(new MemoryStore(), HealClock.system());
        StateVersion forced = new StateVersion(huge, 0);
        for (int i = 0; i < 100; i++) {
            desk.answer("liar", ask("liar", huge), ALONE, 3);
            desk.release("liar", new PeerRequest.Release("liar", 0, huge));
            desk.heardOf(huge);
        }
        PeerReply lie = desk.answer("liar", ask("liar", 1), ALONE, 3);
        assertThat(lie).isInstanceOf(PeerReply.NotPromised.class);
        long known = ((PeerReply.NotPromised) lie).highest();
        assertThat(known).isLessThan(huge / 1_000_000);
        desk.answer("liar", new PeerRequest.Promise("liar", known + 1, 0, "x", "c", forced, 3), ALONE, 3);
        desk.release("liar", new PeerRequest.Release("liar", 0, known + 1));

        PeerReply behind = desk.answer("a", ask("a", 1), ALONE, 3);
        assertThat(behind.objection()).as("people see whose number that is").contains("liar");
        assertThat(desk.answer("a", ask("a", known + 2), ALONE, 3)).isInstanceOf(PeerReply.Promised.class);
    }

    private static @Nullable Reason reason(PeerReply reply) {
        return reply instanceof PeerReply.NotPromised no ? LabelledEnum.parse(Reason.class, no.reason()) : null;
    }

    @Test
    void twoBooksAreNeverTheSame() {
        PeerRequest.Promise first = desk().propose(OWN, 3).request();
        PeerRequest.Promise other = new PromiseStore(new MemoryStore(), HealClock.system())
                .propose(OWN, 3)
                .request();
        assertThat(first).isNotNull();
        assertThat(other).isNotNull();
        assertThat(first.identity()).isNotEqualTo(other.identity());
    }

    @Test
    void whereNoPromisesAreNeededAForceStillHasANumberOfItsOwn() {
        PromiseStore desk = desk();
        desk.answer("a", ask("a", 4), ALONE, 3);
        assertThat(holder(desk)).isEqualTo("a");
        assertThat(desk.beginUnpromised("node")).isNull();
        assertThat(desk().called()).isEqualTo(new PromiseStore.Called(5, "node"));
        assertThat(holder(desk())).as("it may be as young as this run").isEqualTo("a");
    }

    private static String holder(PromiseStore store) {
        List<Votes.Promises> told = new ArrayList<>();
        store.publish(told::add);
        return told.getFirst().holder().value();
    }
}
