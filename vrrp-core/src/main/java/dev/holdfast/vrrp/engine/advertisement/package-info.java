/** Sends, receives, checks and signs advertisements. */
@NullMarked
package dev.holdfast.vrrp.engine.advertisement;

import org.jspecify.annotations.NullMarked;
