package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Host;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A VRRP configuration that can be rendered for either contender. All other settings keep their defaults.
 *
 * @param version 2 or 3
 * @param intervalMillis the advertisement interval, which must be whole seconds for version 2
 * @param priority from 1 to 255
 * @param instances the number of virtual routers, from 1 to 255, whose IDs count up from 1
 * @param clustered whether Holdfast also looks for a Swarm, opens the peer channel and signs its advertisements, as it
 *     does after {@code holdfast init}
 * @param missed after how many missed advertisements Holdfast takes over; keepalived keeps its default
 */
record RouterConfig(int version, int intervalMillis, int priority, int instances, boolean clustered, int missed) {
    /** The VIP of the first virtual router, which is in the subnet of the lab's hosts. */
    static final String VIP = "10.77.0.100";

    /** The default advertisement interval of both contenders. */
    static final int DEFAULT_INTERVAL_MILLIS = 1000;

    /** The priority of the address owner, which becomes MASTER immediately (RFC 9568, section 6.4.1). */
    static final int OWNER = 255;

    /** Returns a configuration with a single virtual router. */
    static RouterConfig one(int version, int intervalMillis, int priority) {
        return new RouterConfig(version, intervalMillis, priority, 1, false, 3);
    }

    /** Returns a copy with the given number of virtual routers. */
    RouterConfig times(int howMany) {
        return new RouterConfig(version, intervalMillis, priority, howMany, clustered, missed);
    }

    RouterConfig withPriority(int other) {
        return new RouterConfig(version, intervalMillis, other, instances, clustered, missed);
    }

    RouterConfig inCluster() {
        return new RouterConfig(version, intervalMillis, priority, instances, true, missed);
    }

    /** Returns the fast timing that the documentation suggests for physical hosts. */
    static RouterConfig fast() {
        return new RouterConfig(3, 150, Pair.LOW, 1, false, 9);
    }

    /** Returns the VIP of the n-th virtual router, counting from 1, with its prefix length. */
    private static String address(int n) {
        return n == 1 ? VIP + "/24" : "10.78.0." + n + "/32";
    }

    /** Renders the configuration as holdfast.conf. */
    String holdfast(Host host) {
        String routers = IntStream.rangeClosed(1, instances)
                .mapToObj(n -> """
                              VI_%d {
                                interface = %s
                                virtual-router-id = %d
                                priority = %d
                                advert-interval = %dms
                                down-timer-adverts = %d
                                addresses = ["%s"]
                              }
                        """.formatted(n, host.interfaceName(), n, priority, intervalMillis, missed, address(n)))
                .collect(Collectors.joining());
        return """
                holdfast {
                  node = %s
                  swarm.enabled = %b
                  vrrp {
                    version = %d
                    instances {
                %s    }
                  }
                }
                """.formatted(host.name(), clustered, version, routers)
                + (clustered ? AgentCluster.sameSecret(host) : "");
    }

    /**
     * Renders the configuration as keepalived.conf. An address owner gets the initial state MASTER, because keepalived
     * would otherwise wait for Master_Down_Interval first.
     */
    String keepalived(Host host) {
        return IntStream.rangeClosed(1, instances)
                .mapToObj(n -> """
                        vrrp_instance VI_%d {
                            state %s
                            interface %s
                            virtual_router_id %d
                            priority %d
                            version %d
                            advert_int %s
                            virtual_ipaddress {
                                %s
                            }
                        }
                        """.formatted(
                                n,
                                priority == OWNER ? "MASTER" : "BACKUP",
                                host.interfaceName(),
                                n,
                                priority,
                                version,
                                intervalMillis / 1000.0,
                                address(n)))
                .collect(Collectors.joining());
    }
}
