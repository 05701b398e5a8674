package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.NodeTimers;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Clears away the former entry of a host that joins again. It would stay in the list for ever, and a manager's still counts in raft.
 *
 * <p>Before the join, a manager that is asked to readmit it demotes an entry that is in the way. Afterwards the MASTER demotes and removes
 * an entry that is down while another one with the same host name and address is ready: an address has only one engine.
 */
public final class OldEntries implements Rule {
    /** How long a change must have been in effect before the next one. */
    private static final Duration STABLE = Duration.ofSeconds(30);

    /** A node that joins is heard within seconds. */
    private static final Duration NEVER_CAME = Duration.ofMinutes(10);
    /** Two nodes that were ready together for longer are two hosts behind one NAT. */
    private static final Duration MAX_OVERLAP = Duration.ofMinutes(5);

    @Override
    public List<Need> needs(World world) {
        return Readmission.leaving(world).isEmpty() ? List.of() : List.of(new Need(new Question.Services(), STABLE));
    }

    @Override
    public Plan decide(World world) {
        SwarmSnapshot seen = world.engine().withLeader().orElse(null);
        Plan first = Plan.allWell();
        if (seen == null || world.settings().heal().rejoin() == HealConfig.RejoinMode.OFF) {
            return first;
        }
        Set<String> leaving = Readmission.leaving(world);
        for (SwarmNode node : seen.nodes()) {
            Plan plan = leaving.contains(node.id()) ? beforeJoin(world, node) : afterJoin(world, seen, node);
            if (plan instanceof Plan.Act act && !world.isOverLimit(act.call())) {
                return act;
            }
            first = first instanceof Plan.Nothing ? plan : first;
        }
        return first;
    }

    /** {@return why a node that asks to be readmitted must not leave yet, or the pins that must come first; null if it may} */
    public static @Nullable Plan harmOfLeaving(World world, String nodeId) {
        // A node that is down, or has left already, gains nothing by staying out.
        if (world.node(nodeId).filter(SwarmNode::isReady).isEmpty()) {
            return null;
        }
        Workload workload = world.value(new Question.Services()).orElse(null);
        if (workload == null) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "the services are not listed yet", world.now());
        }
        String pin = "(?i)\\s*node\\.id\\s*==\\s*" + Pattern.quote(nodeId) + "\\s*";
        List<String> pinned = workload.services().stream()
                .filter(service -> service.wantsTasks()
                        && service.template().constraints().stream().anyMatch(rule -> rule.matches(pin)))
                .map(SwarmService::name)
                .toList();
        return pinned.isEmpty()
                ? DataCheck.beforeLeave(world, nodeId)
                : new Plan.Refuse(
                        Reason.NOT_READMITTED,
                        Excerpt.join(", ", pinned)
                                + " is pinned to this node's id, which a rejoin changes; use a node.hostname constraint instead");
    }

    private static Plan beforeJoin(World world, SwarmNode node) {
        return node.isManagerByRole()
                        && Readmission.isInTheWay(world, node.id())
                        && harmOfLeaving(world, node.id()) == null
                ? demote(
                        world,
                        node,
                        Reason.REJOINING,
                        node.name() + ": " + Quorum.reached(world.managers()).text())
                : Plan.allWell();
    }

    private static Plan afterJoin(World world, SwarmSnapshot seen, SwarmNode node) {
        NodeTimers timers = world.timers().nodes();
        if (!timers.wasGoneFor(node, STABLE) || !isResponsible(world, seen)) {
            return Plan.allWell();
        }
        // A manager's join leaves such an entry if the leader can't connect back.
        if (node.isUnknown()
                && node.hostname().isEmpty()
                && node.address().isEmpty()
                && node.manager() == null
                && timers.wasGoneFor(node, NEVER_CAME)) {
            return new Plan.Act(new Call.Remove(node.id()), Reason.NEVER_CAME, node.id());
        }
        SwarmNode successor = seen.nodes().stream()
                .filter(other -> succeeds(other, node, timers))
                .findFirst()
                .orElse(null);
        if (successor == null) {
            return Plan.allWell();
        }
        String detail = node.name() + ", " + node.id() + ", is now " + successor.id();
        return switch (node.membership()) {
            case MANAGER ->
                Objects.requireNonNullElse(stabilising(world), demote(world, node, Reason.OLD_ENTRY, detail));
            case LEAVING -> Plan.allWell();
            // A join by hand does not copy the labels, and nothing else remembers them.
            case WORKER, MANAGER_OUTSIDE ->
                successor.labels().containsAll(node.labels())
                        ? new Plan.Act(new Call.Remove(node.id()), Reason.OLD_ENTRY, detail)
                        : new Plan.Refuse(
                                Reason.LABELS_WOULD_BE_LOST,
                                detail + "; copy them with docker node update --label-add, or run docker node rm "
                                        + node.id());
        };
    }

    /** The leader stands in for a MASTER that is no manager. */
    private static boolean isResponsible(World world, SwarmSnapshot seen) {
        return world.role().isMaster()
                || (seen.selfIsLeader()
                        && world.agents(Hosts.PRESENT).stream()
                                .noneMatch(other -> other.master() && other.seesLeader()));
    }

    /** {@return the wait after the last change of the members; null if it is over} */
    private static @Nullable Plan stabilising(World world) {
        Moment stable = world.timers().nodes().membersSince().plus(STABLE);
        return world.timers().nodes().polled().isBefore(stable) ? new Plan.Wait(Reason.STABILISING, "", stable) : null;
    }

    /** A list that calls the leader or this node unreachable is wrong. */
    private static Plan demote(World world, SwarmNode gone, Reason reason, String detail) {
        return gone.manager() == null || gone.manager().leader() || gone.id().equals(world.nodeId())
                ? new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, detail)
                : new Plan.Act(new Call.Demote(gone.id()), reason, detail);
    }

    private static boolean succeeds(SwarmNode node, SwarmNode old, NodeTimers timers) {
        return old.state().equals("down")
                && !old.hostname().isEmpty()
                && !old.hostAddress().isEmpty()
                && node.hostname().equals(old.hostname())
                && node.hostAddress().equals(old.hostAddress())
                && node.isReady()
                && timers.wasHealthyFor(node, STABLE)
                && timers.healthSince(node).isWithin(MAX_OVERLAP, timers.healthSince(old));
    }
}
