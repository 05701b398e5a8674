package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Allows a force only if every condition holds. The first one that fails gives the reason. Waiting is safer: without a
 * quorum the services keep running, but a wrong force destroys the cluster.
 */
public final class Conditions {

    /** Poll interval while MASTER without a leader. */
    public static final Duration URGENT_POLL = Duration.ofSeconds(1);

    /** In the order in which they are checked. */
    private static final List<Condition> ALL = List.of(
            new HealingEnabled(),
            new HostIsMaster(),
            new NoManualRepairNeeded(),
            new LeaderLost(),
            new NobodySeesLeader(),
            new AgentsCanPromise(),
            new NotAutolocked(),
            new AttemptsLeft(),
            new HoldElapsed(),
            new OthersHadTimeToBoot(),
            new ProbesAreFresh(),
            new NoQuorumAlive(),
            new NoManagerHidden(),
            new ManagersAreStable(),
            new NotRestoredFromBackup(),
            new NewestCopyHere(),
            new OnlyOneMasterHeals(),
            new WitnessesAnswer(),
            new AddressToAdvertise(),
            new DataStaysWithServices(),
            new WorthTheOutage());

    private Conditions() {}

    /**
     * A condition and its result.
     *
     * @param sentence what must hold
     * @param objection null if it holds
     */
    public record Checked(String sentence, @Nullable Plan objection) {}

    /** {@return the plan for this moment} Pure: the same situation gives the same plan. */
    public static Plan decide(Situation situation) {
        return objections(situation, _ -> true)
                .findFirst()
                .orElseGet(() -> force(situation, situation.config().mode() == HealMode.OBSERVE, evidence(situation)));
    }

    /**
     * {@return the plan for an operator's order to heal} The order overrides delays and precautions, but not conditions
     * that prevent damage. If broken managers still answer, the operator must stop Docker on them.
     */
    public static Plan order(Situation situation) {
        String overruled = overruled(situation).stream().map(Plan::reasonLabel).collect(Collectors.joining(", "));
        String why = "an operator's order; " + evidence(situation)
                + (overruled.isEmpty() ? "" : "; overruled: " + overruled);
        return objections(situation, condition -> !(condition instanceof OverridableCondition))
                .findFirst()
                .orElseGet(() -> force(situation, false, why));
    }

    private static Stream<Plan> objections(Situation situation, Predicate<Condition> asked) {
        return ALL.stream().filter(asked).flatMap(condition -> Stream.ofNullable(condition.objection(situation)));
    }

    /** {@return whether a firewall, a route or a one-way cut may be hiding a quorum from this host} */
    public static boolean mayHideQuorum(Situation situation) {
        return new NoManagerHidden().objection(situation) != null;
    }

    /** {@return what an order would override now; empty if a force is due anyway} */
    public static List<Plan> overruled(Situation situation) {
        List<Plan> overruled = new ArrayList<>(
                objections(situation, OverridableCondition.class::isInstance).toList());
        switch (situation.config().mode()) {
            case OBSERVE -> overruled.add(new Plan.Refuse(Reason.POLICY_OBSERVE, ""));
            case QUORUM -> overruled.add(new Plan.Refuse(Reason.POLICY_QUORUM, ""));
            case GUARDED, EAGER -> {}
        }
        return List.copyOf(overruled);
    }

    /** {@return every condition with its result, in order} */
    public static List<Checked> all(Situation situation) {
        return ALL.stream()
                .map(condition -> new Checked(condition.sentence(), condition.objection(situation)))
                .toList();
    }

    private static Plan force(Situation situation, boolean dryRun, String evidence) {
        if (!(situation.advertise() instanceof AdvertiseAddress.Usable(var address))) {
            throw new IllegalStateException("no condition asks for the address");
        }
        String host = address.getHostAddress();
        return new Plan.Act(
                new Call.Force(new ForceRequest(address, 0, null), List.of(), Set.of(), List.of()),
                Reason.QUORUM_LOST,
                host + evidence + dryRun);
    }

    /** Describes the evidence for a force. */
    private static String evidence(Situation situation) {
        List<String> parts = new ArrayList<>();
        parts.add(NoQuorumAlive.describeCounts(situation));
        Situation.Evidence asked = situation.evidence();
        if (situation.config().mode() == HealMode.EAGER) {
            parts.add("no witness asked (policy eager)");
        } else if (asked != null) {
            asked.witnesses().stream().map(WitnessProbe.Answer::detail).forEach(parts::add);
        }
        parts.add(situation.outage().text());
        return String.join("; ", parts);
    }
}
