package dev.holdfast.agent.config;

import dev.holdfast.agent.config.NotifyConfig.Hook;
import dev.holdfast.agent.config.TrackConfig.TrackerReference;
import dev.holdfast.agent.config.TrackerConfig.ScriptConfig;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.config.VrrpConfig.GroupConfig;
import dev.holdfast.agent.user.NameService;
import dev.holdfast.agent.user.User;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.spec.VirtualRoute;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks a configuration against a host. All findings are warnings: an interface may appear later, and the file may be
 * meant for a different host.
 */
public final class ConfigHostChecks {
    private final Host host;
    private final KeyPositions positions;
    private final List<ConfigWarning> warnings = new ArrayList<>();

    private final Map<Command, ScriptReview> reviews = new HashMap<>();
    private final boolean scriptsMayForce;

    private ConfigHostChecks(Host host, KeyPositions positions, HoldfastConfig config) {
        this.scriptsMayForce = config.scriptsMayForce();
        this.host = host;
        this.positions = positions;
    }

    /** Returns the warnings in file order. */
    public static List<ConfigWarning> of(LoadedConfig loaded, Host host) {
        ConfigHostChecks checks = new ConfigHostChecks(host, loaded.positions(), loaded.config());
        for (InstanceConfig instance : loaded.config().vrrp().instances()) {
            checks.instance(instance);
        }
        for (GroupConfig group : loaded.config().vrrp().groups()) {
            String key = "holdfast.vrrp.groups." + HoconSection.keyOf(group.name());
            checks.interfaces(key, group.track());
            checks.hooks(key, group.hooks());
        }
        for (ScriptConfig script : loaded.config().vrrp().scripts()) {
            checks.script(script);
        }
        loaded.config()
                .vrrp()
                .trackers()
                .forEach(tracker -> checks.tracked(tracker, loaded.config().vrrp()));
        checks.alerts(loaded.config().alerts());
        InetAddress advertise = loaded.config().swarm().advertiseAddress();
        if (advertise != null && loaded.config().swarm().enabled()) {
            checks.address("holdfast.swarm.advertise-address", advertise);
        }
        return checks.warnings.stream()
                .sorted(Comparator.comparing(ConfigWarning::position))
                .toList();
    }

    /** Returns all warnings except those about missing interfaces and addresses, which may appear later. */
    public static List<ConfigWarning> permanentWarnings(LoadedConfig loaded, Host host) {
        return of(loaded, host).stream()
                .filter(warning -> warning.reason() != WarningReason.INTERFACE_MISSING
                        && warning.reason() != WarningReason.ADDRESS_MISSING)
                .toList();
    }

    private void alerts(AlertsConfig alerts) {
        alerts.program().ifPresent(program -> {
            command("holdfast.alerts.command", program.command());
            checkUserAndPermissions("holdfast.alerts.command", program.command(), Optional.empty(), program.writers());
        });
    }

    private void instance(InstanceConfig instance) {
        InstanceSpec spec = instance.spec();
        String key = "holdfast.vrrp.instances." + HoconSection.keyOf(spec.name());
        networkInterface(key + ".interface", spec.interfaceName());
        checkNotBridgeOrBondPort(key + ".interface", spec.interfaceName());
        addresses(key + ".addresses", spec.addresses());
        addresses(key + ".excluded-addresses", spec.excludedAddresses());
        List<VirtualRoute> routes = spec.routing().routes();
        for (int i = 0; i < routes.size(); i++) {
            String item = key + ".routes[" + i + "]";
            routes.get(i).devices().distinct().forEach(device -> networkInterface(item, device));
        }
        String sourceKey =
                key + (spec.transport() instanceof Transport.Unicast ? ".unicast.source" : ".multicast.source");
        spec.transport().source().ifPresent(source -> address(sourceKey, source.toInetAddress()));
        interfaces(key, instance.track());
        hooks(key, instance.hooks());
    }

    private void interfaces(String key, TrackConfig track) {
        List<TrackerReference> interfaces = track.interfaces();
        for (int i = 0; i < interfaces.size(); i++) {
            networkInterface(
                    key + ".track.interfaces[" + i + "]", interfaces.get(i).name());
        }
    }

    private void hooks(String key, NotifyConfig hooks) {
        hooks(key + ".notify.any", hooks.any());
        hooks(key + ".notify.master", hooks.master());
        hooks(key + ".notify.rival-gone", hooks.rivalGone());
        hooks(key + ".notify.backup", hooks.backup());
        hooks(key + ".notify.fault", hooks.fault());
        hooks(key + ".notify.stop", hooks.stop());
    }

