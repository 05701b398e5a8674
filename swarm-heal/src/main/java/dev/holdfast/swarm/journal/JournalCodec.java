package dev.holdfast.swarm.journal;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.host.StateFolder;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The lines of the journal: one JSON object each. A call has a line before it and one after it, and each holds the whole call. */
final class JournalCodec {

    /** Also splits at the start of an entry, in case the line before was cut short. */
    private static final Pattern SEPARATOR = Pattern.compile("\\n|(?=\\{\"at\":\"[^\"]*\",\"event\":)");

    /** Longer than any limit, and short enough not to overflow. */
    private static final Duration MAX_AGE = Duration.ofDays(3650);

    private JournalCodec() {}

    static String note(Instant at, String event, String detail) {
        return line(at, event).put("detail", detail).toString();
    }

    static String decision(Instant at, Rules rule, Plan plan, @Nullable SwarmState state) {
        return line(at, "decision")
                .put("rule", rule.label())
                .put("state", state == null ? "unknown" : state.name())
                .put("decision", plan.kind())
                .put("reason", plan.reasonLabel())
                .put("detail", plan.detail())
                .toString();
    }

    static String call(History.Entry entry) {
        return object(entry).toString();
    }

    /** It has an event of its own, so that whoever counts calls does not count it. */
    static String amended(History.Entry entry) {
        return object(entry).put("event", "amended").toString();
    }

    private static ObjectNode object(History.Entry entry) {
        boolean begins = entry.result() == Result.RUNNING;
        boolean force = entry.action() == Action.FORCE;
        ObjectNode line = line(
                        entry.ended().wall(), begins ? (force ? "attempt" : "before") : (force ? "result" : "after"))
                .put("id", HexFormat.of().toHexDigits(entry.id()))
                .put("action", entry.action().label())
                .put("subject", entry.act().subject())
                .put("reason", entry.act().reasonLabel());
        if (!begins) {
            line.put("result", entry.result().label())
                    .put("begun", entry.begun().wall().toString());
        }
        return line.put("detail", begins ? entry.act().explanation() : entry.answer())
                .set("call", StateFolder.JSON.valueToTree(entry.call()));
    }

    private static ObjectNode line(Instant at, String event) {
        return StateFolder.JSON.createObjectNode().put("at", at.toString()).put("event", event);
    }

    /** {@return the lines that are whole} */
    static Stream<String> lines(String text) {
        return objects(text).map(ObjectNode::toString);
    }

    /** {@return a form of a call for each of its lines} */
    static Stream<History.Entry> calls(String text, Moment now) {
        Instant newest =
                objects(text).map(JournalCodec::time).reduce(now.wall(), BinaryOperator.maxBy(Instant::compareTo));
        return objects(text).flatMap(line -> Stream.ofNullable(entry(line, now, newest)));
    }

    private static Instant time(ObjectNode line) {
        try {
            return Instant.parse(line.path("at").asText());
        } catch (DateTimeException _) {
            return Instant.MIN;
        }
    }

    private static Stream<ObjectNode> objects(String text) {
        return SEPARATOR.splitAsStream(text).flatMap(line -> {
            try {
                return StateFolder.JSON.readTree(line) instanceof ObjectNode object
                        ? Stream.of(object)
                        : Stream.empty();
            } catch (JacksonException _) {
                return Stream.empty();
            }
        });
    }

    private static History.@Nullable Entry entry(ObjectNode line, Moment now, Instant newest) {
        Action action = LabelledEnum.parse(Action.class, line.path("action").asText());
        Reason reason = action == null
                ? null
                : LabelledEnum.parse(Reason.class, line.path("reason").asText());
        if (action == null || reason == null || !line.path("call").isObject()) {
            return null;
        }
        Result result = LabelledEnum.parse(Result.class, line.path("result").asText());
        String at = line.path("at").asText();
        try {
            return new History.Entry(
                    HexFormat.fromHexDigitsToLong(line.path("id").asText()),
                    new Plan.Act(StateFolder.JSON.treeToValue(line.path("call"), action.callType()), reason, ""),
                    moment(line.path("begun").asText(at), now, newest),
                    moment(at, now, newest),
                    result == null || result == Result.RUNNING ? Result.UNKNOWN : result,
                    result == null
                            ? "the agent stopped meanwhile"
                            : line.path("detail").asText());
        } catch (JacksonException | DateTimeException | IllegalArgumentException _) {
            return null;
        }
    }

    /** A line from the future, because the wall clock was set back, is as old as the newest line proves. */
    private static Moment moment(String at, Moment now, Instant newest) {
        Instant wall = Instant.parse(at);
        long age = TimeUnit.NANOSECONDS.convert(Duration.between(wall, wall.isAfter(now.wall()) ? newest : now.wall()));
        return new Moment(now.nanos() - Math.clamp(age, 0, MAX_AGE.toNanos()), wall);
    }
}
