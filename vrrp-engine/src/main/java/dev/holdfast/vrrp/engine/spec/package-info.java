/** What is configured: instances, groups and addresses. */
@NullMarked
package dev.holdfast.vrrp.engine.spec;

import org.jspecify.annotations.NullMarked;
