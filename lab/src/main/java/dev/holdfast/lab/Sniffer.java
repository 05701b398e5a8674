package dev.holdfast.lab;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Captures VRRP advertisements and ARP packets at the switch, with kernel timestamps. It parses tcpdump's output
 * instead of using Holdfast's decoder, so that it is independent of the code under test.
 */
public final class Sniffer implements AutoCloseable {
    private static final DateTimeFormatter TIME = new DateTimeFormatterBuilder()
            .appendPattern("yyyy-MM-dd HH:mm:ss")
            .appendFraction(ChronoField.NANO_OF_SECOND, 6, 9, true)
            .toFormatter(Locale.ROOT);
    private static final String PREFIX = "^(\\S+ \\S+) ([0-9a-f:]{17}) > ([0-9a-f:]{17}), ethertype [^:]*: ";
    private static final Pattern ADVERTISEMENT = Pattern.compile(
            PREFIX
                    + "(\\S+) > (\\S+): (?:ip-proto-112 |\\(.*\\) )?VRRPv([23]), Advertisement, .*?vrid (\\d+), prio (\\d+)(.*)$");
    private static final Pattern ARP_REQUEST =
            Pattern.compile(PREFIX + "Request who-has (\\S+) (?:\\(.*?\\) )?tell ([^ ,]+),.*$");
    private static final Pattern ARP_REPLY = Pattern.compile(PREFIX + "Reply (\\S+) is-at ([0-9a-f:]{17}),.*$");

    private final LabProcess tcpdump;
    private final List<Advertisement> advertisements = new ArrayList<>();
    private final List<Arp> arps = new ArrayList<>();
    private int linesRead;

    Sniffer(LabProcess tcpdump) {
        this.tcpdump = tcpdump;
        tcpdump.awaitLine("listening on", Polling.LIMIT);
    }

    /**
     * A VRRP advertisement.
     *
     * @param at when it passed the switch
     * @param sourceMac the source MAC address
     * @param source the source IP address
     * @param destination the multicast group, or the peer's address for unicast
     * @param version 2 or 3
     * @param virtualRouterId from 1 to 255
     * @param priority from 0 to 255
     */
    public record Advertisement(
            Instant at,
            String sourceMac,
            String source,
            String destination,
            int version,
            int virtualRouterId,
            int priority) {}

    /**
     * An ARP packet.
     *
     * @param at when it passed the switch
     * @param sourceMac the source MAC address
     * @param destinationMac the destination MAC address
     * @param reply whether it is a reply rather than a request
     * @param senderIp the address that the sender claims
     * @param targetIp the requested address, or the same as {@code senderIp} for a reply
     */
    public record Arp(
            Instant at, String sourceMac, String destinationMac, boolean reply, String senderIp, String targetIp) {
        /** Returns whether this is a gratuitous ARP, which is a broadcast about the sender's own address. */
        public boolean isGratuitous() {
            return destinationMac.equals("ff:ff:ff:ff:ff:ff") && senderIp.equals(targetIp);
        }
    }

    /** Returns all advertisements so far, oldest first. */
    public List<Advertisement> advertisements() {
        return advertisementsFrom(0);
    }

    /** Returns all ARP packets so far, oldest first. */
    public List<Arp> arps() {
        return arpsFrom(0);
    }

    /** Returns the advertisements that follow the first {@code skipped} ones, for callers that poll. */
    public synchronized List<Advertisement> advertisementsFrom(int skipped) {
        read();
        return List.copyOf(advertisements.subList(Math.min(skipped, advertisements.size()), advertisements.size()));
    }

    /** Returns the ARP packets that follow the first {@code skipped} ones, for callers that poll. */
    public synchronized List<Arp> arpsFrom(int skipped) {
        read();
        return List.copyOf(arps.subList(Math.min(skipped, arps.size()), arps.size()));
    }

    private void read() {
        for (LabProcess.Line line : tcpdump.linesFrom(linesRead)) {
            linesRead++;
            advertisement(line.text())
                    .ifPresentOrElse(advertisements::add, () -> arp(line.text()).ifPresent(arps::add));
        }
    }

    /** Returns the host's latest advertisement, ignoring those with priority 0, by which a MASTER resigns. */
    public Optional<Advertisement> lastAdvertisementOf(Host host) {
        return advertisements().stream()
                .filter(advertisement -> advertisement.source().equals(host.address()) && advertisement.priority() > 0)
                .reduce((earlier, later) -> later);
    }

    static Optional<Advertisement> advertisement(String line) {
        Matcher m = ADVERTISEMENT.matcher(line);
        return m.matches()
                ? Optional.of(new Advertisement(
                        time(m.group(1)),
                        m.group(2),
                        m.group(4),
                        m.group(5),
                        Integer.parseInt(m.group(6)),
                        Integer.parseInt(m.group(7)),
                        Integer.parseInt(m.group(8))))
                : Optional.empty();
    }

    static Optional<Arp> arp(String line) {
        Matcher request = ARP_REQUEST.matcher(line);
        if (request.matches()) {
            return Optional.of(new Arp(
                    time(request.group(1)),
                    request.group(2),
                    request.group(3),
                    false,
                    request.group(5),
                    request.group(4)));
        }
        Matcher reply = ARP_REPLY.matcher(line);
        return reply.matches()
                ? Optional.of(new Arp(
                        time(reply.group(1)), reply.group(2), reply.group(3), true, reply.group(4), reply.group(4)))
                : Optional.empty();
    }

    private static Instant time(String text) {
        return LocalDateTime.parse(text, TIME).toInstant(ZoneOffset.UTC);
    }

    @Override
    public void close() {
        tcpdump.close();
    }
}
