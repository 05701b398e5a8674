/** The running agent's interfaces: read-only HTTP, and the control socket that the command line calls. */
@NullMarked
package dev.holdfast.agent.api;

import org.jspecify.annotations.NullMarked;
