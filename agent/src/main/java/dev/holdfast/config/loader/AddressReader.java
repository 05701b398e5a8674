package dev.holdfast.config.loader;

import dev.holdfast.config.loader.HoconSection.ListItem;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.AddressOptions;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads the virtual IP addresses of one VRRP instance for {@link InstanceReader}. An address is either a string
 * such as {@code "10.0.0.70/24"}, or an object that adds the options of {@code ip address add}.
 */
final class AddressReader {
    // The ACCEPTED_ constants describe valid values in error messages.
    static final String ACCEPTED_ADDRESSES =
            "a list of ADDRESS/PREFIX, ADDRESS or { address = ADDRESS/PREFIX, ... }, each a host address";

    private static final String ACCEPTED_ADDRESS = "a host address, as ADDRESS/PREFIX or ADDRESS";
    private static final String ACCEPTED_SCOPE = "global, site, link, host, nowhere, or a whole number 0..255";
    private static final String ACCEPTED_BROADCAST =
            "an IPv4 address, or + or - for the last or first address of the subnet";
    private static final ValueType<String> LABEL =
            ValueType.matching("[^\\s\\p{Cc}\"'\\\\{}]{1,15}", "1..15 characters without spaces");
    private static final String IPV4_ONLY = "only with an IPv4 address";

    /** The kernel's numbers for the named address scopes, from rtnetlink(7). */
    private static final Map<String, Integer> SCOPES =
            Map.of("global", 0, "site", 200, "link", 253, "host", 254, "nowhere", 255);

    private static final int MAX_SCOPE = 255;

    /** The longest prefix of a subnet that has a broadcast address. */
    private static final int MAX_SUBNET_PREFIX = 30;

    private final ConfigReport report;
    private final String interfaceName;

    /** Creates a reader for an instance that runs on the given network interface. */
    AddressReader(ConfigReport report, String interfaceName) {
        this.report = report;
        this.interfaceName = interfaceName;
    }

    /** Reads the address list under {@code key}. Invalid items are reported and skipped. */
    List<ListItem<VipAddress>> read(HoconSection instance, String key) {
        return instance.readList(key, ACCEPTED_ADDRESSES, AddressReader::parseVip, this::readAddressObject);
    }

    private static VipAddress parseVip(String text) {
        VipAddress vip = VipAddress.parse(text);
        // Accept 127.0.0.2 and the like: operators use them as placeholders when a hook moves the real address.
        boolean isPlaceholder = vip.address().toString().matches("127\\.(?!0\\.0\\.1$).*");
        if (!isPlaceholder && !NameRules.isHostAddress(vip.address())) {
            throw new OutOfRangeException("a host address, not a multicast, broadcast or loopback address or 0.0.0.0");
        }
        return vip;
    }

    private Optional<VipAddress> readAddressObject(HoconSection item) {
        HoconSection section = item.withTemplate("address");
        Optional<VipAddress> address = section.readRequired("address", ACCEPTED_ADDRESS, AddressReader::parseVip);
        Optional<String> device =
                section.readOptional("device", NameRules.ACCEPTED_INTERFACE, NameRules::validateInterface);
        boolean track = section.read("track", ValueType.BOOLEAN);
        Optional<String> label = section.readOptional("label", LABEL);
        Optional<Integer> scope = section.readOptional("scope", ACCEPTED_SCOPE, AddressReader::parseScope);
        Optional<String> broadcastText =
                section.readOptional("broadcast", ACCEPTED_BROADCAST, AddressReader::validateBroadcast);
        boolean prefixRoute = section.read("prefix-route", ValueType.BOOLEAN);
        Optional<Boolean> deprecated = section.readOptional("deprecated", ValueType.BOOLEAN);
        section.rejectUnknownKeys();
        if (address.isEmpty()) {
            return Optional.empty();
        }
        VipAddress vip = address.get();
        if (vip.address().family() == IpFamily.IPV6) {
            Stream.of("label", "scope", "broadcast")
                    .filter(section::has)
                    .forEach(key -> report.addFault(FaultReason.CONFLICT, section.path(key), IPV4_ONLY));
            return Optional.of(vip.withOptions(new AddressOptions(
                    device.filter(this::isOtherInterface),
                    track,
                    /* label= */ Optional.empty(),
                    AddressOptions.GLOBAL,
                    /* broadcast= */ Optional.empty(),
                    prefixRoute,
                    deprecated)));
        }
        return Optional.of(vip.withOptions(new AddressOptions(
                device.filter(this::isOtherInterface),
                track,
                label,
                scope.orElse(AddressOptions.GLOBAL),
                broadcastText.flatMap(text -> resolveBroadcast(section.path("broadcast"), vip, text)),
                prefixRoute,
                deprecated)));
    }

    private boolean isOtherInterface(String device) {
        return !device.equals(interfaceName);
    }

    private static int parseScope(String text) {
        Integer named = SCOPES.get(ValueType.keyword(text));
        return named != null ? named : ValueType.integer(0, MAX_SCOPE).parse("scope", text);
    }

    private static String validateBroadcast(String text) {
        if (!text.equals("+") && !text.equals("-") && IpAddress.parse(text).family() != IpFamily.IPV4) {
            throw new IllegalArgumentException(ACCEPTED_BROADCAST);
        }
        return text;
    }

    /** Resolves {@code +} to the last address of the subnet and {@code -} to the first; parses anything else. */
    private Optional<IpAddress> resolveBroadcast(String key, VipAddress vip, String text) {
        if (!text.equals("+") && !text.equals("-")) {
            return Optional.of(IpAddress.parse(text));
        }
        if (vip.prefixLength() > MAX_SUBNET_PREFIX) {
            report.addFault(
                    FaultReason.CONFLICT, key, text, "only with a prefix length of at most /" + MAX_SUBNET_PREFIX);
            return Optional.empty();
        }
        long hostMask = (1L << (Integer.SIZE - vip.prefixLength())) - 1;
        long addressBits = vip.address().low();
        long broadcastBits = text.equals("+") ? addressBits | hostMask : addressBits & ~hostMask;
        return Optional.of(new IpAddress(IpFamily.IPV4, 0, broadcastBits));
    }
}
