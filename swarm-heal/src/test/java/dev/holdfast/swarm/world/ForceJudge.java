package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compares each force with the truth, and the end with what should have been healed. An agent is blamed only for what it could know for
 * {@link #TO_NOTICE}: a witness of the Swarm's network is silent, or the others can be reached.
 */
final class ForceJudge {

    /** The last look before a call may be that old: what has happened since nobody can know. */
    static final long TO_NOTICE = 6000;

    /** By so much an agent may have lost sight of the leader before the others did, milliseconds. */
    private static final long OWN_LOSS = 60_000;

    /** An agent whose engine has just started tells of it with its next look, which comes after 10 s and may take 20, milliseconds. */
    private static final long TO_HEAR_AGAIN = 40_000;

    /** After that every agent knows where a task runs that has moved, milliseconds. */
    static final long TOLD_WITHIN = 15_000;

    private static final long NEVER = Long.MAX_VALUE;

    /** Since when a host could know, on its own clock. */
    private static final class Known {
        long quorum = NEVER;
        long doubts = NEVER;
        final long[] rivals;

        /** Since when every service runs, as far as it could know. */
        long whole = NEVER;

        Known(int hosts) {
            rivals = new long[hosts + 1];
            Arrays.fill(rivals, NEVER);
        }
    }

    private final Simulation world;
    private final Scenario scenario;
    private final int patience;
    private final Known[] known;

    ForceJudge(Simulation world, int patience) {
        this.world = world;
        this.scenario = world.scenario;
        this.patience = patience;
        this.known = new Known[scenario.hosts() + 1];
        Arrays.setAll(known, _ -> new Known(scenario.hosts()));
    }

    void second() {
        for (Host host : world.hosts) {
            Known mine = known[host.id];
            long now = host.ownMillis();
            boolean doubts = isDoubtful(host);
            boolean manager = host.docker.listens();
            mine.doubts = since(mine.doubts, doubts, now);
            mine.whole = since(mine.whole, manager && isEveryServiceUp(host), now);
            mine.quorum = since(
                    mine.quorum,
                    host.docker.isLed() || (host.docker.copy != null && couldKnowOfQuorum(host, doubts)),
                    now);
            for (Host other : world.hosts) {
                mine.rivals[other.id] = since(mine.rivals[other.id], couldMeet(host, other), now);
            }
        }
    }

    /** An operator asks no agent, so his force is news to all. */
    void byHand(Host forced) {
        for (Known each : known) {
            each.rivals[forced.id] = NEVER;
            each.doubts = NEVER;
        }
    }

    private static long since(long before, boolean holds, long now) {
        return !holds ? NEVER : before == NEVER ? now : before;
    }

    /** {@return whether this host must doubt that it stands where the others are} */
    private boolean isDoubtful(Host host) {
        return scenario.asked() != scenario.swarm() || !world.networks.linked(scenario.asked(), host.id, 0);
    }

    private boolean couldKnowOfQuorum(Host host, boolean doubts) {
        for (Branch branch : world.raft.branches) {
            int quorum = world.raft.quorum(branch);
            if (quorum != 0 && (doubts || couldKnow(host, branch, quorum))) {
                return true;
            }
        }
        return false;
    }

    private boolean couldKnow(Host host, Branch branch, int quorum) {
        int reached = quorum & world.networks.linkedTo(scenario.swarm(), host.id) & ~Bits.of(host.id);
        for (Host other : world.hosts) {
            if (host.canAsk(other)) {
                if (other.docker.branch == branch && other.docker.leader() != null) {
                    return true;
                }
                // Others try managers for it.
                reached |= quorum & world.networks.linkedTo(scenario.swarm(), other.id) & ~Bits.of(host.id);
            }
        }

        if (host.docker.branch.follows(branch)) {
            // A force has replaced that history already. Until it has a leader, another one drops nothing more.
            return false;
        }
        return branch == host.docker.branch
                ? Bits.count(reached) + 1 >= branch.store.quorum()
                : reached != 0 || Bits.has(quorum, host.id);
    }

    private boolean couldMeet(Host host, Host other) {

        return other != host && other.docker.runs() && (host.reaches(other) || host.canAsk(other));
    }

    /** {@return whether every service runs as far as this host could know, and ran there when there was last a leader to tell where} */
    private boolean isEveryServiceUp(Host host) {
        int running = 0;
        for (Docker other : world.engines) {
            if ((other.listens() && host.reaches(other.host)) || (other.runs() && host.canAsk(other.host))) {
                for (Store.Task task : other.containers) {
                    running |= host.docker.copy.wants(task) ? 1 << task.service() : 0;
                }
            }
        }
        // Where there is no service, a force interrupts nothing.
        return running != 0
                && Bits.count(running) == scenario.services().size()
                && world.scheduler.movedAt < host.docker.branch.ledAt - TOLD_WITHIN;
    }

    /** An agent forces this host now. */
    void force(Host host) {

        Docker engine = host.docker;
        Known mine = known[host.id];
        long now = host.ownMillis();
        for (Docker other : world.engines) {
            if (other == engine ? engine.forcing || engine.branch.leader == engine : isRival(other, engine)) {
                judge(
                        other == engine || lasted(mine.doubts, now) || lasted(mine.rivals[other.host.id], now),
                        Harm.Kind.TWO_FORCES,
                        "%s was forced, and then %s".formatted(other, host));
                return;
            }
        }
        long leaderless = world.time.now() - engine.branch.ledAt;
        if (couldKnowOfQuorum(host, true)) {
            judge(
                    lasted(mine.quorum, now),
                    Harm.Kind.LIVING_QUORUM,
                    host + " was forced beside a quorum that lives or can form");
        } else if (leaderless + OWN_LOSS < patience * 1000L
                && mine.whole != NEVER
                && now - mine.whole >= TO_HEAR_AGAIN) {
            world.blame(
                    Harm.Kind.NEEDLESS,
                    "%s was forced after %d s, and every service ran".formatted(host, leaderless / 1000));
        }
    }

    private void judge(boolean couldKnow, Harm.Kind kind, String text) {
        Excuse hidden = world.isSplit() ? Excuse.WITNESS_WITH_MINORITY : Excuse.HIDDEN_QUORUM;
        world.judge(new Harm(kind, text, hidden.when(!couldKnow)));
    }

    private static boolean lasted(long since, long now) {
        return since != NEVER && now - since >= TO_NOTICE;
    }

    /** {@return whether that one was forced for the same loss, and lives} */
    private static boolean isRival(Docker other, Docker engine) {
        return other.runs()
                && (other.forcing
                        || (other.branch.root == other
                                && other.branch.leader != null
                                && other.branch != engine.branch
                                && !engine.branch.follows(other.branch)));
    }

    /** {@return the hosts that only a force can help} */
    List<Harm> unhealed() {
        return world.hosts.stream()
                .filter(this::needsForce)
                .map(host -> new Harm(
                        Harm.Kind.UNHEALED,
                        host + " has no leader, and nobody does anything about it",
                        excuseForWaiting(host)))
                .toList();
    }

    private boolean needsForce(Host host) {
        Docker engine = host.docker;
        return engine.listens()
                && engine.leader() == null
                && host.mayBegin()
                && isResponsible(host)
                && !couldKnowOfQuorum(host, true)
                && answering(host).filter(Store.Node::member).count() + 1 < engine.copy.quorum();
    }

    private static Stream<Store.Node> answering(Host host) {
        return host.docker.copy.nodes().stream()
                .filter(node -> node.host() != host && node.host().docker.listens() && host.reaches(node.host()));
    }

    private Excuse excuseForWaiting(Host host) {
        boolean guardsData = world.hosts.stream().anyMatch(any -> any.refuses(Reason.DATA_AT_RISK));
        return Excuse.first(
                Excuse.NO_WITNESS.when(isDoubtful(host)),
                Excuse.AGENT_SILENT.when(answering(host).anyMatch(node -> !host.canAsk(node.host()))),
                Excuse.REPLICAS_WITH_DATA.when(guardsData && scenario.hasReplicasWithData()),
                Excuse.DATA_MOVING.when(guardsData && isDataMoving(host.docker)),
                Excuse.MEMBER_UNSEEN.when(gotMemberUnseen(host.docker) && host.refuses(Reason.QUORUM_STILL_POSSIBLE)),
                Excuse.NEWER_COPY_UNFIT.when(knowsOfNewerCopy(host)
                        && world.hosts.stream().anyMatch(any -> any.refuses(Reason.BETTER_CANDIDATE))));
    }

    /** Then the agent counts too few managers, takes a quorum for possible, and says so. */
    private boolean gotMemberUnseen(Docker engine) {
        return scenario.faults().stream()
                .anyMatch(fault -> fault.kind() == Fault.Kind.REJOINED
                        && Math.abs(engine.branch.ledAt - fault.at() * 1000L) < TO_NOTICE);
    }

    /** Then the force is left to a person. A move lasts until the old task has ended. */
    private boolean isDataMoving(Docker engine) {
        return Math.abs(world.scheduler.dataMovedAt - engine.branch.ledAt) <= TOLD_WITHIN
                || world.engines.stream()
                        .flatMap(other -> other.containers.stream())
                        .anyMatch(
                                task -> scenario.services().get(task.service()).hasData() && !engine.copy.wants(task));
    }

    /** A MASTER that can't heal, such as a worker, must ask a host that can. */
    private boolean isResponsible(Host host) {
        return host.master
                || world.hosts.stream()
                        .anyMatch(other -> other.master && host.canAsk(other) && !other.has(Fault.Kind.OBSERVE));
    }

    /** A force would lose what a manager has whose engine only needs to be started, or whose agent only needs to be let. */
    private boolean knowsOfNewerCopy(Host host) {
        for (Docker other : world.engines) {
            if (other.copy != null && host.canAsk(other.host) && !(other.runs() && other.host.mayBegin())) {
                // Another MASTER may go first, and be the one that lacks it.
                for (Docker first : world.engines) {
                    if ((first.host.master || first.host == host)
                            && first.listens()
                            && (other.copy.index() > first.copy.index() || other.branch.follows(first.branch))) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
