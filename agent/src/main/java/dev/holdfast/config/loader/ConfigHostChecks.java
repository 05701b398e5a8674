package dev.holdfast.config.loader;

import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.VrrpConfig.GroupConfig;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.ScriptAnalysis;
import dev.holdfast.config.script.UnsafeScriptPath;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.user.NameService;
import dev.holdfast.config.user.User;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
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
 * Checks that a host has the interfaces, addresses, users and scripts that a valid configuration refers to, and
 * that the scripts are safe to run. All results are warnings rather than errors, because an interface may appear
 * later and the file may be meant for a different host.
 */
public final class ConfigHostChecks {
    private final Host host;
    private final List<VipAddress> subnets;
    private final KeyPositions positions;
    private final List<ConfigWarning> warnings = new ArrayList<>();

    /** Caches the analysis of each command, because many hooks often run the same script. */
    private final Map<Command, ScriptAnalysis> analyses = new HashMap<>();

    private final boolean scriptsMayForce;

    /** How a script is used: the exit status of a check decides the host's health, that of a hook is ignored. */
    private enum ScriptRole {
        CHECK,
        HOOK
    }

    private ConfigHostChecks(Host host, KeyPositions positions, HoldfastConfig config) {
        this.scriptsMayForce = config.scriptsMayForce();
        this.host = host;
        this.subnets = host.addresses();
        this.positions = positions;
    }

    /** Runs all checks and returns the warnings in file order. */
    public static List<ConfigWarning> run(LoadedConfig loaded, Host host) {
        ConfigHostChecks checks = new ConfigHostChecks(host, loaded.positions(), loaded.config());
        checks.checkAll(loaded.config());
        return checks.warnings.stream()
                .sorted(Comparator.comparing(ConfigWarning::position))
                .toList();
    }

    /** Returns all warnings except those about missing interfaces and addresses, which may appear later. */
    public static List<ConfigWarning> permanentWarnings(LoadedConfig loaded, Host host) {
        return run(loaded, host).stream()
                .filter(warning -> warning.reason() != WarningReason.INTERFACE_MISSING
                        && warning.reason() != WarningReason.ADDRESS_MISSING)
                .toList();
    }

    private void checkAll(HoldfastConfig config) {
        VrrpConfig vrrp = config.vrrp();
        vrrp.instances().forEach(this::checkInstance);
        for (GroupConfig group : vrrp.groups()) {
            String key = "holdfast.vrrp.groups." + HoconSection.quoteKey(group.name());
            checkTrackedInterfaces(key, group.track());
            checkHooks(key, group.hooks());
        }
        vrrp.scripts().forEach(script -> checkScript(script, vrrp));
        checkAlerts(config.alerts());
        checkFenceCheck(config.swarm().heal().fenceCheck());
        Optional<InetAddress> advertise = config.swarm().advertiseAddress();
        if (advertise.isPresent() && config.swarm().enabled()) {
            checkAddressExists("holdfast.swarm.advertise-address", advertise.get());
        }
    }

    private void checkAlerts(AlertsConfig alerts) {
        alerts.program().ifPresent(program -> {
            checkExecutable("holdfast.alerts.command", program.command());
            checkUserAndPermissions("holdfast.alerts.command", program.command(), Optional.empty(), program.writers());
        });
    }

    /** A fence check that cannot run would otherwise only be noticed when it blocks a recovery. */
    private void checkFenceCheck(List<String> argv) {
        if (!argv.isEmpty()) {
            String key = "holdfast.swarm.heal.fence-check";
            checkExecutable(key, new Command(argv));
            checkUserAndPermissions(key, new Command(argv), Optional.empty(), ScriptWritePolicy.GROUP);
        }
    }

    private void checkInstance(InstanceConfig instance) {
        InstanceSpec spec = instance.spec();
        String key = "holdfast.vrrp.instances." + HoconSection.quoteKey(spec.name());
        checkInterfaceExists(key + ".interface", spec.interfaceName());
        checkNotBridgeOrBondPort(key + ".interface", spec.interfaceName());
        checkAddresses(key + ".addresses", spec.addresses());
        checkAddresses(key + ".excluded-addresses", spec.excludedAddresses());
        String sourceKey =
                key + (spec.transport() instanceof Transport.Unicast ? ".unicast.source" : ".multicast.source");
        spec.transport().source().ifPresent(source -> checkAddressExists(sourceKey, source.toInetAddress()));
        checkTrackedInterfaces(key, instance.track());
        checkHooks(key, instance.hooks());
    }

    private void checkTrackedInterfaces(String key, TrackConfig track) {
        List<TrackerReference> interfaces = track.interfaces();
        for (int i = 0; i < interfaces.size(); i++) {
            checkInterfaceExists(
                    key + ".track.interfaces[" + i + "]", interfaces.get(i).name());
        }
    }

