package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.assertj.core.util.Throwables;

/**
 * Plays a scenario on virtual time: networks, raft, virtual addresses, services and faults as they truly are, beside agents that see of it
 * what they can. Knows nothing of the agents but {@link Agent}.
 */
final class Simulation implements AutoCloseable {

    /** How long a MASTER is not heard before another host takes over, milliseconds. */
    private static final long TAKE_OVER = 3000;

    /** Who needs no healing after that much quiet will need none, milliseconds. */
    private static final long QUIET = 90_000;

    /** The same while every manager has a leader. */
    private static final long SETTLED = 35_000;

    /** How long healing may take when nothing happens any more: every pause there is, one after the other, milliseconds. */
    private static final long HEALED_WITHIN = 20 * 60_000;

    /** An agent that has used up a limit goes on after an hour, milliseconds. */
    private static final long LIMITS_END_WITHIN = 65 * 60_000;

    /** For how long an agent may keep a world going in which nothing is wrong, milliseconds. */
    private static final long MAX_BUSY = 5 * 60_000;

    static final long LONG_AGO = -Duration.ofDays(9).toMillis();

    final Scenario scenario;
    final Agent.Starter starter;
    final Timeline time = new Timeline();
    final RandomGenerator random;
    final Networks networks;
    final List<Host> hosts = new ArrayList<>();
    final List<Docker> engines = new ArrayList<>();
    final Scheduler scheduler = new Scheduler(this);
    final Raft raft;
    final ForceJudge forces;
    final CallJudge calls;
    final DataJudge data;
    final EndJudge end;
    long rounds;

    /** The ids of the tasks that an operator's force has stopped. */
    final Set<String> stoppedByHand = new HashSet<>();

    /** When a fault last began. */
    long faultAt = LONG_AGO;

    private final List<Fault> lasting = new ArrayList<>();
    private final StringBuilder story;
    private final Set<Excuse> excuses = EnumSet.noneOf(Excuse.class);
    private final Set<Harm.Kind> damage = EnumSet.noneOf(Harm.Kind.class);
    private final Store backup;
    private Harm harm;
    private long lastFaultAt = 30_000;
    private boolean mended;
    private long stirredAt;
    private int ids;

    /**
     * A world that has not begun.
     *
     * @param patience for how long nobody may be forced while every service has a running task, seconds
     * @param telling whether to keep its story
     */
    Simulation(Scenario scenario, Agent.Starter starter, int patience, boolean telling) {
        this.scenario = scenario;
        this.starter = starter;
        this.networks = new Networks(scenario.networks(), scenario.hosts());
        this.random = new SplittableRandom(scenario.seed());
        this.story = telling ? new StringBuilder() : null;
        for (int id = 1; id <= scenario.hosts(); id++) {
            hosts.add(new Host(this, id, new SplittableRandom(scenario.seed() * 31 + id)));
            engines.add(host(id).docker);
        }
        this.raft = new Raft(this);
        this.forces = new ForceJudge(this, patience);
        this.calls = new CallJudge(this);
        this.data = new DataJudge(this);
        this.end = new EndJudge(this);
        this.backup = host(1).docker.copy;
    }

    /**
     * Plays the faults until the world is at rest, and judges it. Then mends the faults that are left, and does the same again.
     *
     * @return the first harm without an excuse; null if there is none
     */
    Harm play() {
        for (Fault fault : scenario.faults()) {
            long from = fault.at() * 1000L;
            time.at(from, () -> begins(fault));
            lastFaultAt = Math.max(lastFaultAt, from);
            if (fault.lasts() < Fault.FOR_GOOD) {
                time.at(from + fault.lasts() * 1000L, () -> ends(fault));
                lastFaultAt = Math.max(lastFaultAt, from + fault.lasts() * 1000L);
            }
        }
        hosts.forEach(h -> h.set(lasting));
        second();
        try {
            time.runWhile(5000, this::goesOn);
        } catch (AssertionError e) {
            blame(Harm.Kind.EXCEPTION, Throwables.getStackTrace(e));
        }
        return harm;
    }

