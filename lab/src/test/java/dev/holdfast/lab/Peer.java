package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A virtual router on its own host, run by any of the supported programs, that a test can start, stop and crash. */
abstract sealed class Peer {
    /** The VRRP implementation. */
    enum Program {
        HOLDFAST,
        KEEPALIVED,
        /** keepalived with {@code use_vmac}, which creates a separate interface with the virtual MAC address. */
        KEEPALIVED_VMAC,
        FRR
    }

    final Host host;
    final Router router;

    private Peer(Host host, Router router) {
        this.host = host;
        this.router = router;
    }

    static Peer of(Program program, Host host, Router router) {
        return switch (program) {
            case HOLDFAST -> new HoldfastPeer(host, router);
            case KEEPALIVED -> new KeepalivedPeer(host, router, false);
            case KEEPALIVED_VMAC -> new KeepalivedPeer(host, router, true);
            case FRR -> new FrrPeer(host, router);
        };
    }

    Host host() {
        return host;
    }

    /** Starts the router, or restarts it after a stop or a crash. */
    abstract void start();

    /** Stops the router gracefully. */
    abstract void stop();

    /** Kills the router as a power failure would, so that its host no longer answers for the VIP. */
    abstract void crash();

    /** Returns the MAC address to which clients resolve the VIP while this router owns it. */
    abstract String mac();

    /** Asserts that the router has not rejected an advertisement or seen a VIP conflict since it started. */
    abstract void assertNoErrors();

    /** Waits until the router is a BACKUP that has heard from its MASTER. */
    abstract void awaitBackup();

    private static final class HoldfastPeer extends Peer {
        private @Nullable AgentProcess agent;

        HoldfastPeer(Host host, Router router) {
            super(host, router);
        }

        private AgentProcess agent() {
            return Objects.requireNonNull(agent, "not started");
        }

        @Override
        void start() {
            if (agent == null) {
                agent = AgentProcess.start(host, router.holdfast(host));
            } else {
                agent.restart();
            }
        }

        @Override
        void stop() {
            assertThat(agent().terminate()).isZero();
        }

        /** Killing the agent is enough, because the kernel removes its VIPs when their lifetime ends. */
        @Override
        void crash() {
            agent().process().kill();
        }

        @Override
        String mac() {
            return host.mac();
        }

        @Override
        void assertNoErrors() {
            assertThat(agent().metric("holdfast_vrrp_rejected_total")
                            + agent().metric("holdfast_vrrp_unmatched_packets_total"))
                    .as("advertisements that %s rejected: %s", host, agent().status())
                    .isZero();
            assertThat(agent().metric("holdfast_vrrp_vip_conflicts_total"))
                    .as("conflicts that %s saw: %s", host, agent().log())
                    .isZero();
        }

        @Override
        void awaitBackup() {
            agent().awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);
            waitFor(host + " to accept advertisements")
                    .until(() -> agent().metric("holdfast_vrrp_advertisements_received_total") > 0);
        }
    }

    private static final class KeepalivedPeer extends Peer {
        private static final String VMAC_INTERFACE = "vrrp" + Router.ID;

        private final boolean vmac;
        private @Nullable Keepalived keepalived;

        KeepalivedPeer(Host host, Router router, boolean vmac) {
            super(host, router);
            this.vmac = vmac;
        }

        private Keepalived keepalived() {
            return Objects.requireNonNull(keepalived, "not started");
        }

        @Override
        void start() {
            host.link().restore();
            keepalived = Keepalived.start(host, router.keepalived(host, options()));
        }

        private String options() {
            if (vmac) {
                return "use_vmac " + VMAC_INTERFACE;
            }
            // By default, keepalived leaves the hop limit to the kernel, which uses 64. Receivers require 255, which
            // proves that a packet was not routed.
            return router.mode() == Router.Mode.V3_IPV6_UNICAST ? "unicast_ttl 255" : "";
        }

        @Override
        void stop() {
            keepalived().stop();
        }

        @Override
        void crash() {
            keepalived().close();
            host.link().cut();
            // A killed keepalived leaves its VIP or its virtual MAC interface behind.
            if (vmac) {
                host.exec("ip", "link", "del", VMAC_INTERFACE);
            } else if (host.holds(router.mode().vip())) {
                host.exec("ip", "addr", "del", router.mode().cidr(), "dev", host.interfaceName());
            }
        }

        @Override
        String mac() {
            return vmac ? router.frr().mac() : host.mac();
        }

        @Override
        void assertNoErrors() {
            assertThat(keepalived().process().log())
                    .doesNotContain(
                            "(VI_1) Invalid", "invalid TTL", "wrong version", "expect", "mismatch", "not in range");
        }

        @Override
        void awaitBackup() {
            // If keepalived received no advertisements, it would become MASTER.
            waitFor("keepalived of " + host + " to be BACKUP")
                    .until(() ->
                            lastState().filter(line -> line.contains("BACKUP")).isPresent());
        }

        private Optional<String> lastState() {
            return keepalived()
                    .process()
                    .log()
                    .lines()
                    .filter(line -> line.contains("(VI_1) Entering "))
                    .reduce((earlier, later) -> later);
        }
    }

    private static final class FrrPeer extends Peer {
        private @Nullable Frr frr;

        FrrPeer(Host host, Router router) {
            super(host, router);
        }

        private Frr frr() {
            return Objects.requireNonNull(frr, "not started");
        }

        @Override
        void start() {
            // The virtual interface is recreated on each start, as after a power failure.
            host.link().restore();
            frr = Frr.start(host, router.frr());
        }

        @Override
        void stop() {
            frr().stop();
        }

        @Override
        void crash() {
            frr().kill();
            host.link().cut();
            host.exec("ip", "link", "del", "vrrp" + Router.ID);
        }

        @Override
        String mac() {
            return router.frr().mac();
        }

        /** Does nothing. If FRR rejected advertisements it would become MASTER, and the tests would see two owners. */
        @Override
        void assertNoErrors() {}

        @Override
        void awaitBackup() {
            frr().awaitState("Backup", LIMIT);
            waitFor("FRR of " + host + " to accept advertisements").until(() -> frr().advertisementsReceived() > 0);
        }
    }

    @Override
    public String toString() {
        return host.toString();
    }
}
