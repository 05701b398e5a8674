package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.World;
import java.net.Inet6Address;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A problem of this node that neither waiting nor a force fixes, with the steps that do. Pure.
 *
 * @param detail what was seen; may be empty
 * @param steps commands in order; a {@code #} comment gives the reason, or another host to run one on
 */
public record Diagnosis(Reason reason, String detail, List<String> steps) {

    /** Replaces control characters, so that a peer's name cannot inject a command. */
    public Diagnosis {
        steps = steps.stream().map(step -> step.replaceAll("\\p{Cc}", "?")).toList();
    }

    /** {@return the diagnosis; null if no known problem matches} */
    public static @Nullable Diagnosis of(World world) {
        SwarmSnapshot seen = world.engine().snapshot();
        return seen == null || NodeFacts.areHarmless(world) ? null : of(seen, NodeFacts.of(world));
    }

    static @Nullable Diagnosis of(SwarmSnapshot snapshot, NodeFacts known) {
        EngineFault fault = snapshot.engineFault();
        return switch (snapshot.state()) {
            case BROKEN, DOCKER_DOWN -> {
                if (fault == EngineFault.CERTIFICATE_EXPIRED) {
                    yield new Diagnosis(Reason.CERTIFICATE_EXPIRED, "", renewCertificateSteps(known));
                }
                if (fault == EngineFault.CLOCK_WRONG) {
                    yield new Diagnosis(
                            Reason.CLOCK_WRONG,
                            "",
                            List.of("timedatectl set-ntp true   # or set it by hand: date --set", RESTART));
                }
                if (fault == EngineFault.COPY_DAMAGED) {
                    yield new Diagnosis(Reason.COPY_DAMAGED, "", replaceCopySteps(known));
                }
                if (known.moved() != null
                        && (fault == EngineFault.ADDRESS_NOT_REACHED || fault == EngineFault.ADDRESS_NOT_LOCAL)) {
                    yield moved(known.moved(), known);
                }
                yield snapshot.isStuck() ? restart() : null;
            }
            case WORKER ->
                known.forcedInVain() && known.self() != null
                        ? restart()
                        : known.moved() != null && known.self() == null
                                ? new Diagnosis(
                                        Reason.ADDRESS_CHANGED,
                                        known.moved().text(),
                                        rejoinAsWorker(known, snapshot.nodeId()))
                                : null;
            case NO_LEADER, ELECTING, HAS_LEADER ->
                // If other managers still reach this one, its address is forwarded and not lost.
                known.moved() != null
                                && (snapshot.state() != SwarmState.HAS_LEADER
                                        || known.others().isEmpty())
                        ? moved(known.moved(), known)
                        : obstacleToForce(known);
            case INACTIVE -> known.forcedInVain() ? restart() : null;
            case LOCKED, STARTING -> null;
        };
    }

    /** {@return the description without the steps} */
    public String text() {
        return detail.isEmpty() ? reason.text() : reason.text() + " (" + detail + ")";
    }

    private static final String STOP = "systemctl stop docker.socket docker";
    private static final String START = "systemctl start docker";
    private static final List<String> LEAVE = List.of("docker swarm leave --force   # stops the tasks of this host");
    private static final String RESTART = "systemctl restart docker";

    private static Diagnosis restart() {
        return new Diagnosis(Reason.ENGINE_STUCK, "", List.of(RESTART));
    }

    private static @Nullable Diagnosis obstacleToForce(NodeFacts known) {
        if (known.liveRestore()) {
            return new Diagnosis(
                    Reason.LIVE_RESTORE,
                    "",
                    List.of(
                            "$EDITOR /etc/docker/daemon.json   # set \"live-restore\": false",
                            "systemctl reload docker"));
        }
        return known.diskFull() ? diskFull(known) : known.missing() > 0 ? oldCopy(known) : null;
    }

    private static Diagnosis diskFull(NodeFacts known) {
        return new Diagnosis(
                Reason.DISK_FULL,
                "",
                List.of("du -xsh " + known.dataFolder()
                        + "/*   # then free at least 64 MB; container logs are the usual cause"));
    }

    private static List<String> renewCertificateSteps(NodeFacts known) {
        String folder = known.dataFolder() + "/swarm";
        List<String> steps = new ArrayList<>();
        // An engine without a certificate does not tell its role, and the saved role may be out of date.
        steps.add("ls " + folder
                + "/raft   # if it is missing or empty, this is a worker: skip the other steps; run docker swarm leave --force,"
                + " and the command that docker swarm join-token worker prints on a manager");
        if (!known.leading().isEmpty()) {
            steps.addAll(rejoin(known, LEAVE));
            return steps;
        }
        if (!known.withNewerCopy().isEmpty()) {
            steps.add(
                    "holdfast heal status   # on " + known.withNewerCopy()
                            + ": that manager runs, and its copy may be newer. Heal there, then run holdfast heal status here again");
            return steps;
        }
        boolean alone = isOnlyManager(known);
        String others =
                known.others().isEmpty() ? "the other managers, if there are any" : Manager.names(known.others());
        if (!alone) {
            steps.add("docker node ls   # on " + others
                    + ": continue only if this fails on all of them, and this host was the last one running."
                    + " If it works on one, leave and join here. If one ran later, repair it first");
        }
        steps.addAll(List.of(
                STOP + (alone ? "" : "   # from here on only on one manager, the one that ran last"),
                "cp -a " + folder + " " + folder + ".before",
                "rm " + folder + "/docker-state.json",
                START,
                "docker swarm init --force-new-cluster --advertise-addr " + address(known)
                        + "   # add --listen-addr, --data-path-addr and --data-path-port if this node had them"));
        if (!alone) {
            steps.add(
                    "docker swarm join-token manager   # then on " + others
                            + ": back up its own swarm folder with cp -a, run docker swarm leave --force, and the command that this prints");
        }
        return steps;
    }

    /** An agent that has never seen a leader does not know the other managers. */
    private static boolean isOnlyManager(NodeFacts known) {
        return known.self() != null && known.others().isEmpty();
    }

    private static List<String> replaceCopySteps(NodeFacts known) {
        String folder = known.dataFolder() + "/swarm";
        if (isOnlyManager(known)) {
            return List.of(
                    STOP,
                    "mv " + folder + " " + folder + ".damaged-$(date +%s)",
                    "cp -a BACKUP/swarm " + folder + "   # the newest that you have",
                    START);
        }
        // The node must join anew. With its old certificate and an empty log, the engine panics.
        return rejoin(known, List.of(STOP, "mv " + folder + " " + folder + ".damaged-$(date +%s)", START));
    }

    private static Diagnosis oldCopy(NodeFacts known) {
        return new Diagnosis(
                Reason.COPY_OLD,
                known.missing() + " changes are missing",
                List.of(
                        START + "   # on " + Manager.names(known.others())
                                + ": each of them may have what is missing here",
                        "holdfast heal now   # only if they are lost for good: it gives up what is missing"));
    }

    private static Diagnosis moved(LocalFacts.AddressChange moved, NodeFacts known) {
        String lost = moved.lost().getHostAddress();
        String add = "ip addr add " + lost + (moved.lost() instanceof Inet6Address ? "/64" : "/24") + " dev "
                + moved.interfaceName();
        List<String> steps = !known.leading().isEmpty()
                ? rejoin(known, LEAVE)
                : known.others().isEmpty()
                        ? List.of(add + "   # with the prefix length that it had")
                        : List.of(
                                add + "   # with the prefix length that it had; and its old address on each of "
                                        + Manager.names(known.others()) + " that has a new one, too",
                                "docker node ls   # the leader comes back by itself within a minute");
        return new Diagnosis(Reason.ADDRESS_CHANGED, moved.text(), steps);
    }

    /** The steps to leave a working Swarm and join it again. */
    private static List<String> rejoin(NodeFacts known, List<String> leave) {
        String onManager =
                "   # on " + (known.leading().isEmpty() ? "a manager where docker node ls answers" : known.leading());
        List<String> steps = new ArrayList<>();
        steps.add("docker node demote " + id(known) + onManager + "; if this fails after a force, continue"
                + (known.self() == null ? ". If there is no other manager, skip all steps and restore a backup" : ""));
        steps.addAll(leave);
        steps.addAll(List.of(
                "docker swarm join-token manager" + onManager,
                "docker swarm join --token TOKEN --advertise-addr " + address(known)
                        + " MANAGER:2377   # as printed there; add --listen-addr and --data-path-addr if this node had them",
                "docker node inspect --pretty " + id(known) + onManager
                        + "; give its labels and availability to the new node, with docker node update",
                "docker node rm " + id(known) + onManager + ", once it is listed as Down"));
        return steps;
    }

    private static List<String> rejoinAsWorker(NodeFacts known, String nodeId) {
        return List.of(
                "docker node ls   # on a manager; go on only if it lists this node as Down, and the old address will not come back",
                "docker swarm join-token worker   # on a manager",
                "docker swarm leave --force   # stops the tasks of this host",
                "docker swarm join --token TOKEN --advertise-addr " + address(known)
                        + " MANAGER:2377   # as printed there",
                "docker node rm " + nodeId + "   # on a manager, after you have given its labels to the new node");
    }

    private static String id(NodeFacts known) {
        return known.self() == null ? "NODE" : known.self().id();
    }

    private static String address(NodeFacts known) {
        Endpoint own = known.self() == null ? null : known.self().endpoint();
        return known.moved() != null ? known.moved().now().getHostAddress() : own == null ? "ADDRESS" : own.host();
    }
}