    private boolean goesOn() {
        if (harm != null || time.now() <= lastFaultAt) {
            return harm == null;
        }
        mended = lasting.isEmpty();
        if (isRestless(time.now() - lastFaultAt)) {
            return true;
        }
        end.judge(mended).forEach(this::judge);
        List.copyOf(lasting).forEach(this::ends);
        lastFaultAt = time.now();
        return harm == null && !mended;
    }

    private boolean isRestless(long sinceLastFault) {
        long quiet = time.now() - stirredAt;
        if (sinceLastFault >= LIMITS_END_WITHIN + HEALED_WITHIN) {
            return false;
        }
        if (quiet < SETTLED
                || (quiet < QUIET && engines.stream().anyMatch(engine -> engine.listens() && !engine.isLed()))) {
            return true;
        }
        if (end.judge(mended).stream().anyMatch(found -> found.excuse() == null)) {
            if (hosts.stream().anyMatch(host -> host.refuses(Reason.LIMIT_REACHED))) {
                stir();
            }
            return quiet < HEALED_WITHIN;
        }
        return sinceLastFault < MAX_BUSY
                && hosts.stream().anyMatch(host -> host.isAttended() && host.process.agent.isBusy());
    }

    /** Something has happened that agents may answer. */
    void stir() {
        stirredAt = time.now();
    }

    void blame(Harm.Kind kind, String text) {
        judge(new Harm(kind, text, null));
    }

    /** Ends the world with this harm, or counts its excuse. */
    void judge(Harm found) {
        damage.add(found.kind());
        if (found.excuse() != null) {
            excuses.add(found.excuse());
            tell(found, "(excused: " + found.excuse() + ")");
        } else if (harm == null) {
            harm = found;
            tell(found.kind(), found.text());
        }
    }

    /** {@return the kinds of all harms so far, with or without an excuse} */
    Set<Harm.Kind> damage() {
        return damage;
    }

    /** {@return whether only a firewall keeps the first host from connecting to the second} */
    boolean isBehindFirewall(Host from, Host to) {
        if (from.reaches(to)
                || to.has(Fault.Kind.POWER)
                || to.isPaused()
                || lasting.stream().noneMatch(fault -> fault.kind() == Fault.Kind.FIREWALL)) {
            return false;
        }
        Networks open = new Networks(scenario.networks(), scenario.hosts());
        open.set(lasting.stream()
                .filter(fault -> fault.kind() != Fault.Kind.FIREWALL)
                .toList());
        return open.linked(scenario.swarm(), from.id, to.id);
    }

    /** {@return whether the channel loses messages} That fault is the last one to be mended. */
    boolean isLossy() {
        return !scenario.has(Scenario.Trait.GOOD_CHANNEL) && !(mended && time.now() - lastFaultAt > MAX_BUSY);
    }

    boolean isSplit() {
        return lasting.stream().anyMatch(fault -> fault.kind() == Fault.Kind.SPLIT);
    }

    Set<Excuse> excuses() {
        return excuses;
    }

    /** {@return a random time between so many seconds, milliseconds} */
    long between(int from, int to) {
        return random.nextLong(from * 1000L, to * 1000L);
    }

    String newId(String prefix) {
        return prefix + ++ids;
    }

    boolean isTelling() {
        return story != null;
    }

    /** {@return how much time has passed, seconds} */
    long seconds() {
        return time.now() / 1000;
    }

    /** {@return what happened} */
    String story() {
        return story == null ? "" : story.toString();
    }

    @Override
    public void close() {
        time.close();
    }

    Host host(Endpoint at) {
        return host(at.host().charAt(at.host().length() - 1) - '0');
    }

    Host host(int id) {
        return hosts.get(id - 1);
    }

    void tell(Object who, String what) {
        if (story != null) {
            story.append("%8.1f s  %s %s%n".formatted(time.now() / 1000.0, who, what));
        }
    }

