package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.monitoring.status.HealReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.swarm.loop.Reconciler;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Handles the control commands behind {@code holdfast heal status} and {@code holdfast heal now}. */
public final class HealCommandHandler {

    private static final int JOURNAL_LINES = 8;
    private static final Duration JOURNAL_TIMEOUT = Duration.ofSeconds(2);

    private final Supplier<Optional<Reconciler>> healer;
    private final Supplier<Optional<HealerStatus>> healingStatus;
    private @Nullable FutureTask<List<HealReport.JournalLine>> journalRead;

    /** Creates the handler. Both suppliers return empty while the Swarm is not monitored. */
    public HealCommandHandler(Supplier<Optional<Reconciler>> healer, Supplier<Optional<HealerStatus>> healingStatus) {
        this.healer = healer;
        this.healingStatus = healingStatus;
    }

    /** Returns the handlers by command name. */
    public Map<String, ControlServer.Handler> handlers() {
        return Map.of(
                "heal", _ -> status(),
                "heal-preview",
                        _ -> HealNow.Preview.of(requireHealer().healRequests().preview()),
                "heal-now", _ -> HealNow.Outcome.healAndWait(requireHealer().healRequests()));
    }

    private HealReport status() throws InterruptedException {
        Optional<HealerStatus> status = healingStatus.get();
        return status.isPresent() ? HealReport.of(status.get(), readJournalWithTimeout()) : HealReport.DISABLED;
    }

    /**
     * Returns the last lines of the healing journal, or a placeholder if the disk fails or hangs, so that the rest
     * of the status is still shown. A read in progress is reused, so a hung disk blocks at most one thread.
     */
    private synchronized List<HealReport.JournalLine> readJournalWithTimeout() throws InterruptedException {
        if (journalRead == null || journalRead.isDone()) {
            journalRead = new FutureTask<>(this::readJournal);
            Thread.ofPlatform().daemon().name("journal-tail").start(journalRead);
        }
        try {
            return journalRead.get(JOURNAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return List.of(HealReport.JournalLine.note(Instant.now(), "journal", "it can't be read now"));
        }
    }

    private List<HealReport.JournalLine> readJournal() throws IOException, ControlException {
        List<HealReport.JournalLine> lines = new ArrayList<>();
        for (String line : requireHealer().journal().tail(JOURNAL_LINES)) {
            lines.add(JsonCodec.read(line, HealReport.JournalLine.class));
        }
        return lines;
    }

    private Reconciler requireHealer() throws ControlException {
        return healer.get()
                .orElseThrow(() -> new ControlException("the Swarm is not watched (swarm.enabled is false)"));
    }
}
