package dev.holdfast.swarm.world;

import java.util.Objects;
import java.util.stream.Stream;

/** Why no agent is to blame for a harm. Each run counts and prints them all, and fails if one is too common. */
enum Excuse {
    // What no agent can know.
    /** The network was split with the witness on the minority's side, and no agent of the majority could be asked. */
    WITNESS_WITH_MINORITY(12),
    /** Otherwise a quorum or another force was hidden from the host that forced, or came after its last look. */
    HIDDEN_QUORUM(2),
    /** A fault took another vote after the last look. */
    VOTE_LOST_UNSEEN(1),
    /** Enough managers stayed during a restart, but they did not reach each other. The quorum is back with the engine. */
    OTHERS_CUT_APART(1),
    /** Across a restart only the wall clock tells how old a call is, and it has jumped. */
    CLOCK_JUMPED(1),
    /** A manager joined just before the leader was lost, so the agent counts too few and takes a quorum for possible. */
    MEMBER_UNSEEN(1),
    /** A task with data was moving when the leader was lost, so nobody knows where its newest data is. */
    DATA_MOVING(2),
    /** No witness on the Swarm's network answers, so the host may be the one that is cut off. */
    NO_WITNESS(2),
    /** A manager answers but its agent does not, so that agent may be healing too. */
    AGENT_SILENT(2),
    /** No agent that could write its state had the time to see the change while a manager was lost. */
    CHANGE_UNSEEN(1),
    /** The agent or its engine was away after a restart. Later it can't tell who has started or stopped a container. */
    CONTAINER_UNSEEN(2),
    /** The leader of another copy stopped an {@code on-failure} task, which now looks as if it had completed. */
    STOPPED_BY_RIVAL(1),
    /** The leader of another copy started a task, on a node that has no agent to report it or that was alive at the force. */
    STARTED_BY_RIVAL(1),

    // What no agent can do.
    /** The host that forced was off or stood still, or had no working agent, when Swarm started the task. */
    HEALER_AWAY(1),
    /** The same, where the engine refused the agent's calls. */
    CALLS_REFUSED(2),
    /** The same, where the engine took seconds for each answer. */
    PINS_TOO_SLOW(1),
    /** Swarm started a task beside its predecessor, and no call of an agent had touched either. */
    SWARM_OVERLAPS(3),
    /** The repair needs the channel between the agents or a rejoin, and the configuration has switched that off. */
    SWITCHED_OFF(10),
    /** An operator has forced, so what follows is up to that operator. */
    FORCED_BY_HAND(2),

    // What an agent leaves to the operator, and says so.
    /** The engine refused each try of the one call that was needed. */
    GAVE_UP(2),
    /** A status names the dropped change. */
    CHANGE_NAMED(10),
    /** Replicas have data of their own on several hosts, and no pin can protect it. */
    REPLICAS_WITH_DATA(2),
    /** A manager with a newer copy only needs its engine started, or its agent allowed to act. */
    NEWER_COPY_UNFIT(1),
    /** Two Swarms have leaders, and giving up either would lose changes or a working quorum. */
    FORK_KEPT(1),
    /** Another manager was back before the restart of Docker, which would now cost the quorum. */
    RESTART_COSTS_QUORUM(2),
    /** A node saw no leader for minutes after it had joined. Its old entry keeps the labels, and the status asks for them. */
    LABELS_LEFT_TO_A_PERSON(1);

    /** In how many of a hundred random worlds it may occur. */
    final int maxPercent;

    Excuse(int maxPercent) {
        this.maxPercent = maxPercent;
    }

    /** {@return this excuse if it applies; otherwise null} */
    Excuse when(boolean applies) {
        return applies ? this : null;
    }

    /** {@return the first one that is not null; null if all are} */
    static Excuse first(Excuse... excuses) {
        return Stream.of(excuses).filter(Objects::nonNull).findFirst().orElse(null);
    }
}
