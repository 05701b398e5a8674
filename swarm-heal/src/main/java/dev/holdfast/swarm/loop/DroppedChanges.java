package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.LostManagers;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.HealEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@code holdfast dropped}. When an isolated manager forces a new cluster and then reconnects, Docker
 * drops all changes that the other managers made to services, secrets, configs and networks in the meantime.
 * This class lets an operator list those changes, retrieve their specs, or dismiss them.
 */
public final class DroppedChanges {
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

    private final HealEnvironment environment;
    private final CurrentWorld world;
    private final QueryScheduler queries;
    private final Journal journal;

    DroppedChanges(HealEnvironment environment, CurrentWorld world, QueryScheduler queries, Journal journal) {
        this.environment = environment;
        this.world = world;
        this.queries = queries;
        this.journal = journal;
    }

    /** Returns the dropped changes that this host has archived and that have not been redeployed. */
    public ApiReply<List<DroppedChange>> list() {
        LostManagers lostManagers = world.get().persistentState().lostManagers();
        return lostManagers.superseded().isEmpty()
                ? new ApiReply.Ok<>(List.of())
                : queries.run(lostManagers.droppedChangesQuery());
    }

    /** Returns the spec that a dropped change had set, as JSON, or empty if it was not archived. */
    public Optional<Secret> findSpec(DroppedChange change) {
        return queries.specArchive().findSpec(change.subject());
    }

    /**
     * Dismisses the dropped changes on all hosts, which then delete their archived specs.
     *
     * @return the agents that report dropped changes but did not confirm the dismissal
     */
    public List<String> dismissEverywhere() {
        dismiss("this host");
        return world.get().peers().all().stream()
                .filter(peer -> peer.report().healing().forces().superseded().isPresent())
                .map(KnownPeers.Peer::name)
                .filter(agent -> !(environment.peers().ask(agent, new PeerRequest.Dismiss(), PEER_TIMEOUT)
                        instanceof PeerReply.Done))
                .toList();
    }

    PeerReply dismiss(String requester) {
        if (world.get().persistentState().lostManagers().superseded().isPresent()) {
            journal.note("dismissed", "an operator on " + requester + " has given up what the force dropped");
            world.submit(new Observation.PeerRequested(requester, new PeerRequest.Dismiss()));
            // The persistent state is updated only when a query completes, so simulate an event that triggers one.
            world.submit(new Observation.DockerEvent(
                    Query.EventType.NODE, environment.clock().timestamp()));
        }
        return new PeerReply.Done("");
    }
}
