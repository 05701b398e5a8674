/** The addresses that the administrator has allowed for services, and their virtual routers. */
@NullMarked
package dev.holdfast.agent.address;

import org.jspecify.annotations.NullMarked;
