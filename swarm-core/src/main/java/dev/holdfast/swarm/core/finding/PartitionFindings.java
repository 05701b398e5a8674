package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.peer.ForceReport.Superseded;
import dev.holdfast.swarm.core.world.PartitionDetector;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Produces the {@link Finding}s about changes that are lost in a network partition. If a manager on the minority
 * side forces a new cluster, its Raft state replaces the majority's when the partition ends, and Docker drops
 * whatever the majority has changed meanwhile. This class warns of that risk, and afterwards lists the dropped
 * changes.
 */
public final class PartitionFindings {
    /** The secret names that are safe to include in a shell command. */
    private static final Pattern SAFE_NAME = Pattern.compile("\\w[\\w.-]*");

    /**
     * A host's report that its Raft state was superseded, that is, replaced with the state of a manager that forced a
     * new cluster. The reporting host keeps copies of the specs that Docker has dropped.
     */
    private record Report(String host, Superseded superseded) {}

    private PartitionFindings() {}

    public static List<Finding> of(World world) {
        return Stream.concat(checkPartition(world).stream(), checkDroppedChanges(world).stream())
                .toList();
    }

    /**
     * Warns the majority side that it can reach neither the witness nor one of the other managers, which is then called
     * a <em>rival</em>. The witness is the device that a manager must reach before it may force a new cluster. If the
     * rival and the witness are both on the other side of a partition, the rival still reaches the witness, concludes
     * that the majority has failed, and may force a new cluster.
     */
    private static Optional<Finding> checkPartition(World world) {
        if (!PartitionDetector.hasRival(world) || !world.hasLeader()) {
            return Optional.empty();
        }
        Set<Endpoint> lostEndpoints =
                world.transientState().partition().rivals().keySet();
        List<Manager> lostManagers = world.managers().stream()
                .filter(manager ->
                        manager.endpoint().filter(lostEndpoints::contains).isPresent())
                .toList();
        return Optional.of(
                new Finding(
                        FindingCode.SPLIT_BRAIN_RISK,
                        Finding.SWARM,
                        "A network partition may lead to a split-brain",
                        "The Swarm still has a quorum, but has lost contact with both the witness and "
                                + Manager.displayNames(lostManagers)
                                + ". If a new cluster is forced on the other side, changes made on this side may be discarded.",
                        List.of(
                                "Repair the network before you deploy or change anything. Holdfast saves the specs that change, but it cannot save secrets.")));
    }

    /**
     * Reports a forced recovery that has superseded other managers' state. Every host shows the finding, including
     * workers. If several managers report dropped changes, the report with the most changes is used.
     */
    private static Optional<Finding> checkDroppedChanges(World world) {
        Stream<Report> local = world.persistentState().lostManagers().superseded().stream()
                .map(superseded -> new Report(localHostName(world), superseded));
        Stream<Report> remote = world.peers().all().stream()
                .filter(host -> world.peers().isMember(host.name()))
                .flatMap(host -> host.report().healing().forces().superseded().stream()
                        .map(superseded -> new Report(host.name(), superseded)));
        return Stream.concat(local, remote)
                // A forced recovery is not worth reporting if the others had no leader and have lost nothing.
                .filter(report -> report.superseded().quorumHadLeader()
                        || !report.superseded().dropped().isEmpty())
                // A report whose changes have not been counted yet ranks last.
                .max(Comparator.comparing(
                        report -> report.superseded().droppedCount().orElse(-1)))
                .map(report -> toFinding(report.host(), report.superseded()));
    }

    private static String localHostName(World world) {
        return world.ownManager().flatMap(Manager::hostname).orElse("this host");
    }

    private static Finding toFinding(String reportingHost, Superseded superseded) {
        String cause = describeForce(superseded);
        String dismiss = "sudo holdfast dropped --dismiss   # ";
        List<DroppedChange> dropped = superseded.dropped();
        // The count is absent until Holdfast has compared the old state of the Swarm with the new one.
        if (superseded.droppedCount().isEmpty() || dropped.isEmpty()) {
            boolean compared = superseded.droppedCount().isPresent();
            String outcome = compared
                    ? "Holdfast found no missing changes, but its record can be incomplete."
                    : "Holdfast has not yet determined which changes Docker discarded.";
            return new Finding(
                    FindingCode.FORCED_DESPITE_QUORUM,
                    Finding.SWARM,
                    "The Swarm had a split-brain",
                    cause + outcome,
                    List.of(
                            "sudo docker service ls; sudo docker secret ls; sudo docker config ls   # on a manager; redeploy anything that is missing",
                            dismiss
                                    + (compared
                                            ? "afterward, to clear this warning on all hosts"
                                            : "not before the discarded changes are known, because this deletes their saved specs")));
        }
        List<String> remedy = new ArrayList<>();
        for (DroppedChange change : dropped) {
            boolean newSecret =
                    change.kind() == DroppedChange.Kind.SECRET && change.type() == DroppedChange.ChangeType.CREATED;
            // The name may come from another agent, so it is validated before it goes into a command.
            if (newSecret && SAFE_NAME.matcher(change.name()).matches()) {
                remedy.add("sudo docker secret create " + change.name()
                        + " FILE   # from your own copy, because Holdfast cannot save secrets");
            }
        }
        remedy.add("sudo holdfast dropped   # on " + reportingHost + ", to list the saved specs; then redeploy them");
        remedy.add(dismiss
                + "only if you do not need the remaining changes, because this deletes their saved specs on all hosts");
        int unlisted = superseded.droppedCount().orElseThrow() - dropped.size();
        String changes = dropped.stream().map(DroppedChange::describe).collect(Collectors.joining(", "));
        return new Finding(
                FindingCode.CHANGES_DISCARDED,
                Finding.SWARM,
                "A forced recovery discarded changes to the Swarm",
                cause + "Docker discarded these changes: " + changes
                        + (unlisted > 0 ? " and " + unlisted + " more." : "."),
                remedy);
    }

    private static String describeForce(Superseded superseded) {
        if (superseded.quorumHadLeader()) {
            return superseded.forcedBy() + " forced a new cluster while the other managers still had a leader. ";
        }
        return superseded.forcedBy() + " forced a new cluster from outdated Swarm state. ";
    }
}
