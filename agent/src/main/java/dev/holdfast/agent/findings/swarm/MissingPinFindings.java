package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.data.DataRisk;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Produces the {@link DataFindings} about services that no lasting constraint keeps on the host with their data. */
final class MissingPinFindings {
    private MissingPinFindings() {}

    static List<Finding> of(World world, TaskMap taskMap) {
        List<Finding> findings = new ArrayList<>(unpinnedServices(world, taskMap));
        List<String> notInStackFile = taskMap.services().stream()
                .map(TaskMap.Service::spec)
                .filter(SwarmService::hasUnsavedConstraint)
                .map(SwarmService::name)
                .toList();
        if (!notInStackFile.isEmpty()) {
            findings.add(
                    Finding.of(FindingCode.PIN_NOT_IN_STACK_FILE, Finding.SWARM).with("services", notInStackFile));
        }
        return findings;
    }

    /** The services that a recovery cannot protect come first, because only the first findings keep their details. */
    private static List<Finding> unpinnedServices(World world, TaskMap taskMap) {
        SortedSet<String> unprotectable = new TreeSet<>();
        SortedSet<String> protectable = new TreeSet<>();
        for (DataRisk risk : DataRisk.findAll(taskMap)) {
            boolean swarmMayMoveIt = risk.mayMove(taskMap);
            boolean nextRunMayMoveIt = PlacementFindings.isJob(risk.spec(), world) && risk.mayStartWithoutData(taskMap);
            if (swarmMayMoveIt && risk.pin().isEmpty()) {
                unprotectable.add(risk.spec().name());
            } else if (swarmMayMoveIt || nextRunMayMoveIt) {
                protectable.add(risk.spec().name());
            }
        }
        // A temporary pin removes the risk only until Holdfast takes it away again.
        for (TaskMap.Service service : taskMap.services()) {
            if (service.spec().isPinned()) {
                protectable.add(service.spec().name());
            }
        }

        List<Finding> findings = new ArrayList<>();
        unprotectable.forEach(name -> findings.add(notPinned(name, /* unprotectable= */ true, world)));
        protectable.forEach(name -> findings.add(notPinned(name, /* unprotectable= */ false, world)));
        return findings;
    }

    /**
     * Returns the warning about one service.
     *
     * @param unprotectable whether no pin is possible, for example because the replicas have data on several hosts
     */
    private static Finding notPinned(String name, boolean unprotectable, World world) {
        Optional<SwarmService> service = world.workload().flatMap(workload -> workload.findService(name));
        boolean isEntryPoint = service.isPresent() && PinCandidate.isEntryPoint(service.get());
        boolean isOneShot = service.isPresent() && service.get().oneShot();
        boolean isSkippedByPinAll = isEntryPoint || isOneShot;
        boolean getsPinOnHostLoss = world.policy().repairsAutomatically() && !isEntryPoint && !unprotectable;
        boolean forcesAutomatically = world.policy().forcesAutomatically();
        return Finding.of(FindingCode.SERVICE_NOT_PINNED, name)
                .with("mustBeNamed", isSkippedByPinAll)
                .with("movesOnHostLoss", !getsPinOnHostLoss)
                .with("blocksRecovery", unprotectable && forcesAutomatically)
                .with("unprotected", unprotectable && !forcesAutomatically);
    }
}
