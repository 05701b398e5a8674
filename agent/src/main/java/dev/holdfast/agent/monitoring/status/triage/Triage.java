package dev.holdfast.agent.monitoring.status.triage;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.services.TaskHistory;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a finding is a real problem or is expected, for example because a host is rebooting. This is the only
 * class that drops or downgrades a finding that has been created, and it never changes what a finding says.
 *
 * <p>A host judges its own findings before it reports them, because that needs the placement of the services, which its
 * report does not include. They are judged again with those of the other hosts, by what only all reports show.
 */
public final class Triage {
    /** How long a busy host may need to start its tasks after its return. */
    private static final Duration RETURN_TIME = Duration.ofMinutes(10);

    /**
     * A service VIP whose VRRP instance appears within this time after the agent's start is not new, and so gets no
     * {@link #DEPLOYMENT_GRACE}.
     */
    private static final Duration STARTUP_TIME = Duration.ofSeconds(10);

    /** How long a new service VIP may lack a container before that is a problem. */
    private static final Duration DEPLOYMENT_GRACE = Duration.ofMinutes(10);

    private enum Verdict {
        PROBLEM,
        /** The problem is real, but its remedy would not help now. */
        NO_REMEDY,
        /** The finding is shown, but causes no alert. */
        NOTE,
        /** The operator has caused the finding on purpose. */
        INTENDED,
        /** The fault is expected to pass, so it neither causes an alert nor resolves one that is already firing. */
        TEMPORARY,
        /** Like {@link #TEMPORARY}, and there is nothing to do but wait. */
        WAITING,
        /** The finding is not shown. */
        EXPECTED
    }

    /** What the reports of all hosts show together. Hosts are identified by the names of their agents. */
    public interface Cluster {
        boolean isIsolated();

        /** Returns whether a host is in maintenance mode, or away for a reboot or an upgrade. */
        boolean hasPlannedWork();

        boolean hasQuarantine();

        boolean isInMaintenance(String name);

        boolean isInDifferentSwarm(String name);

        /** Returns the hosts that were shut down cleanly, unless that has cost the Swarm its quorum. */
        Set<String> rebootingHosts();

        /** Returns the hosts that follow another leader than the given one does, during a split-brain. */
        Set<String> hostsWithOtherLeader(String name);

        /** Returns the hosts that are out of the Swarm until two copies of its state have been merged. */
        Set<String> hostsAwaitingMerge();
    }

    private Triage() {}

    private static List<Finding> apply(List<Finding> findings, Function<Finding, Verdict> judge) {
        return findings.stream()
                .flatMap(finding -> switch (judge.apply(finding)) {
                    case PROBLEM -> Stream.of(finding);
                    case NO_REMEDY -> Stream.of(finding.withoutRemedy());
                    case NOTE -> Stream.of(finding.asNote());
                    case INTENDED -> Stream.of(finding.asNote().withoutRemedy());
                    case TEMPORARY -> Stream.of(finding.asTemporaryNote());
                    case WAITING -> Stream.of(finding.asTemporaryNote().withoutRemedy());
                    case EXPECTED -> Stream.empty();
                })
                .toList();
    }

    /** Drops what this host's own maintenance, its recovery or the deployment of a service explains. */
    public static List<Finding> onHost(
            List<Finding> findings, PlannedWork planned, Optional<World> world, List<InstanceStatus> serviceRouters) {
        boolean recovering = findings.stream().anyMatch(finding -> finding.code() == FindingCode.RECOVERY_IN_PROGRESS);
        return apply(findings, finding -> {
            boolean expected = (recovering && finding.is(Trait.EXPECTED_IN_RECOVERY))
                    || (planned.inMaintenance() && isExpectedInMaintenance(finding.code()))
                    || (world.isPresent() && awaitsFirstContainer(finding, serviceRouters, world.get()));
            return expected ? Verdict.EXPECTED : Verdict.PROBLEM;
        });
    }

    /**
     * Returns whether a finding is expected while this host is in maintenance mode, which is true of those that concern
     * only this host. Cluster-wide problems are still reported, because this host may be the only one left.
     */
    private static boolean isExpectedInMaintenance(FindingCode code) {
        if (code == FindingCode.CONFIGURATION_REJECTED) {
            // Maintenance often ends with a restart, and the agent would not start with an invalid configuration.
            return false;
        }
        return code.is(Trait.EXPECTED_IN_MAINTENANCE)
                || code == FindingCode.NO_FAULT_TOLERANCE
                || code.scope() != FindingCode.Scope.CLUSTER;
    }

    /** Returns whether the finding is about a new service VIP whose service is probably still being deployed. */
    private static boolean awaitsFirstContainer(Finding finding, List<InstanceStatus> serviceRouters, World world) {
        return finding.code() == FindingCode.VIP_NOT_SERVED
                && serviceRouters.stream()
                        .anyMatch(vrrp -> hasAddress(vrrp.spec(), finding.subject()) && isNewAndUnused(vrrp, world));
    }

