/** What is configured: instances, groups, addresses, routes and rules. */
@NullMarked
package dev.holdfast.vrrp.engine.spec;

import org.jspecify.annotations.NullMarked;
