package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;

/** All rules. If the gate admits the wishes of several, the first one is carried out. */
public enum Rules implements LabelledEnum, Rule {
    // Data comes first: after a force, Swarm moves tasks within seconds.

    // The quorum.
    FORCE(_ -> Plan.allWell()),

// What a force leaves behind.

// The kernel.

// The managers.
;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Rule rule;

    Rules(Rule rule) {
        this.rule = rule;
    }

    @Override
    public Plan decide(World world) {
        return rule.decide(world);
    }

    @Override
    public List<Need> needs(World world) {
        return rule.needs(world);
    }

    @Override
    public Duration grace(Plan.Act wish, World world) {
        return rule.grace(wish, world);
    }
}
