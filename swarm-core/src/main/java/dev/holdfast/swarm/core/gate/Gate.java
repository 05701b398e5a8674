package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rule;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the wish of a rule into a plan. It is asked in each round, and again after the journal line, right before the call. Pure.
 *
 * @param checks all of them, except in the tests that show why each is there
 * @param wishes asks a rule what it wants; the same tests leave out a rule or a condition here
 */
public record Gate(List<Check> checks, BiFunction<Rule, World, Plan> wishes) {

    public static final Gate ALL = new Gate(List.of(Check.values()));

    /** How old a fact may be at the call: longer than a probe takes, shorter than an election. */
    public static final Duration LAST_LOOK = Duration.ofSeconds(6);

    /** What must pass before others are asked for their consent. The rest are short delays. */
    private static final Gate BEFORE_ASKING =
            new Gate(List.copyOf(EnumSet.complementOf(EnumSet.of(Check.FRESH, Check.TURN, Check.CONSENT))));

    public Gate(List<Check> checks) {
        this(checks, Rule::decide);
    }

    /** The checks, in their order. */
    public enum Check {
        /** The wish has lasted for the rule's grace. */
        GRACE,
        /** The configuration has not switched the action off. */
        SWITCH,
        /** The action's limit is not used up. */
        LIMIT,
        /** The journal works, so that the call is counted and can be finished. */
        JOURNAL,
        /** All facts are young, and newer than the last action. */
        FRESH,
        /** The Swarm keeps its quorum. */
        QUORUM,
        /** No service is parted from its data. */
        DATA,
        /** No other host acts on the cluster. */
        TURN,
        /** The agent does more than observe. Late, so that it tells what it would really do. */
        OBSERVE,
        /** The hosts whose help it takes have no objection. */
        CONSENT
    }

    /** {@return what a rule wants, if that may be done now; otherwise why not} */
    public Plan decide(Rule rule, World world) {
        Plan wish = wishes.apply(rule, world);
        return wish instanceof Plan.Act act ? admit(act, rule, world) : wish;
    }

    /** {@return the wish, or the objection of the first check that has one} If only pins are missing, they take its place. */
    public Plan admit(Plan.Act wish, Rule rule, World world) {
        boolean ordered = wish.reason() == Reason.ORDERED;
        Plan next = wish;
        for (Check check : checks) {
            Plan objection = switch (check) {
                case GRACE -> grace(wish, rule, world);
                case SWITCH -> switchedOff(wish, world.settings().heal());
                case LIMIT -> ordered ? null : world.history().overLimit(wish.call(), world.now());
                case JOURNAL -> journal(world);
                case FRESH ->
                    stale(wish, rule, world).isEmpty() ? null : new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
                case QUORUM -> quorum(wish, world);
                case DATA -> DataCheck.of(wish, world);
                case TURN -> ordered ? null : turn(wish, world);
                case OBSERVE -> !ordered && onlyObserves(wish, world) ? new Plan.Would(wish) : null;
                case CONSENT -> consent(wish, rule, world);
            };
            if (objection instanceof Plan.Act pin) {
                next = Objects.requireNonNullElse(world.history().overLimit(pin.call(), world.now()), pin);
            } else if (objection != null) {
                return objection;
            }
        }
        return next;
    }

    /** {@return all that a wish and its admission rest on} */
    public static List<Need> needs(Plan.Act wish, Rule rule, World world) {
        List<Need> needs = new ArrayList<>(rule.needs(world));
        // Pins that stand in for a wish rest on the same facts.
        needs.addAll(DataCheck.needs(
                wish.action() == Action.PIN && rule.decide(world) instanceof Plan.Act own ? own : wish, world));
        if (isAnnounced(wish, world) && wish.action().scope() == Action.Scope.CLUSTER) {
            contenders(Hosts.PRESENT, world)
                    .forEach(other -> needs.add(new Need(new Question.Report(other.agent()), LAST_LOOK)));
        }
        rule.consent(wish, world)
                .filter(_ -> world.engine().isFresh(world.now())
                        && BEFORE_ASKING.admit(wish, rule, world).equals(wish))
                .ifPresent(question -> needs.add(new Need(question, LAST_LOOK)));
        if (wish.action().scope() != Action.Scope.KERNEL) {
            needs.add(new Need(new Question.Poll(), LAST_LOOK));
        }
        return needs;
    }

    /** {@return the questions whose answers are too old to act on} */
    public static List<Question<?>> stale(Plan.Act wish, Rule rule, World world) {
        List<Question<?>> stale = new ArrayList<>();
        for (Need need : needs(wish, rule, world)) {
            Duration maxAge =
                    isAnnounced(wish, world) ? LAST_LOOK : need.every().plus(SwarmSnapshot.MAX_AGE);
            Timed<?> answer = world.answers().to(need.question()).orElse(null);
            if (answer == null
                    || !answer.seen().isFresh(maxAge, world.now())
                    || world.history().hasChangedSince(answer.asked())) {
                stale.add(need.question());
            }
        }
        return stale;
    }

    /** A restart for another host's force finishes nothing that this host has begun. */
    private static boolean onlyObserves(Plan.Act wish, World world) {
        return onlyObserves(wish.reason() == Reason.OVERLAY_SPLIT ? Action.FORCE : wish.action(), world);
    }

