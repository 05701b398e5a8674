/** What the engine reports: status, events and errors. */
@NullMarked
package dev.holdfast.vrrp.engine.status;

import org.jspecify.annotations.NullMarked;