    private void checkHooks(String key, NotifyConfig hooks) {
        checkHooks(key + ".notify.any", hooks.any());
        checkHooks(key + ".notify.master", hooks.master());
        checkHooks(key + ".notify.rival-gone", hooks.rivalGone());
        checkHooks(key + ".notify.backup", hooks.backup());
        checkHooks(key + ".notify.fault", hooks.fault());
        checkHooks(key + ".notify.stop", hooks.stop());
    }

    private void checkAddresses(String key, List<VipAddress> addresses) {
        for (int i = 0; i < addresses.size(); i++) {
            String addressKey = key + "[" + i + "]";
            addresses
                    .get(i)
                    .whyReserved(subnets)
                    .ifPresent(why -> warn(WarningReason.ADDRESS_RESERVED, addressKey, why));
            String itemKey = addressKey + ".device";
            addresses.get(i).options().device().ifPresent(device -> {
                checkInterfaceExists(itemKey, device);
                checkNotBridgeOrBondPort(itemKey, device);
            });
        }
    }

    private void checkHooks(String key, List<Hook> hooks) {
        for (int i = 0; i < hooks.size(); i++) {
            Hook hook = hooks.get(i);
            String itemKey = key + "[" + i + "]";
            // A hook may be a directory of programs. Its contents can change, so nothing in it is required to exist.
            if (!host.hasDirectory(hook.command().program())) {
                checkExecutable(itemKey, hook.command());
                checkScriptContents(itemKey, hook.command(), ScriptRole.HOOK);
            } else {
                try {
                    Hook.programsIn(hook.command().program())
                            .forEach(program ->
                                    checkScriptContents(itemKey, Command.of(program.toString()), ScriptRole.HOOK));
                } catch (IOException | UncheckedIOException e) {
                    // An unreadable directory is reported when the hook runs.
                }
            }
            checkUserAndPermissions(itemKey, hook.command(), hook.user(), hook.writers());
        }
    }

    private void checkUserAndPermissions(
            String key, Command command, Optional<String> user, ScriptWritePolicy writers) {
        user.filter(name -> !host.hasUser(name))
                .ifPresent(name -> warn(WarningReason.USER_MISSING, key + ".user", "this host has no user " + name));
        if (user.map(host::countsAsRoot).orElse(true)) {
            host.findUnsafePath(command)
                    .ifPresent(unsafePath -> warn(
                            WarningReason.SCRIPT_WRITABLE_BY_OTHERS,
                            key,
                            unsafePath.describeConsequence(writers) + "; " + unsafePath.remedy()));
        }
    }

    private void checkScript(ScriptConfig script, VrrpConfig vrrp) {
        String key = "holdfast.vrrp.scripts." + HoconSection.quoteKey(script.name());
        checkExecutable(key + ".command", script.command());
        checkUserAndPermissions(key, script.command(), script.user(), script.writers());
        // A script that nothing tracks never runs, so its contents cannot interfere with Holdfast.
        if (vrrp.isTracked(script)) {
            checkScriptContents(key + ".command", script.command(), ScriptRole.CHECK);
        }
    }

    private void checkInterfaceExists(String key, String name) {
        if (!host.hasInterface(name)) {
            warn(
                    WarningReason.INTERFACE_MISSING,
                    key,
                    "this host has no interface " + name + " at the moment; the agent will wait for it to appear");
        }
    }

    private void checkNotBridgeOrBondPort(String key, String name) {
        host.masterOf(name)
                .ifPresent(master -> warn(
                        WarningReason.INTERFACE_IS_PORT,
                        key,
                        name + " is a port of " + master + ", which receives all its packets; set the interface to "
                                + master));
    }

    private void checkAddressExists(String key, InetAddress address) {
        if (!host.hasAddress(address)) {
            warn(
                    WarningReason.ADDRESS_MISSING,
                    key,
                    "this host does not have the address " + address.getHostAddress() + " at the moment");
        }
    }

    private void checkExecutable(String key, Command command) {
        Path program = command.program();
        if (!host.hasFile(program)) {
            warn(WarningReason.SCRIPT_MISSING, key, "this host has no file " + program);
        } else if (!host.canExecute(program)) {
            warn(
                    WarningReason.SCRIPT_NOT_EXECUTABLE,
                    key,
                    program + " is not executable; run sudo chmod +x " + program);
        }
    }

