package dev.holdfast.swarm.journal;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.host.StateDirectory;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the lines of the {@link Journal}, one JSON object per line. An operation has one line from
 * before its execution and one from after. Each contains the whole operation, so either is enough to restore it.
 */
final class JournalCodec {

    /** Matches a newline, or the position before a line's opening keys, in case the previous line lost its end. */
    private static final Pattern SEPARATOR = Pattern.compile("\\n|(?=\\{\"at\":\"[^\"]*\",\"event\":)");

    /** Caps the age of an entry: far beyond any rate limit, yet small enough not to overflow in nanoseconds. */
    private static final Duration MAX_AGE = Duration.ofDays(3650);

    private JournalCodec() {}

    static String encodeNote(Instant at, String event, String detail) {
        return newLine(at, event).put("detail", detail).toString();
    }

    static String encodeDecision(Instant at, Rules rule, Plan plan, Optional<SwarmState> state) {
        return newLine(at, "decision")
                .put("rule", rule.label())
                .put("state", state.map(SwarmState::name).orElse("unknown"))
                .put("decision", plan.kind())
                .put("reason", plan.reasonLabel())
                .put("detail", plan.detail().orElse(null))
                .toString();
    }

    static String encodeEntry(ActionHistory.Entry entry, Optional<String> bootId) {
        return toJson(entry, bootId).toString();
    }

    /**
     * Encodes an operation whose arguments have changed since its first line. The line has its own event name, so
     * that tools that count operations do not count it as another one.
     */
    static String encodeAmendment(ActionHistory.Entry entry, Optional<String> bootId) {
        return toJson(entry, bootId).put("event", "amended").toString();
    }

    private static ObjectNode toJson(ActionHistory.Entry entry, Optional<String> bootId) {
        boolean running = entry.result() == Result.RUNNING;
        ObjectNode line = newLine(entry.endedAt().wall(), eventName(entry.action(), running))
                .put("id", HexFormat.of().toHexDigits(entry.id()))
                .put("action", entry.action().label())
                .put("subject", emptyToNull(entry.act().subject()))
                .put("reason", entry.act().reasonLabel());
        if (!running) {
            line.put("result", entry.result().label())
                    .put("begun", entry.startedAt().wall().toString());
        }
        bootId.ifPresent(boot -> line.putObject("monotonic")
                .put("boot", boot)
                .put("begun", entry.startedAt().nanos())
                .put("at", entry.endedAt().nanos()));
        return line.put("detail", emptyToNull(running ? entry.act().explanation() : entry.message()))
                .set("call", StateDirectory.JSON.valueToTree(entry.operation()));
    }

    /** Returns the event name of an operation's first or last line. Forcing a new cluster has names of its own. */
    private static String eventName(Action action, boolean running) {
        if (action == Action.FORCE) {
            return running ? "attempt" : "result";
        }
        return running ? "before" : "after";
    }

    private static @Nullable String emptyToNull(String text) {
        return text.isEmpty() ? null : text;
    }

    private static ObjectNode newLine(Instant at, String event) {
        return StateDirectory.JSON.createObjectNode().put("at", at.toString()).put("event", event);
    }

    /** Returns an entry for each line that describes an operation. Notes and invalid lines are skipped. */
    static Stream<ActionHistory.Entry> decodeEntries(String text, Timestamp now, Optional<String> bootId) {
        Instant newest = parseLines(text)
                .map(JournalCodec::parseTime)
                .reduce(now.wall(), BinaryOperator.maxBy(Instant::compareTo));
        return parseLines(text)
                .flatMap(line -> decodeEntry(line, now, newest)
                        .map(entry -> withMonotonicTimes(entry, line.path("monotonic"), now, bootId))
                        .stream());
    }

    /**
     * Restores the exact times of an entry that was written since the last boot. Otherwise a step of the wall clock, as
     * at the first contact with a time server, would make a restarted agent abandon a recovery as too old.
     */
    private static ActionHistory.Entry withMonotonicTimes(
            ActionHistory.Entry entry, JsonNode monotonic, Timestamp now, Optional<String> bootId) {
        Timestamp startedAt = new Timestamp(
                monotonic.path("begun").asLong(), entry.startedAt().wall());
        Timestamp endedAt =
                new Timestamp(monotonic.path("at").asLong(), entry.endedAt().wall());
        boolean sameBoot = bootId.equals(Optional.of(monotonic.path("boot").asText()));
        if (!sameBoot || now.isBefore(endedAt)) {
            return entry;
        }
        return new ActionHistory.Entry(entry.id(), entry.act(), startedAt, endedAt, entry.result(), entry.message());
    }

    private static Instant parseTime(ObjectNode line) {
        try {
            return Instant.parse(line.path("at").asText());
        } catch (DateTimeException _) {
            return Instant.MIN;
        }
    }

    static Stream<ObjectNode> parseLines(String text) {
        return SEPARATOR.splitAsStream(text).flatMap(line -> parseObject(line).stream());
    }

    private static Optional<ObjectNode> parseObject(String line) {
        try {
            return StateDirectory.JSON.readTree(line) instanceof ObjectNode object
                    ? Optional.of(object)
                    : Optional.empty();
        } catch (JacksonException _) {
            return Optional.empty();
        }
    }

    private static Optional<ActionHistory.Entry> decodeEntry(ObjectNode line, Timestamp now, Instant newest) {
        Optional<Action> action =
                LabeledEnum.parse(Action.class, line.path("action").asText());
        if (action.isEmpty() || !line.path("call").isObject()) {
            return Optional.empty();
        }
        Reason reason =
                LabeledEnum.parse(Reason.class, line.path("reason").asText()).orElse(Reason.UNKNOWN);
        Optional<Result> result =
                LabeledEnum.parse(Result.class, line.path("result").asText());
        String at = line.path("at").asText();
        try {
            Operation operation = StateDirectory.JSON.treeToValue(
                    line.path("call"), action.get().operationType());
            // A line from before the execution has neither "begun" nor "result". Unless a later line with the same ID
            // replaces its entry, the agent stopped during the operation, and the result is unknown.
            return Optional.of(new ActionHistory.Entry(
                    HexFormat.fromHexDigitsToLong(line.path("id").asText()),
                    // The required policy is not journaled, because an entry is never proposed again.
                    new Plan.Act(operation, reason, RequiredPolicy.ANY),
                    toTimestamp(line.path("begun").asText(at), now, newest),
                    toTimestamp(at, now, newest),
                    result.filter(recorded -> recorded != Result.RUNNING).orElse(Result.UNKNOWN),
                    result.isPresent()
                            ? line.path("detail").asText("")
                            : "the agent stopped before the action finished"));
        } catch (JacksonException | DateTimeException | IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /**
     * Maps a wall-clock time to the monotonic clock. If the time is in the future because the clock was set back,
     * its age is measured from the journal's newest line instead, which gives a lower bound.
     */
    private static Timestamp toTimestamp(String at, Timestamp now, Instant newest) {
        Instant wall = Instant.parse(at);
        Instant reference = wall.isAfter(now.wall()) ? newest : now.wall();
        long ageNanos = TimeUnit.NANOSECONDS.convert(Duration.between(wall, reference));
        return new Timestamp(now.nanos() - Math.clamp(ageNanos, 0, MAX_AGE.toNanos()), wall);
    }
}