    private static boolean hasAddress(InstanceSpec spec, String address) {
        return spec.addresses().stream()
                .anyMatch(vip -> vip.address().toInetAddress().getHostAddress().equals(address));
    }

    private static boolean isNewAndUnused(InstanceStatus vrrp, World world) {
        boolean neverMaster = vrrp.transitions().getOrDefault(VrrpState.MASTER, 0L) == 0;
        boolean addedAfterStart =
                vrrp.since().isAfter(world.transientState().startedAt().wall().plus(STARTUP_TIME));
        boolean addedRecently = vrrp.since().isAfter(world.now().wall().minus(DEPLOYMENT_GRACE));
        return neverMaster && addedAfterStart && addedRecently;
    }

    /** Judges this host's findings by the state of the Swarm's nodes and services. The world must have a leader. */
    public static List<Finding> inSwarm(List<Finding> findings, World world, StaleNodes stale, PlannedAbsence absence) {
        List<String> absentHosts = absence.hosts();
        Set<String> otherSide = findNodesWithOtherLeader(world);
        Set<String> crashing = findings.stream().anyMatch(finding -> finding.is(Trait.SERVICE_FAULT))
                ? ServiceHealth.of(world).map(ServiceHealth::crashingServices).orElse(Set.of())
                : Set.of();
        // While a host reboots, services on other hosts may fail too, because they depend on one that is pinned to it.
        // That explains a crash loop only if the reboot has in fact taken some service down.
        boolean rebooting = absence.isOtherHostRebooting();
        boolean rebootExplainsCrashes = rebooting && absence.takesServiceDown();

        return apply(findings, finding -> {
            if (stale.explains(finding)
                    || isCausedByAbsence(finding, absentHosts)
                    || isCausedBySplit(finding, otherSide)) {
                return Verdict.EXPECTED;
            }
            if (finding.code() == FindingCode.INSTANCE_FAULT && isDrained(world)) {
                return Verdict.INTENDED;
            }
            if (finding.code() == FindingCode.NO_FAULT_TOLERANCE && finding.isProblem() && isManagerRejoining(world)) {
                return Verdict.WAITING;
            }
            if (!finding.is(Trait.SERVICE_FAULT)) {
                return Verdict.PROBLEM;
            }
            boolean keepsCrashing = crashing.contains(finding.subject());
            boolean mayPass = keepsCrashing ? rebootExplainsCrashes : rebooting || isBeingRescheduled(finding, world);
            return judgeServiceFault(finding, mayPass, world, absence);
        });
    }

    private static boolean isCausedByAbsence(Finding finding, List<String> absentHosts) {
        if (finding.code() == FindingCode.NO_FAULT_TOLERANCE) {
            // Here, failsOn lists the managers that are unhealthy or outside Raft.
            return !finding.failsOn().isEmpty() && absentHosts.containsAll(finding.failsOn());
        }
        return finding.is(Trait.EXPECTED_IN_ABSENCE) && absentHosts.contains(finding.subject());
    }

    /** Returns the names of the nodes that are not ready here, because their manager follows another leader. */
    private static Set<String> findNodesWithOtherLeader(World world) {
        Predicate<Heartbeat> hasOtherLeader = report -> report.seesLeader()
                && world.isSameCluster(report)
                && !report.swarm().leaderId().equals(world.docker().lastLeaderId());
        return world.nodes().stream()
                .filter(node -> !node.isReady()
                        && world.currentReportOf(node).filter(hasOtherLeader).isPresent())
                .map(SwarmNode::name)
                .collect(Collectors.toSet());
    }

    /**
     * Returns whether a split-brain explains the finding. The hosts on the other side report their own faults and those
     * of their tasks, and the overlay networks cannot work between the sides. A risk to data is never expected.
     */
    private static boolean isCausedBySplit(Finding finding, Set<String> otherSide) {
        if (otherSide.isEmpty() || finding.is(Trait.ENDANGERS_DATA)) {
            return false;
        }
        return concerns(finding, otherSide) || finding.code() == FindingCode.OVERLAY_BROKEN;
    }

    private static boolean concerns(Finding finding, Set<String> hosts) {
        return (finding.is(Trait.ABOUT_NODE) && hosts.contains(finding.subject()))
                || !Collections.disjoint(finding.failsOn(), hosts);
    }

    /** Returns whether a manager has returned after a forced recovery, and so is about to rejoin Raft by itself. */
    private static boolean isManagerRejoining(World world) {
        return world.nodes().stream().anyMatch(node -> node.isReady() && node.isOutsideRaft());
    }

    /** Returns whether this node is drained, which is how an operator keeps tasks and the VIP off a host. */
    private static boolean isDrained(World world) {
        return world.nodeId()
                .map(world.persistentState().taskMap().nodes()::get)
                .flatMap(TaskMap.Node::drainedSince)
                .isPresent();
    }

