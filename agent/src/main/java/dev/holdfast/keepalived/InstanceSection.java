package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.keepalived.GarpOptions.GarpGroup;
import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.vrrp.net.IpFamily;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts a {@code vrrp_instance} block. The constructor reads its lines. {@link #write} then applies the rules that
 * depend on the whole block or on the global settings, such as strict mode.
 */
final class InstanceSection extends NamedSection {
    private static final List<String> KEYS = List.of(
            "interface",
            "virtual-router-id",
            "version",
            "priority",
            "advert-interval",
            "initial-state",
            "preempt",
            "preempt-delay",
            "promote-secondaries",
            "track-interface");

    private final AddressSection addresses;
    private final AddressSection excluded;
    private final TransportOptions transport;
    private final ProtocolOptions protocol;
    private final TrackBlocks tracks;
    private final NotifyOptions hooks;
    private final GarpOptions garp;
    private @Nullable Duration advertisementInterval;
    private @Nullable Source advertisementSource;
    private @Nullable Source authentication;
    private Optional<String> authType = Optional.empty();
    private @Nullable Item password;
    private @Nullable HmacSection hmac;
    private final VirtualMacSection virtualMac;

    /**
     * Reads the block.
     *
     * @param vmacPrefix the {@code vmac_prefix} for interface names, if set
     * @param scriptUser the default user of hooks
     * @param scripts the scripts that are defined above this block, by name
     */
    InstanceSection(
            Diagnostics diagnostics,
            ValueParser values,
            String name,
            Statement section,
            Optional<String> vmacPrefix,
            Optional<Item> scriptUser,
            Map<String, ScriptSection> scripts) {
        super(diagnostics, values, Block.VRRP_INSTANCE, name, section);
        this.virtualMac = new VirtualMacSection(diagnostics, vmacPrefix);
        this.addresses = new AddressSection(diagnostics, values, true);
        this.excluded = new AddressSection(diagnostics, values, false);
        this.transport = new TransportOptions(diagnostics, values);
        this.protocol = ProtocolOptions.ofInstance(diagnostics, values);
        this.tracks = new TrackBlocks(diagnostics, values, scripts);
        this.hooks = new NotifyOptions(diagnostics, values, scriptUser);
        this.garp = new GarpOptions(diagnostics, values);
        readAll(section);
    }

    @Override
    boolean read(Statement statement, String label, Source source) {
        String keyword = statement.keyword();
        if (hooks.read(statement, label)
                || tracks.read(statement, label)
                || transport.read(statement, label)
                || protocol.read(statement, label)) {
            return true;
        }
        switch (keyword) {
            case "interface" -> set("interface", values.interfaceName(statement, label));
            case "virtual_router_id" -> set("virtual-router-id", values.number(statement, label));
            case "priority" -> set("priority", values.number(statement, label));
            case "version" -> values.number(statement, label).ifPresent(this::setVersion);
            case "state" -> values.verbatim(statement, label).ifPresent(state -> readState(state, source));
            case "advert_int" ->
                values.seconds(statement, label).ifPresent(interval -> {
                    diagnostics.warnIfRepeated(advertisementInterval != null, source);
                    advertisementInterval = interval;
                    advertisementSource = source;
                });
            case "nopreempt" -> set("preempt", readFlag(statement, label, "false", source));
            case "preempt" -> set("preempt", readFlag(statement, label, "true", source));
            case "preempt_delay" -> set("preempt-delay", values.duration(statement, label));
            case "virtual_ipaddress" -> addresses.read(statement, label);
            case "virtual_ipaddress_excluded" -> excluded.read(statement, label);
            case "promote_secondaries" -> set("promote-secondaries", readFlag(statement, label, "true", source));
            case "dont_track_primary" -> set("track-interface", readFlag(statement, label, "false", source));
            case "notify_master_rx_lower_pri" -> hooks.readRivalGone(statement, label);
            case "authentication" -> readAuthentication(statement, label, source);
            case "use_vmac" -> virtualMac.readUseVmac(statement, source);
            case "vmac_xmit_base" -> virtualMac.readXmitBase(source);
            case "auth_hmac" -> {
                diagnostics.warnIfRepeated(hmac != null, source);
                values.block(statement, label);
                hmac = new HmacSection(diagnostics, values, statement, source);
            }
            default -> {
                return Keywords.find(Block.VRRP_INSTANCE, keyword).isPresent() && garp.read(keyword, statement, label);
            }
        }
        return true;
    }

    /**
     * Sets the version. keepalived keeps the first valid one, and checks it only against the addresses above its line.
     */
    private void setVersion(Item version) {
        Item before = settings.get("version");
        String ignored = version.rendered() + " is ignored, as in keepalived: ";
        if (addresses.isIpv6() && version.rendered().equals("2")) {
            diagnostics.warnQuirk(version.source(), ignored + "IPv6 requires version 3");
        } else if (before != null && !before.rendered().equals(version.rendered())) {
            diagnostics.warnQuirk(version.source(), ignored + before.rendered() + " is set above");
        } else {
            settings.put("version", version);
        }
    }

    private void readState(String state, Source source) {
        if (!state.equals("MASTER") && !state.equals("BACKUP")) {
            diagnostics.warnQuirk(
                    source, state + " means BACKUP, as in keepalived, which accepts only MASTER and BACKUP");
        }
        // keepalived ignores any state line that follows "state MASTER".
        if (!isMaster()) {
            settings.put("initial-state", new Item(state.equals("MASTER") ? "master" : "backup", source));
        }
    }

    private boolean isMaster() {
        Item state = settings.get("initial-state");
        return state != null && state.rendered().equals("master");
    }

    private List<String> allAddresses() {
        return Stream.concat(addresses.addresses(), excluded.addresses()).toList();
    }

    /** Describes the instance's VIPs for a message. */
    private String describeAddresses() {
        List<String> all = allAddresses();
        return switch (all.size()) {
            case 0 -> "its VIPs";
            case 1 -> all.getFirst();
            default -> all.getFirst() + " and " + (all.size() - 1) + " more";
        };
    }

    /** Reads a keyword that takes no argument, and returns {@code value} as its HOCON value. */
    private Optional<Item> readFlag(Statement statement, String label, String value, Source source) {
        if (values.hasBlock(statement, label)) {
            return Optional.empty();
        }
        if (!statement.arguments().isEmpty()) {
            diagnostics.warnNotConverted(statement.at(), label, "takes no value; the rest of the line is ignored");
        }
        return Optional.of(new Item(value, source));
    }

    private void readAuthentication(Statement statement, String label, Source source) {
        diagnostics.warnIfRepeated(authentication != null, source);
        authentication = source;
        for (Statement entry : values.block(statement, label)) {
            String entryLabel = label + ": " + entry.keyword();
            switch (entry.keyword()) {
                case "auth_type" -> {
                    diagnostics.warnIfRepeated(authType.isPresent(), new Source(entry.at(), entryLabel));
                    authType = values.verbatim(entry, entryLabel);
                }
                case "auth_pass" ->
                    values.verbatim(entry, entryLabel).ifPresent(text -> {
                        Source at = new Source(entry.at(), entryLabel);
                        diagnostics.warnIfRepeated(password != null, at);
                        password = new Item(HoconWriter.quote(text), at);
                    });
                default -> {
                    // Hide an unknown word, because it may be a misplaced password.
                    String shown = Keywords.isKnown(entry.keyword()) ? entry.keyword() : ConfigFault.HIDDEN;
                    skip(entry.at(), label + ": " + shown, Block.AUTHENTICATION, shown);
                }
            }
        }
    }

    /** See {@link TrackBlocks#ignoreWeights}. */
    void ignoreWeights(String why) {
        tracks.ignoreWeights(why);
    }

    /** Returns whether the priority is 255, either explicitly or through {@code state MASTER} without a priority. */
    boolean isOwner() {
        Item priority = settings.get("priority");
        return priority == null ? isMaster() : priority.rendered().equals("255");
    }

    /** The settings from the rest of the file, which apply unless the instance has its own. */
    record Globals(
            String version,
            ProtocolOptions protocol,
            GarpOptions garp,
            List<GarpGroup> garpGroups,
            Optional<Item> group4,
            Optional<Item> group6) {}

    void write(HoconWriter writer, Globals globals) {
        ProtocolOptions globalProtocol = globals.protocol();
        boolean ipv6 = addresses.isIpv6();
        Item ownVersion = ipv6 ? resolveIpv6Version(protocol.isStrict(globalProtocol)) : settings.get("version");
        boolean isV3 = ownVersion == null
                ? ipv6 || globals.version().equals("3")
                : ownVersion.rendered().equals("3");
        roundInterval(isV3);
        requireInterfaceAndAddress(isV3);
        if (hmac != null && !hmac.isComplete()) {
            hmac = null;
        }
        defaultMasterPriority();
        boolean strict = protocol.isStrict(globalProtocol);
        if (strict) {
            applyStrictMode(globalProtocol);
        }
        ignoreNopreemptOfMaster();
        boolean hasPassword = !strict && usesPassword(isV3);
        if (hasPassword) {
            rejectAmbiguousStrictMode(globalProtocol);
        }

        open(writer);
        writer.putAll(KEYS, settings);
        Item interfaceName = settings.get("interface");
        String device = interfaceName == null ? null : interfaceName.rendered();
        writeAddresses(writer, device);
        protocol.write(writer, globalProtocol);
        // keepalived accepts signed advertisements only from peers.
        transport.write(
                writer,
                ipv6 ? IpFamily.IPV6 : IpFamily.IPV4,
                allAddresses(),
                hmac != null || protocol.acceptsPeersOnly(globalProtocol),
                ipv6 ? globals.group6() : globals.group4());
        Item virtualRouterId = settings.get("virtual-router-id");
        virtualMac.write(writer, virtualRouterId == null ? "" : virtualRouterId.rendered(), ipv6);
        if (hmac != null) {
            hmac.write(writer);
        } else if (hasPassword && authentication != null) {
            writer.open("authentication", authentication);
            writer.put("type", new Item("pass", authentication));
            writer.putIfSet("password", password);
            writer.close();
        }
        if (interfaceName != null) {
            globals.garpGroups().forEach(group -> group.applyTo(interfaceName.unquoted(), garp));
        }
        garp.write(writer, globals.garp());
        if (device != null) {
            tracks.removeOwnInterface(device);
        }
        tracks.trackSwarm(header);
        tracks.write(writer, describeAddresses());
        hooks.write(writer);
        writer.close();
    }

    private void writeAddresses(HoconWriter writer, @Nullable String device) {
        addresses.dropOwnDevice(device);
        excluded.dropOwnDevice(device);
        excluded.removeDuplicates(addresses);
        addresses.overflowInto(excluded);
        writer.putList("addresses", addresses.items());
        if (addresses.isEmpty() && excluded.isEmpty()) {
            diagnostics.warnQuirk(header, "has no VIP, as in keepalived; only its hooks can move an address");
        }
        writer.putListIfAny("excluded-addresses", excluded.items());
    }

    /** Rejects {@code vrrp_strict off} for an instance with a password, because keepalived versions disagree on it. */
    private void rejectAmbiguousStrictMode(ProtocolOptions globalProtocol) {
        protocol.globalStrictOff(globalProtocol)
                .ifPresent(item -> diagnostics.fault(
                        FaultReason.CONFLICT,
                        item.source(),
                        "off",
                        "a file without this line, because keepalived 2.2.8 and earlier read it as on and ignore"
                                + " the password of "
                                + header.label() + ", so two hosts would own " + describeAddresses()));
    }

    /**
     * Reports a unicast instance without an interface, and a VRRPv3 instance without a VIP. keepalived runs both. The
     * HOCON loader would reject them too, but without explaining the risk.
     */
    private void requireInterfaceAndAddress(boolean isV3) {
        if (transport.hasPeers() && !settings.containsKey("interface")) {
            diagnostics.fault(
                    FaultReason.MISSING,
                    header.position(),
                    header.label() + ": interface",
                    "",
                    "the interface on which the peers' advertisements arrive. Holdfast listens on a single interface,"
                            + " and if it guessed the wrong one, two hosts would own " + describeAddresses());
        }
        if (isV3 && addresses.isEmpty()) {
            diagnostics.fault(
                    FaultReason.MISSING,
                    header.position(),
                    header.label() + ": virtual_ipaddress",
                    "",
                    "an address, or version 2, on all hosts. Holdfast drops version 3 advertisements that list no"
                            + " address, so two hosts would become MASTER");
        }
    }

    /**
     * Returns the version that an IPv6 instance sets, or null for the default. Only keepalived has VRRPv2 over IPv6.
     */
    private @Nullable Item resolveIpv6Version(boolean strict) {
        Item version = settings.get("version");
        if (version == null || !version.rendered().equals("2")) {
            return version;
        }
        settings.remove("version");
        if (strict) {
            diagnostics.warnQuirk(
                    version.source(),
                    "2 is treated as 3, as in keepalived: strict mode does not allow version 2 over IPv6");
        } else {
            diagnostics.fault(
                    FaultReason.CONFLICT,
                    version.source(),
                    "2",
                    "3. Only keepalived supports version 2 over IPv6, so two hosts would own " + describeAddresses()
                            + "; change it on all hosts first");
        }
        return null;
    }

    private void defaultMasterPriority() {
        Item state = settings.get("initial-state");
        if (state != null && isMaster() && !settings.containsKey("priority")) {
            settings.put("priority", new Item("255", state.source()));
            diagnostics.warnQuirk(
                    state.source(),
                    "MASTER without a priority means priority 255, as in keepalived: this host takes "
                            + describeAddresses() + " from any other host, and weighted checks have no effect");
        }
    }

    private void ignoreNopreemptOfMaster() {
        Item preempt = settings.get("preempt");
        if (isMaster() && preempt != null && preempt.rendered().equals("false")) {
            settings.remove("preempt");
            diagnostics.warnQuirk(
                    preempt.source(),
                    "has no effect with state MASTER, as in keepalived: this host takes " + describeAddresses()
                            + " back when it returns; to prevent that, set state BACKUP on all hosts");
        }
    }

    /** Rounds the interval as keepalived does: to whole seconds in version 2, to hundredths in version 3. */
    private void roundInterval(boolean isV3) {
        if (advertisementInterval == null || advertisementSource == null) {
            return;
        }
        long step = isV3 ? 10_000_000L : 1_000_000_000L;
        long nanos = advertisementInterval.toNanos();
        long maxNanos = isV3 ? 40_950_000_000L : Long.MAX_VALUE;
        long rounded = Math.min(Math.max(1, (nanos + step / 2) / step) * step, maxNanos);
        if (rounded != nanos) {
            diagnostics.warn(
                    WarningReason.ROUNDED,
                    advertisementSource,
                    "VRRPv"
                            + (isV3
                                    ? "3 supports hundredths of a second, up to 40.95 s"
                                    : "2 supports only whole seconds")
                            + "; rounded to "
                            + ValueParser.time(Duration.ofNanos(rounded), advertisementSource)
                                    .rendered());
        }
        settings.put("advert-interval", ValueParser.time(Duration.ofNanos(rounded), advertisementSource));
    }

    /** Resets the settings that keepalived forbids in strict mode. */
    private void applyStrictMode(ProtocolOptions globalProtocol) {
        protocol.applyStrictMode(globalProtocol, header);
        if (authentication != null && hmac == null) {
            diagnostics.warnNotConverted(
                    authentication, "strict mode does not allow authentication, and keepalived ignores it too");
        }
        Item delay = settings.remove("preempt-delay");
        if (delay != null) {
            diagnostics.warnNotConverted(
                    delay.source(), "strict mode does not allow a preemption delay, and keepalived resets it too");
        }
        Item state = settings.get("initial-state");
        Item priority = settings.get("priority");
        if (state != null
                && isMaster()
                && (priority == null || !priority.rendered().equals("255"))) {
            diagnostics.warnNotConverted(
                    state.source(), "in strict mode only the owner (priority 255) starts as MASTER, as in keepalived");
            settings.put("initial-state", new Item("backup", state.source()));
        }
    }

    /** Returns whether keepalived sends a password. If it ignores the {@code authentication} block, reports why. */
    private boolean usesPassword(boolean isV3) {
        if (authentication == null) {
            return false;
        }
        if (hmac != null) {
            diagnostics.warnNotConverted(authentication, "is overridden by auth_hmac, as in keepalived");
            return false;
        }
        if (isV3) {
            diagnostics.warnNotConverted(authentication, "VRRPv3 has no authentication, and keepalived ignores it too");
            return false;
        }
        String type = authType.orElse("none");
        if (type.equals("AH") && password != null) {
            diagnostics.fault(
                    FaultReason.MALFORMED,
                    authentication.position(),
                    authentication.label() + ": auth_type",
                    type,
                    "PASS. Holdfast does not support AH: keepalived would reject its advertisements, and two hosts"
                            + " would own "
                            + describeAddresses() + "; change it on all hosts first");
            return false;
        }
        if (!type.equals("PASS") || password == null) {
            diagnostics.warnQuirk(
                    authentication,
                    "advertisements are not authenticated, as in keepalived, because that requires both auth_type"
                            + " PASS and auth_pass");
            return false;
        }
        return true;
    }
}
