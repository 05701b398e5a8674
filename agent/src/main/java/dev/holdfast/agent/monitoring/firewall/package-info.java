/**
 * Detects firewalls between the hosts by sending test packets between their agents. {@code holdfast doctor} tests all
 * required traffic, and the agent periodically tests the overlay network traffic. Start at {@code FirewallProbes}.
 */
@NullMarked
package dev.holdfast.agent.monitoring.firewall;

import org.jspecify.annotations.NullMarked;
