package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;
import java.util.Optional;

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
                    throw words.wrong(
                            option + " is not an option of nexthop; put the route's options before the first nexthop");
            }
        }
        if (gateway.isEmpty() && device.isEmpty()) {
            throw words.wrong("nexthop needs via ADDRESS or dev INTERFACE");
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
