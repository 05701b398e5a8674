package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.plan.Plan;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Something that a sensor can find out without changing anything. Equal questions share one answer.
 *
 * @param <T> the answer; a failure is an answer too
 */
public sealed interface Question<T> {

    /** What an event of the engine is about. */
    enum Change {
        /** The engine has started or stopped. */
        ENGINE,
        NODE,
        /** A service, a secret, a config or a network. Only managers hear of them. */
        SERVICE,
        /** A container on this host. */
        CONTAINER
    }

    /** {@return whether such an event may change the answer} */
    default boolean dependsOn(Change change) {
        return switch (this) {
            case Services _ -> true;
            case Poll _, JoinTokensSynced _ -> change == Change.ENGINE || change == Change.NODE;
            case Containers _, Claimants _ -> change == Change.ENGINE || change == Change.CONTAINER;
            case Local _, Standalone _, DaemonStatus _, LinksDown _ -> change == Change.ENGINE;
            case Dropped _ -> change == Change.SERVICE || change == Change.NODE;
            default -> false;
        };
    }

    /** {@return whether Docker asks the leader for the answer, and so blocks during an election} */
    default boolean usesControlPlane() {
        return switch (this) {
            case Poll _,
                    Services _,
                    Networks _,
                    GossipPeers _,
                    Clients _,
                    Dropped _,
                    Inventory _,
                    DaemonStatus _,
                    JoinTokensSynced _ -> true;
            default -> false;
        };
    }

    /** A question in a hash table. Without the class they would collide: every record without components has the hash code 0. */
    record Key(int hash, Question<?> question) {
        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && question.equals(key.question);
        }
    }

    default Key key() {
        return new Key(31 * getClass().getName().hashCode() + hashCode(), this);
    }

    /** The engine's part in the Swarm. */
    record Poll() implements Question<Engine.Reading> {}

    /** Whether the journal can be read and written. */
    record Disk() implements Question<Storage> {}

    /** Another agent's report of this moment; empty if it does not answer. */
    record Report(String agent) implements Question<Optional<AgentReport>> {}

    /** A request to another agent. */
    record Ask(String agent, PeerRequest request) implements Question<PeerReply> {}

    /** The addresses on this host's interfaces. */
    record Addresses() implements Question<Set<InetAddress>> {}

    /** The running containers of services on this host. Needs no leader. */
    record Containers() implements Question<ApiReply<List<TaskContainer>>> {}

    /** The services and their tasks. Needs a leader. */
    record Services() implements Question<ApiReply<Workload>> {}

    // ---- before a force

    /** What this host knows of its node without asking the engine. */
    record Local() implements Question<LocalFacts> {}

    /** Whether this host or another agent reaches a manager. */
    record Probe(Endpoint manager) implements Question<Sightings.Probe> {}

    /** Whether the program at a manager's address shows a manager's certificate of this Swarm; true if the CA is not known. */
    record IsManager(Endpoint manager) implements Question<Boolean> {}

    /** Whether a witness answers on the Swarm's network. */
    record AskWitness(Witness witness) implements Question<Witness.Answer> {}

    /** Whether the routers that this host hears also hear it. */
    record Rivals() implements Question<OneWayCut.Deaf> {}

    // ---- after a force

    /** Whether the engine listens on the gossip port. */
    record Listens() implements Question<Boolean> {}

    /** This engine's part of the overlay networks. Needs a leader. */
    record Networks() implements Question<ApiReply<Overlay>> {}

    /** What clients on this host get from the services. Needs a leader, and takes up to half a minute. */
    record Clients() implements Question<ApiReply<List<CheckResult>>> {}

    /** The containers outside of services, running or not. */
    record Standalone() implements Question<ApiReply<List<StandaloneContainer>>> {}

    /** Which run of the daemon this is, and whether it could start again. */
    record DaemonStatus() implements Question<ApiReply<Daemon>> {}

    /** The addresses of the daemons that this one gossips with, and its own. Needs no leader. */
    record GossipPeers() implements Question<ApiReply<Set<String>>> {}

    /** Asks the healer's agent to drain this node. The answer is why Docker must not restart yet; empty if it may. */
    record Drained(String healer) implements Question<Optional<Plan>> {}

    /** Whether a TCP port accepts a connection. */
    record Connect(Endpoint to) implements Question<Boolean> {}

    /** The managers to which a connection has sent the same data several times. */
    record Stalled() implements Question<Set<Endpoint>> {}

    /** The names of this host's links that are down, by index. */
    record LinksDown() implements Question<Map<Integer, String>> {}

    /** Whether one of them still is. */
    record LinkDown(int index) implements Question<Boolean> {}

    // ---- the managers

    /** Whether this host itself reaches a manager. Unlike a {@link Probe}, it is no evidence for a force. */
    record Port(Endpoint manager) implements Question<Reach> {}

    /**
     * The changes that a force elsewhere has dropped. Its sensor also keeps those that one may drop. Needs a leader.
     *
     * @param lost the ids of the lost managers
     * @param noticed names the last force
     * @param open false once that is dealt with
     */
    record Dropped(String clusterId, List<String> lost, Instant noticed, boolean open)
            implements Question<ApiReply<List<DroppedChange>>> {}

    /** What people have made in the Swarm. Needs a leader. */
    record Inventory() implements Question<ApiReply<SwarmObjects>> {}

    /**
     * Whether the join tokens on this host's disk are up to date. Its sensor updates them, so that they never enter the world.
     *
     * @param keep false if this host must no longer have them
     */
    record JoinTokensSynced(boolean keep) implements Question<Boolean> {}

    /** What a leave would make the engine forget. */
    record Setup() implements Question<ApiReply<NodeSetup>> {}

    /** The address that this host has in the place of that one; empty unless it is lost. */
    record NewAddress(String old) implements Question<Optional<InetAddress>> {}

    /**
     * What would keep this host from joining; empty if nothing would. It asks these agents to readmit it, so they may demote its node.
     *
     * @param reachFirst unless empty, nobody is asked before one of these answers
     */
    record WayBack(OwnNode former, List<String> agents, List<Endpoint> reachFirst)
            implements Question<Optional<Plan>> {}

    // ---- data

    /** The ids of the other nodes of the {@link TaskMap} whose engine accepts connections. Needs no leader. */
    record LivingNodes() implements Question<Set<String>> {}

    // ---- addresses of services

    /** The containers on this host that want an address. Needs no Swarm. */
    record Claimants() implements Question<ApiReply<List<Claimant>>> {}

    /** Which TCP ports of other hosts accept a connection from this one. */
    record OpenPorts(List<Target> hosts) implements Question<List<Serving.Sighting>> {
        /** One address of another host. */
        public record Target(String address, List<Integer> ports) {}
    }
}
