package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Networks that are neither whole nor cut, around the host of the leader and MASTER, {@code m1}. */
enum NetworkFault implements SwarmTrial.Scenario {
    /** What it says is lost; it hears the others, and so goes on being MASTER, as another one does as well. */
    MUTE("leader's host is not heard") {
        @Override
        public void tell(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            List<Dockerd> others = trial.managersBut(List.of(leader));
            Instant since = Instant.now();
            trial.cluster().network().dropOutgoing(leader.host());
            boolean quorumLeft = others.size() > trial.managers().size() / 2;
            if (quorumLeft) {
                SwarmCluster.awaitLeader(others, Await.LIMIT);
                trial.took("leader", since);
            } else {
                QuorumLoss.awaitHealed(trial, others.getFirst(), since);
            }
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Await.LIMIT);
            trial.waitOutHold();
            trial.assertForces(quorumLeft ? 0 : 1);
            restored(trial);
            trial.assertForces(quorumLeft ? 0 : 1);
        }
    },
    /** What others say is lost; they hear its adverts, so nobody else is MASTER, and it can't know how they are. */
    DEAF("leader's host hears nothing") {
        @Override
        public void tell(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            List<Dockerd> others = trial.managersBut(List.of(leader));
            Instant since = Instant.now();
            trial.cluster().network().dropIncoming(leader.host());
            if (others.size() > trial.managers().size() / 2) {
                SwarmCluster.awaitLeader(others, Await.LIMIT);
                trial.took("leader", since);
            }
            trial.agent(leader).awaitRefusal("witness-unreachable", Await.LIMIT);
            trial.waitOutHold();
            trial.assertForces(0);
            restored(trial);
            trial.assertForces(0);
        }
    },
    /** A bridge or a VPN on its host takes the routes to the other managers, but not the one to the gateway. */
    DIVERTED("leader's host routes the others into a bridge") {
        @Override
        public void tell(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            Host host = leader.host();
            host.exec("ip", "link", "add", "overlap", "up", "type", "bridge");
            // Its network contains the others' addresses, so ARP may ask there too.
            host.exec("ip", "address", "add", "10.77.9.1/20", "dev", "overlap");
            for (Dockerd other : trial.managersBut(List.of(leader))) {
                host.exec("ip", "route", "add", other.host().address(), "dev", "overlap");
            }
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Await.LIMIT);
            trial.waitOutHold();
            trial.assertForces(0);
            host.exec("ip", "link", "delete", "overlap");
            restored(trial);
            trial.assertForces(0);
        }
    },
    /** Its prefix is too long, so it sends to the others through the gateway, which answers but does not forward. */
    WRONG_PREFIX("leader's host takes the others for remote") {
        @Override
        public void tell(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            Host host = leader.host();
            String gateway = trial.cluster().gateway().address();
            trial.cluster().gateway().exec("sysctl", "-qw", "net.ipv4.ip_forward=0");
            // The virtual address's own /24 would hide the fault.
            trial.cluster()
                    .engines()
                    .forEach(engine -> trial.agent(engine)
                            .reload(trial.agent(engine)
                                    .host()
                                    .read("holdfast.conf")
                                    .replace("/24", "/32")));
            setPrefix(host, 24, 32, gateway);
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Await.LIMIT);
            trial.waitOutHold();
            trial.assertForces(0);
            setPrefix(host, 32, 24, gateway);
            restored(trial);
            trial.assertForces(0);
        }

        private static void setPrefix(Host host, int from, int to, String gateway) {
            String card = host.interfaceName();
            host.exec("ip", "address", "add", host.address() + "/" + to, "dev", card);
            host.exec("ip", "address", "delete", host.address() + "/" + from, "dev", card);
            host.exec("ip", "route", "replace", "default", "via", gateway, "dev", card, "onlink");
        }
    },
    /** It has wrong MAC addresses for the others. They answer its ARP requests, but the gateway answers first. */
    PROXY_ARP("leader's host has wrong ARP entries, and the gateway has proxy ARP") {
        @Override
        public void tell(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            Host host = leader.host();
            Host gateway = trial.cluster().gateway();
            List<Host> others = SwarmCluster.hosts(trial.managersBut(List.of(leader)));
            String asker = "{ %s, %s }".formatted(host.address(), Router.VIP);
            for (Host other : others) {
                host.exec("ip", "neigh", "replace", other.address(), "lladdr", "02:00:00:00:00:99", "dev", "eth0");
                // It ignores the first few requests of each second, so that its answer comes late.
                other.exec(
                        "nft",
                        "add table arp late { chain in { type filter hook input priority 0; arp saddr ip %s arp daddr ip %s limit rate 5/second drop; }; }"
                                .formatted(asker, other.address()));
            }
            // The gateway answers only this host for the others.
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
            trial.agent(leader).awaitRefusal("manager-may-be-blocked", Await.LIMIT);
            trial.waitOutHold();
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
        public void tell(SwarmTrial trial) {
            Link cable = trial.manager(1).host().link();
            Instant end = Instant.now().plus(LASTS);
            while (Instant.now().isBefore(end)) {
                cable.cut();
                SwarmTrial.pass(EACH);
                cable.restore();
                SwarmTrial.pass(EACH);
            }
            restored(trial);
            // Of two managers the one that stays may take the other for dead, once; three never lose their quorum.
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
        trial.waitOutHold();
        // One that was left out stood for election meanwhile, again and again: it may still cost the others their
        // leader.
        trial.cluster().awaitAllManagers(Await.LIMIT);
    }
}
