package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.Action;
import dev.holdfast.swarm.AdvertiseAddress;
import dev.holdfast.swarm.Diagnosis;
import dev.holdfast.swarm.HealMode;
import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import dev.holdfast.swarm.SwarmState;
import dev.holdfast.swarm.WitnessProbe;
import dev.holdfast.swarm.condition.Situation.Evidence;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Allows a force only if every condition holds. The first one that fails gives the reason. Waiting is safer: without a
 * quorum the services keep running, but a wrong force destroys the cluster.
 */
public final class Conditions {

    /** In the order in which they are checked. */
    private static final List<Condition> ALL = List.of(
            required("The Swarm is watched.", Conditions::swarmWatched),
            overridable("This host is MASTER.", Conditions::hostIsMaster),
            required(
                    "This host has the address, the certificate and the data that the Swarm knows of it.",
                    Conditions::noManualRepairNeeded),
            required("The engine says that the Swarm has no leader.", LeaderLost::objection),
            required("No other agent sees a leader.", NobodySeesLeader::objection),
            overridable(
                    "Under policy quorum, most agents can be asked for their promise.",
                    Conditions::agentsCanPromise),
            required("The Swarm is not autolocked.", NotAutolocked::objection),
            overridable("No pause after earlier forces is running.", AttemptsLeft::objection),
            overridable("There has been no leader for the whole hold time.", HoldElapsed::objection),
            overridable("The other managers have had time to boot.", BootGrace::othersHadTimeToBoot),
            required("The other managers have just been asked.", Conditions::managersAsked),
            required("Too few managers answer to elect a leader without a force.", NoQuorumAlive::objection),
            overridable("No firewall can be hiding a quorum of managers.", NoManagerHidden::objection),
            overridable("No other manager has just come back or gone.", BootGrace::managersAreStable),
            overridable(
                    "This host's copy of the Swarm is as new as the one that its agent has seen.",
                    Conditions::copyIsCurrent),
            overridable(
                    "No other agent has a newer state of the Swarm, or a promise to heal it.",
                    OnlyNewestCopyHeals::newestCopyHere),
            overridable(
                    "No other MASTER takes precedence in healing this Swarm.", OnlyNewestCopyHeals::onlyOneMasterHeals),
            overridable(
                    "Every witness on the Swarm's network answers, so it is not this host that is cut off.",
                    WitnessesAnswer::objection),
            required("This host has an address to advertise that does not move.", Conditions::addressToAdvertise),
            overridable(
                    "A service has stopped that only a leader can start again, or the other managers had enough time to return.",
                    WorthTheOutage::objection));

    /** Something that must hold before a new cluster is forced. */
    private interface Rule {

        /** {@return null if it holds, or else the plan in place of a force} */
        @Nullable
        Plan objection(Situation now);
    }

    /** @param sentence what must hold, for display */
    private record Condition(String sentence, Rule rule, boolean overridable) {}

    private Conditions() {}

    private static Condition required(String sentence, Rule rule) {
        return new Condition(sentence, rule, false);
    }

    /** A delay or precaution that an operator's order overrides. Never a condition that prevents damage. */
    private static Condition overridable(String sentence, Rule rule) {
        return new Condition(sentence, rule, true);
    }

    /**
     * A condition and its result.
     *
     * @param sentence what must hold
     * @param objection null if it holds
     */
    public record Checked(String sentence, @Nullable Plan objection) {}

    /** {@return the plan for this moment} Pure: the same situation gives the same plan. */
    public static Plan decide(Situation now) {
        return objections(now, _ -> true)
                .findFirst()
                .orElseGet(() -> force(now, now.config().mode() == HealMode.OBSERVE, evidence(now)));
    }

    /**
     * {@return the plan for an operator's order to heal} The order overrides delays and precautions, but not conditions
     * that prevent damage. If broken managers still answer, the operator must stop Docker on them.
     */
    public static Plan order(Situation now) {
        String overruled = overruled(now).stream().map(Plan::reasonLabel).collect(Collectors.joining(", "));
        String why = "an operator's order; " + evidence(now) + (overruled.isEmpty() ? "" : "; overruled: " + overruled);
        return objections(now, condition -> !condition.overridable())
                .findFirst()
                .orElseGet(() -> force(now, false, why));
    }

