/** Creates the first configuration from facts about this host. */
@NullMarked
package dev.holdfast.agent.init;

import org.jspecify.annotations.NullMarked;
