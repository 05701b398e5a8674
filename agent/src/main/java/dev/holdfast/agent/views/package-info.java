/** Collects the reports of all hosts, and serves them to commands, page and metrics. */
@NullMarked
package dev.holdfast.agent.views;

import org.jspecify.annotations.NullMarked;