    /** {@return whether this agent would only say that it wants such an action} */
    public static boolean onlyObserves(Action action, World world) {
        return action.step() == Action.Step.BEGINS && world.settings().heal().mode() == HealMode.OBSERVE;
    }

    /** {@return whether a user's script may force in this agent's place} */
    public static boolean leavesForceToScripts(HealMode inFile) {
        return inFile == HealMode.OBSERVE;
    }

    private static boolean isAnnounced(Plan.Act wish, World world) {
        return world.history()
                .running()
                .filter(entry -> entry.act().sameAs(wish))
                .isPresent();
    }

    private static @Nullable Plan grace(Plan.Act wish, Rule rule, World world) {
        Moment until = world.timers().wantedSince(wish, world.now()).plus(rule.grace(wish, world));
        return world.now().isBefore(until) ? new Plan.Wait(Reason.GRACE, wish.explanation(), until) : null;
    }

    private static @Nullable Plan switchedOff(Plan.Act wish, HealConfig config) {
        return Set.of(Action.LEAVE, Action.JOIN, Action.ABORT_JOIN).contains(wish.action())
                        && config.rejoin() == HealConfig.RejoinMode.OFF
                ? new Plan.Refuse(Reason.REJOIN_OFF, wish.explanation())
                : null;
    }

    private static @Nullable Plan journal(World world) {
        Storage storage = world.answer(new Question.Disk()).orElse(null);
        if (storage == null) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "the journal is not read yet", world.now());
        }
        return storage.state() == Storage.State.UNUSABLE
                ? new Plan.Refuse(Reason.STATE_NOT_SAVED, storage.detail())
                : null;
    }

    private static @Nullable Plan quorum(Plan.Act wish, World world) {
        List<Action.Risk> risks = wish.action().risks();
        List<Manager> managers = world.managers();
        if (!world.hasLeader()) {
            // Whether a node without a leader may force or leave is the whole matter of those two rules.
            boolean mayVote =
                    world.engine().is(SwarmState.ELECTING) || world.engine().is(SwarmState.NO_LEADER);
            boolean harms =
                    risks.contains(Action.Risk.CHANGES_MANAGERS) || (mayVote && wish.action() == Action.RESTART_ENGINE);
            return harms ? new Plan.Refuse(Reason.NO_LEADER, wish.explanation()) : null;
        }
        Quorum after;
        if (wish.action() == Action.DEMOTE) {
            after = Quorum.reached(Manager.without(managers, wish.subject()));
        } else if (risks.contains(Action.Risk.COSTS_A_VOTE) && managers.size() > 1 && !discardsFork(wish, world)) {
            after = Quorum.of(managers, manager -> manager.isReached() && keepsVoting(manager, wish, world));
        } else {
            return null;
        }
        return after.holds()
                ? null
                : new Plan.Refuse(
                        Reason.WOULD_LOSE_QUORUM, "after " + wish.action().label() + ": " + after.text());
    }

    private static boolean discardsFork(Plan.Act wish, World world) {
        return wish.reason() == Reason.STALE_FORK && world.settings().heal().rejoin() == HealConfig.RejoinMode.FORCE;
    }

    /** The leader notices a loss late, and knows no agent's intent. So a vote counts only if the agent there confirms it. */
    private static boolean keepsVoting(Manager manager, Plan.Act wish, World world) {
        return !manager.id().equals(world.nodeId())
                && world.agents(Hosts.PRESENT).stream()
                        .flatMap(
                                heard -> isAnnounced(wish, world) ? justAsked(heard, world).stream() : Stream.of(heard))
                        .anyMatch(report -> report.nodeId().equals(manager.id()) && report.seesLeader());
    }

    private static Optional<AgentReport> justAsked(AgentReport heard, World world) {
        return world.answer(new Question.Report(heard.agent())).flatMap(report -> report);
    }

    /**
     * Each host first announces its action and then asks the others, so of two at least one sees the other. Then the greater node id gives up,
     * and the smaller one looks again. This is the one-bit mutual exclusion of Burns and Lynch.
     */
    private static @Nullable Plan turn(Plan.Act wish, World world) {
        if (wish.action().scope() != Action.Scope.CLUSTER) {
            return null;
        }
        AgentReport first = contenders(SwarmSnapshot.MAX_AGE, world)
                .map(heard -> justAsked(heard, world).orElse(heard))
                .filter(report -> report.intent() != null)
                .min(Comparator.comparing(AgentReport::nodeId))
                .orElse(null);
        if (first == null) {
            return null;
        }
        Moment until =
                first.nodeId().compareTo(world.nodeId()) < 0 ? world.now().plus(LAST_LOOK) : world.now();
        return new Plan.Wait(
                Reason.OTHER_HOST_ACTS,
                first.agent() + ": " + Objects.requireNonNull(first.intent()).label(),
                until);
    }

    /** A node that is stopped has no id, and may belong to any cluster. */
    private static Stream<AgentReport> contenders(Duration age, World world) {
        return world.heard(age).stream()
                .filter(other -> world.isSameCluster(other)
                        || other.nodeId().isEmpty()
                        || world.nodeId().isEmpty());
    }

    private static @Nullable Plan consent(Plan.Act wish, Rule rule, World world) {
        return rule.consent(wish, world)
                .flatMap(question -> world.answer(question)
                        .orElseGet(() -> Optional.of(new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now()))))
                .orElse(null);
    }
}
