package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Absence;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.Ports;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An operator's commands about the changes that a force has dropped. */
public final class DroppedChanges {
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);
    /** An order that has not been carried out by then must not run later. */
    private static final Duration WITHIN = Duration.ofSeconds(90);

    /** Why a change is not back; null if it is. */
    public record Outcome(DroppedChange change, @Nullable String failure) {}

    private final Ports ports;
    private final CurrentWorld world;
    private final Senses senses;
    private final Journal journal;

    DroppedChanges(Ports ports, CurrentWorld world, Senses senses, Journal journal) {
        this.ports = ports;
        this.world = world;
        this.senses = senses;
        this.journal = journal;
    }

    /** {@return those that this host has kept, and that are still missing} */
    public ApiReply<List<DroppedChange>> list() {
        Absence absence = world.get().memory().absence();
        return absence.overruled() == null ? new ApiReply.Ok<>(List.of()) : senses.ask(absence.question());
    }

    /** Has the loop repeat one change, and waits for that. */
    public synchronized Outcome putBack(DroppedChange change) {
        Optional<History.Entry> before = world.get().history().last(Action.PUT_BACK);
        world.tell(new Observation.PutBackOrdered(new Call.PutBack(change.subject())));
        ports.clock().await(() -> world.get().timers().putBack() == null, WITHIN);
        World after = world.get();
        world.tell(new Observation.PutBackOrdered(null));
        History.Entry entry = after.history().last(Action.PUT_BACK).orElse(null);
        if (entry == null || before.equals(Optional.of(entry))) {
            return new Outcome(change, "the agent can't act now; see holdfast heal status");
        }
        return new Outcome(change, entry.result() == Result.SUCCESS ? null : entry.answer());
    }

    /** Ends the notice on all hosts, which delete the kept specs. {@return the hosts that have it and did not answer} */
    public List<String> dismissEverywhere() {
        dismiss("this host");
        return world.get().hosts().all().stream()
                .filter(host -> host.report().forces().overruled() != null)
                .map(Hosts.Host::name)
                .filter(agent ->
                        !(ports.peers().ask(agent, new PeerRequest.Dismiss(), PEER_TIMEOUT) instanceof PeerReply.Done))
                .toList();
    }

    PeerReply dismiss(String from) {
        if (world.get().memory().absence().overruled() != null) {
            journal.note("dismissed", "an operator on " + from + " has given up what the force dropped");
            world.tell(new Observation.Requested(from, new PeerRequest.Dismiss()));
            // The memory changes with the next answer.
            world.tell(
                    new Observation.Changed(Question.Change.NODE, ports.clock().moment()));
        }
        return new PeerReply.Done("");
    }
}
