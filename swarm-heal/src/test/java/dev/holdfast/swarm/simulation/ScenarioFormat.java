package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.simulation.Scenario.Address;
import dev.holdfast.swarm.simulation.Scenario.Service;
import dev.holdfast.swarm.simulation.Scenario.Trait;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Converts a {@link Scenario} to and from text. A failing test prints its scenario in this format, ready to be pasted
 * into {@code scenarios/regressions.txt}. For example:
 *
 * <pre>
 * cluster managers=3 workers=1     the cluster
 * address network=1 first=2        a VIP that prefers host 2
 * service VOLUME hosts=3           a service with a local volume on host 3
 * with CRASHES                     a trait
 * POWER_OFF at=20 lasts=100 host=23  a fault: hosts 2 and 3 lose power at second 20, for 100 seconds
 * </pre>
 *
 * <p>Each digit in a list of hosts is one host. By default there is one network, host 1 owns the only VIP, and faults
 * are permanent. On the {@code cluster} line, {@code swarm}, {@code gateway}, {@code witness} and {@code channel} give
 * the number of the network that each uses. {@code witness=0} and {@code channel=0} mean that none is configured.
 */
final class ScenarioFormat {
    private ScenarioFormat() {}

    static String format(Scenario scenario) {
        List<String> lines = new ArrayList<>();
        lines.add("cluster seed=%d managers=%d workers=%d networks=%d swarm=%d gateway=%d witness=%d channel=%d"
                .formatted(
                        scenario.seed(),
                        scenario.managers(),
                        scenario.workers(),
                        scenario.networks(),
                        scenario.swarmNetwork(),
                        scenario.gatewayNetwork(),
                        scenario.witnessNetwork(),
                        scenario.peerNetwork()));
        for (Address address : scenario.addresses()) {
            lines.add("address network=%d first=%d".formatted(address.network(), address.preferredHost()));
        }
        for (Service service : scenario.services()) {
            lines.add("service %s hosts=%s".formatted(service.kind(), formatHosts(service.hosts())));
        }
        scenario.traits().stream().sorted().forEach(trait -> lines.add("with " + trait));
        scenario.faults().forEach(fault -> lines.add(fault.toString()));
        return String.join("\n", lines);
    }

    static Scenario parse(String text) {
        Map<String, Long> cluster = new HashMap<>(Map.of("networks", 1L, "swarm", 1L, "gateway", 1L, "channel", 1L));
        List<Address> addresses = new ArrayList<>();
        List<Service> services = new ArrayList<>();
        Set<Trait> traits = EnumSet.noneOf(Trait.class);
        List<Fault> faults = new ArrayList<>();
        for (String line : text.strip().split("\\s*\\n\\s*", -1)) {
            String[] words = line.split(" +", -1);
            Map<String, Long> values = parseValues(words);
            switch (words[0]) {
                case "cluster" -> cluster.putAll(values);
                case "address" -> addresses.add(new Address(value(values, "network"), value(values, "first")));
                case "service" ->
                    services.add(new Service(parseHosts(value(values, "hosts")), Service.Kind.valueOf(words[1])));
                case "with" -> traits.add(Trait.valueOf(words[1]));
                default -> faults.addAll(parseFaults(Fault.Kind.valueOf(words[0]), values));
            }
        }
        return new Scenario(
                cluster.getOrDefault("seed", 0L),
                value(cluster, "managers"),
                value(cluster, "workers"),
                value(cluster, "networks"),
                value(cluster, "swarm"),
                value(cluster, "gateway"),
                value(cluster, "witness"),
                value(cluster, "channel"),
                addresses.isEmpty() ? List.of(new Address(/* network= */ 1, /* preferredHost= */ 1)) : addresses,
                services,
                traits,
                faults);
    }

    private static Map<String, Long> parseValues(String[] words) {
        Map<String, Long> values = new HashMap<>();
        for (int i = 1; i < words.length; i++) {
            String[] pair = words[i].split("=", 2);
            if (pair.length == 2) {
                values.put(pair[0], Long.parseLong(pair[1]));
            }
        }
        return values;
    }

    private static List<Fault> parseFaults(Fault.Kind kind, Map<String, Long> values) {
        values.putIfAbsent("lasts", (long) Fault.PERMANENT);
        values.putIfAbsent("network", kind.isOnNetwork() ? 1L : Scenario.NO_NETWORK);
        // "hosts=23" yields one partition around hosts 2 and 3, whereas "host=23" yields one fault for each host.
        List<Integer> hosts = List.of(parseHosts(value(values, "hosts")));
        if (values.containsKey("host")) {
            hosts = Bits.stream(parseHosts(value(values, "host"))).boxed().toList();
        }
        return hosts.stream()
                .map(host -> new Fault(
                        kind,
                        value(values, "at"),
                        value(values, "lasts"),
                        host,
                        value(values, "other"),
                        value(values, "network")))
                .toList();
    }

    /** Returns the named value, or 0 if the line omits it. */
    private static int value(Map<String, Long> values, String name) {
        return Math.toIntExact(values.getOrDefault(name, 0L));
    }

    /** Formats a {@link Bits} set as digits, for example hosts 1 and 3 as {@code 13}. */
    static String formatHosts(int hosts) {
        return Bits.stream(hosts).mapToObj(Integer::toString).collect(Collectors.joining());
    }

    /** Converts digits to a {@link Bits} set, for example {@code 13} to hosts 1 and 3. */
    private static int parseHosts(int digits) {
        int bits = 0;
        for (int rest = digits; rest > 0; rest /= 10) {
            bits |= Bits.of(rest % 10);
        }
        return bits;
    }
}
