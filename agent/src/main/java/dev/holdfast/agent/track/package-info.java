/** Trackers, whose results decide an instance's effective priority and can put it into FAULT. */
@NullMarked
package dev.holdfast.agent.track;

import org.jspecify.annotations.NullMarked;
