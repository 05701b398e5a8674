package dev.holdfast.swarm.managers;

/**
 * This agent's record ({@value #FILE}) of who may create the first Swarm. {@link BootstrapPolicy} has the rules.
 *
 * @param nonce identifies the attempt; empty with {@link Kind#NOBODY}
 * @param holder the agent that holds the claim, for display
 */
record BootstrapClaim(Kind kind, String nonce, String holder) {

    enum Kind {
        /** Nobody holds the claim. */
        NOBODY,
        /** This agent has yielded to another, and has no attempt of its own. */
        YIELDED,
        /** This agent holds the claim and has not begun. */
        OWN,
        /** This agent holds the claim and has called its engine, or was about to. */
        BEGUN
    }

    static final String FILE = "bootstrap.json";
    static final BootstrapClaim NOBODY = new BootstrapClaim(Kind.NOBODY, "", "");

    /** Keeps this agent's claim, or starts a new attempt. */
    BootstrapClaim claimed(String self, String freshNonce) {
        return kind == Kind.OWN || kind == Kind.BEGUN ? this : new BootstrapClaim(Kind.OWN, freshNonce, self);
    }

    /** Yields to another agent. This permanently ends this agent's attempt. */
    BootstrapClaim yieldedTo(String agent, String attempt) {
        if (kind == Kind.BEGUN) {
            throw new IllegalStateException("cannot yield an attempt that has begun");
        }
        return new BootstrapClaim(Kind.YIELDED, attempt, agent);
    }

    /** {@return whether this agent holds the claim for that attempt} */
    boolean holds(String attempt) {
        return (kind == Kind.OWN || kind == Kind.BEGUN) && nonce.equals(attempt);
    }

    /** The engine is about to be called. */
    BootstrapClaim begun() {
        if (kind != Kind.OWN && kind != Kind.BEGUN) {
            throw new IllegalStateException("cannot begin another agent's attempt");
        }
        return new BootstrapClaim(Kind.BEGUN, nonce, holder);
    }

    /** The only call of this attempt is over and had no effect. */
    BootstrapClaim takenBack() {
        return kind == Kind.BEGUN ? new BootstrapClaim(Kind.OWN, nonce, holder) : this;
    }
}
