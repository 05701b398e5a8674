package dev.holdfast.swarm.world;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Plays a scenario on virtual time: networks, raft, virtual addresses, services and faults as they truly are, beside agents that see of it
 * what they can. Knows nothing of the agents but {@link Agent}.
 */
public final class World implements AutoCloseable {

    /** How long a MASTER is not heard before another host takes over, milliseconds. */
    private static final long TAKE_OVER = 3000;

    /** Who needs no healing after that much quiet will need none, milliseconds. */
    private static final long QUIET = 90_000;

    /** After that every agent knows where a task runs that has moved, milliseconds. */
    private static final long TOLD_WITHIN = 15_000;

    /** How long healing may take when nothing happens any more: every pause there is, one after the other, milliseconds. */
    private static final long HEALED_WITHIN = 20 * 60_000;

    final Scenario scenario;
    final Agent.Starter starter;
    final Timeline time = new Timeline();
    final Networks networks;
    final List<Host> hosts = new ArrayList<>();
    final Raft raft;
    final Judge judge;
    int forces;
    /** What tasks that run beside the caller have cost so far; -1 if none runs. */
    long aside = -1;

    private final Random random;
    private final List<Fault> lasting = new ArrayList<>();
    /** For each service who runs a task of it. */
    final int[] tasks;

    private long movedAt = -TOLD_WITHIN;
    private final StringBuilder story;

    /**
     * A world that has not begun.
     *
     * @param patience for how long nobody may be forced while every service has a running task, seconds
     * @param telling whether to keep its story
     */
    public World(Scenario scenario, Agent.Starter starter, int patience, boolean telling) {
        this.scenario = scenario;
        this.starter = starter;
        this.networks = new Networks(scenario.networks(), scenario.hosts());
        this.random = new Random(scenario.seed());
        this.tasks = scenario.services().stream().mapToInt(i -> i).toArray();
        this.story = telling ? new StringBuilder() : null;
        Branch first = new Branch(null, 0, Bits.upTo(scenario.managers()), 0);
        first.leader = 1 + random.nextInt(scenario.managers());
        for (int id = 1; id <= scenario.hosts(); id++) {
            hosts.add(new Host(this, id, first, new Random(scenario.seed() * 31 + id)));
        }
        this.raft = new Raft(this, hosts.subList(0, scenario.managers()), random);
        this.judge = new Judge(this, patience);
    }

    /** Plays it until nothing is left to heal, or too much time has passed, or harm was done. {@return the harm, null if there is none} */
    public Harm play() {
        hosts.forEach(h -> h.set(lasting));
        second();
        long end = 30_000;
        for (Fault fault : scenario.faults()) {
            long from = fault.at() * 1000L;
            time.at(from, () -> begins(fault));
            end = Math.max(end, from);
            if (fault.lasts() < Fault.FOR_GOOD) {
                time.at(from + fault.lasts() * 1000L, () -> ends(fault));
                end = Math.max(end, from + fault.lasts() * 1000L);
            }
        }
        long last = end;
        time.runWhile(
                5000,
                () -> !judge.isOver()
                        && time.now() < last + HEALED_WITHIN
                        && (time.now() < last || judge.isUnrest(time.now() - last < QUIET)));
        if (!judge.isOver() && judge.isUnrest(false)) {
            judge.unhealed();
        }
        return judge.harm();
    }

    /** {@return how many forces there were} */
    public int forces() {
        return forces;
    }

    /** {@return whether a force did harm that the agent could not know of} */
    public boolean isBadLuck() {
        return judge.isOver() && judge.harm() == null;
    }

    /** {@return whether two leaders are left that were both forced, so that neither will ever give way} */
    public boolean isSplitForGood() {
        return hosts.stream()
                .filter(a -> a.branch.leader == a.id)
                .anyMatch(a -> hosts.stream()
                        .anyMatch(b -> b.branch.leader == b.id
                                && a.branch != b.branch
                                && !a.branch.follows(b.branch)
                                && !b.branch.follows(a.branch)));
    }

    /** {@return how much time has passed, seconds} */
    public long seconds() {
        return time.now() / 1000;
    }

    /** {@return what happened} */
    public String story() {
        return story == null ? "" : story.toString();
    }

    @Override
    public void close() {
        time.close();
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
        apply();
        if (fault.kind() == Fault.Kind.PAUSE || fault.kind() == Fault.Kind.SUSPEND) {
            host(fault.host()).pause(fault.lasts() * 1000L, fault.kind() == Fault.Kind.SUSPEND);
        }
    }

    private void ends(Fault fault) {
        tell(fault.kind(), "ends");
        lasting.remove(fault);
        apply();
    }

    private void apply() {
        networks.set(lasting);
        hosts.forEach(h -> h.set(lasting));
    }

    private void second() {
        raft.second();
        addresses();
        services();
        judge.second();
        for (Host host : hosts) {
            if (host.isAttended() && host.process.agent != null) {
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

    /** A leader starts elsewhere what has no task any more on a host that it hears. */
    private void services() {
        for (Host leader : hosts) {
            if (leader.branch.leader != leader.id || leader.branch.ready == 0) {
                continue;
            }
            for (int i = 0; i < tasks.length; i++) {
                if ((tasks[i] & leader.branch.ready) == 0 && random.nextInt(20) == 0) {
                    int[] ready = Bits.stream(leader.branch.ready).toArray();
                    movedAt = time.now();
                    tasks[i] = Bits.of(ready[random.nextInt(ready.length)]);
                }
            }
        }
    }

    /** {@return whether every service has a task on these hosts, and had it when there was last a leader to tell where} */
    boolean isEveryServiceOn(int alive, long ledAt) {
        // Where there is no service, a force interrupts nothing.
        return tasks.length > 0
                && movedAt < ledAt - TOLD_WITHIN
                && Arrays.stream(tasks).allMatch(service -> (service & alive) != 0);
    }
}
