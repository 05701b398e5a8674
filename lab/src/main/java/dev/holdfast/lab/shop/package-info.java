/**
 * A small online shop with real databases on a real Swarm, which the chaos test, the benchmarks and the demo use to
 * measure downtime and data loss.
 *
 * <p>Start with {@code Shop}, which deploys the services. {@code Orders} writes to them and checks what survived, and
 * {@code Machines} powers the hosts off and on.
 */
@NullMarked
package dev.holdfast.lab.shop;

import org.jspecify.annotations.NullMarked;
