/** Connects the VRRP engine to the rest of the agent: its transitions, priorities and probes. */
@NullMarked
package dev.holdfast.agent.vrrp;

import org.jspecify.annotations.NullMarked;
