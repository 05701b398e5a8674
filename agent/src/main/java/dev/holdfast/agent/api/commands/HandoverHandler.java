package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.log.LogRateLimiter;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the control command behind {@code holdfast handover}: makes the VRRP engine give up the MASTER role,
 * waits for another host to take over, and describes the result.
 */
public final class HandoverHandler {
    private static final Logger LOG = LoggerFactory.getLogger(HandoverHandler.class);

    /** The name of the instance to hand over; empty for all instances that are MASTER. */
    public record Request(Optional<String> instance) {}

    /** The result for one instance, with a description for the user. */
    public record Outcome(String instance, boolean handedOver, String text) {}

    private final Function<Optional<String>, CompletableFuture<List<HandoverResult>>> engine;
    private final Runnable onHandedOver;

    /**
     * Creates the handler.
     *
     * @param engine hands over the named instance, or all MASTER instances if there is no name
     * @param onHandedOver called when another host has taken over a VIP
     */
    public HandoverHandler(
            Function<Optional<String>, CompletableFuture<List<HandoverResult>>> engine, Runnable onHandedOver) {
        this.engine = engine;
        this.onHandedOver = onHandedOver;
    }

    /**
     * Performs the handover and returns one outcome per instance. Blocks until all have finished.
     *
     * @throws ControlException if there is nothing to hand over
     */
    public List<Outcome> handle(Request request) throws ControlException, InterruptedException {
        Optional<String> instance = request.instance();
        LOG.info(
                "{}Starting a handover at the operator's request",
                instance.map(name -> "(" + name + ") ").orElse(""));
        List<Outcome> outcomes = new ArrayList<>();
        for (HandoverResult result : handOverAndWait(instance)) {
            boolean handedOver = result.outcome() == HandoverResult.Outcome.HANDED_OVER;
            if (handedOver) {
                LOG.info(LogRateLimiter.ALWAYS, "({}) {}", result.instance(), describe(result));
            } else {
                LOG.warn(LogRateLimiter.ALWAYS, "({}) {}", result.instance(), describe(result));
            }
            outcomes.add(new Outcome(result.instance(), handedOver, describe(result)));
        }
        if (outcomes.stream().anyMatch(Outcome::handedOver)) {
            onHandedOver.run();
        }
        if (outcomes.isEmpty()) {
            throw new ControlException("this host is not the MASTER of any instance, so there is nothing to hand over."
                    + " To move the VIPs from another host, use --to HOST");
        }
        return outcomes;
    }

    private List<HandoverResult> handOverAndWait(Optional<String> instance)
            throws ControlException, InterruptedException {
        try {
            return engine.apply(instance).get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IllegalArgumentException unknownInstance) {
                throw new ControlException(unknownInstance.getMessage() + ". To name a host, use --to HOST");
            }
            if (e.getCause() instanceof EngineException) {
                throw new ControlException(String.valueOf(e.getCause().getMessage()));
            }
            throw new IllegalStateException("the handover failed", e);
        }
    }

    private static String describe(HandoverResult result) {
        String seconds = "%.2f s".formatted(result.took().toNanos() / 1e9);
        return switch (result.outcome()) {
            case HANDED_OVER ->
                result.successor().map(Object::toString).orElse("another host") + " took over after " + seconds;
            case NO_SUCCESSOR -> "no other host took over within " + seconds + ", so this host remains MASTER";
            case NOT_MASTER ->
                "this host is in state " + result.state() + ", not MASTER, so there is nothing to hand over";
            case OWN_ADDRESSES ->
                "no other host can take over, because the VIP is this host's own IP address (priority 255)";
            case INTERRUPTED ->
                "the handover was interrupted after " + seconds + ", and this host is now in state " + result.state();
        };
    }
}
