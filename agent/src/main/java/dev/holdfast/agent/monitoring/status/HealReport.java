package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The status of the Swarm healer, as printed by {@code holdfast heal status}. The JSON keys are a public
 * interface.
 *
 * @param swarm the state of the Swarm; empty if Swarm monitoring is off
 * @param repairs the healer's routine repairs; empty if Swarm monitoring is off
 * @param journal the last lines of the healer's journal, oldest first
 */
public record HealReport(
        @JsonSerialize(using = ReportCodec.SwarmSerializer.class)
        @JsonDeserialize(using = ReportCodec.SwarmDeserializer.class)
        Optional<SwarmReport> swarm,

        @JsonProperty("managers") Optional<RepairReport> repairs,
        List<JournalLine> journal) {

    /** The report of an agent that does not monitor the Swarm. */
    public static final HealReport DISABLED = new HealReport(Optional.empty(), Optional.empty(), List.of());

    public static HealReport of(HealerStatus healer, List<JournalLine> journal) {
        return new HealReport(Optional.of(SwarmReport.of(healer)), Optional.of(RepairReport.of(healer)), journal);
    }

    /**
     * One line of the journal file: a rule's decision, the start or end of an operation, or a free-form note. The
     * values are passed through as text, because another version of the agent may have written them.
     *
     * @param event the type of the line, such as {@code decision}, {@code before} or {@code after}
     * @param rule for a decision, the rule that made it
     * @param state for a decision, the state of the Swarm at that time
     * @param decision for a decision, the kind of plan
     * @param action for an operation, what was done
     * @param subject for an operation, the node, service or container that it affected
     * @param reason the reason for the decision or operation
     * @param result for the end of an operation, its result
     * @param detail further text for operators
     */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record JournalLine(
            Instant at,
            String event,
            Optional<String> rule,
            Optional<String> state,
            Optional<String> decision,
            Optional<String> action,
            Optional<String> subject,
            Optional<String> reason,
            Optional<String> result,
            String detail) {

        /** Normalizes the empty subject that the journal has for an operation on the whole host. */
        public JournalLine {
            subject = subject.filter(text -> !text.isEmpty());
        }

        /** Returns a line that is neither a decision nor an operation. */
        public static JournalLine note(Instant at, String event, String detail) {
            Optional<String> none = Optional.empty();
            return new JournalLine(at, event, none, none, none, none, none, none, none, detail);
        }
    }
}
