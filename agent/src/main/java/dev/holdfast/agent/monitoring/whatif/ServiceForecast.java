package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Predicts what would become of one Swarm service after a simulated loss, by imitating Swarm's scheduler. Part
 * of {@link WhatIf}.
 *
 * @param text the forecast as a sentence for operators
 */
public record ServiceForecast(String name, Outcome outcome, String text) {

    /** The possible outcomes for a service that loses tasks. */
    public enum Outcome implements LabeledEnum {
        /** At least one task survives. */
        RUNS,
        /** A replacement task starts on another node. */
        MOVES,
        /** No remaining node meets the service's constraints and reservations. */
        NO_PLACE,
        /** No remaining node has the service's image, which may be in no registry. */
        NO_IMAGE,
        /** The Swarm has no leader that could schedule a replacement. */
        NO_LEADER,
        /** The restart policy allows no replacement. */
        ENDS,
        /** Holdfast pins the service to the lost node, because that node has its data. */
        WAITS
    }

    /**
     * Returns a forecast for each service that would lose a task.
     *
     * @param keepsQuorum whether the Swarm would keep its quorum
     * @param recovered whether Holdfast would restore a lost quorum
     * @param pinsOnHostLoss whether the agent of a surviving manager would pin the services of a lost host
     */
    static List<ServiceForecast> of(
            Placements placements,
            SimulatedLoss loss,
            boolean keepsQuorum,
            boolean recovered,
            boolean pinsOnHostLoss,
            MissingImages images) {
        Rescheduler rescheduler = new Rescheduler(placements, loss, keepsQuorum, recovered, pinsOnHostLoss);
        List<ServiceForecast> forecasts = new ArrayList<>();
        for (Placements.Service service : placements.services()) {
            int tasks = service.nodeIds().size();
            long surviving = service.nodeIds().stream()
                    .filter(node -> !loss.isLost(node))
                    .count();
            if (surviving == tasks) {
                continue;
            }
            if (surviving > 0) {
                forecasts.add(create(
                        service, Outcome.RUNS, "keeps running with " + surviving + " of its " + tasks + " tasks."));
            } else {
                forecasts.add(rescheduler.reschedule(service, images));
            }
        }
        return forecasts;
    }

    private static ServiceForecast create(Placements.Service service, Outcome outcome, String description) {
        String name = service.spec().name();
        return new ServiceForecast(name, outcome, name + " " + description);
    }

    /** Places services that have lost all tasks, one after another, so that each uses up its node's resources. */
    private static final class Rescheduler {
        private final List<Placements.Node> survivingNodes;
        private final boolean keepsQuorum;
        private final boolean recovered;
        private final boolean pinsOnHostLoss;
        private Placements placements;

        Rescheduler(
                Placements placements,
                SimulatedLoss loss,
                boolean keepsQuorum,
                boolean recovered,
                boolean pinsOnHostLoss) {
            this.survivingNodes = placements.nodes().stream()
                    .filter(node -> !loss.isLost(node.id()))
                    .toList();
            this.keepsQuorum = keepsQuorum;
            this.recovered = recovered;
            this.pinsOnHostLoss = pinsOnHostLoss;
            this.placements = placements;
        }

        ServiceForecast reschedule(Placements.Service service, MissingImages images) {
            if (service.spec().oneShot()) {
                return create(service, Outcome.ENDS, "stays down, because its restart policy does not start it again.");
            }
            Set<String> unmet = new TreeSet<>();
            List<Placements.Node> suitable = new ArrayList<>();
            for (Placements.Node node : survivingNodes) {
                placements.findUnmetRequirement(service, node).ifPresentOrElse(unmet::add, () -> suitable.add(node));
            }
            if (suitable.isEmpty()) {
                String requirements = unmet.isEmpty() ? "" : " It needs " + String.join("; ", unmet) + ".";
                return create(
                        service, Outcome.NO_PLACE, "stays down, because no remaining node can run it." + requirements);
            }
            if (!keepsQuorum && !recovered) {
                return create(service, Outcome.NO_LEADER, "is down until the Swarm has a leader again.");
            }
            // Swarm itself reschedules a service away from its local volumes. A pin prevents that, unless the
            // service has data on several hosts. Outside of a recovery, an entry point gets no pin either.
            boolean wouldLeaveData = service.spec().canMoveAwayFromData();
            boolean waitsForHost = pinsOnHostLoss
                    && !PinCandidate.isEntryPoint(service.spec())
                    && Set.copyOf(service.nodeIds()).size() == 1;
            if ((recovered || waitsForHost) && wouldLeaveData) {
                return create(
                        service, Outcome.WAITS, "is down until its host returns, because its data is on that host.");
            }
            Optional<String> image = images.findLackedByAll(service.spec(), suitable);
            if (image.isPresent()) {
                return create(
                        service,
                        Outcome.NO_IMAGE,
                        "stays down unless another node can pull " + image.get()
                                + ". No remaining node has that image, and the service has no registry digest for it.");
            }
            placements = placements.withTask(service, suitable.getFirst());
            String dataLoss = wouldLeaveData ? " without its data" : "";
            String when = keepsQuorum ? "" : " after the recovery";
            return create(service, Outcome.MOVES, "restarts on another node" + dataLoss + when + ".");
        }
    }
}