    /** Warns if a script runs {@code docker swarm init --force-new-cluster}, or still controls keepalived. */
    private void checkScriptContents(String key, Command command, ScriptRole role) {
        ScriptAnalysis analysis = analyses.computeIfAbsent(command, ScriptAnalysis::of);
        Optional<String> forceLocation = analysis.findForce();
        forceLocation.ifPresent(location -> warnAboutForce(key, location, analysis, role));
        if (forceLocation.isEmpty() || scriptsMayForce) {
            analysis.findKeepalivedUses()
                    .forEach((location, use) -> warn(
                            WarningReason.SCRIPT_USES_KEEPALIVED,
                            key,
                            location + " " + describeKeepalivedUse(use, role)));
        }
    }

    private void warnAboutForce(String key, String location, ScriptAnalysis analysis, ScriptRole role) {
        String problem =
                location + " forces a new Swarm cluster, which would destroy a healthy quorum during a leader election";
        if (scriptsMayForce || role == ScriptRole.CHECK) {
            warn(
                    WarningReason.SCRIPT_FORCES_SWARM,
                    key,
                    problem + "; remove that command, and let Holdfast recover the quorum");
            return;
        }
        List<String> skippedPrograms = analysis.listOtherPrograms();
        warn(
                WarningReason.SCRIPT_NOT_RUN,
                key,
                problem + ". Holdfast handles quorum recovery itself, so it skips this hook, including everything"
                        + " else in it"
                        + (skippedPrograms.isEmpty() ? "" : ": " + String.join(", ", skippedPrograms))
                        + ". Remove that command to run the rest of the hook again, or allow it with"
                        + " holdfast.vrrp.scripts-may-force = true");
    }

    private static String describeKeepalivedUse(ScriptAnalysis.KeepalivedUse use, ScriptRole role) {
        String howToReleaseAddress = role == ScriptRole.CHECK
                ? "use `exit 1` instead, and track the script without a weight"
                : "use `holdfast handover` instead, or track a check that ends with `exit 1`, without a weight";
        return switch (use) {
            case STOPS -> "stops keepalived, which no longer triggers a failover; " + howToReleaseAddress;
            case STARTS ->
                "starts or reloads keepalived, which would compete with Holdfast for the VIP; remove that command. To"
                        + " release the VIP, "
                        + howToReleaseAddress;
            case QUERIES ->
                "checks for keepalived, which no longer runs; remove that command, or use `systemctl is-active"
                        + " holdfast`. The VRRP states are in /run/holdfast/state";
        };
    }

    private void warn(WarningReason reason, String key, String text) {
        warnings.add(ConfigWarning.of(
                reason, positions.find(key), positions.displayName().apply(key), text));
    }

    /** The operating system queries that the checks need. Tests replace it with a fake. */
    public interface Host {
        boolean hasInterface(String name);

        /** Returns the bridge or bond that an interface is a port of, if any. */
        Optional<String> masterOf(String interfaceName);

        /** Returns whether an interface of the local host is a Wi-Fi card. */
        static boolean isWireless(String interfaceName) {
            return Stream.of("wireless", "phy80211")
                    .anyMatch(entry -> Files.exists(Path.of("/sys/class/net", interfaceName, entry)));
        }

        /** Returns the addresses of all interfaces, with their prefix lengths. */
        List<VipAddress> addresses();

        /** Returns whether any interface has this address. */
        boolean hasAddress(InetAddress address);

        /** Looks up {@code USER} or {@code USER:GROUP}. */
        Optional<User> user(String name);

        default boolean hasUser(String name) {
            return user(name).isPresent();
        }

        /** Returns whether the user has root's user ID or group ID. */
        default boolean countsAsRoot(String name) {
            return user(name).filter(User::isRoot).isPresent();
        }

        /** Returns whether the path exists and is not a directory. */
        boolean hasFile(Path path);

        boolean hasDirectory(Path path);

        /** Returns whether this process may execute the file. */
        boolean canExecute(Path path);

        /** Returns a path through which a non-root user can change what the command runs, if there is one. */
        Optional<UnsafeScriptPath> findUnsafePath(Command command);

        /** Returns the host that this process runs on. */
        static Host ofThisHost() {
            return new ThisHost();
        }

        /** Queries the local host through the JDK, /sys and the system's user database. */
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
                // Only bridge and bond ports count. Members of other master devices, such as a VRF, can have
                // addresses.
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
            public List<VipAddress> addresses() {
                try {
                    return NetworkInterface.networkInterfaces()
                            .flatMap(nic -> nic.getInterfaceAddresses().stream())
                            .map(own -> new VipAddress(
                                    IpAddress.of(own.getAddress().getAddress()), own.getNetworkPrefixLength()))
                            .toList();
                } catch (SocketException e) {
                    return List.of();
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
                return UnsafeScriptPath.find(command);
            }
        }
    }
}
