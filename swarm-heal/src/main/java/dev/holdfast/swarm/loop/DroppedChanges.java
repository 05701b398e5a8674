package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Absence;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.Ports;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** An operator's commands about the changes that a force has dropped. */
public final class DroppedChanges {
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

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

    /** {@return the spec that a dropped change had set, as JSON; empty if it was not kept} */
    public Optional<Secret> spec(DroppedChange change) {
        return senses.keptSpecs().spec(change.subject());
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
