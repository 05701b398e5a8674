package dev.holdfast.swarm.world;

import dev.holdfast.swarm.world.Fault.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Makes scenarios from seeds: unkind ones, in which the managers lose their quorum more often than not. */
public final class Scenarios {

    private static final List<Kind> OF_HOSTS = List.copyOf(EnumSet.range(Kind.POWER, Kind.FIREWALL));
    private static final List<Kind> OF_SOFTWARE = List.copyOf(EnumSet.range(Kind.DISK_FULL, Kind.GOSSIP));

    private final Random random;
    private int hosts;
    private int managers;
    private int networks;

    private Scenarios(long seed) {
        random = new Random(seed);
    }

    /** {@return the scenario of this seed, always the same} */
    public static Scenario of(long seed) {
        Scenarios maker = new Scenarios(seed);
        return maker.complicate(seed % 2 == 0 ? maker.sureToHeal(seed) : maker.make(seed));
    }

    /** A small cluster that loses most managers and a service, and gets them back. The other faults come while it recovers. */
    private Scenario sureToHeal(long seed) {
        managers = List.of(2, 3, 3, 3, 5).get(random.nextInt(5));
        hosts = managers + random.nextInt(3) % 2;
        networks = 1;
        List<Fault> faults = new ArrayList<>();
        for (int host = managers / 2 + 1; host <= managers; host++) {
            Kind kind = List.of(Kind.POWER, Kind.POWER, Kind.CARD, Kind.CARD, Kind.ENGINE)
                    .get(random.nextInt(5));
            faults.add(new Fault(
                    kind,
                    20 + random.nextInt(10),
                    (kind == Kind.ENGINE ? 200 : 35) + random.nextInt(random.nextBoolean() ? 50 : 150),
                    host,
                    0,
                    kind == Kind.CARD ? 1 : 0));
        }
        if (random.nextInt(5) == 0) {
            // The majority lives and is used, but the gateway is on the minority's side.
            int majority = Bits.upTo(managers) & ~Bits.upTo(managers / 2);
            faults.clear();
            faults.add(new Fault(Kind.SPLIT, 20, 40 + random.nextInt(160), majority, 0, 1));
            faults.add(new Fault(Kind.CONFIG, 40 + random.nextInt(60), 1, managers, 0, 0));
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            Fault f = fault(
                    OF_HOSTS.get(random.nextInt(OF_HOSTS.size())),
                    50 + random.nextInt(random.nextBoolean() ? 50 : 250));
            faults.add(f.lasting(Math.min(f.lasts(), 200)));
        }
        return new Scenario(
                seed,
                managers,
                hosts - managers,
                1,
                1,
                1,
                0,
                1,
                List.of(new Scenario.Address(1, host()), new Scenario.Address(1, host())),
                List.of(new Scenario.Service(Bits.of(managers), Scenario.Service.Kind.STATELESS)),
                Set.of(),
                faults);
    }

    /** Adds data, crashes, operators and Docker's own faults. */
    private Scenario complicate(Scenario plain) {
        List<Scenario.Trait> traits = Stream.of(Scenario.Trait.values())
                .filter(trait -> trait != Scenario.Trait.AUTOLOCK)
                .filter(trait -> random.nextInt(trait == Scenario.Trait.NO_REJOIN ? 10 : 5) < 2)
                .toList();
        List<Scenario.Service> services = new ArrayList<>(plain.services());
        for (int i = random.nextInt(4); i > 0; i--) {
            int where = Bits.of(host());
            Scenario.Service.Kind[] kinds = Scenario.Service.Kind.values();
            Scenario.Service.Kind kind =
                    random.nextInt(4) == 0 ? Scenario.Service.Kind.VOLUME : kinds[random.nextInt(kinds.length)];
            boolean replicas = kind == Scenario.Service.Kind.VOLUME && random.nextInt(10) == 0;
            services.add(new Scenario.Service(replicas ? where | Bits.of(host()) : where, kind));
        }
        List<Fault> faults = new ArrayList<>();
        // What follows a force shows only if the lost hosts return.
        boolean allReturn = random.nextInt(3) == 0;
        for (Fault f : plain.faults()) {
            faults.add(
                    allReturn && f.at() > 0 && f.lasts() == Fault.FOR_GOOD ? f.lasting(100 + random.nextInt(200)) : f);
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            faults.add(fault(OF_SOFTWARE.get(random.nextInt(OF_SOFTWARE.size())), 30 + random.nextInt(180)));
        }
        faults.sort(Comparator.comparingInt(Fault::at));
        return (random.nextBoolean() ? plain : plain.wellSetUp())
                .withTraits(traits)
                .withServices(services)
                .withFaults(faults);
    }