    private void addresses(String key, List<VipAddress> addresses) {
        for (int i = 0; i < addresses.size(); i++) {
            String item = key + "[" + i + "].device";
            addresses.get(i).options().device().ifPresent(device -> {
                networkInterface(item, device);
                checkNotBridgeOrBondPort(item, device);
            });
        }
    }

    private void hooks(String key, List<Hook> hooks) {
        for (int i = 0; i < hooks.size(); i++) {
            Hook hook = hooks.get(i);
            String item = key + "[" + i + "]";
            // The contents of a hook directory may change at any time.
            if (!host.hasDirectory(hook.command().program())) {
                command(item, hook.command());
                review(item, hook.command(), false);
            } else {
                try {
                    Hook.programsIn(hook.command().program())
                            .forEach(program -> review(item, Command.of(program.toString()), false));
                } catch (IOException | UncheckedIOException e) {
                    // The hook reports this when it runs.
                }
            }
            checkUserAndPermissions(item, hook.command(), hook.user(), hook.writers());
        }
    }

    private void checkUserAndPermissions(
            String key, Command command, Optional<String> user, ScriptWritePolicy writers) {
        user.filter(name -> !host.hasUser(name))
                .ifPresent(name -> warn(WarningReason.USER_MISSING, key + ".user", "this host has no user " + name));
        if (user.map(host::countsAsRoot).orElse(true)) {
            host.findUnsafePath(command)
                    .ifPresent(found -> warn(
                            WarningReason.SCRIPT_WRITABLE_BY_OTHERS,
                            key,
                            found.consequence(writers) + "; " + found.remedy()));
        }
    }

    /** What no instance tracks never runs, and so does no harm. */
    private void tracked(TrackerConfig tracker, VrrpConfig vrrp) {
        if (!vrrp.isTracked(tracker)) {
            return;
        }
        String name = HoconSection.keyOf(tracker.name());
        if (tracker instanceof ScriptConfig script) {
            review("holdfast.vrrp.scripts." + name + ".command", script.command(), true);
        } else if (tracker instanceof TrackerConfig.ProcessConfig process
                && ScriptReader.name(process.process().getFirst()).equals("keepalived")) {
            warn(
                    WarningReason.SCRIPT_ADDRESSES_KEEPALIVED,
                    "holdfast.vrrp.processes." + name,
                    "looks for keepalived, which no longer runs; remove it");
        }
    }

    private void script(ScriptConfig script) {
        String key = "holdfast.vrrp.scripts." + HoconSection.keyOf(script.name());
        command(key + ".command", script.command());
        checkUserAndPermissions(key, script.command(), script.user(), script.writers());
    }

    private void networkInterface(String key, String name) {
        if (!host.hasInterface(name)) {
            warn(
                    WarningReason.INTERFACE_MISSING,
                    key,
                    "this host has no interface " + name + " at the moment; the agent waits for it");
        }
    }

    private void checkNotBridgeOrBondPort(String key, String name) {
        host.masterOf(name)
                .ifPresent(master -> warn(
                        WarningReason.INTERFACE_IS_PORT,
                        key,
                        name + " is a port of " + master + ", which receives all its packets; write " + master));
    }

    private void address(String key, InetAddress address) {
        if (!host.hasAddress(address)) {
            warn(
                    WarningReason.ADDRESS_MISSING,
                    key,
                    "this host does not have the address " + address.getHostAddress() + " at the moment");
        }
    }

    private void command(String key, Command command) {
        Path program = command.program();
        if (!host.hasFile(program)) {
            warn(WarningReason.SCRIPT_MISSING, key, "this host has no file " + program);
        } else if (!host.canExecute(program)) {
            warn(WarningReason.SCRIPT_NOT_EXECUTABLE, key, program + " is not executable; chmod +x " + program);
        }
    }

    /** @param isCheck whether its exit status counts */
    private void review(String key, Command command, boolean isCheck) {
        ScriptReview review = reviews.computeIfAbsent(command, ScriptReview::of);
        review.force().ifPresent(place -> {
            String found =
                    place + " forces a new Swarm cluster, which destroys a healthy quorum that is electing a leader";
            if (scriptsMayForce || isCheck) {
                warn(WarningReason.SCRIPT_FORCES_SWARM, key, found + "; remove it, and let Holdfast heal the Swarm");
                return;
            }
            List<String> others = review.otherPrograms();
            warn(
                    WarningReason.SCRIPT_NOT_RUN,
                    key,
                    found + ". Holdfast heals the Swarm itself, so this hook is not run. Nothing else in it runs either"
                            + (others.isEmpty() ? "" : ": " + String.join(", ", others))
                            + ". Remove the force and the rest runs again; or allow it: holdfast.vrrp.scripts-may-force = true");
        });
        if (review.force().isEmpty() || scriptsMayForce) {
            review.keepalived()
                    .forEach((place, use) ->
                            warn(WarningReason.SCRIPT_ADDRESSES_KEEPALIVED, key, place + " " + advice(use, isCheck)));
        }
    }

