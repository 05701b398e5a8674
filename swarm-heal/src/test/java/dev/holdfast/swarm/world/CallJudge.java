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
import java.util.stream.Stream;

/** Judges each change that reaches an engine or a kernel, and what is left undone at the end. Of the product it takes only the figures of the limits. */
final class CallJudge {

    /** What reaches the engine or the kernel, and the actions in the journal that announce it. */
    enum Change {
        FORCE(true, "force"),
        RESTART(false, "restart-engine"),
        REFRESH(false, "start-service"),
        START_CONTAINER(false, "start-container"),
        RESET(true, "reconnect"),
        REMOVE_LINK(true, "remove-link"),
        LEAVE(true, "leave"),
        JOIN(false, "join"),
        ATTACH(false, "attach"),
        INHERIT(false, "label"),
        ABORT_JOIN(false, "abort-join"),
        DEMOTE(true, "demote"),
        REMOVE(true, "remove"),
        DRAIN(false, "drain"),
        SNAPSHOT(false, "snapshot"),
        ACTIVATE(false, "activate"),
        STOP_CONTAINER(false, "stop-container"),
        PIN(false, "pin"),
        UNPIN(false, "unpin");

        /** False if it makes good what an earlier call did. */
        private final boolean begins;

        private final String action;

        Change(boolean begins, String action) {
            this.begins = begins;
            this.action = action;
        }
    }

    private record Made(Host host, Change change, String subject, long at, AgentProcess by) {}

    /** Less what the clocks drift. */
    private static final long HOUR = 3_599_000;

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
    private final Set<Host> leaderless = new HashSet<>();

    /** The hosts that could not act soon after their restart of the engine. Later, they can't tell who has stopped a container. */
    private final Set<Host> lookedLate = new HashSet<>();

    /** Whether a first step is in any journal. After a crash, its agent can't know that the call never left. */
    private boolean hasBegun;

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
            hasBegun |= Stream.of(Change.values())
                    .anyMatch(change -> change.begins
                            && change.action.equals(line.path("action").asText()));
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
        boolean guardsOthersLeave =
                change == Change.PIN && world.engines.stream().anyMatch(other -> other.limbo && other.host.mayBegin());
        if (host.has(Fault.Kind.OBSERVE) && (change.begins || !(hasBegun || guardsOthersLeave))) {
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
        count(new Made(host, change, subject, world.time.now(), host.process), what);
        if (costsQuorum(host.docker, change, subject)) {
            if (world.time.now() - world.faultAt < ForceJudge.TO_NOTICE) {
                world.excuse(Excuse.VOTE_LOST_UNSEEN);
            } else if (change == Change.RESTART && reachesQuorumOfOthers(host.docker)) {
                world.excuse(Excuse.OTHERS_CUT_APART);
            } else {
                world.blame(Harm.Kind.QUORUM_COST, what);
            }
        }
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
        if (same.size() <= action.limit().perHour()) {
            return;
        }
        if (same.getFirst().by() != call.by()
                && world.scenario.faults().stream()
                        .anyMatch(f -> f.kind() == Fault.Kind.CLOCK && f.host() == call.host().id)) {
            world.excuse(Excuse.CLOCK_JUMPED);
        } else {
            world.blame(Harm.Kind.OVER_LIMIT, what + ", " + same.size() + " times");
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

    boolean hasMade(Host host, Change change) {
        return made.stream().anyMatch(call -> call.host() == host && call.change() == change);
    }

    /** {@return what agents could do now, and must; null if nothing} */
    Harm unfinished() {
        // Calls that failed too often wait for the next hour.
        if (world.scenario.faults().stream().anyMatch(fault -> fault.kind() == Fault.Kind.REFUSALS)) {
            return null;
        }
        for (Docker engine : world.engines) {
            String left = engine.runs() && engine.host.canAct() ? leftUndone(engine) : null;
            if (left != null) {
                return new Harm(Harm.Kind.HALF_DONE, engine + " " + left);
            }
        }
        return null;
    }

    private String leftUndone(Docker engine) {
        Host host = engine.host;
        if (engine.stopped && world.raft.branches.stream().allMatch(branch -> world.raft.quorum(branch) == 0)) {
            return "has a stopped node";
        }
        if (engine.nodeId.isEmpty()
                && world.engines.stream()
                        .anyMatch(other -> other.isLed() && host.reaches(other.host) && host.canAsk(other.host))) {
            return "has left, and not joined";
        }
        if (!engine.isLed()) {
            return null;
        }
        Store store = engine.branch.store;
        if (world.scenario.has(Scenario.Trait.STANDALONE)
                && !(engine.standaloneRuns && engine.standaloneAttached)
                && !engine.networkDead
                && !lookedLate.contains(host)) {
            return "has a container that is stopped or off its network";
        }
        if (engine.networkDead
                && store.members() == 1
                && host.mayBegin()
                && hasMade(host, Change.FORCE)
                && !host.has(Fault.Kind.BY_HAND)) {
            return "has a dead network";
        }
        Store.Node own = store.node(engine.nodeId);
        if (own != null && !own.labels().contains(Store.Node.OWN)) {
            if (!leaderless.contains(host)) {
                return "has lost its labels";
            }
            world.excuse(Excuse.LABELS_LEFT_TO_A_PERSON);
        }
        if (store.nodes().stream().anyMatch(node -> node.isDrained() && node.isReady())) {
            return "leaves a node drained";
        }
        for (Store.Service service : store.services()) {
            List<Store.Task> tasks = store.tasks().stream()
                    .filter(task -> task.service() == service.number())
                    .toList();
            Store.Task last = tasks.getLast();
            if (service.isPinned() && last.wanted() && last.runs() && isWhole(engine.branch)) {
                return "leaves the pin of " + service.id();
            }
            if (!last.wanted()
                    && last.node().equals(engine.nodeId)
                    && host.mayBegin()
                    && !host.has(Fault.Kind.BY_HAND)
                    && !engine.networkDead) {
                return "leaves " + service.id() + " stopped";
            }
        }
        return null;
    }

    /** {@return whether every manager that runs is with that leader, and has an agent that may act} */
    private boolean isWhole(Branch branch) {
        return world.engines.stream()
                .filter(Docker::listens)
                .allMatch(engine -> engine.branch == branch && engine.isLed() && engine.host.mayBegin());
    }
}
