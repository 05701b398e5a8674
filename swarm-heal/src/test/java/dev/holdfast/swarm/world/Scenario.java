package dev.holdfast.swarm.world;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A world and what happens in it. Hosts and networks are numbered from 1 on, and hosts on a list are its digits or its bits.
 * {@link #toString} is what {@link #parse} reads.
 *
 * @param seed of all that is not written here: how long an election takes, which packet is lost
 * @param managers hosts 1 to that
 * @param workers the hosts after them
 * @param networks which every host has
 * @param swarm the network on which managers talk
 * @param gateway the network of the gateway, the witness that is asked unless one is configured
 * @param witness the network of a configured witness, 0 if none is
 * @param channel the network on which agents talk, 0 if they do not
 * @param addresses the virtual addresses
 */
public record Scenario(
        long seed,
        int managers,
        int workers,
        int networks,
        int swarm,
        int gateway,
        int witness,
        int channel,
        List<Address> addresses,
        List<Service> services,
        Set<Trait> traits,
        List<Fault> faults) {

    /** What holds for all hosts, all the time. */
    enum Trait {
        /** Agents crash between two steps, most often within a procedure. */
        CRASHES,
        /** Services publish ports, so a force leaves a stale load balancer. */
        INGRESS,
        /** A force often leaves the overlay network dead. */
        DEAD_NETWORKS,
        /** A manager that was thrown out often does not come back by itself. */
        LIMBO,
        /** No message between agents is lost. Otherwise one in ten is. */
        GOOD_CHANNEL,
        /** Connections stay stalled after a cut. */
        STALLS,
        /** Each host has two standalone containers: one runs on an overlay network, and one with {@code restart=always} is stopped. */
        STANDALONE,
        /** {@code rejoin = off}. */
        NO_REJOIN,
        /** The Swarm has autolock, so a force takes the node out of it. Only hand-written worlds have it. */
        AUTOLOCK
    }

    /** A service with a task on each of these hosts. */
    record Service(int hosts, Kind kind) {
        enum Kind {
            STATELESS,
            /** Its restart policy is {@code on-failure}, and it exits with 0 when it is stopped. */
            ON_FAILURE,
            /** It has a local volume, and may run anywhere. */
            VOLUME,
            /** It has a local volume, and a constraint for its host. */
            CONSTRAINED
        }

        boolean hasData() {
            return kind == Kind.VOLUME || kind == Kind.CONSTRAINED;
        }
    }

    /** A virtual address, on this network; of all who live the host with the greatest priority has it: the first one, and then those after it. */
    record Address(int network, int first) {}

    /** Copies the lists. */
    public Scenario {
        witness = witness == gateway ? 0 : witness;
        addresses = List.copyOf(addresses);
        services = List.copyOf(services);
        faults = List.copyOf(faults);
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    boolean hasReplicasWithData() {
        return services.stream().anyMatch(service -> service.hasData() && Bits.count(service.hosts()) > 1);
    }

    int hosts() {
        return managers + workers;
    }

    /** {@return the network of the witness that is asked} */
    int asked() {
        return witness == 0 ? gateway : witness;
    }

    // ---- smaller ones

    Scenario withSeed(long changed) {
        return with(changed, channel, addresses, services, faults);
    }

    Scenario withFaults(List<Fault> changed) {
        return with(seed, channel, addresses, services, changed);
    }

    Scenario withServices(List<Service> changed) {
        return with(seed, channel, addresses, changed, faults);
    }

    Scenario withAddresses(List<Address> changed) {
        return with(seed, channel, changed, services, faults);
    }

    Scenario withTraits(List<Trait> changed) {
        return new Scenario(
                seed,
                managers,
                workers,
                networks,
                swarm,
                gateway,
                witness,
                channel,
                addresses,
                services,
                Set.copyOf(changed),
                faults);
    }

    /** With a channel, and a witness on the Swarm's network. */
    Scenario wellSetUp() {
        return new Scenario(
                seed,
                managers,
                workers,
                networks,
                swarm,
                gateway,
                swarm,
                channel == 0 ? swarm : channel,
                addresses,
                services,
                traits,
                faults);
    }

    Scenario withoutChannel() {
        return with(seed, 0, addresses, services, faults);
    }

    private Scenario with(long aSeed, int aChannel, List<Address> some, List<Service> tasks, List<Fault> happens) {
        return new Scenario(
                aSeed, managers, workers, networks, swarm, gateway, witness, aChannel, some, tasks, traits, happens);
    }

    /** Without this host and what happens to it; those after it move up. */
    Scenario withoutHost(int gone) {
        return new Scenario(
                seed,
                gone <= managers ? managers - 1 : managers,
                gone <= managers ? workers : workers - 1,
                networks,
                swarm,
                gateway,
                witness,
                channel,
                addresses.stream()
                        .map(a -> new Address(a.network(), Math.min(hosts() - 1, moved(a.first(), gone))))
                        .toList(),
                services.stream()
                        .map(s -> new Service(withoutBit(s.hosts(), gone), s.kind()))
                        .filter(s -> s.hosts() != 0)
                        .toList(),
                traits,
                faults.stream()
                        .filter(f -> f.kind() == Fault.Kind.SPLIT || (f.host() != gone && f.other() != gone))
                        .map(f -> f.withHosts(
                                f.kind() == Fault.Kind.SPLIT ? withoutBit(f.host(), gone) : moved(f.host(), gone),
                                f.kind() == Fault.Kind.CLOCK ? f.other() : moved(f.other(), gone)))
                        .toList());
    }

    private static int moved(int host, int gone) {
        return host > gone ? host - 1 : host;
    }

    private static int withoutBit(int set, int gone) {
        int below = Bits.of(gone) - 1;
        return (set & below) | (set >> 1 & ~below);
    }

    /** What was on one network is on the other; those after it move up. */
    Scenario mergeNetworks(int gone, int into) {
        IntUnaryOperator merged = n -> moved(n == gone ? into : n, gone);
        return new Scenario(
                seed,
                managers,
                workers,
                networks - 1,
                merged.applyAsInt(swarm),
                merged.applyAsInt(gateway),
                merged.applyAsInt(witness),
                merged.applyAsInt(channel),
                addresses.stream()
                        .map(a -> new Address(merged.applyAsInt(a.network()), a.first()))
                        .toList(),
                services,
                traits,
                faults.stream()
                        .map(f -> f.withNetwork(merged.applyAsInt(f.network())))
                        .toList());
    }

    // ---- text

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        text.append("world seed=%d managers=%d workers=%d networks=%d swarm=%d gateway=%d witness=%d channel=%d"
                .formatted(seed, managers, workers, networks, swarm, gateway, witness, channel));
        addresses.forEach(a -> text.append("\naddress network=%d first=%d".formatted(a.network(), a.first())));
        services.forEach(s -> text.append("\nservice %s hosts=%s".formatted(s.kind(), digits(s.hosts()))));
        traits.stream().sorted().forEach(trait -> text.append("\nwith ").append(trait));
        faults.forEach(fault -> text.append('\n').append(fault));
        return text.toString();
    }

    /**
     * Reads what {@link #toString} wrote. By default all is on one network, host 1 has the address, and a fault lasts for good.
     * A fault with {@code host=23} hits hosts 2 and 3.
     */
    public static Scenario parse(String text) {
        Map<String, Long> world = new HashMap<>(Map.of("networks", 1L, "swarm", 1L, "gateway", 1L, "channel", 1L));
        List<Address> addresses = new ArrayList<>();
        List<Service> services = new ArrayList<>();
        Set<Trait> traits = EnumSet.noneOf(Trait.class);
        List<Fault> faults = new ArrayList<>();
        for (String line : text.strip().split("\\s*\\n\\s*", -1)) {
            String[] words = line.split(" +", -1);
            Map<String, Long> values = new HashMap<>();
            for (int i = 1; i < words.length; i++) {
                String[] pair = words[i].split("=", 2);
                if (pair.length == 2) {
                    values.put(pair[0], Long.parseLong(pair[1]));
                }
            }
            switch (words[0]) {
                case "world" -> world.putAll(values);
                case "address" -> addresses.add(new Address(value(values, "network"), value(values, "first")));
                case "service" ->
                    services.add(new Service(bits(value(values, "hosts")), Service.Kind.valueOf(words[1])));
                case "with" -> traits.add(Trait.valueOf(words[1]));
                default -> faults.addAll(faults(Fault.Kind.valueOf(words[0]), values));
            }
        }
        return new Scenario(
                world.getOrDefault("seed", 0L),
                value(world, "managers"),
                value(world, "workers"),
                value(world, "networks"),
                value(world, "swarm"),
                value(world, "gateway"),
                value(world, "witness"),
                value(world, "channel"),
                addresses.isEmpty() ? List.of(new Address(1, 1)) : addresses,
                services,
                traits,
                faults);
    }

    private static List<Fault> faults(Fault.Kind kind, Map<String, Long> values) {
        values.putIfAbsent("lasts", (long) Fault.FOR_GOOD);
        values.putIfAbsent("network", kind.isOnNetwork() ? 1L : 0L);
        Stream<Integer> hosts = values.containsKey("host")
                ? Bits.stream(bits(value(values, "host"))).boxed()
                : Stream.of(bits(value(values, "hosts")));
        return hosts.map(host -> new Fault(
                        kind,
                        value(values, "at"),
                        value(values, "lasts"),
                        host,
                        value(values, "other"),
                        value(values, "network")))
                .toList();
    }

    private static int value(Map<String, Long> values, String name) {
        return Math.toIntExact(values.getOrDefault(name, 0L));
    }

    /** {@return hosts 1 and 3 as 13} */
    static String digits(int hosts) {
        return Bits.stream(hosts).mapToObj(Integer::toString).collect(Collectors.joining());
    }

    private static int bits(int digits) {
        int bits = 0;
        for (int rest = digits; rest > 0; rest /= 10) {
            bits |= 1 << rest % 10;
        }
        return bits;
    }
}
