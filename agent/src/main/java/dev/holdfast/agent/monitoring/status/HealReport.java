package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answer to {@code heal status}. Its parts are null if the Swarm is not watched. */
public record HealReport(
        @JsonSerialize(nullsUsing = ReportCodec.NoSwarm.class)
        @JsonDeserialize(using = ReportCodec.MaybeSwarm.class)
        @Nullable
        SwarmReport swarm,

        SwarmReport.@Nullable Maintenance managers,
        List<JournalLine> journal) {
    /** One line of the journal. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record JournalLine(
            Instant at,
            String event,
            String rule,
            String state,
            String decision,
            String action,
            String subject,
            String reason,
            String result,
            String detail) {}
}
