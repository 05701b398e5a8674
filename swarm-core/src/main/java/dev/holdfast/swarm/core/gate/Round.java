package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.address.AddressPolicy;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.rules.Watch;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BinaryOperator;

/**
 * What all rules and the gate make of one world. Pure.
 *
 * @param plans of each rule, after the gate
 * @param wishes what the rules want, before the gate
 * @param needs every question to keep asking, with the shortest pause that anybody wants
 */
public record Round(World world, Map<Rules, Plan> plans, List<Plan.Act> wishes, Map<Question.Key, Duration> needs) {

    public static Round of(World world, Gate gate) {
        Map<Rules, Plan> plans = new EnumMap<>(Rules.class);
        List<Plan.Act> wishes = new ArrayList<>();
        List<Need> all = new ArrayList<>(Watch.needs(world));
        all.addAll(AddressPolicy.needs(world));
        for (Rules rule : Rules.values()) {
            try {
                Plan plan = gate.wishes().apply(rule, world);
                if (plan instanceof Plan.Act wish) {
                    wishes.add(wish);
                    all.addAll(Gate.needs(wish, rule, world));
                    plans.put(rule, gate.admit(wish, rule, world));
                } else {
                    all.addAll(rule.needs(world));
                    plans.put(rule, plan);
                }
            } catch (RuntimeException e) {
                // Without a round no sensor would be asked again, so the same world would fail for ever.
                plans.put(rule, Plan.failed(e));
            }
        }
        Map<Question.Key, Duration> needs = new LinkedHashMap<>();
        all.forEach(
                need -> needs.merge(need.question().key(), need.every(), BinaryOperator.minBy(Duration::compareTo)));
        return new Round(world, plans, wishes, needs);
    }

    public Plan plan(Rules rule) {
        return Objects.requireNonNull(plans.get(rule));
    }

    /** {@return the same round, with another plan for one rule} */
    public Round with(Rules rule, Plan plan) {
        Map<Rules, Plan> changed = new EnumMap<>(plans);
        changed.put(rule, plan);
        return new Round(world, changed, wishes, needs);
    }

    /** {@return what the world must learn from this round} */
    public Observation planned() {
        Set<Reason> refusals = EnumSet.noneOf(Reason.class);
        for (Plan plan : plans.values()) {
            if (plan instanceof Plan.Refuse) {
                refusals.add(plan.reason());
            }
        }
        return new Observation.Planned(needs.keySet(), wishes, refusals);
    }
}