    private static String advice(ScriptReview.Use use, boolean isCheck) {
        String giveUp = isCheck
                ? "write `exit 1` instead, and track the script without a weight"
                : "write `holdfast handover` instead, or track a check that ends with `exit 1`, without a weight";
        return switch (use) {
            case STOPS -> "stops keepalived, which no longer moves the address; " + giveUp;
            case STARTS ->
                "starts or reloads keepalived, which would fight Holdfast for the address; remove that. To give up the address, "
                        + giveUp;
            case ASKS ->
                "looks for keepalived, which no longer runs; remove that, or write `systemctl is-active holdfast`. The roles are in /run/holdfast/state";
        };
    }

    private void warn(WarningReason reason, String key, String text) {
        warnings.add(
                new ConfigWarning(reason, positions.of(key), positions.called().apply(key), text));
    }

    /** The facts about a host that {@link ConfigHostChecks} needs. */
    public interface Host {
        /** Whether there is a network interface of this name. */
        boolean hasInterface(String name);

        /** The bridge or bond that an interface is a port of; empty if there is none. */
        Optional<String> masterOf(String interfaceName);

        /** Whether an interface of this host is a Wi-Fi card. */
        static boolean isWireless(String interfaceName) {
            return Stream.of("wireless", "phy80211")
                    .anyMatch(entry -> Files.exists(Path.of("/sys/class/net", interfaceName, entry)));
        }

        /** Whether one of the interfaces has this address. */
        boolean hasAddress(InetAddress address);

        /** Looks up {@code USER} or {@code USER:GROUP}. */
        Optional<User> user(String name);

        /** Whether there is such a user. */
        default boolean hasUser(String name) {
            return user(name).isPresent();
        }

        /** Whether the user's id or group is that of root. */
        default boolean countsAsRoot(String name) {
            return user(name).filter(User::isRoot).isPresent();
        }

        /** Whether the path leads to something that is not a directory. */
        boolean hasFile(Path path);

        /** Whether the path leads to a directory. */
        boolean hasDirectory(Path path);

        /** Whether this process may execute the file. */
        boolean canExecute(Path path);

        /** A path through which a non-root user can change what the command runs; empty if there is none. */
        Optional<UnsafeScriptPath> findUnsafePath(Command command);

        /** The host that this process runs on. */
        static Host ofThisHost() {
            return new ThisHost();
        }

        /** Uses the JDK, /sys and the name service. */
        final class ThisHost implements Host {
            private static final Path SYS_CLASS_NET = Path.of("/sys/class/net");

            private ThisHost() {}

            @Override
            public boolean hasInterface(String name) {
                // Check /sys first: in some containers the JDK omits interfaces that are down.
                return Files.exists(SYS_CLASS_NET.resolve(name)) || jdkHasInterface(name);
            }

            private static boolean jdkHasInterface(String name) {
                try {
                    return NetworkInterface.getByName(name) != null;
                } catch (SocketException e) {
                    return false;
                }
            }

            @Override
            public Optional<String> masterOf(String interfaceName) {
                Path link = SYS_CLASS_NET.resolve(interfaceName);
                // Other kinds of master, such as a VRF, let their interfaces have addresses.
                if (!Files.exists(link.resolve("brport")) && !Files.exists(link.resolve("bonding_slave"))) {
                    return Optional.empty();
                }
                try {
                    return Optional.of(Files.readSymbolicLink(link.resolve("master"))
                            .getFileName()
                            .toString());
                } catch (IOException e) {
                    return Optional.empty();
                }
            }

            @Override
            public boolean hasAddress(InetAddress address) {
                try {
                    return NetworkInterface.getByInetAddress(address) != null;
                } catch (SocketException e) {
                    return false;
                }
            }

            @Override
            public Optional<User> user(String name) {
                return NameService.find(name);
            }

            @Override
            public boolean hasFile(Path path) {
                return Files.exists(path) && !Files.isDirectory(path);
            }

            @Override
            public boolean hasDirectory(Path path) {
                return Files.isDirectory(path);
            }

            @Override
            public boolean canExecute(Path path) {
                return Files.isExecutable(path);
            }

            @Override
            public Optional<UnsafeScriptPath> findUnsafePath(Command command) {
                return UnsafeScriptPath.of(command);
            }
        }
    }
}
