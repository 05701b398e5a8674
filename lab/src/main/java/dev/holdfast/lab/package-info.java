/**
 * A test lab that runs the built agent against real Docker engines, keepalived and FRR, on hosts that are network
 * namespaces. The end-to-end tests use it, as do the benchmarks, the chaos test and the demo in the subpackages.
 *
 * <p>Start with {@code Lab}, which creates each {@code Host} and cleans up afterward. {@code AgentProcess},
 * {@code Dockerd} and {@code Keepalived} run programs on a host, and {@code AgentCluster} and {@code SwarmCluster}
 * combine them into clusters. {@code Link} and {@code SwitchFilter} inject network faults, while {@code Sniffer},
 * {@code VipWatch} and {@code Probe} observe the effects.
 */
@NullMarked
package dev.holdfast.lab;

import org.jspecify.annotations.NullMarked;
