package dev.holdfast.config.loader;

import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.SwarmTracking;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.TrackerConfig.CheckConfig;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.loader.HoconSection.ListItem;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Suggestions;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the trackers: the health checks that are defined under {@code holdfast.vrrp} (see
 * {@link TrackerConfig}). The constructor reads the definitions. {@link #readTrack} then resolves the references to
 * them in each VRRP instance or sync group.
 */
final class TrackerReader {
    private static final ValueType<Duration> PERIOD = ValueType.duration(Duration.ofMillis(10), Duration.ofDays(1));
    private static final ValueType<Integer> RESULT_COUNT = ValueType.integer(1, 1000);

    /** The range that keepalived accepts. */
    private static final ValueType<Integer> WEIGHT = ValueType.integer(-253, 253);

    private static final int MIN_HTTP_STATUS = 100;
    private static final int MAX_HTTP_STATUS = 599;

    /** Matches {@code [IPV6]:PORT} or {@code HOST:PORT}; the groups are the IPv6 address, the host and the port. */
    private static final Pattern ENDPOINT =
            Pattern.compile("(?:\\[([0-9A-Fa-f:.%a-z]+)]|([A-Za-z0-9._-]+)):(\\d{1,5})");

    private static final Pattern STATUSES = Pattern.compile("(\\d{3})(?:\\.\\.(\\d{3}))?");

    // The ACCEPTED_ constants describe valid values in error messages.
    private static final String ACCEPTED_URL =
            "a URL, http://HOST/PATH or https://HOST/PATH, without a user or password";
    private static final String ACCEPTED_ENDPOINT = "HOST:PORT with a port 1..65535; IPv6 as [ADDRESS]:PORT";
    private static final String ACCEPTED_DNS = "a name to look up: NAME, NAME@SERVER or NAME@SERVER:PORT";
    private static final String ACCEPTED_HOST = "a host name such as shop.example.com, without a scheme or port";
    private static final int MAX_DNS_NAME = 253;
    private static final String ACCEPTED_STATUS = "a status 100..599, or a range such as 200..399";

    private final ConfigReport report;
    private final boolean swarmEnabled;
    private final ScriptWritePolicy writers;
    private final List<TrackerConfig> trackers = new ArrayList<>();
    private final Set<TrackerConfig> usedTrackers = new HashSet<>();

    /** Reads everything under {@code scripts} and {@code checks}. */
    TrackerReader(HoconSection vrrp, ScriptWritePolicy writers, boolean swarmEnabled, ConfigReport report) {
        this.swarmEnabled = swarmEnabled;
        this.report = report;
        this.writers = writers;
        readAll(vrrp, TrackerKind.SCRIPT, this::readScript);
        readAll(vrrp, TrackerKind.CHECK, this::readCheck);
    }

    List<TrackerConfig> definitions() {
        return trackers;
    }

    private void readAll(HoconSection vrrp, TrackerKind kind, BiFunction<String, HoconSection, TrackerConfig> read) {
        for (HoconSection.NamedSection named : vrrp.namedSections(kind.key())) {
            NameRules.checkName(report, named.section().path(), named.name());
            HoconSection section = named.section().withTemplate(kind.label());
            trackers.add(read.apply(named.name(), section));
            section.rejectUnknownKeys();
        }
    }

    private ScriptConfig readScript(String name, HoconSection section) {
        section.requirePresent("command", CommandReader.ACCEPTED);
        // An invalid command is already reported. The placeholder lets us check the other keys.
        Command command = section.readCommand("command").orElseGet(() -> Command.of("/bin/false"));
        Duration interval = section.read("interval", PERIOD);
        return new ScriptConfig(
                name,
                command,
                interval,
                section.readOptional("timeout", PERIOD).orElse(interval),
                section.read("rise", RESULT_COUNT),
                section.read("fall", RESULT_COUNT),
                section.read("weight", WEIGHT),
                section.read("reverse", ValueType.BOOLEAN),
                section.read("init", ValueType.oneOf(ScriptConfig.Init.class)),
                section.readOptional("user", NameRules.USER),
                writers);
    }

    private CheckConfig readCheck(String name, HoconSection section) {
        CheckConfig.Target target = readTarget(section);
        Duration interval = section.read("interval", PERIOD);
        return new CheckConfig(
                name,
                target,
                interval,
                section.readOptional("timeout", PERIOD).orElse(interval),
                section.read("rise", RESULT_COUNT),
                section.read("fall", RESULT_COUNT),
                section.read("weight", WEIGHT),
                section.read("reverse", ValueType.BOOLEAN));
    }

    private CheckConfig.Target readTarget(HoconSection section) {
        Optional<URI> url = section.readOptional("http", ACCEPTED_URL, TrackerReader::parseUrl);
        Optional<InetSocketAddress> endpoint =
                section.readOptional("tcp", ACCEPTED_ENDPOINT, TrackerReader::parseEndpoint);
        Optional<CheckConfig.Dns> dns = section.readOptional("dns", ACCEPTED_DNS, TrackerReader::parseDns);
        List<String> targetKeys =
                Stream.of("http", "tcp", "dns").filter(section::has).toList();
        if (targetKeys.size() > 1) {
            report.addFault(FaultReason.CONFLICT, section.path(targetKeys.getLast()), "only one of http, tcp or dns");
        } else if (targetKeys.isEmpty()) {
            report.addFault(
                    FaultReason.MISSING, section.path("http"), ACCEPTED_URL + "; or tcp = HOST:PORT; or dns = NAME");
        }
        if (section.has("http")) {
            StatusRange statuses = section.read("expect-status", ACCEPTED_STATUS, TrackerReader::parseStatusRange);
            boolean tlsVerify = section.read("tls-verify", ValueType.BOOLEAN);
            Optional<String> host = section.readOptional("host", ACCEPTED_HOST, TrackerReader::parseHost);
            if (url.isPresent()) {
                return new CheckConfig.Http(url.get(), statuses.lowest(), statuses.highest(), tlsVerify, host);
            }
        }
        if (dns.isPresent()) {
            return dns.get();
        }
        // A missing or invalid target is already reported. The placeholder lets us check the other keys.
        return new CheckConfig.Tcp(endpoint.orElseGet(() -> InetSocketAddress.createUnresolved("localhost", 0)));
    }

    private static boolean isDomainName(String name) {
        return name.length() <= MAX_DNS_NAME && name.matches("[\\w-]{1,63}(\\.[\\w-]{1,63})*");
    }

    private static String parseHost(String text) {
        if (!isDomainName(text)) {
            throw new IllegalArgumentException(ACCEPTED_HOST);
        }
        return text;
    }

    private static CheckConfig.Dns parseDns(String text) {
        String[] parts = text.split("@", 2);
        String name = parts[0].replaceFirst("\\.$", "");
        if (!isDomainName(name)) {
            throw new IllegalArgumentException(ACCEPTED_DNS);
        }
        String server = parts.length == 1 ? "127.0.0.1" : parts[1];
        boolean hasPort = ENDPOINT.matcher(server).matches();
        return new CheckConfig.Dns(parseEndpoint(hasPort ? server : server + ":53"), name);
    }

    private static URI parseUrl(String text) {
        URI url = URI.create(text.strip());
        String scheme = String.valueOf(url.getScheme());
        boolean isHttp = scheme.equalsIgnoreCase("http") || scheme.equalsIgnoreCase("https");
        boolean isPortValid = url.getPort() != 0 && url.getPort() <= SocketAddresses.MAX_PORT;
        boolean hasUserOrFragment = url.getRawUserInfo() != null || url.getRawFragment() != null;
        if (!isHttp || url.getHost() == null || hasUserOrFragment || !isPortValid) {
            throw new IllegalArgumentException(ACCEPTED_URL);
        }
        return url;
    }

    private static InetSocketAddress parseEndpoint(String text) {
        Matcher matcher = ENDPOINT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(ACCEPTED_ENDPOINT);
        }
        int port = SocketAddresses.requirePort(Integer.parseInt(matcher.group(3)));
        return InetSocketAddress.createUnresolved(matcher.group(1) == null ? matcher.group(2) : matcher.group(1), port);
    }

    private record StatusRange(int lowest, int highest) {}

    private static StatusRange parseStatusRange(String text) {
        Matcher matcher = STATUSES.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(ACCEPTED_STATUS);
        }
        int lowest = Integer.parseInt(matcher.group(1));
        int highest = matcher.group(2) == null ? lowest : Integer.parseInt(matcher.group(2));
        if (lowest < MIN_HTTP_STATUS || highest > MAX_HTTP_STATUS || highest < lowest) {
            throw new OutOfRangeException(ACCEPTED_STATUS);
        }
        return new StatusRange(lowest, highest);
    }

    /** Reads the {@code track} section of an instance or a group. */
    TrackConfig readTrack(HoconSection section) {
        List<TrackerReference> scripts = readReferences(section, TrackerKind.SCRIPT);
        List<TrackerReference> checks = readReferences(section, TrackerKind.CHECK);
        List<TrackerReference> interfaces = readInterfaces(section);
        Optional<SwarmTracking> swarm = section.read("swarm", "auto, on or off", this::parseSwarmTracking);
        section.rejectUnknownKeys();
        return new TrackConfig(scripts, interfaces, checks, swarm);
    }

    private Optional<SwarmTracking> parseSwarmTracking(String text) {
        if (ValueType.keyword(text).equals("auto")) {
            return swarmEnabled ? Optional.of(SwarmTracking.AUTO) : Optional.empty();
        }
        return ValueType.BOOLEAN.parser().apply(text) ? Optional.of(SwarmTracking.ON) : Optional.empty();
    }

    private List<TrackerReference> readReferences(HoconSection section, TrackerKind kind) {
        List<TrackerConfig> candidates =
                trackers.stream().filter(tracker -> tracker.kind() == kind).toList();
        List<String> names = candidates.stream().map(TrackerConfig::name).toList();
        List<TrackerReference> tracked = new ArrayList<>();
        Set<String> listedNames = new HashSet<>();
        for (ListItem<Entry> entry : readEntries(section, kind)) {
            Entry reference = entry.value();
            Optional<TrackerConfig> definition = candidates.stream()
                    .filter(candidate -> candidate.name().equals(reference.name()))
                    .findFirst();
            if (definition.isEmpty()) {
                String knownNames = names.isEmpty() ? "none is defined" : String.join(", ", names);
                String accepted =
                        "the name of a " + kind.label() + " under holdfast.vrrp." + kind.key() + " (" + knownNames
                                + ")"
                                + Suggestions.didYouMean(reference.name(), names);
                report.addFault(FaultReason.DANGLING_REFERENCE, entry.path(), reference.name(), accepted);
            } else if (!listedNames.add(reference.name())) {
                report.addFault(
                        FaultReason.DUPLICATE, entry.path(), reference.name(), "each " + kind.label() + " only once");
            } else {
                usedTrackers.add(definition.get());
                tracked.add(new TrackerReference(
                        reference.name(),
                        reference.weight().orElse(definition.get().weight()),
                        reference.reverse().orElse(definition.get().reverse())));
            }
        }
        return tracked;
    }

    private List<TrackerReference> readInterfaces(HoconSection section) {
        List<TrackerReference> interfaces = new ArrayList<>();
        Set<String> listedNames = new HashSet<>();
        for (ListItem<Entry> entry : readEntries(section, TrackerKind.INTERFACE)) {
            Entry reference = entry.value();
            try {
                NameRules.validateInterface(reference.name());
            } catch (IllegalArgumentException e) {
                report.addFault(FaultReason.MALFORMED, entry.path(), reference.name(), NameRules.ACCEPTED_INTERFACE);
                continue;
            }
            if (!listedNames.add(reference.name())) {
                report.addFault(FaultReason.DUPLICATE, entry.path(), reference.name(), "each interface only once");
                continue;
            }
            interfaces.add(new TrackerReference(
                    reference.name(),
                    reference.weight().orElse(0),
                    reference.reverse().orElse(false)));
        }
        return interfaces;
    }

    /**
     * One entry of a track list.
     *
     * @param weight the entry's own weight, if it has one
     * @param reverse whether up and down are swapped, if the entry sets it
     */
    private record Entry(String name, Optional<Integer> weight, Optional<Boolean> reverse) {}

    /** Reads a track list, in which each item is a name or an object with name, weight and reverse. */
    private static List<ListItem<Entry>> readEntries(HoconSection track, TrackerKind kind) {
        return track.readList(
                kind.key(),
                "a list of names or of { name = NAME, weight = -253..253, reverse = true or false }",
                text -> new Entry(HoconSection.requireNonBlank(text), Optional.empty(), Optional.empty()),
                item -> {
                    Optional<String> name = item.readRequired("name", "a name", HoconSection::requireNonBlank);
                    Optional<Integer> weight = item.readOptional("weight", WEIGHT);
                    Optional<Boolean> reverse = item.readOptional("reverse", ValueType.BOOLEAN);
                    item.rejectUnknownKeys();
                    return name.map(validName -> new Entry(validName, weight, reverse));
                });
    }

    /** Warns about trackers that nothing refers to. Call this method after all {@code track} sections were read. */
    void warnAboutUnused(HoconSection vrrp) {
        for (TrackerConfig tracker : trackers) {
            if (!usedTrackers.contains(tracker)) {
                String kind = tracker.kind().label();
                report.addWarning(
                        WarningReason.UNUSED_TRACKER,
                        vrrp.path(tracker.kind().key()) + "." + HoconSection.quoteKey(tracker.name()),
                        "no instance tracks this " + kind + ", so it is never run");
            }
        }
    }
}
