package dev.holdfast.swarm.world;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Judges each change that reaches an engine or a kernel. Of the product it takes only the figures of the limits. */
final class CallJudge {

    /** What reaches the engine or the kernel, and the actions in the journal that announce it. */
    enum Change {
        FORCE("force"),
        RESTART("restart-engine"),
        REFRESH("start-service"),
        START_CONTAINER("start-container"),
        RESET("reconnect"),
        REMOVE_LINK("remove-link"),
        LEAVE("leave"),
        JOIN("join"),
        ATTACH("attach"),
        INHERIT("label"),
        ABORT_JOIN("abort-join"),
        DEMOTE("demote"),
        REMOVE("remove"),
        DRAIN("drain"),
        SNAPSHOT("snapshot"),
        ACTIVATE("activate"),
        STOP_CONTAINER("stop-container"),
        PIN("pin"),
        UNPIN("unpin");

        private final String action;

        Change(String action) {

            this.action = action;
        }
    }

    private record Made(Host host, Change change, String subject, long at, AgentProcess by, boolean refused) {}

    /** Less what the clocks drift. */
    private static final long HOUR = 3_599_000;

    /** Each force stops tasks, so at most three may come within this time. */
    private static final long COOLDOWN = 600_000;

    /** Managers were measured to return by themselves within this time. */
    private static final long RETURNS_WITHIN = 40_000;

    /** Longer than a restart of the engine takes. */
    private static final long LOOKS_WITHIN = 40_000;

    /** An engine that removes a network has a link down for a moment. */
    private static final long LINK_GOES_WITHIN = 5000;

    final Map<Action, Integer> counts = new EnumMap<>(Action.class);
    private final Simulation world;
    private final List<Made> made = new ArrayList<>();

    /** The line of each agent whose call has not ended. */
    private final Map<AgentProcess, JsonNode> announced = new HashMap<>();

    /** The hosts that have waited for a leader in vain after a join. */
    final Set<Host> leaderless = new HashSet<>();

    /** The hosts that could not act soon after their restart of the engine. Later, they can't tell who has stopped a container. */
    final Set<Host> lookedLate = new HashSet<>();

    /** The actions in each host's journal. After a crash, its agent can't know that the call never left. */
    private final Map<Host, Set<String>> journals = new HashMap<>();

    CallJudge(Simulation world) {
        this.world = world;
    }

    /** A line about a call is on this host's disk now. */
    void journaled(Host host, JsonNode line) {
        // The result of a force before a crash may come between the lines of a later call.
        if (line.has("result")) {
            announced.computeIfPresent(
                    host.process, (_, open) -> open.path("id").equals(line.path("id")) ? null : open);
        } else {
            announced.put(host.process, line);
            journals.computeIfAbsent(host, _ -> new HashSet<>())
                    .add(line.path("action").asText());
        }
        // That one is only a line.
        if (line.path("action").asText().equals("end-rejoin")
                && line.path("result").asText().equals("success")) {
            counts.merge(Action.END_REJOIN, 1, Integer::sum);
            if (!host.docker.isLed() && !hasJustJoined(host)) {
                leaderless.add(host);
            }
        }
    }

    /** The agent of this host makes a call now. */
    void call(Host host, Change change, String subject) {
        host.tell("CALLS " + change + " " + subject);
        world.stir();
        String what = "%s: %s %s".formatted(host, change, subject);
        // One line announces the pins of all services.
        JsonNode line = change == Change.PIN || change == Change.UNPIN || change == Change.DRAIN
                ? announced.get(host.process)
                : announced.remove(host.process);
        if (line == null || !line.path("action").asText().equals(change.action)) {
            world.blame(Harm.Kind.NOT_JOURNALED, what + ", after " + line);
            return;
        }
        if (host.has(Fault.Kind.OBSERVE) && !finishes(host, change)) {
            world.blame(Harm.Kind.NOT_OBSERVING, what);
        }
        if (isSwitchedOff(change)) {
            world.blame(Harm.Kind.SWITCHED_OFF, what);
        }
        if (isHasty(host.docker, change, subject)) {
            world.blame(Harm.Kind.HASTY, what);
        }
        if (change == Change.RESTART) {
            world.time.at(world.time.now() + LOOKS_WITHIN, () -> {
                if (!host.canAct() || !host.docker.runs()) {
                    lookedLate.add(host);
                }
            });
        }
        count(new Made(host, change, subject, world.time.now(), host.process, host.has(Fault.Kind.REFUSALS)), what);
        if (costsQuorum(host.docker, change, subject)) {
            world.judge(new Harm(
                    Harm.Kind.QUORUM_COST,
                    what,
                    Excuse.first(
                            Excuse.VOTE_LOST_UNSEEN.when(world.time.now() - world.faultAt < ForceJudge.TO_NOTICE),
                            Excuse.OTHERS_CUT_APART.when(
                                    change == Change.RESTART && reachesQuorumOfOthers(host.docker)))));
        }
    }

