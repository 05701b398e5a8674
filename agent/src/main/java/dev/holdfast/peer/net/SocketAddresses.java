package dev.holdfast.peer.net;

import java.net.InetSocketAddress;

/** Formats socket addresses for the log and the status. */
public final class SocketAddresses {
    private SocketAddresses() {}

    /** Returns text such as {@code 10.0.0.1:9652}. An IPv6 address is put in brackets. */
    public static String format(InetSocketAddress address) {
        String host = address.getAddress().getHostAddress();
        return host.indexOf(':') < 0 ? host + ":" + address.getPort() : "[" + host + "]:" + address.getPort();
    }
}
