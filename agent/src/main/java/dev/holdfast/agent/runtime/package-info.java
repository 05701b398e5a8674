/**
 * The lowest layer of the agent: process infrastructure that all other packages use.
 *
 * <p>This package has the default paths, the shared exceptions, and {@code ConfigWatcher}, which loads and watches the
 * configuration file. The subpackages are independent topics. Start reading at {@code LogSetup} for logging,
 * {@code Scheduler} for periodic tasks, {@code ScriptRunner} for scripts, {@code SystemdNotifier} for systemd, and
 * {@code TextFormat} or {@code JsonCodec} for output.
 */
@NullMarked
package dev.holdfast.agent.runtime;

import org.jspecify.annotations.NullMarked;
