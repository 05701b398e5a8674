package dev.holdfast.lab.chaos;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.quarantine.Situation;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An operation in an agent's journal. Labels are kept as strings, so that new actions and reasons need no change here.
 *
 * @param result the label of the result, or {@code running} if the journal has none
 * @param ended when the result was recorded, or the same as {@code begun} if there is none
 * @param arguments the subject and the parameters as text, which includes the IDs of the nodes and services it changes
 */
record JournalEntry(Instant begun, Instant ended, String action, String reason, String result, String arguments) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Returns one entry for each operation, from its last line. Notes and truncated lines are skipped. */
    static List<JournalEntry> parse(String journal) {
        Map<String, JournalEntry> entriesById = new LinkedHashMap<>();
        journal.lines()
                .map(JournalEntry::parseLine)
                .filter(line -> line.has("action"))
                .forEach(line -> entriesById.put(
                        line.path("id").asText(),
                        new JournalEntry(
                                Instant.parse(line.path(line.has("begun") ? "begun" : "at")
                                        .asText()),
                                Instant.parse(line.path("at").asText()),
                                line.path("action").asText(),
                                line.path("reason").asText("none"),
                                line.path("result").asText("running"),
                                line.path("subject") + " " + line.path("call"))));
        return List.copyOf(entriesById.values());
    }

    /** Returns whether the operation was under way at some point in this interval, and was not canceled. */
    boolean ranBetween(Instant from, Instant to) {
        return !result.equals("canceled") && !ended.isBefore(from) && !begun.isAfter(to);
    }

    /** Returns whether this operation has pinned the service. A forced recovery adds pins too. */
    boolean pinned(String service) {
        return (action.equals("pin") || action.equals("force")) && changedPinOf(service);
    }

    boolean unpinned(String service) {
        return action.equals("unpin") && changedPinOf(service);
    }

    private boolean changedPinOf(String service) {
        return result.equals(Result.SUCCESS.label()) && arguments.contains("\"service\":\"" + service + '"');
    }

    /** Returns the times at which the journal notes the end of a quarantine. */
    static List<Instant> findQuarantineEnds(String journal) {
        return journal.lines()
                .map(JournalEntry::parseLine)
                .filter(line -> line.path("detail").asText().equals(Situation.NONE.describe()))
                .map(line -> Instant.parse(line.path("at").asText()))
                .toList();
    }

    /** Returns whether the journal has a decision with this reason that was made after the given time. */
    static boolean hasDecision(String journal, String reason, Instant since) {
        return journal.lines()
                .map(JournalEntry::parseLine)
                .filter(line ->
                        line.has("decision") && line.path("reason").asText().equals(reason))
                .anyMatch(line -> Instant.parse(line.path("at").asText()).isAfter(since));
    }

    private static JsonNode parseLine(String line) {
        try {
            return JSON.readTree(line);
        } catch (JsonProcessingException e) {
            return MissingNode.getInstance();
        }
    }
}
