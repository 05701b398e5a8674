/** The engine's configuration: instances, sync groups and VIPs. */
@NullMarked
package dev.holdfast.vrrp.engine.spec;

import org.jspecify.annotations.NullMarked;
