/** {@code holdfast whatif}: predicts what the loss of hosts, a network or a witness would do. Pure: it works on the status of all agents. */
@NullMarked
package dev.holdfast.agent.whatif;

import org.jspecify.annotations.NullMarked;
