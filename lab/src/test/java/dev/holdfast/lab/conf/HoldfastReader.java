package dev.holdfast.lab.conf;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.VrrpConfig.GroupConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.AddressOptions;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Loads a keepalived.conf with Holdfast, and describes the resulting settings in the format of keepalived's dump. */
final class HoldfastReader {
    private static final Map<Integer, String> SCOPES = Map.of(200, "site", 253, "link", 254, "host", 255, "nowhere");

    private HoldfastReader() {}

    static Reading read(Path conf) {
        VrrpConfig config;
        try {
            config = ConfigLoader.loadKeepalived(conf, KeepalivedReader.CONFIG_ID)
                    .config()
                    .vrrp();
        } catch (ConfigException e) {
            return Reading.refused(e.getMessage());
        }
        Map<String, String> settings = new HashMap<>();
        for (InstanceConfig instance : config.instances()) {
            String name = instance.name() + ": ";
            instance(instance).forEach((key, value) -> settings.put(name + key, value));
        }
        for (GroupConfig group : config.groups()) {
            String name = "group " + group.name() + ": ";
            settings.put(name + "members", sorted(group.members()));
            trackersAndHooks(group.track(), group.hooks()).forEach((key, value) -> settings.put(name + key, value));
        }
        Set<String> tracked = Stream.concat(
                        config.instances().stream().map(InstanceConfig::track),
                        config.groups().stream().map(GroupConfig::track))
                .flatMap(track -> track.scripts().stream())
                .map(TrackerReference::name)
                .collect(Collectors.toSet());
        for (ScriptConfig script : config.scripts()) {
            if (tracked.contains(script.name())) {
                String name = "script " + script.name() + ": ";
                script(script).forEach((key, value) -> settings.put(name + key, value));
            }
        }
        return Reading.of(settings);
    }

    private static Map<String, String> instance(InstanceConfig config) {
        InstanceSpec spec = config.spec();
        Map<String, String> all = new HashMap<>(trackersAndHooks(config.track(), config.hooks()));
        all.put("version", spec.version().name().substring(1));
        all.put("interface", spec.interfaceName());
        all.put("virtual router id", String.valueOf(spec.virtualRouterId()));
        all.put("priority", String.valueOf(spec.priority()));
        all.put(
                "advertisement interval",
                String.valueOf(spec.advertisementInterval().toMillis()));
        boolean owner = spec.priority() == 255;
        boolean master = spec.initialState() == VrrpState.MASTER;
        boolean preempts = spec.preempt() || master || owner;
        all.put("preempt", preempts ? "enabled" : "disabled");
        all.put(
                "preempt delay",
                master || owner || !preempts
                        ? "0"
                        : String.valueOf(spec.preemptDelay().toSeconds()));
        all.put("source", spec.transport().source().map(Object::toString).orElse("own"));
        switch (spec.transport()) {
            case Transport.Multicast multicast ->
                all.put("transport", multicast.group(spec.family()).toString());
            case Transport.Unicast unicast -> {
                all.put("transport", "unicast");
                all.put(
                        "peers",
                        sorted(unicast.peers().stream()
                                .map(peer -> "%s min_ttl %d max_ttl %d"
                                        .formatted(peer.address(), peer.minHopLimit(), peer.maxHopLimit()))
                                .toList()));
                all.put("peers only", unicast.peersOnly() ? "yes" : "no");
                all.put("ttl", String.valueOf(unicast.hopLimit()));
            }
        }
        all.put(
                "password",
                spec.authentication() instanceof Authentication.Pass pass
                        ? new String(pass.data(), StandardCharsets.ISO_8859_1).replace("\0", "")
                        : "none");
        all.put("addresses", String.join("\n", addresses(spec, spec.addresses())));
        all.put("excluded addresses", sorted(addresses(spec, spec.excludedAddresses())));
        all.put("down timer advertisements", String.valueOf(spec.downTimerAdvertisements()));
        AnnounceSpec announcements = spec.announcements();
        all.put("announce repeat", String.valueOf(announcements.repeat()));
        all.put("announce delay", String.valueOf(announcements.delay().toSeconds()));
        all.put("announce refresh", String.valueOf(announcements.refresh().toSeconds()));
        all.put("announce refresh repeat", String.valueOf(announcements.refreshRepeat()));
        all.put("announce lower priority repeat", String.valueOf(announcements.lowerPriorityRepeat()));
        all.put(
                "announce lower priority delay",
                String.valueOf(announcements.lowerPriorityDelay().toSeconds()));
        all.put("answers lower priority", String.valueOf(!spec.rivals().lowerPriorityNoAdvertisement()));
        all.put("answers higher priority", String.valueOf(spec.rivals().higherPrioritySendAdvertisement()));
        all.put("promote secondaries", spec.promoteSecondaries() ? "enabled" : "disabled");
        all.put("tracks its interface", String.valueOf(spec.followsInterface()));
        all.put("skips known sender", String.valueOf(spec.receiveChecks().skipKnownSender()));
        all.put("strict", String.valueOf(spec.receiveChecks().strict()));
        all.put("virtual MAC", spec.virtualMac().map(mac -> mac.interfaceName()).orElse("none"));
        return all;
    }