    private Scenario make(long seed) {
        // Three and five are what people have.
        managers = List.of(2, 3, 3, 3, 4, 5, 5, 5, 6, 7).get(random.nextInt(10));
        int workers = Math.max(0, random.nextInt(5) - 2);
        hosts = managers + workers;
        networks = 1 + random.nextInt(3);
        int swarm = network();
        int gateway = network();
        int witness = random.nextInt(3) == 0 ? 0 : swarm;
        int channel = random.nextBoolean() ? network() : 0;
        List<Scenario.Address> addresses = new ArrayList<>();
        for (int i = random.nextInt(3); i >= 0; i--) {
            addresses.add(new Scenario.Address(network(), host()));
        }
        List<Scenario.Service> services = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            int first = host();
            services.add(new Scenario.Service(Bits.of(first) | Bits.of(host()), Scenario.Service.Kind.STATELESS));
        }
        List<Fault> faults = new ArrayList<>();
        for (int host = 1; host <= hosts; host++) {
            if (random.nextInt(6) == 0) {
                faults.add(new Fault(Kind.SLOW_DISK, 0, Fault.FOR_GOOD, host, 0, 0));
            }
            int network = network();
            if (network != swarm && random.nextInt(6) == 0) {
                // It never had one.
                faults.add(new Fault(Kind.CARD, 0, Fault.FOR_GOOD, host, 0, network));
            }
        }
        int lost = 30 + random.nextInt(30);
        if (random.nextInt(5) > 0) {
            loseQuorum(faults, lost);
        }
        for (int i = random.nextInt(7); i > 0; i--) {
            // Most of them around the time at which somebody may be forced.
            int at = random.nextInt(3) > 0 ? lost - 20 + random.nextInt(140) : random.nextInt(600);
            faults.add(fault(OF_HOSTS.get(random.nextInt(OF_HOSTS.size())), at));
        }
        faults.sort(Comparator.comparingInt(Fault::at));
        return new Scenario(
                seed, managers, workers, networks, swarm, gateway, witness, channel, addresses, services, Set.of(),
                faults);
    }

    /** At least half of the managers fail within half a minute. */
    private void loseQuorum(List<Fault> faults, int at) {
        int lost = (managers + 1) / 2 + random.nextInt(managers / 2);
        List<Integer> ids =
                new ArrayList<>(Bits.stream(Bits.upTo(managers)).boxed().toList());
        for (int i = 0; i < lost; i++) {
            int host = ids.get(random.nextInt(ids.size()));
            ids.removeIf(id -> id == host);
            int lasts = switch (random.nextInt(4)) {
                case 0 -> lasts();
                // Back when the others are about to act.
                case 1 -> 50 + random.nextInt(50);
                default -> Fault.FOR_GOOD;
            };
            Kind kind = random.nextInt(3) == 0 ? Kind.ENGINE : Kind.POWER;
            faults.add(new Fault(kind, at + random.nextInt(30), lasts, host, 0, 0));
        }
    }

    private Fault fault(Kind kind, int at) {
        int host = host();
        int other = 1 + (host + random.nextInt(hosts - 1)) % hosts;
        return switch (kind) {
            case POWER, ENGINE, AGENT, PAUSE, SUSPEND, SLOW_DISK, SLOW_ENGINE ->
                new Fault(kind, at, lasts(), host, 0, 0);
            case CONFIG, DISK_FULL, READ_ONLY, OBSERVE, REFUSALS ->
                new Fault(kind, at, random.nextInt(3) == 0 ? Fault.FOR_GOOD : lasts(), host, 0, 0);
            case BY_HAND, REJOINED, DRAIN, STALE_LINK, GOSSIP -> new Fault(kind, at, 1, host, 0, 0);
            case CLOCK -> new Fault(kind, at, lasts(), host, random.nextInt(99) - 49, 0);
            case CARD, DEAF, MUTE, FIREWALL -> new Fault(kind, at, lasts(), host, 0, network());
            case PAIR, ONE_WAY -> new Fault(kind, at, lasts(), host, other, network());
            case SPLIT -> new Fault(kind, at, lasts(), random.nextInt(1 << hosts) << 1, 0, network());
            case SWITCH -> new Fault(kind, at, lasts(), 0, 0, network());
            default -> throw new IllegalArgumentException(kind + " is only for hand-written worlds");
        };
    }

    /** From a moment to a quarter of an hour, as many short ones as long ones. */
    private int lasts() {
        return (int) Math.exp(random.nextDouble() * Math.log(900));
    }

    private int host() {
        return 1 + random.nextInt(hosts);
    }

    private int network() {
        return 1 + random.nextInt(networks);
    }
}
