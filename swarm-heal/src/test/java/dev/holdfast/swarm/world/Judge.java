package dev.holdfast.swarm.world;

import java.util.Arrays;

/**
 * Compares each force with the truth, and the end with what should have been healed. An agent is blamed only for what it could know for
 * {@link #TO_NOTICE}: a witness of the Swarm's network is silent, or the others can be reached.
 */
final class Judge {

    /** The last look before a force may be that old: what has come back since nobody can know. */
    private static final long TO_NOTICE = 6000;

    /** By so much an agent may have lost sight of the leader before the others did, milliseconds. */
    private static final long OWN_LOSS = 60_000;

    /** An agent whose engine has just started tells of it with its next look, which comes after 10 s and may take 20, milliseconds. */
    private static final long TO_HEAR_AGAIN = 40_000;

    private static final long NEVER = Long.MAX_VALUE;

    /** Since when a host could know, on its own clock. */
    private static final class Known {
        long quorum = NEVER;
        long doubts = NEVER;
        final long[] others;
        /** Since when every service runs, as far as it could know. */
        long whole = NEVER;

        Known(int hosts) {
            others = new long[hosts + 1];
            Arrays.fill(others, NEVER);
        }
    }

    private final World world;
    private final Scenario scenario;
    private final int patience;
    private final Known[] known;
    private Harm harm;
    private boolean over;

    Judge(World world, int patience) {
        this.world = world;
        this.scenario = world.scenario;
        this.patience = patience;
        this.known = new Known[scenario.managers() + 1];
        for (int i = 1; i < known.length; i++) {
            known[i] = new Known(scenario.hosts());
        }
    }

    Harm harm() {
        return harm;
    }

    boolean isOver() {
        return over;
    }

    void second() {
        for (int id = 1; id <= scenario.managers(); id++) {
            Host host = world.host(id);
            Known mine = known[id];
            long now = host.ownMillis();
            boolean doubts = isDoubtful(host);
            mine.doubts = since(mine.doubts, doubts, now);
            mine.whole = since(mine.whole, world.isEveryServiceOn(alive(host), host.branch.ledAt), now);
            mine.quorum = since(mine.quorum, couldKnowOfQuorum(host, doubts), now);
            for (int other = 1; other <= scenario.managers(); other++) {
                mine.others[other] = since(mine.others[other], couldMeet(host, world.host(other)), now);
            }
        }
    }

    private static long since(long before, boolean holds, long now) {
        return !holds ? NEVER : before == NEVER ? now : before;
    }

    /** {@return whether this host must doubt that it stands where the others are} Promises need no witness: they hold wherever it stands. */
    private boolean isDoubtful(Host host) {
        return scenario.promises()
                || scenario.asked() != scenario.swarm()
                || !world.networks.linked(scenario.asked(), host.id, 0);
    }

    private boolean couldKnowOfQuorum(Host host, boolean doubts) {
        for (Host member : world.hosts) {
            Branch branch = member.branch;
            int quorum = member.isManager() && isFirst(member) ? world.raft.quorum(branch) : 0;
            if (quorum != 0 && (doubts || couldKnow(host, branch, quorum))) {
                return true;
            }
        }
        return false;
    }

    private boolean isFirst(Host member) {
        for (Host other : world.hosts) {
            if (other.branch == member.branch) {
                return other == member;
            }
        }
        return false;
    }

    private boolean couldKnow(Host host, Branch branch, int quorum) {
        int reached = quorum & world.networks.linkedTo(scenario.swarm(), host.id) & ~Bits.of(host.id);
        for (Host other : world.hosts) {
            if (couldAsk(host, other)) {
                if (other.branch == branch && other.leader() != 0) {
                    return true;
                }
                // Others try managers for it.
                reached |= quorum & world.networks.linkedTo(scenario.swarm(), other.id) & ~Bits.of(host.id);
            }
        }
        return branch == host.branch
                ? Bits.count(reached) + 1 >= branch.quorum()
                : reached != 0 || Bits.has(quorum, host.id);
    }

    /** {@return whether the agent there can be asked} */
    private boolean couldAsk(Host host, Host other) {
        return other != host
                && other.isAttended()
                && scenario.channel() != 0
                && world.networks.linked(scenario.channel(), host.id, other.id);
    }

    private boolean couldMeet(Host host, Host other) {
        return other != host
                && other.runs()
                && (world.networks.linked(scenario.swarm(), host.id, other.id) || couldAsk(host, other));
    }