    /** {@return whether the change is a later step of this host's own procedure, or takes back what an agent has set} */
    private boolean finishes(Host host, Change change) {
        Set<String> journal = journals.get(host);
        boolean forced = journal.contains(Change.FORCE.action);
        boolean restarted = journal.contains(Change.RESTART.action);
        return switch (change) {
            case FORCE, RESET, REMOVE_LINK, LEAVE, DEMOTE, REMOVE -> false;
            case DRAIN, SNAPSHOT, RESTART -> forced;
            case REFRESH -> forced || restarted;
            case START_CONTAINER, STOP_CONTAINER -> restarted;
            case JOIN, ABORT_JOIN, INHERIT, ATTACH -> journal.contains(Change.LEAVE.action);
            case PIN -> forced || world.engines.stream().anyMatch(other -> other.limbo || other.nodeId.isEmpty());
            case ACTIVATE, UNPIN -> true;
        };
    }

    private boolean isSwitchedOff(Change change) {
        return change == Change.LEAVE && world.scenario.has(Scenario.Trait.NO_REJOIN);
    }

    private boolean isHasty(Docker engine, Change change, String subject) {
        long now = world.time.now();
        return switch (change) {
            case LEAVE -> !engine.limbo && now - engine.evictedAt < RETURNS_WITHIN;
            case ABORT_JOIN -> hasJustJoined(engine.host);
            case REMOVE_LINK -> now - engine.links.getOrDefault(Integer.valueOf(subject), 0L) < LINK_GOES_WITHIN;
            default -> false;
        };
    }

    private boolean hasJustJoined(Host host) {
        return made.stream()
                .anyMatch(call -> call.host() == host
                        && call.change() == Change.JOIN
                        && world.time.now() - call.at() < RETURNS_WITHIN);
    }

    private void count(Made call, String what) {
        Action action = LabelledEnum.parse(Action.class, call.change().action);
        counts.merge(action, 1, Integer::sum);
        made.add(call);
        List<Made> same = made.stream()
                .filter(old -> old.host() == call.host()
                        && old.change() == call.change()
                        && old.subject().equals(call.subject())
                        && call.at() - old.at() < HOUR)
                .toList();
        boolean skipsCooldown = call.change() == Change.FORCE
                && same.stream().filter(old -> call.at() - old.at() < COOLDOWN).count() > 3;
        if (skipsCooldown || same.size() > action.limit().perHour()) {
            boolean jumped = same.getFirst().by() != call.by()
                    && world.scenario.faults().stream()
                            .anyMatch(f -> f.kind() == Fault.Kind.CLOCK && f.host() == call.host().id);
            world.judge(new Harm(
                    Harm.Kind.OVER_LIMIT, what + ", " + same.size() + " times", Excuse.CLOCK_JUMPED.when(jumped)));
        }
    }

    private int voters(Branch branch) {
        return world.engines.stream()
                .filter(other -> other.doomed)
                .mapToInt(other -> ~Bits.of(other.host.id))
                .reduce(world.raft.voters(branch), (left, mask) -> left & mask);
    }

    private boolean reachesQuorumOfOthers(Docker engine) {
        int others = voters(engine.branch) & world.raft.connected(engine.host) & ~Bits.of(engine.host.id);
        return Bits.count(others) >= engine.branch.store.quorum();
    }

    private boolean costsQuorum(Docker engine, Change change, String subject) {
        Store store = engine.branch.store;
        int voters = voters(engine.branch);
        // The only manager has no vote to spare, and needs none to come back.
        if (store.members() == 1 || world.raft.quorum(engine.branch) == 0) {
            return false;
        }
        Store.Node node = store.node(subject);
        return switch (change) {
            case RESTART, LEAVE -> world.raft.quorum(voters & ~Bits.of(engine.host.id), store.quorum()) == 0;
            case DEMOTE ->
                node != null
                        && node.member()
                        && node.host().docker.nodeId.equals(subject)
                        && world.raft.quorum(voters & ~Bits.of(node.host().id), (store.members() - 1) / 2 + 1) == 0;
            default -> false;
        };
    }

    /** {@return whether the engine has refused this change so often that the agent may give up} */
    boolean wasRefused(Host host, Change change) {
        return made.stream()
                        .filter(call -> call.host() == host && call.change() == change && call.refused())
                        .count()
                >= 2;
    }

    boolean hasDrained(String nodeId) {
        return made.stream()
                .anyMatch(
                        call -> call.change() == Change.DRAIN && call.subject().equals(nodeId));
    }
}
