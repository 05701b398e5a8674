package dev.holdfast.agent.monitoring.status.host;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the HTTP server reports about itself. It outlives the server, which a reload may replace, and is thread-safe.
 */
public final class HttpServerStatus {
    private static final Logger LOG = LoggerFactory.getLogger(HttpServerStatus.class);

    private final Map<HttpRefusal, Long> refusals = new ConcurrentHashMap<>();
    private volatile boolean failing;

    /** Returns whether the server is unable to listen. */
    public boolean isFailing() {
        return failing;
    }

    public void setFailing(boolean unableToListen) {
        failing = unableToListen;
    }

    /** Returns the number of rejected clients by reason. Reasons that never occurred are omitted. */
    public Map<HttpRefusal, Long> refusals() {
        return Map.copyOf(refusals);
    }

    /** Counts a rejected client. */
    public void recordRefusal(HttpRefusal reason) {
        LOG.debug("HTTP: rejected a client: {}: {}", reason.label(), reason.text());
        refusals.merge(reason, 1L, Long::sum);
    }
}
