package dev.holdfast.lab;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The settings of one virtual router, which can be rendered as equivalent configurations for Holdfast, keepalived and
 * FRR.
 *
 * @param mode the protocol version and transport
 * @param priority the priority, from 1 to 255
 * @param peers the other hosts, for unicast
 * @param intervalMillis the advertisement interval
 */
record Router(Mode mode, int priority, List<Host> peers, int intervalMillis) {
    static final String VIP = "10.77.0.100";
    static final String VIP6 = "fd00:77::100";
    static final String INSTANCE = "VI_1";
    static final int ID = 51;

    /** The protocol variants in which all implementations must interoperate. */
    enum Mode {
        V2_MULTICAST(2, 1000),
        V2_PASS(2, 1000),
        V2_UNICAST(2, 1000),
        V3_FAST(3, 100),
        V3_UNICAST(3, 100),
        V3_IPV6(3, 100),
        V3_IPV6_UNICAST(3, 100);

        final int version;
        final int intervalMillis;

        Mode(int version, int intervalMillis) {
            this.version = version;
            this.intervalMillis = intervalMillis;
        }

        boolean isIpv6() {
            return this == V3_IPV6 || this == V3_IPV6_UNICAST;
        }

        boolean isUnicast() {
            return this == V2_UNICAST || this == V3_UNICAST || this == V3_IPV6_UNICAST;
        }

        /** Returns the VIP of this mode's address family. */
        String vip() {
            return isIpv6() ? VIP6 : VIP;
        }

        /** Returns the VIP with its prefix length. */
        String cidr() {
            return isIpv6() ? VIP6 + "/64" : VIP + "/24";
        }

        /** Returns the host's own address in this mode's address family. */
        String addressOf(Host host) {
            return isIpv6() ? ipv6(host) : host.address();
        }

        /** Master_Down_Interval of a backup with this priority (RFC 9568 section 6.1, RFC 3768 section 6.1). */
        long masterDownMillis(int priority) {
            return 3L * intervalMillis + skewMillis(priority);
        }

        /**
         * Skew_Time of a backup with this priority. In version 2, it is a fraction of a second regardless of the
         * interval.
         */
        long skewMillis(int priority) {
            return (256L - priority) * (version == 2 ? 1000 : intervalMillis) / 256;
        }
    }

    /** Returns the address that {@link #giveIpv6} assigns to the host. */
    static String ipv6(Host host) {
        return "fd00:77::" + host.address().substring(host.address().lastIndexOf('.') + 1);
    }

    /** Gives the host an IPv6 address in the network of {@link #VIP6}, besides its link-local one. */
    static void giveIpv6(Host host) {
        host.exec("ip", "addr", "add", ipv6(host) + "/64", "dev", host.interfaceName(), "nodad");
    }

    Router(Mode mode, int priority, List<Host> peers) {
        this(mode, priority, peers, mode.intervalMillis);
    }

    static Router of(Mode mode, int priority, Host... peers) {
        return new Router(mode, priority, List.of(peers));
    }

    /** Returns a router whose interval is long enough that a short stall of a busy machine causes no failover. */
    static Router tolerant(Mode mode, int priority) {
        return new Router(mode, priority, List.of(), Math.max(mode.intervalMillis, 300));
    }

    /** Renders holdfast.conf for the host, with self-healing disabled. */
    String holdfast(Host host) {
        return holdfast(host, "", "");
    }

    /**
     * Renders holdfast.conf with additional settings.
     *
     * @param inInstance lines for the instance
     * @param inVrrp lines for the vrrp section
     */
    String holdfast(Host host, String inInstance, String inVrrp) {
        return """
                holdfast {
                  node = %s
                  swarm.enabled = false
                  %s
                }
                """.formatted(host.name(), vrrpSection(host, inInstance, inVrrp));
    }

    String vrrpSection(Host host, String inInstance, String inVrrp) {
        String authentication = mode == Mode.V2_PASS ? "authentication { type = pass, password = \"1161\" }" : "";
        String unicast = mode.isUnicast()
                ? "unicast { source = \"%s\", peers = [%s] }"
                        .formatted(
                                mode.addressOf(host),
                                peers.stream()
                                        .map(peer -> '"' + mode.addressOf(peer) + '"')
                                        .collect(Collectors.joining(", ")))
                : "";
        return """
                vrrp {
                  version = %d
                  instances {
                    %s {
                      interface = %s
                      virtual-router-id = %d
                      priority = %d
                      advert-interval = %dms
                      addresses = ["%s"]
                      %s
                      %s
                      %s
                    }
                  }
                  %s
                }
                """.formatted(
                        mode.version,
                        INSTANCE,
                        host.interfaceName(),
                        ID,
                        priority,
                        intervalMillis,
                        mode.cidr(),
                        authentication,
                        unicast,
                        inInstance,
                        inVrrp);
    }

    /** Returns the equivalent settings for FRR. */
    Frr.VirtualRouter frr() {
        return new Frr.VirtualRouter(ID, mode.version, priority, intervalMillis, List.of(mode.cidr()));
    }

    /** Renders keepalived.conf for the host. */
    String keepalived(Host host) {
        return keepalived(host, "");
    }

    /**
     * Renders keepalived.conf with additional settings.
     *
     * @param inInstance lines for the instance
     */
    String keepalived(Host host, String inInstance) {
        String authentication = mode == Mode.V2_PASS ? "authentication {\n auth_type PASS\n auth_pass 1161\n }" : "";
        String unicast = mode.isUnicast()
                ? "unicast_src_ip %s\n unicast_peer {\n %s\n }"
                        .formatted(
                                mode.addressOf(host),
                                peers.stream().map(mode::addressOf).collect(Collectors.joining("\n ")))
                : "";
        return """
                vrrp_instance %s {
                    state BACKUP
                    interface %s
                    virtual_router_id %d
                    priority %d
                    version %d
                    advert_int %s
                    %s
                    %s
                    %s
                    virtual_ipaddress {
                        %s
                    }
                }
                """.formatted(
                        INSTANCE,
                        host.interfaceName(),
                        ID,
                        priority,
                        mode.version,
                        intervalMillis / 1000.0,
                        authentication,
                        unicast,
                        inInstance,
                        mode.cidr());
    }
}
