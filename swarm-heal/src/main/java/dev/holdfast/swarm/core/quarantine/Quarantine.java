package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The record that a manager keeps on disk about the old managers that it blocks.
 *
 * @param nodeId the node whose Raft state the record is about; empty after the node has left the Swarm
 * @param swarmPort the port on which this host's manager listens
 * @param forks the forced recoveries that have left managers behind, oldest first
 * @param decision the choice between two sides, until it has been carried out
 * @param unexplainedBlocks the blocks of a record that could not be read. Only an operator can end them
 */
public record Quarantine(
        Optional<String> nodeId,
        int swarmPort,
        List<Fork> forks,
        Optional<Decision> decision,
        Set<Block> unexplainedBlocks) {

    public static final Quarantine NONE =
            new Quarantine(Optional.empty(), Endpoint.SWARM_PORT, List.of(), Optional.empty(), Set.of());

    /** Denies a remote IP address access to a TCP port of this host. */
    public record Block(String address, int port) {}

    /** The summary that an agent puts into its heartbeat, so that other agents know when to fetch its report. */
    public enum Phase {
        NONE,
        /** Nobody is blocked, but an old manager has not returned yet, and may have forced a new cluster too. */
        WATCHING,
        /** An old manager is blocked, or a decision is being carried out. */
        ACTIVE
    }

    public Phase phase() {
        if (decision.isPresent()
                || !unexplainedBlocks.isEmpty()
                || forks.stream().anyMatch(fork -> !fork.released())) {
            return Phase.ACTIVE;
        }
        return forks.isEmpty() ? Phase.NONE : Phase.WATCHING;
    }

    /** Returns the other managers that any fork blocks. */
    public List<OldManager> blockedManagers() {
        Set<String> seen = new HashSet<>(nodeId.stream().toList());
        return forks.stream()
                .flatMap(fork -> fork.blocked().stream())
                .filter(manager -> seen.add(manager.id()))
                .toList();
    }

    /** Returns the routing rules that must exist now. */
    public Set<Block> blocks() {
        Stream<Block> ofManagers = blockedManagers().stream()
                .flatMap(manager -> manager.addresses().stream())
                .map(address -> new Block(address, swarmPort));
        return Stream.concat(ofManagers, unexplainedBlocks.stream()).collect(Collectors.toSet());
    }

    /** Returns whether this node has to leave the Swarm and join the other side, or has left it in order to do so. */
    public boolean isYielding() {
        return decision.filter(chosen -> nodeId.map(chosen.leavers()::contains).orElse(true))
                .isPresent();
    }

    /** Returns whether an operator has chosen to keep this node's state instead of the other node's. */
    public boolean overrules(String otherNodeId) {
        return isKeptByOperator() && decision.orElseThrow().leavers().contains(otherNodeId);
    }

    public boolean isKeptByOperator() {
        return decision.filter(chosen -> chosen.isByOperator()
                        && nodeId.filter(chosen.winners()::contains).isPresent())
                .isPresent();
    }

    /**
     * Returns the record with the fork of a forced recovery that is about to begin. A retry adds nothing, because the
     * failed attempt may have changed the log, and only the earlier record shows where the two copies diverged.
     */
    public Quarantine withFork(Fork fork, int port) {
        Set<String> lost = idsOf(fork.managers());
        List<Fork> all = new ArrayList<>(forks);
        // An earlier attempt that was canceled has left the log as it was.
        all.removeIf(earlier -> earlier.released()
                && earlier.logEnd().equals(fork.logEnd())
                && lost.containsAll(idsOf(earlier.outstanding())));
        boolean isRetry = all.stream()
                .anyMatch(earlier -> earlier.forcerId().equals(fork.forcerId())
                        && (!earlier.released() || fork.released())
                        && idsOf(earlier.outstanding()).containsAll(lost));
        if (!isRetry) {
            all.add(fork);
        }
        return new Quarantine(Optional.of(fork.forcerId()), port, List.copyOf(all), decision, unexplainedBlocks);
    }

    /** Returns the record after the forced recovery that began the fork was canceled. */
    public Quarantine withCanceled(long forkId) {
        return withForks(forks.stream()
                .map(fork -> fork.id() == forkId ? fork.releaseForGood() : fork)
                .toList());
    }

    /** Returns the record that applies when the host or the agent starts, and nobody has watched the old managers. */
    public Quarantine afterRestart() {
        return afterAbsence(_ -> true);
    }

    /** Applies {@link Fork#afterAbsence} to the selected forks that this node has forced. */
    Quarantine afterAbsence(Predicate<Fork> selected) {
        return withForks(forks.stream()
                .map(fork ->
                        nodeId.equals(Optional.of(fork.forcerId())) && selected.test(fork) ? fork.afterAbsence() : fork)
                .toList());
    }

    private static Set<String> idsOf(List<OldManager> managers) {
        return managers.stream().map(OldManager::id).collect(Collectors.toSet());
    }

    Quarantine withForks(List<Fork> newForks) {
        return new Quarantine(nodeId, swarmPort, newForks, decision, unexplainedBlocks);
    }

    /** Returns the record with a decision that an operator has made on this host. */
    public Quarantine withOwnDecision(Decision chosen) {
        return new Quarantine(
                Optional.of(chosen.decidedBy()), swarmPort, forks, Optional.of(chosen), unexplainedBlocks);
    }

    Quarantine withDecision(Optional<Decision> newDecision) {
        return new Quarantine(nodeId, swarmPort, forks, newDecision, unexplainedBlocks);
    }

    public Quarantine withUnexplainedBlocks(Set<Block> blocks) {
        return new Quarantine(nodeId, swarmPort, forks, decision, blocks);
    }
}
