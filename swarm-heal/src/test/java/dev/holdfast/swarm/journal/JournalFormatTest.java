package dev.holdfast.swarm.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.GoldenFiles;
import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.SampleFactory;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Freezes the format of the {@link Journal} by comparing its output with checked-in {@link GoldenFiles}. An upgraded
 * agent must understand the lines of its predecessor, in order to finish an interrupted recovery and to keep its rate
 * limits. Each call of {@code begin}, {@code amend} (the arguments have changed) or {@code end} writes one line about
 * an operation. Notes and decisions are lines for operators.
 */
class JournalFormatTest {
    private static final Plan.Act DEMOTION =
            new Plan.Act(new Operation.Demote("m3"), Reason.STALE_NODE_ENTRY, RequiredPolicy.AT_LEAST_MANUAL, "detail");

    private final InMemoryStateDirectory stateDirectory = new InMemoryStateDirectory();
    private final FakeClock clock = new FakeClock();
    private final Journal journal = new Journal(stateDirectory, clock, _ -> {});

    /** Creates records with every component filled in, and remembers the types of those components. */
    private final SampleFactory samples = new SampleFactory();

    @Test
    void keepsFormatOfEveryOperation() throws IOException {
        List<ActionHistory.Entry> written = new ArrayList<>();
        for (Action action : Action.values()) {
            Plan.Act act =
                    new Plan.Act(samples.create(action.operationType()), Reason.OPERATOR_REQUEST, RequiredPolicy.ANY);
            long id = written.size();
            ActionHistory.Entry started = journal.begin(id, act);
            clock.advance(Duration.ofSeconds(1));
            ActionHistory.Entry ended = journal.end(started, Result.SUCCESS, "done");
            written.add(ended);
        }

        GoldenFiles.assertMatches(Journal.FILE, stateDirectory.readText(Journal.FILE));
        GoldenFiles.assertEnumsUnchanged(Journal.FILE, samples);
        Journal goldenJournal = new Journal(GoldenFiles.stateDirectory(), clock, _ -> {});
        assertThat(goldenJournal.load().entries()).isEqualTo(written);
    }

    @ParameterizedTest
    @CsvSource({
        "emptiedServices, 0",
        "autoRemove, 0",
        "ipv4Address, 0",
        "settings, 0",
        "hasUnnamedVolumes, 2",
        "running, 2"
    })
    void readsOperationsThatLackAKeyOnlyIfItIsOptional(String key, int unreadableLines) throws IOException {
        String golden =
                new String(GoldenFiles.stateDirectory().read(Journal.FILE).orElseThrow(), StandardCharsets.UTF_8);
        String withoutKey = golden.replace('"' + key + '"', "\"unknown\"");

        assertThat(withoutKey).isNotEqualTo(golden);
        assertThat(JournalCodec.decodeEntries(withoutKey, clock.timestamp(), clock.bootId()))
                .hasSize(2 * Action.values().length - unreadableLines);
    }

    @Test
    void keepsFormatOfEveryResultAndOfChangedArguments() throws IOException {
        String file = "journal-results.jsonl";
        ActionHistory.Entry started = ActionHistory.Entry.begin(/* id= */ 1, DEMOTION, clock.timestamp());
        for (Result result : Result.values()) {
            journal.end(started, result, "message");
        }
        journal.amend(started, DEMOTION);

        GoldenFiles.assertMatches(file, stateDirectory.readText(Journal.FILE));
        String golden = new String(GoldenFiles.stateDirectory().read(file).orElseThrow(), StandardCharsets.UTF_8);
        // A line about a running operation is read as UNKNOWN, because a restarted agent cannot know its result.
        assertThat(JournalCodec.decodeEntries(golden, clock.timestamp(), clock.bootId()))
                .allMatch(entry -> entry.operation().equals(DEMOTION.operation()))
                .extracting(ActionHistory.Entry::result)
                .containsExactly(
                        Result.UNKNOWN, // written as RUNNING
                        Result.SUCCESS,
                        Result.FAILURE,
                        Result.CANCELED,
                        Result.UNKNOWN,
                        Result.INCOMPLETE,
                        Result.UNKNOWN); // written by amend, while still running
    }

    @Test
    void keepsFormatOfNotesAndOfEveryKindOfDecision() throws IOException {
        List<Plan> plans = List.of(
                Plan.nothingToDo(),
                new Plan.Wait(Reason.RECOVERY_DELAY, "detail", clock.timestamp()),
                new Plan.Refuse(Reason.WITNESS_UNREACHABLE, "detail"),
                DEMOTION,
                new Plan.WouldAct(DEMOTION));
        assertThat(plans).as("one sample of each kind of plan").hasSameSizeAs(Plan.class.getPermittedSubclasses());
        plans.forEach(plan -> journal.noteDecision(Rules.FORCE, plan, Optional.of(SwarmState.NO_LEADER)));
        journal.noteDecision(Rules.REJOIN, Plan.nothingToDo(), /* state= */ Optional.empty());
        journal.note("healed", "detail");
        journal.flushNotes();

        GoldenFiles.assertMatches("journal-notes.jsonl", stateDirectory.readText(Journal.FILE));
    }

    @Test
    void keepsLabelsOfReasonsRulesAndStates() throws IOException {
        List<String> lines = new ArrayList<>();
        Stream.of(Reason.values()).forEach(reason -> lines.add("reason " + reason.label()));
        Stream.of(Rules.values()).forEach(rule -> lines.add("rule " + rule.label()));
        Stream.of(SwarmState.values()).forEach(state -> lines.add("state " + state.name()));
        Collections.sort(lines);

        GoldenFiles.assertMatches("journal-labels.txt", String.join("\n", lines) + "\n");
    }

    /** Operations are written in plain text, and the monotonic part of a timestamp is valid in one process only. */
    @Test
    void keepsSecretsAndMonotonicTimeOutOfOperations() {
        for (Action action : Action.values()) {
            samples.create(action.operationType());
        }
        assertThat(samples.usedTypes())
                .as("component types of all operations")
                .doesNotContain(Secret.class, Timestamp.class);
    }
}
