/** Output helpers: plain-text formatting, JSON encoding, and the sanitizing of untrusted strings. */
@NullMarked
package dev.holdfast.agent.runtime.text;

import org.jspecify.annotations.NullMarked;
