package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import java.net.Inet6Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A repair of this Swarm node that only the operator can make, with the shell commands for it. Neither waiting nor a
 * forced recovery alone fixes the problem. It becomes a finding, and prevents this host from recovering the Swarm.
 *
 * @param reason the kind of problem
 * @param detail text to append to the reason; may be empty
 * @param steps the commands, in order; a {@code #} comment explains a command or names the host to run it on
 */
public record ManualRepair(Reason reason, Optional<String> detail, List<String> steps) {
    private static final String STOP_DOCKER = "sudo systemctl stop docker.socket docker";
    private static final String START_DOCKER = "sudo systemctl start docker";
    private static final String RESTART_DOCKER = "sudo systemctl restart docker";
    private static final List<String> LEAVE_SWARM =
            List.of("sudo docker swarm leave --force   # stops all tasks on this host");

    /** Replaces control characters, so that a peer's name cannot inject a command. */
    public ManualRepair {
        steps = steps.stream().map(step -> step.replaceAll("\\p{Cc}", "?")).toList();
    }

    /** Diagnoses this node. Returns empty if no known problem matches. */
    public static Optional<ManualRepair> find(World world) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        if (snapshot.isEmpty() || RepairEvidence.hasNoSymptoms(world)) {
            return Optional.empty();
        }
        return find(snapshot.get(), RepairEvidence.of(world));
    }

    static Optional<ManualRepair> find(SwarmSnapshot snapshot, RepairEvidence facts) {
        return switch (snapshot.state()) {
            case BROKEN, DOCKER_DOWN -> diagnoseBrokenNode(snapshot, facts);
            case WORKER -> diagnoseWorker(snapshot, facts);
            case NO_LEADER, ELECTING, HAS_LEADER -> diagnoseRunningManager(snapshot, facts);
            case INACTIVE -> facts.forceFailed() ? Optional.of(dockerStuck()) : Optional.empty();
            case LOCKED, STARTING -> Optional.empty();
        };
    }

    /** Returns the description of the problem, without the steps. */
    public String text() {
        return reason.explain(detail);
    }

    private static Optional<ManualRepair> diagnoseBrokenNode(SwarmSnapshot snapshot, RepairEvidence facts) {
        if (snapshot.hasFault(DockerFault.CERTIFICATE_EXPIRED)) {
            return Optional.of(
                    new ManualRepair(Reason.CERTIFICATE_EXPIRED, Optional.empty(), renewCertificateSteps(facts)));
        }
        if (snapshot.hasFault(DockerFault.CLOCK_WRONG)) {
            List<String> steps = List.of(
                    "sudo timedatectl set-ntp true   # then wait until date shows the correct time", RESTART_DOCKER);
            return Optional.of(new ManualRepair(Reason.CLOCK_WRONG, Optional.empty(), steps));
        }
        if (snapshot.hasFault(DockerFault.RAFT_STATE_DAMAGED)) {
            return Optional.of(
                    new ManualRepair(Reason.RAFT_STATE_DAMAGED, Optional.empty(), replaceRaftStateSteps(facts)));
        }
        // A firewall can cause such an error too, so it counts only if the address has really changed.
        boolean isAddressFault =
                snapshot.hasFault(DockerFault.ADDRESS_NOT_REACHED) || snapshot.hasFault(DockerFault.ADDRESS_NOT_LOCAL);
        if (isAddressFault && facts.addressChange().isPresent()) {
            return Optional.of(addressChanged(facts.addressChange().get(), facts));
        }
        return snapshot.isStuck() ? Optional.of(dockerStuck()) : Optional.empty();
    }

    private static Optional<ManualRepair> diagnoseWorker(SwarmSnapshot snapshot, RepairEvidence facts) {
        boolean wasManager = facts.self().isPresent();
        if (wasManager) {
            // A failed forced recovery can leave a manager running as a worker until Docker restarts.
            return facts.forceFailed() ? Optional.of(dockerStuck()) : Optional.empty();
        }
        return facts.addressChange()
                .map(change -> new ManualRepair(
                        Reason.ADDRESS_CHANGED,
                        Optional.of(change.describe()),
                        rejoinAsWorkerSteps(facts, snapshot.nodeId().orElse("NODE"))));
    }

    private static Optional<ManualRepair> diagnoseRunningManager(SwarmSnapshot snapshot, RepairEvidence facts) {
        // If other managers still reach this node, its old address is forwarded (NAT) and not lost.
        boolean reachedByOthers = snapshot.state() == SwarmState.HAS_LEADER
                && !facts.otherManagers().isEmpty();
        if (facts.addressChange().isPresent() && !reachedByOthers) {
            return Optional.of(addressChanged(facts.addressChange().get(), facts));
        }
        if (facts.liveRestore()) {
            return Optional.of(liveRestoreEnabled());
        }
        if (facts.diskFull()) {
            return Optional.of(diskFull(facts));
        }
        return facts.missingRaftEntries() > 0 ? Optional.of(raftStateOutdated(facts)) : Optional.empty();
    }

    private static ManualRepair dockerStuck() {
        return new ManualRepair(Reason.DOCKER_STUCK, Optional.empty(), List.of(RESTART_DOCKER));
    }

    private static ManualRepair liveRestoreEnabled() {
        return new ManualRepair(
                Reason.LIVE_RESTORE,
                Optional.empty(),
                List.of(
                        "sudoedit /etc/docker/daemon.json   # set \"live-restore\": false",
                        "sudo systemctl reload docker"));
    }

    private static ManualRepair diskFull(RepairEvidence facts) {
        return new ManualRepair(
                Reason.DISK_FULL,
                Optional.empty(),
                List.of(
                        "sudo du -xh -d 1 " + facts.dataDirectory()
                                + "   # then free at least 64 MB, and check the inodes with df -i; container logs are the usual cause"));
    }

    /**
     * Returns the safest way to get a new certificate. In order of preference, that is to rejoin if a leader exists, to
     * recover the Swarm on a manager that may have newer state, or to force a new cluster on this node.
     */
    private static List<String> renewCertificateSteps(RepairEvidence facts) {
        String swarmDirectory = facts.dataDirectory() + "/swarm";
        List<String> steps = new ArrayList<>();
        // Without a valid certificate Docker does not report the node's role, and the saved role may be stale.
        steps.add("sudo ls " + swarmDirectory
                + "/raft   # if this is missing or empty, the node is a worker: skip the other steps, and run sudo docker swarm leave --force,"
                + " followed by the command that sudo docker swarm join-token worker prints on a manager");
        if (facts.agentWithLeader().isPresent()) {
            steps.addAll(rejoinSteps(facts, LEAVE_SWARM));
            return steps;
        }
        if (facts.agentWithNewerState().isPresent()) {
            steps.add(
                    "holdfast status   # on " + facts.agentWithNewerState().get()
                            + ", which is running and may have newer Swarm state. Recover the Swarm there, and then run holdfast status here again");
            return steps;
        }
        steps.addAll(forceWithNewCertificateSteps(facts, swarmDirectory));
        return steps;
    }

    /** Returns the steps that back up the Swarm directory, force a new cluster here, and rejoin the other managers. */
    private static List<String> forceWithNewCertificateSteps(RepairEvidence facts, String swarmDirectory) {
        List<String> steps = new ArrayList<>();
        boolean alone = isOnlyManager(facts);
        String others = facts.otherManagers().isEmpty()
                ? "the other managers, if there are any"
                : Manager.displayNames(facts.otherManagers());
        if (!alone) {
            steps.add(
                    "sudo docker node ls   # on " + others
                            + ": continue only if this fails on all of them, and this host was the last one running."
                            + " If it works on one of them, rejoin this host instead. If one of them ran more recently, repair that one first");
        }
        steps.addAll(List.of(
                STOP_DOCKER
                        + (alone
                                ? ""
                                : "   # run this and the following steps only on the manager that was running most recently"),
                "sudo cp -a " + swarmDirectory + " " + swarmDirectory + ".before",
                "sudo rm " + swarmDirectory + "/docker-state.json",
                START_DOCKER,
                "sudo docker swarm init --force-new-cluster --advertise-addr " + addressOrPlaceholder(facts)
                        + "   # add --listen-addr, --data-path-addr and --data-path-port if this node had them"));
        if (!alone) {
            steps.add(
                    "sudo docker swarm join-token manager   # then on " + others
                            + ": back up the swarm directory with cp -a, run sudo docker swarm leave --force, and then run the printed join command");
        }
        return steps;
    }

    /**
     * Returns whether this node is known to be the only manager. An empty list of other managers is not enough,
     * because an agent that has never seen a leader knows no managers at all.
     */
    private static boolean isOnlyManager(RepairEvidence facts) {
        return facts.self().isPresent() && facts.otherManagers().isEmpty();
    }

    private static List<String> replaceRaftStateSteps(RepairEvidence facts) {
        String swarmDirectory = facts.dataDirectory() + "/swarm";
        if (isOnlyManager(facts)) {
            return List.of(
                    STOP_DOCKER,
                    "sudo mv " + swarmDirectory + " " + swarmDirectory + ".damaged-$(date +%s)",
                    "sudo cp -a BACKUP/swarm " + swarmDirectory + "   # use your most recent backup",
                    START_DOCKER);
        }
        // The host must join as a new node. With its old certificate and an empty Raft log, Docker panics.
        return rejoinSteps(
                facts,
                List.of(
                        STOP_DOCKER,
                        "sudo mv " + swarmDirectory + " " + swarmDirectory + ".damaged-$(date +%s)",
                        START_DOCKER));
    }

    private static ManualRepair raftStateOutdated(RepairEvidence facts) {
        return new ManualRepair(
                Reason.RAFT_STATE_FROM_BACKUP,
                Optional.of(facts.missingRaftEntries() + " changes are missing"),
                List.of(
                        START_DOCKER + "   # on " + Manager.displayNames(facts.otherManagers())
                                + ", which may have the missing changes",
                        "sudo holdfast heal now   # only if those managers are permanently lost, because this discards the missing changes"));
    }

    private static ManualRepair addressChanged(LocalFacts.AddressChange change, RepairEvidence facts) {
        List<String> steps = facts.agentWithLeader().isPresent()
                ? rejoinSteps(facts, LEAVE_SWARM)
                : restoreAddressSteps(change, facts);
        return new ManualRepair(Reason.ADDRESS_CHANGED, Optional.of(change.describe()), steps);
    }

    private static List<String> restoreAddressSteps(LocalFacts.AddressChange change, RepairEvidence facts) {
        String prefixLength = change.oldAddress() instanceof Inet6Address ? "/64" : "/24";
        String addAddress = "sudo ip addr add " + change.oldAddress().getHostAddress() + prefixLength + " dev "
                + change.interfaceName() + "   # use the original prefix length";
        if (facts.otherManagers().isEmpty()) {
            return List.of(addAddress);
        }
        return List.of(
                addAddress + "; also restore the old address on each of " + Manager.displayNames(facts.otherManagers())
                        + " whose address has changed",
                "sudo docker node ls   # the managers should then elect a leader automatically");
    }

    /** Returns the steps to leave a working Swarm and join it again as a manager. */
    private static List<String> rejoinSteps(RepairEvidence facts, List<String> leaveSteps) {
        String onManager = "   # on " + facts.agentWithLeader().orElse("a manager where docker node ls works");
        List<String> steps = new ArrayList<>();
        boolean mayBeOnlyManager = facts.self().isEmpty();
        String ifAlone = mayBeOnlyManager ? ". If there is no other manager, skip all steps and restore a backup" : "";
        steps.add("sudo docker node demote " + idOrPlaceholder(facts) + onManager
                + "; continue even if this fails after a forced recovery" + ifAlone);
        steps.addAll(leaveSteps);
        steps.addAll(List.of(
                "sudo docker swarm join-token manager" + onManager,
                "sudo docker swarm join --token TOKEN --advertise-addr " + addressOrPlaceholder(facts)
                        + " MANAGER:2377   # use the printed token and address; add --listen-addr and --data-path-addr if this node had them",
                "sudo docker node inspect --pretty " + idOrPlaceholder(facts) + onManager
                        + "; copy its labels and availability to the new node with docker node update",
                "sudo docker node rm " + idOrPlaceholder(facts) + onManager + ", once the old node is listed as Down"));
        return steps;
    }

    private static List<String> rejoinAsWorkerSteps(RepairEvidence facts, String nodeId) {
        return List.of(
                "sudo docker node ls   # on a manager; continue only if this node is listed as Down and will not get its old address back",
                "sudo docker swarm join-token worker   # on a manager",
                "sudo docker swarm leave --force   # stops all tasks on this host",
                "sudo docker swarm join --token TOKEN --advertise-addr " + addressOrPlaceholder(facts)
                        + " MANAGER:2377   # use the printed token and address",
                "sudo docker node rm " + nodeId
                        + "   # on a manager, after you have copied its labels to the new node");
    }

    private static String idOrPlaceholder(RepairEvidence facts) {
        return facts.self().map(Manager::id).orElse("NODE");
    }

    private static String addressOrPlaceholder(RepairEvidence facts) {
        return facts.addressChange()
                .map(change -> change.newAddress().getHostAddress())
                .or(() -> facts.self().flatMap(Manager::endpoint).map(Endpoint::host))
                .orElse("ADDRESS");
    }
}
