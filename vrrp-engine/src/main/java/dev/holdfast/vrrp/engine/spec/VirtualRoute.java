package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.engine.netlink.RouteEntry;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.net.IpPrefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * A route that is there while the instance is MASTER. Its text is that of {@code ip route}, for example
 * {@code default via 10.0.0.1 dev eth0 table 100}.
 *
 * @param type what becomes of the packets
 * @param destination whose packets
 * @param gateway the next router
 * @param device the interface; without one the kernel finds it out by the gateway
 * @param source the address that this host's own packets come from, often a virtual one
 * @param table 1..2147483647; 254 is main
 * @param metric 0..4294967295, the lowest wins; default 0, and 1024 for IPv6
 * @param scope RT_SCOPE_*; default: link for an IPv4 unicast route without a gateway, else global
 * @param onlink whether the gateway is on the link even if no address of this host says so
 * @param mtu the path MTU, in bytes
 * @param advmss the segment size that TCP asks for, in bytes
 * @param nextHops the paths of a multipath route, which has no gateway or device of its own
 */
public record VirtualRoute(
        Type type,
        IpPrefix destination,
        Optional<IpAddress> gateway,
        Optional<String> device,
        Optional<IpAddress> source,
        int table,
        OptionalLong metric,
        OptionalInt scope,
        boolean onlink,
        OptionalInt mtu,
        OptionalInt advmss,
        List<NextHop> nextHops) {
    /** What becomes of the packets. */
    public enum Type {
        /** They go to the gateway, or straight to the device. */
        UNICAST(1),
        /** They are dropped silently. */
        BLACKHOLE(6),
        /** The sender hears "host unreachable". */
        UNREACHABLE(7),
        /** The sender hears "administratively prohibited". */
        PROHIBIT(8),
        /** The next table is looked at. */
        THROW(9);

        private final int number;

        Type(int number) {
            this.number = number;
        }

        private String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final int SCOPE_GLOBAL = 0;
    private static final int SCOPE_LINK = 253;
    private static final int MIN_MTU = 68;
    private static final int MAX_MTU = 65_535;
    private static final int MAX_NEXT_HOPS = 16;

    public VirtualRoute {
        nextHops = List.copyOf(nextHops);
        if (nextHops.size() > MAX_NEXT_HOPS) {
            throw new IllegalArgumentException("a route can have at most " + MAX_NEXT_HOPS + " next hops");
        }
        if (gateway.isPresent() && !nextHops.isEmpty()) {
            throw new IllegalArgumentException("a route can have either via or nexthop, but not both");
        }
        if (type != Type.UNICAST
                && (gateway.isPresent() || device.isPresent() || source.isPresent() || onlink || !nextHops.isEmpty())) {
            throw new IllegalArgumentException(
                    "a route of type " + type.word() + " cannot have via, dev, src or onlink");
        }
        if (type == Type.UNICAST && gateway.isEmpty() && device.isEmpty() && nextHops.isEmpty()) {
            throw new IllegalArgumentException("the route to " + destination + " needs via ADDRESS or dev INTERFACE");
        }
        if (onlink && (gateway.isEmpty() || device.isEmpty())) {
            throw new IllegalArgumentException("onlink needs via ADDRESS and dev INTERFACE");
        }
    }

    /** Collects the parsed options. */
    private static final class Draft {
        private Type type = Type.UNICAST;
        private Optional<IpPrefix> destination = Optional.empty();
        private Optional<IpAddress> gateway = Optional.empty();
        private Optional<String> device = Optional.empty();
        private Optional<IpAddress> source = Optional.empty();
        private int table = RouteSyntax.MAIN_TABLE;
        private OptionalLong metric = OptionalLong.empty();
        private OptionalInt scope = OptionalInt.empty();
        private boolean onlink;
        private OptionalInt mtu = OptionalInt.empty();
        private OptionalInt advmss = OptionalInt.empty();
        private final List<NextHop> nextHops = new ArrayList<>();
    }

    /**
     * Reads {@code [TYPE] [to] PREFIX|default [via ADDRESS] [dev INTERFACE] [src ADDRESS] [table TABLE] [metric N]
     * [scope SCOPE] [onlink] [mtu N] [advmss N] [inet|inet6] [nexthop ...]...}; keepalived's synonyms are accepted too.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    public static VirtualRoute parse(String text) {
        RouteSyntax words = new RouteSyntax(text);
        Draft draft = new Draft();
        for (Type type : Type.values()) {
            if (words.peek().equals(type.word())) {
                draft.type = type;
                words.next();
                break;
            }
        }

        boolean hasDestination = false;
        while (words.hasNext()) {
            // The destination may follow other options, with or without "to".
            boolean bare = words.peek().equals("default")
                    || words.peek().matches("[0-9a-fA-F.:]*[.:\\d][0-9a-fA-F.:]*(/\\d+)?");
            if (bare && !hasDestination) {
                draft.destination = words.prefix("to");
                hasDestination = true;
            } else {
                String option = words.next();
                hasDestination |= option.equals("to");
                read(words, option, draft);
            }
        }
        if (!hasDestination) {
            throw words.syntaxError("a route must begin with its destination, either PREFIX or default");
        }
        return new VirtualRoute(
                draft.type,
                draft.destination.orElse(IpPrefix.all(words.family())),
                draft.gateway,
                draft.device.filter(_ -> draft.nextHops.isEmpty()),
                draft.source,
                draft.table,
                draft.metric,
                draft.scope,
                draft.onlink,
                draft.mtu,
                draft.advmss,
                draft.nextHops);
    }

    private static void read(RouteSyntax words, String option, Draft draft) {
        switch (option) {
            case "to" -> {
                words.once(option);
                draft.destination = words.prefix(option);
            }
            case "via", "gw" -> {
                words.once("via");
                draft.gateway = Optional.of(words.address(option));
            }
            case "dev", "oif" -> {
                words.once("dev");
                draft.device = Optional.of(words.device(option));
            }
            case "src" -> {
                words.once(option);
                draft.source = Optional.of(words.address(option));
            }
            case "table" -> {
                words.once(option);
                draft.table = words.table(option);
            }
            case "metric", "priority", "preference" -> {
                words.once("metric");
                draft.metric = OptionalLong.of(words.unsigned(option));
            }
            case "scope" -> {
                words.once(option);
                draft.scope = OptionalInt.of(words.scope(option));
            }
            case "onlink" -> draft.onlink = true;
            case "mtu" -> {
                words.once(option);
                draft.mtu = OptionalInt.of(words.number(option, MIN_MTU, MAX_MTU));
            }
            case "advmss" -> {
                words.once(option);
                draft.advmss = OptionalInt.of(words.number(option, 1, MAX_MTU));
            }
            case "nexthop" -> draft.nextHops.add(NextHop.read(words, draft.device));
            case "inet" -> words.requireFamily(IpFamily.IPV4);
            case "inet6" -> words.requireFamily(IpFamily.IPV6);
            default ->
                throw words.syntaxError(option
                        + " is not a supported option; expected [TYPE] PREFIX or default, then via, dev, src, table,"
                        + " metric, scope, onlink,"
                        + " mtu, advmss, inet6, nexthop");
        }
    }

    /** The interfaces that the route names. */
    public Stream<String> devices() {
        return Stream.concat(device.stream(), nextHops.stream().flatMap(hop -> hop.device().stream()));
    }

    /** As the kernel wants it; {@code ifindex} gives the index of a device, and 0 for none. */
    public RouteEntry entry(ToIntFunction<Optional<String>> ifindex) {
        boolean direct = type == Type.UNICAST
                && gateway.isEmpty()
                && nextHops.isEmpty()
                && destination.family() == IpFamily.IPV4;
        return new RouteEntry(
                type.number,
                destination.address(),
                destination.length(),
                gateway,
                ifindex.applyAsInt(device),
                source,
                table,
                metric,
                scope.orElse(direct ? SCOPE_LINK : SCOPE_GLOBAL),
                onlink,
                mtu,
                advmss,
                nextHops.stream()
                        .map(hop -> new RouteEntry.Hop(
                                hop.gateway(), ifindex.applyAsInt(hop.device()), hop.weight(), hop.onlink()))
                        .toList());
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        if (type != Type.UNICAST) {
            text.append(type.word()).append(' ');
        }
        text.append(destination.isAll() ? "default" : destination);
        gateway.ifPresent(address -> text.append(" via ").append(address));
        device.ifPresent(name -> text.append(" dev ").append(name));
        source.ifPresent(address -> text.append(" src ").append(address));
        if (table != RouteSyntax.MAIN_TABLE) {
            text.append(" table ").append(RouteSyntax.tableName(table));
        }
        metric.ifPresent(number -> text.append(" metric ").append(number));
        scope.ifPresent(number -> text.append(" scope ").append(RouteSyntax.scopeName(number)));
        if (onlink) {
            text.append(" onlink");
        }
        mtu.ifPresent(number -> text.append(" mtu ").append(number));
        advmss.ifPresent(number -> text.append(" advmss ").append(number));
        if (destination.isAll() && destination.family() == IpFamily.IPV6) {
            text.append(" inet6");
        }
        nextHops.forEach(hop -> text.append(' ').append(hop));
        return text.toString();
    }

    /**
     * One path of a multipath route.
     *
     * @param weight its share of the flows, 1..256
     */
    public record NextHop(Optional<IpAddress> gateway, Optional<String> device, int weight, boolean onlink) {
        private static final int MAX_WEIGHT = 256;

        /** Reads the words up to the following {@code nexthop}. Without a {@code dev} it uses that of the route. */
        static NextHop read(RouteSyntax words, Optional<String> routeDevice) {
            Optional<IpAddress> gateway = Optional.empty();
            Optional<String> device = routeDevice;
            int weight = 1;
            boolean onlink = false;
            while (words.hasNext() && !words.peek().equals("nexthop")) {
                String option = words.next();
                switch (option) {
                    case "via" -> gateway = Optional.of(words.address(option));
                    case "dev" -> device = Optional.of(words.device(option));
                    case "weight" -> weight = words.number(option, 1, MAX_WEIGHT);
                    case "onlink" -> onlink = true;
                    default ->
                        throw words.syntaxError(option
                                + " is not an option of nexthop; put the route's options before the first nexthop");
                }
            }
            if (gateway.isEmpty() && device.isEmpty()) {
                throw words.syntaxError("nexthop needs via ADDRESS or dev INTERFACE");
            }
            return new NextHop(gateway, device, weight, onlink);
        }

        @Override
        public String toString() {
            return "nexthop" + gateway.map(address -> " via " + address).orElse("")
                    + device.map(name -> " dev " + name).orElse("") + (weight == 1 ? "" : " weight " + weight)
                    + (onlink ? " onlink" : "");
        }
    }
}
