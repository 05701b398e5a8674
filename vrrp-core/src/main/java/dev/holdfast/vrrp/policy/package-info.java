/** Pure logic that surrounds the protocol: how trackers affect a router's priority, and how sync groups fail over. */
@NullMarked
package dev.holdfast.vrrp.policy;

import org.jspecify.annotations.NullMarked;
