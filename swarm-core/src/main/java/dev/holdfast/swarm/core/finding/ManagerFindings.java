package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.peer.ForceNews.Overruled;
import dev.holdfast.swarm.core.world.Partition;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** What a force on the other side of a split network may drop, and what it has dropped. */
public final class ManagerFindings {

    private ManagerFindings() {}

    public static List<Finding> of(World world) {
        return Stream.concat(warning(world).stream(), overruled(world).stream()).toList();
    }

    private static Optional<Finding> warning(World world) {
        if (!Partition.hasRival(world) || !world.hasLeader()) {
            return Optional.empty();
        }
        List<Manager> rivals = world.managers().stream()
                .filter(one -> one.endpoint() != null
                        && world.timers().partition().rivals().containsKey(one.endpoint()))
                .toList();
        return Optional.of(
                new Finding(
                        Code.CHANGES_MAY_BE_DROPPED,
                        Finding.SWARM,
                        "The managers have a quorum, but have lost " + Manager.names(rivals)
                                + " together with their witness, so the network may be split. If it forces on the other side, changes made here may be dropped.",
                        List.of(
                                "Mend the network before you deploy or change anything. Holdfast keeps the specs that change, but no secrets.")));
    }

    /** Every host tells it, also a worker and the one that forced. Of several managers, the one that kept most counts. */
    private static Optional<Finding> overruled(World world) {
        Stream<Map.Entry<String, Overruled>> own =
                Stream.ofNullable(world.memory().absence().overruled()).map(one -> Map.entry(ownName(world), one));
        Stream<Map.Entry<String, Overruled>> heard = world.hosts().all().stream()
                .filter(host -> world.hosts().counts(host.name()))
                .flatMap(host ->
                        Stream.ofNullable(host.report().forces().overruled()).map(one -> Map.entry(host.name(), one)));
        return Stream.concat(own, heard)
                .filter(kept ->
                        kept.getValue().living() || !kept.getValue().dropped().isEmpty())
                .max(Comparator.comparing(
                        kept -> Objects.requireNonNullElse(kept.getValue().count(), -1)))
                .map(kept -> describe(kept.getKey(), kept.getValue()));
    }

    private static String ownName(World world) {
        return world.ownManager().map(Manager::hostname).orElse("this host");
    }

    private static Finding describe(String keeper, Overruled overruled) {
        String what = overruled.living()
                ? "A living quorum was overruled: " + overruled.by() + " forced while the other managers had a leader. "
                : overruled.by() + " forced with an older copy of the Swarm. ";
        String dismiss = "sudo holdfast dropped --dismiss   # ends this notice on all hosts";
        List<DroppedChange> dropped = overruled.dropped();
        if (overruled.count() == null || dropped.isEmpty()) {
            return new Finding(
                    Code.QUORUM_OVERRULED,
                    Finding.SWARM,
                    what
                            + (overruled.count() == null
                                    ? "What Docker has dropped is not known yet."
                                    : "No change of theirs is missing."),
                    List.of(dismiss));
        }
        List<String> remedy = new ArrayList<>();
        // Another agent may have chosen the name, so only a plain one goes into a command.
        dropped.stream()
                .filter(one -> one.kind() == DroppedChange.Kind.SECRET
                        && one.how() == DroppedChange.How.CREATED
                        && one.name().matches("\\w[\\w.-]*"))
                .forEach(one ->
                        remedy.add("docker secret create " + one.name() + " FILE   # a secret can't be read back"));
        remedy.add("sudo holdfast dropped NAME   # on " + keeper + ": prints the kept spec. Then deploy it again");
        remedy.add(dismiss + ", and gives the rest up");
        int more = overruled.count() - dropped.size();
        return new Finding(
                Code.CHANGES_DROPPED,
                Finding.SWARM,
                what + "Docker has dropped: "
                        + String.join(
                                ", ", dropped.stream().map(DroppedChange::text).toList())
                        + (more > 0 ? " and " + more + " more." : "."),
                remedy);
    }
}