    /** Returns whether a service that still runs lacks replicas shortly after nodes have come or gone. */
    private static boolean isBeingRescheduled(Finding finding, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        return finding.code() == FindingCode.SERVICE_DEGRADED
                && taskMap.findService(finding.subject())
                        .filter(taskMap::isRunning)
                        .isPresent()
                && world.transientState()
                        .stableSince()
                        .readyNodes()
                        .unchangedSince()
                        .isYoungerThan(RETURN_TIME, world.now());
    }

    /** Judges the fault of a service or a standalone container. {@code mayPass} says that a recent change explains it. */
    private static Verdict judgeServiceFault(Finding finding, boolean mayPass, World world, PlannedAbsence absence) {
        Optional<TaskMap.Service> found = world.persistentState().taskMap().findService(finding.subject());
        if (found.isEmpty()) {
            return mayPass ? Verdict.TEMPORARY : Verdict.PROBLEM;
        }
        TaskMap.Service service = found.get();
        if (finding.code() != FindingCode.SERVICE_UNREACHABLE && absence.isAwaitedBy(service)) {
            return Verdict.WAITING;
        }
        if (!service.spec().isEssential()) {
            return Verdict.NOTE;
        }
        return mayPass && !cannotStart(service, world) ? Verdict.TEMPORARY : Verdict.PROBLEM;
    }

    /** Returns whether the tasks cannot start at all, for example because of a bad image or an impossible constraint. */
    private static boolean cannotStart(TaskMap.Service service, World world) {
        Optional<Workload> workload = world.workload();
        return workload.isPresent() && new TaskHistory(workload.get().tasksOf(service.spec())).cannotStart();
    }

    /** Judges the findings of all hosts, and those that come from comparing their reports. */
    public static List<Finding> acrossHosts(List<Finding> findings, Cluster cluster) {
        return apply(
                findings,
                finding -> finding.host().isPresent()
                        ? judgeReported(finding, finding.host().get(), cluster)
                        : judgeCompared(finding, cluster));
    }

    private static Verdict judgeCompared(Finding finding, Cluster cluster) {
        return switch (finding.code()) {
            case HOST_UNREACHABLE ->
                cluster.rebootingHosts().contains(finding.subject()) ? Verdict.NOTE : Verdict.PROBLEM;
            // A quarantine keeps two leaders apart on purpose, and reports by itself if it needs a person.
            case TWO_LEADERS -> cluster.hasQuarantine() ? Verdict.EXPECTED : Verdict.PROBLEM;
            // An operator who takes a host out of service accepts that a VIP may have no failover target.
            case NO_FAILOVER_TARGET -> cluster.hasPlannedWork() ? Verdict.EXPECTED : Verdict.PROBLEM;
            // The checked service may be waiting for a host that is rebooting.
            case HEALTH_CHECK_FAILS -> cluster.rebootingHosts().isEmpty() ? Verdict.PROBLEM : Verdict.TEMPORARY;
            default -> Verdict.PROBLEM;
        };
    }

    private static Verdict judgeReported(Finding finding, String reporter, Cluster cluster) {
        FindingCode code = finding.code();
        // The nodes and services of a different Swarm are not the cluster's concern.
        if (cluster.isInDifferentSwarm(reporter)
                && code.scope() != FindingCode.Scope.HOST
                && code != FindingCode.DIFFERENT_SWARM) {
            return Verdict.EXPECTED;
        }
        if (cluster.isIsolated()) {
            // An isolated host cannot assess the other hosts, and only a repair of its network would help.
            return finding.is(Trait.EXPECTED_IN_ISOLATION) ? Verdict.EXPECTED : Verdict.NO_REMEDY;
        }
        Set<String> otherSide = cluster.hostsWithOtherLeader(reporter);
        if (isCausedBySplit(finding, otherSide)) {
            return Verdict.EXPECTED;
        }
        if (code == FindingCode.SERVICE_UNREACHABLE && !otherSide.isEmpty()) {
            // Clients are affected, but a restart of Docker would not join the sides.
            return Verdict.NO_REMEDY;
        }
        Set<String> awaitingMerge = cluster.hostsAwaitingMerge();
        if (code == FindingCode.SWARM_NO_LEADER || code == FindingCode.DIFFERENT_SWARM) {
            // The loss of the whole Swarm's leader is never expected, but one host's loss of contact with it can be.
            boolean inMaintenance = code == FindingCode.SWARM_NO_LEADER && cluster.isInMaintenance(finding.subject());
            return inMaintenance || awaitingMerge.contains(finding.subject()) ? Verdict.EXPECTED : Verdict.PROBLEM;
        }
        if (finding.is(Trait.ENDANGERS_DATA) || finding.is(Trait.NEEDS_PERSON) || !concerns(finding, awaitingMerge)) {
            return Verdict.PROBLEM;
        }
        // A host without a leader cannot report on its tasks, so they may really have stopped.
        return finding.is(Trait.SERVICE_FAULT) ? Verdict.WAITING : Verdict.EXPECTED;
    }
}
