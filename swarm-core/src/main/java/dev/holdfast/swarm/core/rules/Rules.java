package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.force.Conditions;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** All rules. If the gate admits the wishes of several, the first one is carried out. */
public enum Rules implements LabelledEnum, Rule {
    // Data comes first: after a force, Swarm moves tasks within seconds.
    PIN(new Pin()),

    // The quorum.
    FORCE(new ForceNewCluster(Conditions.ALL)),

    // The recovery from a force.
    RECOVER(new Recover()),
    RESTORE_CONTAINERS(new RestoreContainers()),
    ACTIVATE(new Activate()),
    START_SERVICE(new StartService()),
    REJOIN_GOSSIP(new RejoinGossip()),

    // The kernel.
    RECONNECT(new Reconnect()),
    REMOVE_LINK(new RemoveLink()),

    // The managers.
    REJOIN(new Rejoin()),
    OLD_ENTRIES(new OldEntries()),

    // Last, because any other action may need the pins.
    UNPIN(new Unpin());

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

    @Override
    public Optional<Question<Optional<Plan>>> consent(Plan.Act wish, World world) {
        return rule.consent(wish, world);
    }
}