    private void begins(Fault fault) {
        tell(fault.kind(), "begins: " + fault);
        lasting.add(fault);
        faultAt = time.now();
        apply();
        switch (fault.kind()) {
            case PAUSE, SUSPEND -> host(fault.host()).pause(fault.lasts() * 1000L, fault.kind() == Fault.Kind.SUSPEND);
            case STALE_LINK -> host(fault.host()).docker.links.put(++ids, time.now());
            case GOSSIP -> host(fault.host()).docker.gossipLost = true;
            case REJOINED -> rejoinByHand(host(fault.host()).docker);
            case CONFIG -> {
                Docker engine = host(fault.host()).docker;
                if (raft.commits(engine)) {
                    engine.branch.store = engine.branch.store.withConfig();
                }
            }
            case BY_HAND -> forceByHand(host(fault.host()).docker);
            case DRAIN -> drainByHand(host(fault.host()));
            case RESTORED -> host(fault.host()).docker.copy = backup;
            case HEAL_NOW -> {
                AgentProcess process = host(fault.host()).process;
                process.start(process.agent::healNow);
            }
            default -> {}
        }
    }

    private void drainByHand(Host host) {
        Branch branch = host.docker.branch;
        Store.Node node = branch.store.node(host.docker.nodeId);
        if (host.docker.session
                && branch.leader != null
                && raft.commits(branch.leader)
                && node != null
                && !node.isDrained()) {
            branch.store = branch.store.with(node.withLabel(Store.Node.OPERATOR_DRAIN, true));
            branch.drained.add(host);
            data.drainedByOperator(host);
        }
    }

    private void rejoinByHand(Docker engine) {
        Branch branch = engine.branch;
        if (engine.isLed()
                && branch.root == null
                && branch.leader != engine
                && Bits.count(raft.quorum(branch)) > branch.store.quorum()) {
            engine.leave();
            engine.join(branch, true, branch.drained.contains(engine.host));
            engine.standaloneAttached = true;
            branch.store = branch.store.with(branch.store.node(engine.nodeId).withLabel(Store.Node.OWN, true));
        }
    }

    private void forceByHand(Docker engine) {
        if (engine.listens()
                && networks.linked(scenario.swarm(), engine.host.id, 0)
                && engines.stream().noneMatch(any -> any.forcing || any.leader() != null)) {
            forces.byHand(engine.host);
            engine.containers.forEach(task -> stoppedByHand.add(task.id()));
            engine.force(between(1, 9), true, false);
        }
    }

    private void ends(Fault fault) {
        tell(fault.kind(), "ends");
        lasting.remove(fault);
        apply();
    }

    private void apply() {
        stir();
        networks.set(lasting);
        hosts.forEach(h -> h.set(lasting));
    }

    private void second() {
        raft.second();
        addresses();
        forces.second();
        data.second();
        end.second();
        for (Host host : hosts) {
            if (host.isAttended()) {
                host.process.agent.second();
            }
        }
        time.at(time.now() + 1000, this::second);
    }

    /** VRRP: whoever has heard nobody better for some time has the address. */
    private void addresses() {
        long now = time.now();
        for (int i = 0; i < scenario.addresses().size(); i++) {
            Scenario.Address address = scenario.addresses().get(i);
            for (Host host : hosts) {
                if (!host.isAttended()) {
                    host.heardAt[i] = now;
                    continue;
                }
                boolean up = networks.up(address.network(), host.id);
                if (!up || hearsBetter(host, i, address)) {
                    host.heardAt[i] = now;
                    host.holds &= ~Bits.of(i);
                } else if (now - host.heardAt[i] >= TAKE_OVER || now == 0) {
                    host.holds |= Bits.of(i);
                }
            }
        }
        for (Host host : hosts) {
            host.setMaster(host.holds != 0);
        }
    }

    private boolean hearsBetter(Host host, int i, Scenario.Address address) {
        for (Host other : hosts) {
            if (Bits.has(other.holds, i)
                    && other.isAttended()
                    && rank(other, address) < rank(host, address)
                    && networks.hears(address.network(), other.id, host.id)) {
                return true;
            }
        }
        return false;
    }

    private int rank(Host host, Scenario.Address address) {
        return (host.id - address.first() + hosts.size()) % hosts.size();
    }
}
