/**
 * The state machine that makes a wrong forced recovery harmless.
 *
 * <p>A lone manager cannot tell a network partition from a power failure. If it forces a new cluster and the old
 * managers are still running, Docker tells them to delete their state as soon as they connect to it. So the manager
 * first blocks them, and lets them in only when they have nothing to lose:
 *
 * <pre>
 * force --> block --+-- too few old managers are left to have been a quorum --> release, and Docker merges
 *                   +-- the other side has a leader --> compare --+-- only this side has changed --> release
 *                                                                 +-- this side has not changed  --> yield
 *                                                                 +-- both have changed          --> holdfast heal keep
 * </pre>
 *
 * <p>Start with {@link dev.holdfast.swarm.core.quarantine.QuarantineMachine}. Agents send each other no commands. Each
 * one fetches the signed {@link dev.holdfast.swarm.core.quarantine.ManagerReport}s of the others, and copies the forks
 * and decisions that concern it.
 */
@NullMarked
package dev.holdfast.swarm.core.quarantine;

import org.jspecify.annotations.NullMarked;
