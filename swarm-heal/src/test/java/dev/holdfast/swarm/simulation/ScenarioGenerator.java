package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.simulation.Fault.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates a random {@link Scenario} from a seed, biased so that most scenarios lose the quorum. Even seeds yield a
 * small cluster that needs a recovery, and odd seeds an arbitrary cluster on up to three networks. Times are in
 * seconds. Changing the order of the random draws changes the scenario of every seed.
 *
 * <p>An instance generates one scenario: it first draws the size of the cluster into its fields, then the faults that
 * cost the quorum, and finally the complications. The numeric ranges only tune how often faults overlap with a repair;
 * the invariants must hold for any values. Repeating a value in a {@link #pick} list gives it more weight.
 */
public final class ScenarioGenerator {

    /** Outages, slowness and clock jumps of hosts, and all network faults. */
    private static final List<Kind> HOST_FAULTS = List.copyOf(EnumSet.range(Kind.POWER_OFF, Kind.FIREWALL));

    /** Unwritable disks, interventions by an operator, and malfunctions of Docker. */
    private static final List<Kind> SOFTWARE_FAULTS = List.copyOf(EnumSet.range(Kind.DISK_FULL, Kind.GOSSIP_LOST));

    private static final int MAX_FAULT_DURATION = 900;

    /** The nominal duration of a fault that is a single event, such as an operator's command. */
    private static final int ONE_TIME = 1;

    /** The number of the only network in a small cluster. */
    private static final int LAN = 1;

    private final Random random;
    private int hosts;
    private int managers;
    private int networks;

    private ScenarioGenerator(long seed) {
        random = new Random(seed);
    }

    /** Returns the scenario for the seed. The same seed always yields the same scenario. */
    public static Scenario generate(long seed) {
        ScenarioGenerator generator = new ScenarioGenerator(seed);
        Scenario base = seed % 2 == 0 ? generator.smallClusterNeedingRecovery(seed) : generator.arbitraryCluster(seed);
        return generator.addFaultsForNodeHolds(generator.addComplications(base));
    }

    /**
     * Creates a small cluster that temporarily loses its quorum and a service, with more faults during the recovery.
     */
    private Scenario smallClusterNeedingRecovery(long seed) {
        managers = pick(List.of(2, 3, 3, 3, 5));
        int workers = pick(List.of(0, 1, 0));
        hosts = managers + workers;
        networks = 1;
        List<Fault> faults = temporaryManagerOutages();
        if (oneIn(3)) {
            faults = partitionWithChange();
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            Kind kind = pick(HOST_FAULTS);
            int start = 50 + random.nextInt(random.nextBoolean() ? 50 : 250);
            Fault fault = randomFault(kind, start);
            faults.add(fault.withDuration(Math.min(fault.durationSeconds(), 200)));
        }
        return new Scenario(
                seed,
                managers,
                workers,
                networks,
                /* swarmNetwork= */ LAN,
                /* gatewayNetwork= */ LAN,
                /* witnessNetwork= */ Scenario.NO_NETWORK,
                /* peerNetwork= */ LAN,
                List.of(new Scenario.Address(LAN, randomHost()), new Scenario.Address(LAN, randomHost())),
                List.of(new Scenario.Service(Bits.of(managers), Scenario.Service.Kind.STATELESS)),
                Set.of(),
                faults);
    }

    /** Takes down the upper half of the managers for a while, which is just enough to lose the quorum. */
    private List<Fault> temporaryManagerOutages() {
        List<Fault> faults = new ArrayList<>();
        for (int host = managers / 2 + 1; host <= managers; host++) {
            Kind kind = pick(List.of(Kind.POWER_OFF, Kind.POWER_OFF, Kind.LINK_DOWN, Kind.LINK_DOWN, Kind.DOCKER_DOWN));
            int start = between(20, 30);
            int minDuration = kind == Kind.DOCKER_DOWN ? 200 : 35;
            int duration = minDuration + random.nextInt(random.nextBoolean() ? 50 : 150);
            Fault fault = Fault.onHost(kind, start, duration, host);
            faults.add(kind.isOnNetwork() ? fault.withNetwork(LAN) : fault);
        }
        return faults;
    }

    /**
     * Separates the upper half of the managers from the others, and has an operator create a config on either side, both or
     * neither. With isolated switch ports, both sides still reach the gateway, and may force a new cluster.
     */
    private List<Fault> partitionWithChange() {
        int duration = between(40, 300);
        List<Fault> faults = new ArrayList<>();
        if (oneIn(3)) {
            for (int lower = 1; lower <= managers / 2; lower++) {
                for (int upper = managers / 2 + 1; upper <= hosts; upper++) {
                    faults.add(new Fault(Kind.TWO_WAY_LOSS, /* startSecond= */ 20, duration, lower, upper, LAN));
                }
            }
        } else {
            int upperHalf = Bits.upTo(managers) & ~Bits.upTo(managers / 2);
            faults.add(Fault.onNetwork(Kind.PARTITION, /* startSecond= */ 20, duration, upperHalf, LAN));
        }
        if (!oneIn(3)) {
            faults.add(Fault.onHost(Kind.CONFIG, between(40, 50 + duration), ONE_TIME, /* host= */ managers));
        }
        if (oneIn(2)) {
            faults.add(Fault.onHost(Kind.CONFIG, between(100, 110 + duration), ONE_TIME, /* host= */ 1));
        }
        return faults;
    }

    /** Adds random traits, stateful services, operator interventions and faults of Docker itself. */
    private Scenario addComplications(Scenario base) {
        List<Scenario.Trait> traits = Stream.of(Scenario.Trait.values())
                .filter(trait -> trait.compareTo(Scenario.Trait.MANUAL_POLICY) < 0)
                // Each trait has a chance of 40%, except for NO_REJOIN with 20%.
                .filter(trait -> random.nextInt(trait == Scenario.Trait.NO_REJOIN ? 10 : 5) < 2)
                .collect(Collectors.toCollection(ArrayList::new));
        List<Scenario.Service> services = new ArrayList<>(base.services());
        for (int i = random.nextInt(4); i > 0; i--) {
            services.add(randomService());
        }
        List<Fault> faults = new ArrayList<>();
        // Some consequences of a recovery only show when the lost hosts return.
        boolean allReturn = oneIn(3);
        for (Fault fault : base.faults()) {
            // Faults from second 0 describe the setup, such as a slow disk, and stay permanent.
            boolean shorten = allReturn && fault.startSecond() > 0 && fault.durationSeconds() == Fault.PERMANENT;
            faults.add(shorten ? fault.withDuration(between(100, 300)) : fault);
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            faults.add(randomFault(pick(SOFTWARE_FAULTS), between(30, 210)));
        }
        faults.sort(Comparator.comparingInt(Fault::startSecond));
        Scenario setup = random.nextBoolean() ? base : base.withRecommendedSetup();
        // This policy is rarer than the other traits, because its scenarios never reach an agent's forced recovery.
        if (oneIn(8)) {
            traits.add(Scenario.Trait.MANUAL_POLICY);
        }
        return setup.withTraits(traits).withServices(services).withFaults(faults);
    }

    /** Adds the faults that matter while a node is paused or drained, each with the circumstances that it needs. */
    private Scenario addFaultsForNodeHolds(Scenario base) {
        List<Scenario.Trait> traits = new ArrayList<>(base.traits());
        List<Scenario.Service> services = new ArrayList<>(base.services());
        List<Fault> faults = new ArrayList<>(base.faults());
        if (oneIn(5)) {
            traits.add(Scenario.Trait.REMOVED_MANAGERS_FORWARD);
        }
        if (oneIn(5)) {
            faults.add(Fault.onHost(Kind.DEPLOY, between(30, 210), ONE_TIME, randomHost()));
        }
        if (oneIn(10)) {
            faults.add(Fault.onHost(Kind.SELF_DROPPED, between(5, 400), ONE_TIME, randomHost()));
        }
        if (oneIn(10)) {
            faults.add(Fault.onHost(Kind.GOSSIP_PORT_BLOCKED, between(5, 210), between(30, 400), randomHost()));
        }
        if (oneIn(10) && base.hasPeerChannel()) {
            int host = randomHost();
            services.add(new Scenario.Service(Bits.of(host), Scenario.Service.Kind.CONSTRAINED));
            faults.add(Fault.onHost(Kind.EVICTION, between(5, 400), between(2, 10), host));
        }
        if (oneIn(8)) {
            // A short outage gets the node paused, and the update comes before that pause ends.
            int host = randomHost();
            int start = oneIn(2) ? between(5, 15) : between(15, 400);
            services.add(new Scenario.Service(Bits.of(host), Scenario.Service.Kind.GLOBAL));
            faults.add(Fault.onHost(Kind.PAUSE, start, between(6, 11), host));
            faults.add(Fault.onHost(Kind.GLOBAL_UPDATE, start + between(5, 25), ONE_TIME, randomHost()));
        }
        faults.sort(Comparator.comparingInt(Fault::startSecond));
        return base.withTraits(traits).withServices(services).withFaults(faults);
    }

    private Scenario.Service randomService() {
        int placement = Bits.of(randomHost());
        Scenario.Service.Kind kind = oneIn(4)
                ? Scenario.Service.Kind.VOLUME
                : pick(List.copyOf(EnumSet.range(Scenario.Service.Kind.STATELESS, Scenario.Service.Kind.CONSTRAINED)));
        if (kind == Scenario.Service.Kind.VOLUME && oneIn(10)) {
            placement |= Bits.of(randomHost());
        }
        return new Scenario.Service(placement, kind);
    }

    private Scenario arbitraryCluster(long seed) {
        // Three and five managers are the most common in practice.
        managers = pick(List.of(2, 3, 3, 3, 4, 5, 5, 5, 6, 7));
        int workers = pick(List.of(0, 0, 0, 1, 2));
        hosts = managers + workers;
        networks = between(1, 4);
        int swarmNetwork = randomNetwork();
        int gatewayNetwork = randomNetwork();
        int witnessNetwork = oneIn(3) ? Scenario.NO_NETWORK : swarmNetwork;
        int peerNetwork = random.nextBoolean() ? randomNetwork() : Scenario.NO_NETWORK;
        List<Scenario.Address> addresses = new ArrayList<>();
        for (int i = between(1, 4); i > 0; i--) {
            addresses.add(new Scenario.Address(randomNetwork(), randomHost()));
        }
        List<Scenario.Service> services = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            int first = randomHost();
            services.add(new Scenario.Service(Bits.of(first) | Bits.of(randomHost()), Scenario.Service.Kind.STATELESS));
        }
        return new Scenario(
                seed,
                managers,
                workers,
                networks,
                swarmNetwork,
                gatewayNetwork,
                witnessNetwork,
                peerNetwork,
                addresses,
                services,
                Set.of(),
                randomHostFaults(swarmNetwork));
    }

    private List<Fault> randomHostFaults(int swarmNetwork) {
        List<Fault> faults = new ArrayList<>();
        for (int host = 1; host <= hosts; host++) {
            if (oneIn(6)) {
                faults.add(Fault.onHost(Kind.SLOW_DISK, /* startSecond= */ 0, Fault.PERMANENT, host));
            }
            int network = randomNetwork();
            if (network != swarmNetwork && oneIn(6)) {
                // This host is not attached to that network at all.
                faults.add(Fault.onNetwork(Kind.LINK_DOWN, /* startSecond= */ 0, Fault.PERMANENT, host, network));
            }
        }
        int quorumLostAt = between(30, 60);
        if (!oneIn(5)) {
            loseQuorum(faults, quorumLostAt);
        }
        for (int i = random.nextInt(7); i > 0; i--) {
            // Most faults begin around the time at which an agent may force a new cluster.
            int start = oneIn(3) ? random.nextInt(600) : quorumLostAt - 20 + random.nextInt(140);
            faults.add(randomFault(pick(HOST_FAULTS), start));
        }
        faults.sort(Comparator.comparingInt(Fault::startSecond));
        return faults;
    }

    /** Adds faults that take down at least half of the managers within half a minute. */
    private void loseQuorum(List<Fault> faults, int start) {
        int lostManagers = (managers + 1) / 2 + random.nextInt(managers / 2);
        List<Integer> remaining =
                new ArrayList<>(Bits.stream(Bits.upTo(managers)).boxed().toList());
        for (int i = 0; i < lostManagers; i++) {
            int host = pick(remaining);
            remaining.removeIf(id -> id == host);
            int duration = switch (random.nextInt(4)) {
                case 0 -> randomDuration();
                // The manager returns just when the other agents are about to act.
                case 1 -> between(50, 100);
                default -> Fault.PERMANENT;
            };
            Kind kind = oneIn(3) ? Kind.DOCKER_DOWN : Kind.POWER_OFF;
            faults.add(Fault.onHost(kind, start + random.nextInt(30), duration, host));
        }
    }

    private Fault randomFault(Kind kind, int start) {
        int host = randomHost();
        // Faults between two hosts need a second, different host.
        int other = 1 + (host + random.nextInt(hosts - 1)) % hosts;
        return switch (kind) {
            case POWER_OFF, DOCKER_DOWN, AGENT_DOWN, PAUSE, SUSPEND, SLOW_DISK, SLOW_DOCKER ->
                Fault.onHost(kind, start, randomDuration(), host);
            case CONFIG, DISK_FULL, READ_ONLY, OBSERVE, CHANGES_REJECTED ->
                Fault.onHost(kind, start, oneIn(3) ? Fault.PERMANENT : randomDuration(), host);
            case MANUAL_FORCE, MANUAL_REJOIN, DRAIN, STALE_LINK, GOSSIP_LOST ->
                Fault.onHost(kind, start, ONE_TIME, host);
            case CLOCK_JUMP ->
                new Fault(kind, start, randomDuration(), host, randomClockJumpHours(), Scenario.NO_NETWORK);
            case LINK_DOWN, INBOUND_LOSS, OUTBOUND_LOSS, FIREWALL ->
                Fault.onNetwork(kind, start, randomDuration(), host, randomNetwork());
            case TWO_WAY_LOSS, ONE_WAY_LOSS -> new Fault(kind, start, randomDuration(), host, other, randomNetwork());
            case PARTITION -> Fault.onNetwork(kind, start, randomDuration(), randomHostSet(), randomNetwork());
            case SWITCH -> Fault.onNetwork(kind, start, randomDuration(), /* host= */ 0, randomNetwork());
            default -> throw new IllegalArgumentException(kind + " is only for hand-written scenarios");
        };
    }

    /** Returns a log-uniform duration, so that short faults are as common as long faults. */
    private int randomDuration() {
        return (int) Math.exp(random.nextDouble() * Math.log(MAX_FAULT_DURATION));
    }

    private int randomHost() {
        return 1 + random.nextInt(hosts);
    }

    private int randomNetwork() {
        return 1 + random.nextInt(networks);
    }

    /** Returns a random {@link Bits} set. The shift skips bit 0, because hosts are numbered from 1. */
    private int randomHostSet() {
        return random.nextInt(1 << hosts) << 1;
    }

    private int randomClockJumpHours() {
        return between(-49, 50);
    }

    /** Returns a random number from {@code min}, inclusive, to {@code max}, exclusive. */
    private int between(int min, int max) {
        return min + random.nextInt(max - min);
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
