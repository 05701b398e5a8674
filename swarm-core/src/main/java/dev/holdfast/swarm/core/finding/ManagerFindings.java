package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.peer.ForceNews.Overruled;
import dev.holdfast.swarm.core.world.Partition;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Produces the {@link Finding}s about changes that are lost in a network partition. If a manager on the minority
 * side forces a new cluster, its Raft state replaces the majority's when the partition ends, and Docker drops
 * whatever the majority has changed meanwhile. This class warns of that risk, and afterwards lists the dropped
 * changes.
 */
public final class ManagerFindings {
    /** The secret names that are safe to include in a shell command. */
    private static final Pattern SAFE_NAME = Pattern.compile("\\w[\\w.-]*");

    /** A host's report that a force has superseded its Raft state. That host keeps the dropped specs. */
    private record Report(String host, Overruled superseded) {}

    private ManagerFindings() {}

    public static List<Finding> of(World world) {
        return Stream.concat(checkPartition(world).stream(), checkDroppedChanges(world).stream())
                .toList();
    }

    /**
     * Warns the majority if it has lost a manager together with the witness, the device that a manager must reach
     * before it may force.
     */
    private static Optional<Finding> checkPartition(World world) {
        if (!Partition.hasRival(world) || !world.hasLeader()) {
            return Optional.empty();
        }
        List<Manager> lostManagers = world.managers().stream()
                .filter(manager -> manager.endpoint() != null
                        && world.timers().partition().rivals().containsKey(manager.endpoint()))
                .toList();
        return Optional.of(
                new Finding(
                        Code.CHANGES_MAY_BE_DROPPED,
                        Finding.SWARM,
                        "The managers have a quorum, but have lost " + Manager.names(lostManagers)
                                + " together with their witness, so the network may be split. If it forces on the other side, changes made here may be dropped.",
                        List.of(
                                "Mend the network before you deploy or change anything. Holdfast keeps the specs that change, but no secrets.")));
    }

    /**
     * Reports a force that has superseded other managers' state. Every host shows the finding, including workers. If
     * several managers report dropped changes, the report with the most changes is used.
     */
    private static Optional<Finding> checkDroppedChanges(World world) {
        Stream<Report> local = Stream.ofNullable(world.memory().absence().overruled())
                .map(superseded -> new Report(localHostName(world), superseded));
        Stream<Report> remote = world.hosts().all().stream()
                .filter(host -> world.hosts().counts(host.name()))
                .flatMap(host -> Stream.ofNullable(host.report().forces().overruled())
                        .map(superseded -> new Report(host.name(), superseded)));
        return Stream.concat(local, remote)
                .filter(report -> report.superseded().living()
                        || !report.superseded().dropped().isEmpty())
                .max(Comparator.comparing(
                        report -> Objects.requireNonNullElse(report.superseded().count(), -1)))
                .map(report -> toFinding(report.host(), report.superseded()));
    }

    private static String localHostName(World world) {
        return world.ownManager().map(Manager::hostname).orElse("this host");
    }

    private static Finding toFinding(String reportingHost, Overruled superseded) {
        String cause = describeForce(superseded);
        String dismiss = "sudo holdfast dropped --dismiss   # ends this notice on all hosts";
        List<DroppedChange> dropped = superseded.dropped();
        if (superseded.count() == null || dropped.isEmpty()) {
            String outcome = superseded.count() == null
                    ? "What Docker has dropped is not known yet."
                    : "No change of theirs is missing.";
            return new Finding(Code.QUORUM_OVERRULED, Finding.SWARM, cause + outcome, List.of(dismiss));
        }
        List<String> remedy = new ArrayList<>();
        for (DroppedChange change : dropped) {
            boolean newSecret = change.kind() == DroppedChange.Kind.SECRET && change.how() == DroppedChange.How.CREATED;
            // The name may come from another agent, so it is validated before it goes into a command.
            if (newSecret && SAFE_NAME.matcher(change.name()).matches()) {
                remedy.add("docker secret create " + change.name() + " FILE   # a secret can't be read back");
            }
        }
        remedy.add(
                "sudo holdfast dropped NAME   # on " + reportingHost + ": prints the kept spec. Then deploy it again");
        remedy.add(dismiss + ", and gives the rest up");
        int unlisted = superseded.count() - dropped.size();
        return new Finding(
                Code.CHANGES_DROPPED,
                Finding.SWARM,
                cause + "Docker has dropped: "
                        + String.join(
                                ", ", dropped.stream().map(DroppedChange::text).toList())
                        + (unlisted > 0 ? " and " + unlisted + " more." : "."),
                remedy);
    }

    private static String describeForce(Overruled superseded) {
        if (superseded.living()) {
            return "A living quorum was overruled: " + superseded.by()
                    + " forced while the other managers had a leader. ";
        }
        return superseded.by() + " forced with an older copy of the Swarm. ";
    }
}
