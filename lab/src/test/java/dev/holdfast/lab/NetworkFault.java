package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Scenarios with partial network failures around {@code m1}, which is both the leader and the MASTER. */
enum NetworkFault implements SwarmTrial.Scenario {
    /** All packets from m1 are dropped. It stays MASTER, while another host becomes MASTER too. */
    MUTE("leader's host is not heard") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            List<Dockerd> others = trial.managersExcept(List.of(leader));
            Instant since = Instant.now();
            trial.cluster().network().dropOutgoing(leader.host());
            boolean quorumLeft = others.size() > trial.managers().size() / 2;
            if (quorumLeft) {
                SwarmCluster.awaitLeader(others, Polling.LIMIT);
                trial.took("leader", since);
            } else {
                QuorumLoss.awaitRecovery(trial, others.getFirst(), since);
            }
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Polling.LIMIT);
            trial.waitOutDelay();
            trial.assertForces(quorumLeft ? 0 : 1);
            restored(trial);
            trial.assertForces(quorumLeft ? 0 : 1);
        }
    },
    /**
     * All packets to m1 are dropped. The others still receive its advertisements, so none of them becomes MASTER, but
     * m1 cannot tell whether they are alive.
     */
    DEAF("leader's host hears nothing") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            List<Dockerd> others = trial.managersExcept(List.of(leader));
            Instant since = Instant.now();
            trial.cluster().network().dropIncoming(leader.host());
            if (others.size() > trial.managers().size() / 2) {
                SwarmCluster.awaitLeader(others, Polling.LIMIT);
                trial.took("leader", since);
            }
            trial.agent(leader).awaitRefusal("witness-unreachable", Polling.LIMIT);
            trial.waitOutDelay();
            trial.assertForces(0);
            restored(trial);
            trial.assertForces(0);
        }
    },
    /** A bridge or VPN on m1 captures the routes to the other managers, but not the route to the gateway. */
    DIVERTED("leader's host routes the others into a bridge") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            Host host = leader.host();
            host.exec("ip", "link", "add", "overlap", "up", "type", "bridge");
            // The bridge's subnet contains the other managers' addresses, so ARP requests may go there too.
            host.exec("ip", "address", "add", "10.77.9.1/20", "dev", "overlap");
            for (Dockerd other : trial.managersExcept(List.of(leader))) {
                host.exec("ip", "route", "add", other.host().address(), "dev", "overlap");
            }
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Polling.LIMIT);
            trial.waitOutDelay();
            trial.assertForces(0);
            host.exec("ip", "link", "delete", "overlap");
            restored(trial);
            trial.assertForces(0);
        }
    },
    /**
     * The prefix of m1 is too long, so it sends to the others through the gateway, which responds but does not forward.
     */
    WRONG_PREFIX("leader's host takes the others for remote") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            Host host = leader.host();
            String gateway = trial.cluster().gateway().address();
            trial.cluster().gateway().exec("sysctl", "-qw", "net.ipv4.ip_forward=0");
            // The VIP's own /24 route would hide the fault.
            trial.cluster()
                    .engines()
                    .forEach(engine -> trial.agent(engine)
                            .reload(trial.agent(engine)
                                    .host()
                                    .read("holdfast.conf")
                                    .replace("/24", "/32")));
            setPrefix(host, 24, 32, gateway);
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Polling.LIMIT);
            trial.waitOutDelay();
            trial.assertForces(0);
            setPrefix(host, 32, 24, gateway);
            restored(trial);
            trial.assertForces(0);
        }

        private static void setPrefix(Host host, int from, int to, String gateway) {
            String device = host.interfaceName();
            host.exec("ip", "address", "add", host.address() + "/" + to, "dev", device);
            host.exec("ip", "address", "delete", host.address() + "/" + from, "dev", device);
            host.exec("ip", "route", "replace", "default", "via", gateway, "dev", device, "onlink");
        }
    },
    /** m1 has wrong MAC addresses for the others. They answer its ARP requests, but the gateway answers first. */
    PROXY_ARP("leader's host has wrong ARP entries, and the gateway has proxy ARP") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            Host host = leader.host();
            Host gateway = trial.cluster().gateway();
            List<Host> others = SwarmCluster.hosts(trial.managersExcept(List.of(leader)));
            String asker = "{ %s, %s }".formatted(host.address(), Router.VIP);
            for (Host other : others) {
                host.exec("ip", "neigh", "replace", other.address(), "lladdr", "02:00:00:00:00:99", "dev", "eth0");
                // Drop the first few requests of each second, so that the real answer comes late.
                other.exec(
                        "nft",
                        "add table arp late { chain in { type filter hook input priority 0; arp saddr ip %s arp daddr ip %s limit rate 5/second drop; }; }"
                                .formatted(asker, other.address()));
            }
            // Limit the gateway's proxy ARP to requests from m1.
            gateway.exec(
                    "nft",
                    "add table arp one { chain in { type filter hook input priority 0; arp saddr ip != %s arp daddr ip != %s drop; }; }"
                            .formatted(asker, gateway.address()));
            gateway.exec("iptables", "-P", "FORWARD", "DROP");
            gateway.exec(
                    "sysctl",
                    "-qw",
                    "net.ipv4.ip_forward=1",
                    "net.ipv4.conf.eth0.proxy_arp_pvlan=1",
                    "net.ipv4.neigh.eth0.proxy_delay=0");
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Polling.LIMIT);
            trial.waitOutDelay();
            trial.assertForces(0);
            gateway.exec("sysctl", "-qw", "net.ipv4.conf.eth0.proxy_arp_pvlan=0");
            others.forEach(other -> other.exec("nft", "delete table arp late"));
            host.exec("ip", "neigh", "flush", "nud", "permanent", "dev", host.interfaceName());
            restored(trial);
            trial.assertForces(0);
        }
    },
    /** The cable of the leader's host is cut for 5 s and restored for 5 s, for three minutes. */
    FLAPPING("leader's host comes and goes each 5 s for 3 min") {
        private static final Duration LASTS = Duration.ofMinutes(3);
        private static final Duration EACH = Duration.ofSeconds(5);

        @Override
        public void run(SwarmTrial trial) {
            Link cable = trial.manager(1).host().link();
            Instant end = Instant.now().plus(LASTS);
            while (Instant.now().isBefore(end)) {
                cable.cut();
                SwarmTrial.pass(EACH);
                cable.restore();
                SwarmTrial.pass(EACH);
            }
            restored(trial);
            // With two managers, the stable one may conclude once that the other is lost. Three managers never lose
            // their quorum.
            long most = trial.managers().size() > 2 ? 0 : 1;
            assertThat(trial.cluster().forceCalls())
                    .as("force calls that engines received")
                    .isLessThanOrEqualTo(most);
        }
    };

    final String text;

    NetworkFault(String text) {
        this.text = text;
    }

    private static void restored(SwarmTrial trial) {
        Instant restored = Instant.now();
        trial.cluster().network().restore();
        trial.assertRecovered(restored);
        trial.waitOutDelay();
        // The isolated manager kept starting elections, so its return may still depose the leader.
        trial.cluster().awaitAllManagers(Polling.LIMIT);
    }
}