    private static Stream<Plan> objections(Situation now, Predicate<Condition> asked) {
        return ALL.stream().filter(asked).flatMap(condition -> Stream.ofNullable(condition.rule().objection(now)));
    }

    /** {@return what an order would override now; empty if a force is due anyway} */
    public static List<Plan> overruled(Situation now) {
        List<Plan> overruled = new ArrayList<>(
                objections(now, Condition::overridable).toList());
        switch (now.config().mode()) {
            case OBSERVE -> overruled.add(new Plan.Refuse(Reason.POLICY_OBSERVE, ""));
            case QUORUM -> overruled.add(new Plan.Refuse(Reason.POLICY_QUORUM, ""));
            case GUARDED, EAGER -> {}
        }
        return List.copyOf(overruled);
    }

    /** {@return every condition with its result, in order} */
    public static List<Checked> all(Situation now) {
        return ALL.stream()
                .map(condition -> new Checked(condition.sentence(), condition.rule().objection(now)))
                .toList();
    }

    private static Plan force(Situation now, boolean dryRun, String evidence) {
        if (!(now.advertise() instanceof AdvertiseAddress.Usable(var address))) {
            throw new IllegalStateException("no condition asks for the address");
        }
        String host = address.getHostAddress();
        return new Plan.Act(Action.FORCE, host, Reason.QUORUM_LOST, "advertising " + host + "; " + evidence, dryRun);
    }

    /** Describes the evidence for a force. */
    private static String evidence(Situation now) {
        List<String> parts = new ArrayList<>();
        parts.add(NoQuorumAlive.numbers(now));
        Evidence asked = now.evidence();
        if (now.config().mode() == HealMode.EAGER) {
            parts.add("no witness asked (policy eager)");
        } else if (asked != null) {
            asked.witnesses().stream().map(WitnessProbe.Answer::detail).forEach(parts::add);
        }
        parts.add(now.outage().text());
        return String.join("; ", parts);
    }

    /** {@code swarm.enabled}. */
    private static @Nullable Plan swarmWatched(Situation now) {
        return now.enabled() ? null : new Plan.Nothing(Reason.DISABLED, "");
    }

    /** Only a host that holds a virtual address heals, or one that such a host has asked to. */
    private static @Nullable Plan hostIsMaster(Situation now) {
        return now.masterSinceNanos() != null ? null : new Plan.Nothing(Reason.NOT_MASTER, "");
    }

    /** A force makes some problems worse, above all a changed host address. See {@link Diagnosis}. */
    private static @Nullable Plan noManualRepairNeeded(Situation now) {
        Diagnosis diagnosis = now.diagnosis();
        return diagnosis == null
                        || diagnosis.reason() == Reason.COPY_OLD
                        || now.snapshot() == null
                        || now.snapshot().state() == SwarmState.HAS_LEADER
                ? null
                : new Plan.Refuse(diagnosis.reason(), diagnosis.detail());
    }

    /** Policy {@code quorum} needs other agents that can promise something. The promises themselves are asked for after all conditions. */
    private static @Nullable Plan agentsCanPromise(Situation now) {
        int agents = now.peers().configured();
        return now.config().mode() != HealMode.QUORUM || agents >= 2
                ? null
                : new Plan.Refuse(agents == 0 ? Reason.PEER_CHANNEL_MISSING : Reason.PEERS_TOO_FEW, "");
    }

    /** The probe results must be fresh. */
    private static @Nullable Plan managersAsked(Situation now) {
        Evidence evidence = now.evidence();
        return evidence == null || now.isStale(evidence.gatheredNanos())
                ? new Plan.Refuse(Reason.STALE_EVIDENCE, "the other managers were not asked recently")
                : null;
    }

    /** Forcing an old backup would lose later changes that another manager may still have. */
    private static @Nullable Plan copyIsCurrent(Situation now) {
        Diagnosis diagnosis = now.diagnosis();
        return diagnosis != null && diagnosis.reason() == Reason.COPY_OLD
                ? new Plan.Refuse(diagnosis.reason(), diagnosis.detail())
                : null;
    }

    /** The engine stops the node before it checks the address. After a wrong one, only an engine restart helps. */
    private static @Nullable Plan addressToAdvertise(Situation now) {
        return now.advertise() instanceof AdvertiseAddress.Unusable(var reason, String detail)
                ? new Plan.Refuse(reason, detail)
                : null;
    }
}
