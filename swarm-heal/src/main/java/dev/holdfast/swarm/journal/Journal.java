package dev.holdfast.swarm.journal;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records decisions and actions as JSON lines in {@value #FILE}: for operators, and so that attempts, back-off and
 * cooldown outlive the process. Every line is on disk before the method returns, so that no call is made unrecorded. A
 * line torn by a crash is skipped. At {@value #ROTATE_AT} bytes the file becomes {@code heal-journal.jsonl.1}. May be
 * used by several threads.
 */
public final class Journal {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    /** The file in the state folder. */
    public static final String FILE = "heal-journal.jsonl";

    private static final int ROTATE_AT = 1 << 20;
    private static final String ROTATED_FILE = FILE + ".1";

    /** Also splits at the start of an entry, in case the previous line was truncated. */
    private static final Pattern ENTRY_SEPARATOR = Pattern.compile("\\n|(?=\\{\"at\":)");

    private final StateFolder folder;
    private final HealClock clock;
    private final Map<Action, Count> counts = new ConcurrentHashMap<>();

    /**
     * A recorded call to the engine.
     *
     * @param age of its latest line
     * @param result null if its end is not on record: the agent died meanwhile
     * @param pause before the next force
     */
    public record Entry(
            String id,
            String subject,
            Duration age,
            @Nullable ForceResult result,
            Duration pause) {}

    /** How many calls succeeded and failed. */
    public record Count(long succeeded, long failed) {
        public static final Count NONE = new Count(0, 0);

        Count plus(Count other) {
            return new Count(succeeded + other.succeeded, failed + other.failed);
        }
    }

    /** Opens or continues the journal in that folder. */
    public Journal(StateFolder folder, HealClock clock) {
        this.folder = folder;
        this.clock = clock;
    }

    /** {@return the folder of the journal and of all other state} */
    public StateFolder folder() {
        return folder;
    }

    /**
     * Makes a call other than a force, with a line before and after it. Skips the call if the first line can't be written, because rate limits count
     * these lines.
     */
    public ApiReply<String> perform(Plan.Act act, Supplier<ApiReply<String>> call) {
        String id = begin(act);
        if (id == null) {
            return new ApiReply.NotAsked<>();
        }
        ApiReply<String> reply = call.get();
        end(id, act.action(), reply instanceof ApiReply.Ok<String>, reply.text());
        return reply;
    }

    /** Like {@link #perform}, but a dry run is only logged. */
    public void performOrLog(String topic, Plan.Act act, Supplier<ApiReply<String>> call) {
        if (act.dryRun()) {
            logChange(topic, Plan.allWell(), act);
        } else {
            perform(act, call);
        }
    }

    /** {@return the id of a call that is about to be made; null if it can't be recorded} */
    public @Nullable String begin(Plan.Act act) {
        String id = UUID.randomUUID().toString();
        String what = (act.kind() + " " + act.subject()).strip();
        try {
            before(id, act, List.of());
        } catch (IOException e) {
            LOG.error("Swarm: {} skipped because the journal can't be written: {}", what, e.toString());
            return null;
        }
        LOG.warn("Swarm: {}: {} [{}]", what, act.explanation(), act.reasonLabel());
        return id;
    }

    public void end(String id, Action action, boolean success, String answer) {
        after(id, action, success ? ForceResult.SUCCESS : ForceResult.FAILURE, Duration.ZERO, answer);
        counts.merge(action, success ? new Count(1, 0) : new Count(0, 1), Count::plus);
        if (success) {
            LOG.warn("Swarm: {}: {}", action.label(), answer);
        } else {
            LOG.error("Swarm: {} failed: {}", action.label(), answer);
        }
    }

    /** {@return the calls that went through {@link #end} in this process} */
    public Map<Action, Count> counts() {
        return Map.copyOf(counts);
    }

    /** Logs a plan that differs from the one before it. A call is logged when it is made. */
    public static void logChange(String topic, Plan before, Plan plan) {
        if (plan.sameAs(before) || (plan instanceof Plan.Nothing && before instanceof Plan.Nothing)) {
            return;
        }
        if (plan instanceof Plan.Nothing || plan instanceof Plan.Wait) {
            LOG.info("Swarm, {}: {}: {} [{}]", topic, plan.kind(), plan.explanation(), plan.reasonLabel());
        } else if (!(plan instanceof Plan.Act act) || act.dryRun()) {
            LOG.warn("Swarm, {}: {}: {} [{}]", topic, plan.kind(), plan.explanation(), plan.reasonLabel());
        }
    }

    /**
     * Records that the engine is about to be called. The events are {@code attempt} and {@code result} for a force, otherwise {@code before} and
     * {@code after}.
     */
    public void before(String id, Plan.Act act, List<Manager> managers) throws IOException {
        boolean force = act.action() == Action.FORCE;
        ObjectNode line = line(force ? "attempt" : "before", id)
                .put("action", act.action().label())
                .put("subject", act.subject())
                .put("detail", act.explanation());
        if (!managers.isEmpty()) {
            var list = line.putArray("managers");
            managers.forEach(m -> list.add(m.id() + " " + m.displayName()));
        }
        append(line);
    }

    /**
     * Records how a call ended.
     *
     * @param pause before the next force; zero for everything else
     */
    public void after(String id, Action action, ForceResult result, Duration pause, String detail) {
        note(line(action == Action.FORCE ? "result" : "after", id)
                .put("action", action.label())
                .put("result", result.label())
                .put("pauseMillis", pause.toMillis())
                .put("detail", detail));
    }

    /** Records that the engine was not called after all. */
    public void cancelled(String id, String detail) {
        note(line("result", id).put("result", "cancelled").put("detail", detail));
    }

    /** Records a decision that differs from the one before. */
    public void decision(Plan plan, @Nullable SwarmState state) {
        note(line("decision", "")
                .put("state", state == null ? "unknown" : state.name())
                .put("decision", plan.kind())
                .put("reason", plan.reasonLabel())
                .put("detail", plan.detail()));
    }

    /** Records and logs something else, such as an operator's command. */
    public void note(String event, String detail) {
        LOG.warn("Swarm: {}", detail);
        note(line(event, "").put("detail", detail));
    }

    /** A write failure is only logged. */
    private void note(ObjectNode line) {
        try {
            append(line);
        } catch (IOException e) {
            LOG.warn("Swarm: cannot write the journal: {}", e.toString());
        }
    }

    /**
     * {@return the calls of that kind, oldest first; cancelled ones are left out}
     *
     * @throws IOException if a file exists but cannot be read
     */
    public List<Entry> entries(Action action) throws IOException {
        Map<String, Entry> entries = new LinkedHashMap<>();
        for (JsonNode line : lines()) {
            String id = line.path("id").asText("");
            String result = line.path("result").asText("");
            ForceResult ended = LabelledEnum.parse(ForceResult.class, result);
            boolean wanted = line.path("action").asText().equals(action.label());
            Duration age = age(line);
            if (result.equals("cancelled")) {
                entries.remove(id);
            } else if (wanted && !id.isEmpty() && age != null && (ended != null || result.isEmpty())) {
                Duration pause = Duration.ofMillis(line.path("pauseMillis").asLong());
                Entry begun = entries.get(id);
                String subject = begun == null ? line.path("subject").asText("") : begun.subject();
                entries.put(id, new Entry(id, subject, age, ended, pause));
            }
        }
        return List.copyOf(entries.values());
    }

    /** {@return the last call of that kind, if it has no end on record} */
    public @Nullable Entry unfinished(Action action) throws IOException {
        List<Entry> all = entries(action);
        return all.isEmpty() || all.getLast().result() != null ? null : all.getLast();
    }

    /** {@return how many calls of that kind were made within the time} */
    public int countCalls(Action action, Duration within) throws IOException {
        return (int) entries(action).stream()
                .filter(entry -> entry.age().compareTo(within) < 0)
                .count();
    }

    /**
     * The latest lines, oldest first; torn ones are left out.
     *
     * @throws IOException if a file exists but cannot be read
     */
    public List<String> tail(int count) throws IOException {
        List<String> all = lines().stream().map(JsonNode::toString).toList();
        return List.copyOf(all.subList(Math.max(0, all.size() - count), all.size()));
    }

    private @Nullable Duration age(JsonNode line) {
        try {
            return Duration.between(Instant.parse(line.path("at").asText("")), clock.now());
        } catch (DateTimeException | ArithmeticException e) {
            return null;
        }
    }

    private synchronized List<JsonNode> lines() throws IOException {
        List<JsonNode> lines = new ArrayList<>();
        for (String part : List.of(ROTATED_FILE, FILE)) {
            byte[] content = folder.read(part);
            // Decoded leniently: a torn line may end within a character.
            String text = content == null ? "" : new String(content, StandardCharsets.UTF_8);
            for (String line : ENTRY_SEPARATOR.split(text, -1)) {
                try {
                    if (StateFolder.JSON.readTree(line) instanceof ObjectNode node) {
                        lines.add(node);
                    }
                } catch (JacksonException _) {
                    // A torn line is skipped.
                }
            }
        }
        return lines;
    }

    private ObjectNode line(String event, String id) {
        ObjectNode node = StateFolder.JSON
                .createObjectNode()
                .put("at", clock.now().toString())
                .put("event", event);
        return id.isEmpty() ? node : node.put("id", id);
    }

    private synchronized void append(ObjectNode line) throws IOException {
        if (folder.size(FILE) >= ROTATE_AT) {
            folder.rename(FILE, ROTATED_FILE);
        }
        folder.append(FILE, line.toString());
    }
}
