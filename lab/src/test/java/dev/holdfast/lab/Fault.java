package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static dev.holdfast.lab.RouterPair.VIP_4;
import static dev.holdfast.lab.RouterPair.VIP_6;
import static dev.holdfast.lab.RouterPair.awaitLogged;
import static dev.holdfast.lab.RouterPair.logLength;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.AgentProcess.LaunchOptions;
import dev.holdfast.lab.RouterPair.Program;
import dev.holdfast.lab.RouterPair.Rival;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;

/** The faults that can be injected into the MASTER or the BACKUP of a {@link RouterPair}. */
enum Fault {
    KILLED {
        @Override
        Instant inject(RouterPair routers) {
            int logStart = logLength(routers.second());
            routers.first().process().kill();
            routers.awaitOwners(Set.of(routers.second()));
            awaitLogged(
                    routers.second(), logStart, "\\(VI_4\\) Entering MASTER STATE.*10\\.77\\.0\\.11 was last heard");
            awaitLogged(routers.second(), logStart, "\\(VI_6\\) Entering MASTER STATE.*fe80::\\S+ was last heard");
            Instant restored = Instant.now();
            routers.first().agent().restart();
            return restored;
        }
    },
    STOPPED_FOR_10_S {
        @Override
        Instant inject(RouterPair routers) {
            Rival first = routers.first();
            int firstLogStart = logLength(first);
            int secondLogStart = logLength(routers.second());
            first.process().signalAll("STOP");
            // keepalived's VIPs stay on the interface while it is frozen, whereas Holdfast's expire.
            Set<Rival> owners = first.isHoldfast() ? Set.of(routers.second()) : routers.both();
            routers.awaitOwners(owners);
            routers.assertOwnedBy(owners, Duration.ofSeconds(10));
            if (!first.isHoldfast()) {
                awaitLogged(routers.second(), secondLogStart, conflictWith(first));
            }
            Instant restored = Instant.now();
            first.process().signalAll("CONT");
            if (first.isHoldfast()) {
                awaitLogged(first, firstLogStart, "\\(VI_4\\) Entering BACKUP STATE: this host stalled");
                awaitLogged(first, firstLogStart, "\\(VI_6\\) Entering BACKUP STATE: this host stalled");
            }
            return restored;
        }
    },
    CABLE_PULLED {
        @Override
        Instant inject(RouterPair routers) {
            return unplugAndPlug(routers);
        }
    },
    INTERFACE_DOWN {
        @Override
        Instant inject(RouterPair routers) {
            int logStart = logLength(routers.first());
            Host host = routers.first().host();
            host.exec("ip", "link", "set", "eth0", "down");
            routers.awaitOwners(Set.of(routers.second()));
            awaitLogged(routers.first(), logStart, "\\(VI_4\\) Entering FAULT STATE.*interface eth0 is down");
            awaitLogged(routers.first(), logStart, "\\(VI_6\\) Entering FAULT STATE.*interface eth0 is down");
            Instant restored = Instant.now();
            host.exec("ip", "link", "set", "eth0", "up");
            return restored;
        }
    },
    SILENTLY_CUT_OFF {
        @Override
        Instant inject(RouterPair routers) {
            Rival second = routers.second();
            int logStart = logLength(second);
            routers.first().host().link().cut();
            // The first router still has carrier, so it cannot detect the cut and keeps the VIPs.
            routers.awaitOwners(routers.both());
            Instant restored = routers.first().host().link().restore();
            if (second.isHoldfast()) {
                awaitLogged(second, logStart, "\\(VI_4\\) Entering MASTER STATE.*10\\.77\\.0\\.11 was last heard");
                awaitLogged(second, logStart, "\\(VI_4\\) Entering BACKUP STATE.*10\\.77\\.0\\.11 has priority 200");
                awaitLogged(second, logStart, "\\(VI_6\\) Entering BACKUP STATE.*fe80::\\S+ has priority 200");
            }
            return restored;
        }
    },
    /** The second router does not receive the first one's advertisements, but the opposite direction works. */
    ADVERTISEMENTS_LOST_ON_THE_WAY {
        @Override
        Instant inject(RouterPair routers) {
            int firstLogStart = logLength(routers.first());
            int secondLogStart = logLength(routers.second());
            Firewall.drop(routers.second().host(), Firewall.Direction.INPUT);
            routers.awaitOwners(routers.both());
            if (routers.first().isHoldfast()) {
                awaitLogged(routers.first(), firstLogStart, conflictWith(routers.second()));
            }
            if (routers.second().isHoldfast()) {
                awaitLogged(routers.second(), secondLogStart, conflictWith(routers.first()));
            }
            Instant restored = Instant.now();
            Firewall.open(routers.second().host());
            return restored;
        }
    },
    /** The first router's own firewall blocks its advertisements. */
    ADVERTISEMENTS_BLOCKED_BY_OWN_FIREWALL {
        @Override
        Instant inject(RouterPair routers) {
            int logStart = logLength(routers.first());
            Firewall.drop(routers.first().host(), Firewall.Direction.OUTPUT);
            // It yields to the router whose advertisements get through.
            routers.awaitOwners(Set.of(routers.second()));
            for (String instance : RouterPair.INSTANCES) {
                awaitLogged(
                        routers.first(),
                        logStart,
                        "\\(%s\\) failed to send an advertisement on eth0: EPERM.*firewall".formatted(instance));
            }
            Instant restored = Instant.now();
            Firewall.open(routers.first().host());
            return restored;
        }
    },
    /** The first router receives no advertisements, which must not affect a MASTER. */
    DEAF_OWNER {
        @Override
        Instant inject(RouterPair routers) {
            Instant injectedAt = Instant.now();
            Firewall.drop(routers.first().host(), Firewall.Direction.INPUT);
            routers.assertStableSince(injectedAt);
            Firewall.open(routers.first().host());
            routers.assertUninterruptedSince(injectedAt);
            return injectedAt;
        }
    },
    INTERFACE_RECREATED {
        @Override
        Instant inject(RouterPair routers) {
            int logStart = logLength(routers.first());
            Host host = routers.first().host();
            host.link().remove();
            routers.awaitOwners(Set.of(routers.second()));
            awaitLogged(routers.first(), logStart, "\\(VI_4\\) .*interface eth0 does not exist");
            awaitLogged(routers.first(), logStart, "\\(VI_6\\) .*interface eth0 does not exist");
            Instant restored = Instant.now();
            host.restoreLink();
            return restored;
        }
    },
    VIPS_REMOVED_BY_HAND {
        @Override
        Instant inject(RouterPair routers) {
            int logStart = logLength(routers.first());
            Instant injectedAt = Instant.now();
            Host host = routers.first().host();
            host.exec("ip", "addr", "del", VIP_4 + "/24", "dev", "eth0");
            host.exec("ip", "addr", "del", VIP_6 + "/64", "dev", "eth0");
            awaitLogged(
                    routers.first(),
                    logStart,
                    "10\\.77\\.0\\.100/24 disappeared from eth0 while MASTER, removed by (ip \\(process \\d+\\)|process \\d+, which has since exited); restored");
            awaitLogged(routers.first(), logStart, "fd00:77::100/64 disappeared from eth0 while MASTER; restored");
            routers.awaitOwners(Set.of(routers.first()));
            routers.assertUnmovedSince(injectedAt);
            return injectedAt;
        }
    },
    OWN_ADDRESS_REMOVED_BY_HAND {
        @Override
        Instant inject(RouterPair routers) {
            int logStart = logLength(routers.first());
            Host host = routers.first().host();
            host.exec("ip", "addr", "del", host.address() + "/24", "dev", "eth0");
            routers.awaitOwners(VIP_4, Set.of(routers.second()));
            routers.awaitOwners(VIP_6, Set.of(routers.first()));
            awaitLogged(routers.first(), logStart, "\\(VI_4\\) Entering FAULT STATE.*no IPv4 address of its own");
            Instant restored = Instant.now();
            host.exec("ip", "addr", "add", host.address() + "/24", "dev", "eth0");
            return restored;
        }
    },
    /** An administrator adds the VIPs to the BACKUP. */
    VIPS_ADDED_TO_BACKUP_BY_HAND {
        @Override
        Instant inject(RouterPair routers) {
            int logStart = logLength(routers.second());
            Instant injectedAt = Instant.now();
            Host host = routers.second().host();
            host.exec("ip", "addr", "add", VIP_4 + "/24", "dev", "eth0");
            host.exec("ip", "addr", "add", VIP_6 + "/64", "dev", "eth0");
            for (String instance : RouterPair.INSTANCES) {
                awaitLogged(
                        routers.second(),
                        logStart,
                        "\\(%s\\) .* was on eth0 although this host is not MASTER; removed".formatted(instance));
            }
            return injectedAt;
        }
    },
    CLOCK_SET {
        @Override
        LaunchOptions launchOptions(Host host) {
            return FakeClock.around(host);
        }

        @Override
        boolean isPossible() {
            return FakeClock.library().isPresent();
        }

        @Override
        Instant inject(RouterPair routers) {
            Instant injectedAt = Instant.now();
            for (Duration offset : new Duration[] {Duration.ofHours(-1), Duration.ofDays(1), Duration.ZERO}) {
                FakeClock.set(routers.first().host(), offset);
                // The log's timestamps are rounded down.
                Instant before = Instant.now().truncatedTo(ChronoUnit.SECONDS);
                Instant logged = timeOf(routers.first());
                assertThat(logged.minus(offset))
                        .as("the agent uses the fake clock")
                        .isBetween(before, Instant.now());
                routers.assertStableSince(injectedAt);
                routers.assertUninterruptedSince(injectedAt);
            }
            FakeClock.set(routers.first().host(), Duration.ofHours(-1));
            Instant restored = unplugAndPlug(routers);
            routers.awaitStable();
            FakeClock.set(routers.first().host(), Duration.ZERO);
            return restored;
        }
    },
    DISK_FULL {
        @Override
        LaunchOptions launchOptions(Host host) {
            return TinyDisk.around(host);
        }

        @Override
        Instant inject(RouterPair routers) {
            AgentProcess agent = routers.first().agent();
            int logStart = logLength(routers.first());
            TinyDisk.fill(agent);
            Instant restored = unplugAndPlug(routers);
            awaitLogged(routers.first(), logStart, "run/state, so it is out of date: No space left on device");
            routers.assertStableSince(restored);
            TinyDisk.free(agent);
            awaitLogged(routers.first(), logStart, "run/state is writable again");
            assertThat(TinyDisk.stateFile(agent)).contains("INSTANCE VI_4 MASTER 200", "INSTANCE VI_6 MASTER 200");
            return restored;
        }
    },
    NO_DESCRIPTOR_LEFT {
        @Override
        Instant inject(RouterPair routers) {
            AgentProcess agent = routers.first().agent();
            int logStart = logLength(routers.first());
            Descriptors.leaveNone(agent);
            try {
                Instant restored = unplugAndPlug(routers);
                routers.awaitOwners(Set.of(routers.first()));
                awaitLogged(routers.first(), logStart, "run/state, so it is out of date: Too many open files");
                Descriptors.restore(agent);
                awaitLogged(routers.first(), logStart, "run/state is writable again");
                return restored;
            } finally {
                Descriptors.restore(agent);
            }
        }
    },
    DESCRIPTORS_TAKEN_BY_HTTP_CLIENTS {
        @Override
        Instant inject(RouterPair routers) {
            AgentProcess agent = routers.first().agent();
            int logStart = logLength(routers.first());
            Descriptors.leave(agent, 20);
            try (IdleClients clients = IdleClients.of(agent, 60)) {
                Instant restored = unplugAndPlug(routers);
                routers.awaitOwners(Set.of(routers.first()));
                awaitLogged(routers.first(), logStart, "HTTP: closing 0\\.0\\.0\\.0:9651.*too many open files");
                waitFor("a client to be cut off").until(clients::areCutOff);
                awaitLogged(routers.first(), logStart, "HTTP: listening on");
                return restored;
            } finally {
                Descriptors.restore(agent);
            }
        }
    },
    NO_DESCRIPTOR_LEFT_FOR_A_NEW_INTERFACE {
        @Override
        Instant inject(RouterPair routers) {
            AgentProcess agent = routers.first().agent();
            Host host = routers.first().host();
            int logStart = logLength(routers.first());
            host.link().remove();
            routers.awaitOwners(Set.of(routers.second()));
            awaitLogged(routers.first(), logStart, "\\(VI_6\\) Entering FAULT STATE");
            Descriptors.leaveNone(agent);
            try {
                host.restoreLink();
                awaitLogged(routers.first(), logStart, "\\(VI_6\\) .*interface eth0: cannot open a raw socket: EMFILE");
                routers.assertOwnedBy(Set.of(routers.second()), RouterPair.LIFETIME);
                // No further link event occurs, so the agent has to retry by itself.
            } finally {
                Descriptors.restore(agent);
            }
            return Instant.now();
        }
    };

