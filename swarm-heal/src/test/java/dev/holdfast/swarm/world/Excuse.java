package dev.holdfast.swarm.world;

/** Damage that no agent could have prevented. Each run counts these. */
enum Excuse {
    /** A quorum or another force was hidden from the host that forced, or came after its last look. */
    HIDDEN_QUORUM,
    /** A fault took another vote after the last look. */
    VOTE_LOST_UNSEEN,
    /** Enough managers stayed during a restart, but they did not reach each other. The quorum is back with the engine. */
    OTHERS_CUT_APART,
    /** Swarm moved a task after a force, while the host that forced was off or stood still. */
    NOBODY_TO_PIN,
    /** The same, where the agent tried and the engine refused. */
    PINS_REFUSED,
    /** The same, where the engine took seconds for each answer. */
    PINS_TOO_SLOW,
    /** A node saw no leader for minutes after it had joined. Its old entry keeps the labels, and the status asks for them. */
    LABELS_LEFT_TO_A_PERSON,
    /** Across a restart only the wall clock tells how old a call is, and it has jumped. */
    CLOCK_JUMPED
}
