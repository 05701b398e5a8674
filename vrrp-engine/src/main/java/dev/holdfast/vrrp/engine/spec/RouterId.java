package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpFamily;

/**
 * What tells the virtual routers of this host apart on the network. The name of an instance is for people and may change.
 *
 * @param interfaceName the network interface that adverts use
 * @param family of the adverts
 * @param virtualRouterId 1..255
 * @param number usually 0; counts up for further instances that differ only in their peers
 */
public record RouterId(String interfaceName, IpFamily family, int virtualRouterId, int number) {}