    /**
     * Injects the fault, checks the VIPs' owners and the logs, and then repairs the fault.
     *
     * @return the time of the repair, after which two hosts may only own the same VIP briefly
     */
    abstract Instant inject(RouterPair routers);

    /** Returns the launch options that the first router's agent needs for this fault. */
    LaunchOptions launchOptions(Host host) {
        return LaunchOptions.DEFAULT;
    }

    /** Returns whether this machine has the tools that the fault needs. */
    boolean isPossible() {
        return true;
    }

    /** Returns whether the fault applies to this pair of programs and tests Holdfast's behavior. */
    boolean concerns(Program first, Program second) {
        boolean ours = first == Program.HOLDFAST && second == Program.HOLDFAST;
        return switch (this) {
            case STOPPED_FOR_10_S, SILENTLY_CUT_OFF, ADVERTISEMENTS_LOST_ON_THE_WAY ->
                first == Program.HOLDFAST || second == Program.HOLDFAST;
            default -> ours;
        };
    }

    /** Returns the time on an agent's clock, by triggering a log line and reading its timestamp. */
    private static Instant timeOf(Rival rival) {
        int logStart = logLength(rival);
        rival.agent().reload(rival.config());
        awaitLogged(rival, logStart, "Configuration reloaded");
        String line = rival.process().linesFrom(logStart).stream()
                .map(LabProcess.Line::text)
                .filter(text -> text.contains("Configuration reloaded"))
                .findFirst()
                .orElseThrow();
        return Instant.parse(line.substring(0, line.indexOf(' ')));
    }

    private static Instant unplugAndPlug(RouterPair routers) {
        int logStart = logLength(routers.first());
        routers.first().host().link().unplug();
        routers.awaitOwners(Set.of(routers.second()));
        awaitLogged(routers.first(), logStart, "\\(VI_4\\) Entering FAULT STATE.*interface eth0 has no carrier");
        awaitLogged(routers.first(), logStart, "\\(VI_6\\) Entering FAULT STATE.*interface eth0 has no carrier");
        return routers.first().host().link().plug();
    }

    private static String conflictWith(Rival other) {
        return "\\(VI_4\\) VIP conflict: 10\\.77\\.0\\.100 is also in use by "
                + other.host().mac() + " .*protocol 112";
    }
}
