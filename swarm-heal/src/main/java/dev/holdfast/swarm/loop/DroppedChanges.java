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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@code holdfast dropped}. When an isolated manager forces a new cluster and then reconnects, Docker drops
 * all changes that the other managers made to services, secrets, configs and networks in the meantime. This class lets
 * an operator list those changes, retrieve their specs, or dismiss them.
 *
 * <p>Each affected agent keeps a notice that its Swarm state was <em>superseded</em> in this way, and includes
 * the notice in its reports to peers. The notice lasts until the changes are redeployed or dismissed. This class
 * has no state of its own and is thread-safe.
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

    /** Reads the Swarm's current specs, and returns the archived changes that are still missing from them. */
    public ApiReply<List<DroppedChange>> list() {
        LostManagers lostManagers = world.get().persistentState().lostManagers();
        if (lostManagers.superseded().isEmpty()) {
            return new ApiReply.Ok<>(List.of());
        }
        return queries.run(lostManagers.droppedChangesQuery());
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
        List<String> unconfirmed = new ArrayList<>();
        for (KnownPeers.Peer peer : world.get().peers().all()) {
            boolean hasNotice = peer.report().healing().forces().superseded().isPresent();
            if (hasNotice) {
                PeerReply reply = environment.peers().ask(peer.name(), new PeerRequest.Dismiss(), PEER_TIMEOUT);
                if (!(reply instanceof PeerReply.Done)) {
                    unconfirmed.add(peer.name());
                }
            }
        }
        return List.copyOf(unconfirmed);
    }

    /**
     * Dismisses this host's notice, if it has one. The dismissal takes effect asynchronously.
     *
     * @param requester the host on which the operator ran the command
     */
    PeerReply dismiss(String requester) {
        LostManagers lostManagers = world.get().persistentState().lostManagers();
        if (lostManagers.superseded().isPresent()) {
            journal.note(
                    "dismissed",
                    "an operator on " + requester + " dismissed the changes that the forced recovery dropped");
            world.submit(new Observation.PeerRequested(requester, new PeerRequest.Dismiss()));
            // The world removes the notice only when it processes the next query result.
            triggerDockerPoll();
        }
        return new PeerReply.Done(/* detail= */ "");
    }

    /** Submits a synthetic node event, which makes the next poll of Docker due early. */
    private void triggerDockerPoll() {
        world.submit(new Observation.DockerEvent(
                Query.EventType.NODE, environment.clock().timestamp()));
    }
}
