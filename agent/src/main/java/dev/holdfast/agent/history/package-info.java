/** What has happened on all hosts. Start at {@code Recorder}. */
@NullMarked
package dev.holdfast.agent.history;

import org.jspecify.annotations.NullMarked;