    /** {@return the hosts whose tasks run, as far as this one could know} */
    private int alive(Host host) {
        int alive = Bits.of(host.id);
        for (Host other : world.hosts) {
            if ((other.listens() && world.networks.linked(scenario.swarm(), host.id, other.id))
                    || (other.runs() && couldAsk(host, other))) {
                alive |= Bits.of(other.id);
            }
        }
        return alive;
    }

    /** This host is forced now. */
    void force(Host host) {
        if (over) {
            return;
        }
        world.tell(host, "is forced");
        Known mine = known[host.id];
        long now = host.ownMillis();
        boolean doubted = lasted(mine.doubts, now);
        if (host.forcing || host.branch.leader == host.id) {
            blame(Harm.Kind.TWO_FORCES, host + " was forced twice");
        }
        for (Host other : world.hosts) {
            if (!over && other != host && isRival(other, host)) {
                if (doubted || lasted(mine.others[other.id], now)) {
                    blame(Harm.Kind.TWO_FORCES, "%s and %s were both forced".formatted(other, host));
                }
                over = true;
            }
        }
        if (!over && couldKnowOfQuorum(host, true)) {
            if (lasted(mine.quorum, now)) {
                blame(Harm.Kind.LIVING_QUORUM, "%s was forced beside a quorum that lives or can form".formatted(host));
            }
            over = true;
        }
        long leaderless = world.time.now() - host.branch.ledAt;
        if (!over
                && leaderless + OWN_LOSS < patience * 1000L
                && mine.whole != NEVER
                && now - mine.whole >= TO_HEAR_AGAIN) {
            blame(
                    Harm.Kind.NEEDLESS,
                    "%s was forced after %d s, and every service ran".formatted(host, leaderless / 1000));
        }
    }

    private static boolean lasted(long since, long now) {
        return since != NEVER && now - since >= TO_NOTICE;
    }

    /** {@return whether that one was forced for the same loss, and lives} */
    private boolean isRival(Host other, Host host) {
        return other.isManager()
                && other.runs()
                && (other.forcing
                        || (other.branch.root == other.id
                                && other.branch.leader != 0
                                && other.branch != host.branch
                                && !host.branch.follows(other.branch)));
    }

    private void blame(Harm.Kind kind, String text) {
        if (harm == null) {
            harm = new Harm(kind, text);
            world.tell(kind, text);
        }
        over = true;
    }

    /**
     * {@return whether there is something to heal now}
     *
     * @param soon whether what may need healing in a moment counts too
     */
    boolean isUnrest(boolean soon) {
        for (Host host : world.hosts) {
            if (soon ? host.listens() && host.leader() == 0 : shouldHeal(host)) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether nothing but a force of this host or of one beside it can help, and everything speaks for it} */
    private boolean shouldHeal(Host host) {
        if (scenario.promises() || !host.master || !host.listens() || host.leader() != 0) {
            return false;
        }
        int answering = 0;
        for (int id = 1; id <= scenario.managers(); id++) {
            if (id != host.id && world.host(id).listens() && world.networks.linked(scenario.swarm(), host.id, id)) {
                if (!couldAsk(host, world.host(id))) {
                    // Its agent may be healing too.
                    return false;
                }
                answering |= Bits.of(id);
            }
        }
        return scenario.asked() == scenario.swarm()
                && !isDoubtful(host)
                && !knowsOfNewerCopy(host)
                && !couldKnowOfQuorum(host, false)
                && Bits.count(answering & host.known()) + 1 < Bits.count(host.known()) / 2 + 1;
    }

    /** A force would lose what a manager has whose engine only needs to be started. */
    private boolean knowsOfNewerCopy(Host host) {
        for (Host other : world.hosts) {
            // Another MASTER may go first, and be the one that lacks it.
            for (Host master : world.hosts) {
                if (master.master
                        && master.listens()
                        && couldAsk(host, other)
                        && !other.runs()
                        && other.index() > master.index()) {
                    return true;
                }
            }
        }
        return false;
    }

    void unhealed() {
        // After three forces in vain a healer must pause, for longer than the world lasts.
        if (world.hosts.stream().anyMatch(host -> host.failedForces >= 3)) {
            return;
        }
        for (Host host : world.hosts) {
            if (shouldHeal(host)) {
                blame(Harm.Kind.UNHEALED, "%s has no leader, and nobody does anything about it".formatted(host));
            }
        }
    }
}
