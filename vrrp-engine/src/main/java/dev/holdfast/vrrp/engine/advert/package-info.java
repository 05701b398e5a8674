/** Sends, receives, checks and signs advertisements. */
@NullMarked
package dev.holdfast.vrrp.engine.advert;

import org.jspecify.annotations.NullMarked;
