package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.failover.track.Trackers;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup.Member;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.vrrp.election.VrrpState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Implements {@code holdfast handover --to} on the three hosts that take part. The operator's host asks the target to
 * raise its priority for a moment, and then asks the MASTER to hand over as usual. Any host may do that, because a
 * host with the cluster token can also move a VIP by sending advertisements.
 */
public final class TargetedHandover {

    /** Covers the election, and the correction if a BACKUP with almost the same priority has taken over too. */
    private static final Duration HEAD_START = Duration.ofSeconds(4);

    /** A host that has just returned needs a moment to find that it can serve. */
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(3);

    /** The target, and the name that it has for the instance to hand over; empty for all configured instances. */
    public record Request(String host, Optional<String> instance) {}

    private TargetedHandover() {}

    /**
     * Moves the VIPs, and returns one outcome per instance.
     *
     * @param cluster polls all hosts
     * @param agents sends a request to an agent, which may be this one
     */
    static List<HandoverHandler.Outcome> run(
            Request request,
            Supplier<Optional<ClusterReport>> cluster,
            BiFunction<String, PeerRequest, PeerReply> agents)
            throws ControlException {
        ClusterReport before = ControlCommands.requireStatus(cluster.get());
        String target = HostArgument.requireResponding(before, request.host()).name();
        Map<String, AddressGroup> groups = new LinkedHashMap<>();
        for (AddressGroup group : AddressGroup.of(before.agents())) {
            group.members().stream()
                    .filter(member -> member.host().equals(target))
                    .map(member -> member.instance().name())
                    .filter(name -> request.instance().orElse(name).equals(name))
                    .forEach(name -> groups.putIfAbsent(name, group));
        }
        if (groups.isEmpty()) {
            throw new ControlException(target + " has no configured VRRP instance"
                    + request.instance().map(name -> " named " + name).orElse(""));
        }
        List<String> moving = new ArrayList<>();
        for (var group : groups.entrySet()) {
            if (!isMaster(target, group.getValue())) {
                requireCanKeep(target, group.getValue());
                moving.add(group.getKey());
            }
        }
        Map<String, String> failures = new HashMap<>();
        for (String instance : moving) {
            // All of them step forward each time, because the instances of a sync group only move together.
            PeerReply reply = agents.apply(target, new PeerRequest.StepForward(moving));
            if (!(reply instanceof PeerReply.Done)) {
                throw new ControlException(HostArgument.describeRefusal(target, reply));
            }
            for (Member master : Objects.requireNonNull(groups.get(instance)).membersIn(VrrpState.MASTER)) {
                PeerReply handedOver = agents.apply(
                        master.host(),
                        new PeerRequest.HandOver(master.instance().name()));
                if (!(handedOver instanceof PeerReply.Done)) {
                    failures.put(instance, HostArgument.describeRefusal(master.host(), handedOver));
                }
            }
        }
        ClusterReport after = ControlCommands.requireStatus(cluster.get());
        List<HandoverHandler.Outcome> outcomes = new ArrayList<>();
        groups.forEach((instance, group) -> {
            String owner = after.findOwner(group.addresses().getFirst()).orElse("no host");
            boolean arrived = owner.equals(target);
            String success = target + (moving.contains(instance) ? " took over " : " already owns ") + group.describe();
            String failure =
                    failures.getOrDefault(instance, owner + " owns " + group.describe() + " instead of " + target);
            outcomes.add(new HandoverHandler.Outcome(instance, arrived, arrived ? success : failure));
        });
        return outcomes;
    }

    private static boolean isMaster(String host, AddressGroup group) {
        return group.membersIn(VrrpState.MASTER).stream()
                .anyMatch(member -> member.host().equals(host));
    }

    /** Fails unless the target could take the VIPs, and no other host would take them from it a moment later. */
    private static void requireCanKeep(String target, AddressGroup group) throws ControlException {
        List<Member> backups = group.membersIn(VrrpState.BACKUP);
        Member candidate = backups.stream()
                .filter(member -> member.host().equals(target))
                .findFirst()
                .orElseThrow(() -> new ControlException(
                        target + " cannot own " + group.describe() + " now, because it is in maintenance mode or"
                                + " has a fault. For details, run: holdfast status " + target));
        for (Member other : backups) {
            if (other.instance().config().preempt() && other.priority() > candidate.priority()) {
                throw new ControlException(other.host() + " would take " + group.describe() + " from " + target
                        + " at once, because it preempts and has a higher priority. Change the priorities, or first run:"
                        + " sudo holdfast maintenance on " + other.host());
            }
        }
    }

    /** Handles the request on the target. */
    public static PeerReply stepForward(PeerRequest.StepForward request, Trackers trackers) {
        long deadline = System.nanoTime() + READY_TIMEOUT.toNanos();
        while (request.instances().stream()
                .anyMatch(instance -> trackers.effectivePriority(instance, 1).inDoubt())) {
            if (System.nanoTime() - deadline > 0) {
                return new PeerReply.Refused(
                        "not-ready", "it cannot serve the VIP's clients, or has not confirmed yet that it can");
            }
            LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
        }
        trackers.stepForward(request.instances(), HEAD_START);
        return new PeerReply.Done("");
    }

    /** Handles the request on the MASTER. Unlike a plain handover, it is no sign that this host will go offline. */
    public static PeerReply handOver(PeerRequest.HandOver request, VrrpEngineApi engine) {
        try {
            HandoverHandler.Outcome outcome = new HandoverHandler(engine::handOver, () -> {})
                    .handle(new HandoverHandler.Request(Optional.of(request.instance())))
                    .getFirst();
            return outcome.handedOver()
                    ? new PeerReply.Done("")
                    : new PeerReply.Refused("not-handed-over", outcome.text());
        } catch (ControlException e) {
            return new PeerReply.Refused("not-handed-over", String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new PeerReply.NoAnswer("interrupted");
        }
    }
}
