package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;

/**
 * A host whose adverts an instance refuses now. It may hold the same addresses, since neither hears the other.
 *
 * @param host where they come from
 * @param reason why the latest was refused
 */
public record RefusedSender(IpAddress host, RejectReason reason) {}