    private static Map<String, String> trackersAndHooks(TrackConfig track, NotifyConfig hooks) {
        return Map.of(
                "tracked interfaces", tracked(track, TrackerKind.INTERFACE),
                "tracked scripts", tracked(track, TrackerKind.SCRIPT),
                "hook Master", hook(hooks.master()),
                "hook Backup", hook(hooks.backup()),
                "hook Fault", hook(hooks.fault()),
                "hook Stop", hook(hooks.stop()),
                "hook Generic", hook(hooks.any()));
    }

    private static Map<String, String> script(ScriptConfig script) {
        return Map.of(
                "command", command(script.command().argv(), script.user()),
                "interval", Math.max(1, script.interval().toSeconds()) + " sec",
                "timeout", Math.max(1, script.timeout().toSeconds()) + " sec",
                "rise", String.valueOf(script.rise()),
                "fall", String.valueOf(script.fall()));
    }

    private static String tracked(TrackConfig track, TrackerKind kind) {
        return sorted(track.of(kind).stream()
                .map(one -> one.name() + " weight " + one.weight() + (one.reverse() ? " reverse" : ""))
                .toList());
    }

    private static String hook(List<Hook> hooks) {
        return hooks.stream()
                .map(hook -> command(hook.command().argv(), hook.user()))
                .collect(Collectors.joining("\n"));
    }

    /** Formats a command with its user's IDs. {@link RandomConf} only uses the users root and nobody. */
    private static String command(List<String> argv, Optional<String> user) {
        String ids = user.orElse("root").matches("root(:root)?") ? "0:0" : "65534:65534";
        // keepalived resolves a bare program name through PATH when it starts.
        List<String> words = argv.getFirst().equals("/usr/bin/env") ? argv.subList(1, argv.size()) : argv;
        if (words.size() == 3 && words.getLast().startsWith("<")) {
            return words.getLast() + ", uid:gid " + ids;
        }
        return words.stream()
                        .map(word -> "'" + word + "'")
                        .collect(Collectors.joining(" "))
                        .replaceFirst("^'(/bin/)?(?=[^/])", "'/usr/bin/")
                + ", uid:gid " + ids;
    }

    private static List<String> addresses(InstanceSpec spec, List<VipAddress> addresses) {
        return addresses.stream().map(vip -> address(spec, vip)).toList();
    }

    private static String address(InstanceSpec spec, VipAddress vip) {
        AddressOptions options = vip.options();
        boolean host = vip.prefixLength() == vip.address().family().addressBytes() * 8;
        return (host ? vip.address() : vip)
                + options.broadcast().map(address -> " brd " + address).orElse("")
                + " dev " + spec.deviceOf(vip)
                + (options.scope() == AddressOptions.GLOBAL ? "" : " scope " + SCOPES.get(options.scope()))
                + options.label().map(label -> " label " + label).orElse("")
                + (options.prefixRoute() ? "" : " noprefixroute");
    }

    private static String sorted(Collection<String> items) {
        return items.stream().sorted().collect(Collectors.joining("\n"));
    }
}
