package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.address.AddressPolicy;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.RejoinGossip;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.whatif.Forecasts;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.Ports;
import dev.holdfast.swarm.sense.Sensors;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The loop of healing.
 *
 * <pre>
 * sensors --> World --> rules, in order --> Gate --> Executor (one slot) --> Docker, kernel
 * </pre>
 *
 * A round never waits: sensors, the executor and the disk work on other threads, and ask for a round when they are done. One thread calls
 * {@link #step}; any may call the other methods.
 */
public final class Reconciler {

    /** The file in the state folder that holds the {@link Memory}. */
    public static final String MEMORY_FILE = "memory.json";

    /** Reports and the silence of other agents ask for no round. */
    private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

    private final Ports ports;
    private final Gate gate;
    private final HealListener listener;
    private final Runnable wake;
    private final CurrentWorld world;
    private final Journal journal;
    private final Senses senses;
    private final Executor executor;
    private final Orders orders;
    private final DroppedChanges dropped;
    private final Decisions decisions;
    private final AtomicBoolean saving = new AtomicBoolean();
    private volatile Memory saved;
    private @Nullable Memory tried;
    private volatile Map.@Nullable Entry<Rules, Plan.Act> slot;

    /**
     * Reads the memory and the journal of earlier runs.
     *
     * @param wake asks for a round; must not block
     */
    public Reconciler(Settings settings, Ports ports, Gate gate, HealListener listener, Runnable wake) {
        this.ports = ports;
        this.gate = gate;
        this.listener = listener;
        this.wake = wake;
        this.saved = Objects.requireNonNullElse(ports.folder().loadOrNull(MEMORY_FILE, Memory.class), Memory.EMPTY);
        this.world = new CurrentWorld(World.start(ports.clock().moment(), settings, saved), ports, wake, listener);
        this.journal = new Journal(ports.folder(), ports.clock(), entry -> world.tell(new Observation.Recorded(entry)));
        // Without its earlier calls, the first poll after a crash would take this agent's force for a foreign one.
        journal.load().entries().forEach(entry -> world.apply(new Observation.Recorded(entry)));
        this.senses = new Senses(ports, new Sensors(ports, journal), world);
        this.orders = new Orders(ports.clock(), gate, world, senses, journal);
        this.executor = new Executor(ports, gate, world, senses, journal);
        this.dropped = new DroppedChanges(ports, world, senses, journal);
        this.decisions = new Decisions(journal, listener, saved);
    }

    /** Runs one round. {@return the time until the next one, unless it is asked for sooner} */
    public Duration step() {
        // Read first: only then has the world the end of the last call.
        boolean free = slot == null;
        followServices();
        Round round = round();
        world.apply(round.planned());
        Moment now = round.world().now();
        Moment next = senses.askWhatIsDue(round, now.plus(MAX_PAUSE));
        for (Rules rule : Rules.values()) {
            if (round.plan(rule) instanceof Plan.Act act && free) {
                free = false;
                execute(rule, act);
            } else if (round.plan(rule) instanceof Plan.Wait wait && now.isBefore(wait.until())) {
                next = Moment.earlier(next, wait.until());
            }
        }
        try {
            decisions.tell(round);
        } catch (RuntimeException e) {
            listener.failed(e);
        }
        save(round.world());
        return next.since(now);
    }

    private void followServices() {
        try {
            Following following = AddressPolicy.follow(world.get());
            world.apply(new Observation.Followed(following));
            listener.followed(following);
        } catch (RuntimeException e) {
            listener.failed(e);
        }
    }

    private void execute(Rules rule, Plan.Act act) {
        slot = Map.entry(rule, act);
        ports.threads().start(() -> {
            try {
                listener.acted(executor.run(rule, act));
            } finally {
                slot = null;
                wake.run();
            }
            if (act.action() == Action.FORCE) {
                // The pins need a new poll at once, and the regular one may still hang in the old node.
                senses.ask(new Question.Poll());
            }
        });
    }

    /** What could not be written is tried again when the disk is well. */
    private void save(World now) {
        Memory memory = now.memory();
        boolean due = !memory.equals(saved)
                && (!memory.equals(tried) || now.answer(new Question.Disk()).equals(Optional.of(Storage.WELL)));
        Optional<History.Entry> worked = Recovery.of(now)
                .map(Recovery::entry)
                .filter(force ->
                        force.result() == Result.UNKNOWN && now.engine().leadsAlone());
        if ((journal.hasNotes() || due || worked.isPresent()) && saving.compareAndSet(false, true)) {
            tried = memory;
            ports.threads().start(() -> {
                try {
                    if (due && ports.folder().trySave(MEMORY_FILE, memory)) {
                        saved = memory;
                    }
                    worked.ifPresent(journal::confirm);
                    journal.writeNotes();
                } finally {
                    saving.set(false);
                }
            });
        }
    }

    /** {@return the world and the plans of this moment} A rule whose call is under way keeps its plan. */
    public Round round() {

        Map.Entry<Rules, Plan.Act> busy = slot;
        Round round = Round.of(world.get(), gate);
        return busy == null ? round : round.with(busy.getKey(), busy.getValue());
    }

    /** {@return the world of this moment} */
    public World world() {
        return world.get();
    }

    /** Takes an observation and asks for a round. Never blocks. */
    public void tell(Observation seen) {
        world.tell(seen);
    }

    /** Asks for a round. Never blocks. */
    public void wake() {
        wake.run();
    }

    /** Asks a sensor now, for an operator or another agent, and waits for the answer. */
    public <T> T ask(Question<T> question) {
        return senses.ask(question);
    }

    /** Answers another agent, within about two seconds. What it wants done becomes an observation for the rules. */
    public PeerReply answer(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.WhatIf question -> {
                senses.ask(new Question.Disk());
                yield Forecasts.of(world.get(), question, gate);
            }
            case PeerRequest.Heal _ -> orders.askedToHeal(from);

            case PeerRequest.TasksEnd _ -> {
                tell(new Observation.Requested(from, request));
                yield new PeerReply.Done("");
            }

            case PeerRequest.Drain _ -> {
                tell(new Observation.Requested(from, request));
                yield RejoinGossip.answer(from, world());
            }
            case PeerRequest.Dismiss _ -> dropped.dismiss(from);

            case PeerRequest.Standing(String nodeId) ->
                new RejoinAnswers(world, ports.administration()).standing(nodeId);
            case PeerRequest.Inventory _ -> new RejoinAnswers(world, ports.administration()).inventory();
            case PeerRequest.Readmit readmit -> new RejoinAnswers(world, ports.administration()).readmit(from, readmit);

            default -> new PeerReply.Refused("unknown-request", "not about healing");
        };
    }

    public Orders orders() {
        return orders;
    }

    public DroppedChanges dropped() {
        return dropped;
    }

    public Journal journal() {
        return journal;
    }

    /** {@return how often each reason began a refusal in this process} */
    public Map<Reason, Long> refusals() {
        return decisions.refusals();
    }
}
