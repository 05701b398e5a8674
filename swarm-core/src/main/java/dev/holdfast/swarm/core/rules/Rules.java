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

/**
 * All {@link Rule}s, in order of priority. If several rules propose an admissible action in one reconciliation
 * round, only the first action runs. Each constant gives its rule a name and delegates to it.
 */
public enum Rules implements LabelledEnum, Rule {
    // Pinning services to the hosts with their data comes first, because Swarm moves tasks within seconds of a force.
    PIN(new Pin()),

    // A force (docker swarm init --force-new-cluster) restores a lost quorum.
    FORCE(new ForceNewCluster(Conditions.ALL)),

    // These rules repair the side effects of a force.
    RECOVER(new Recover()),
    RESTORE_CONTAINERS(new RestoreContainers()),
    ACTIVATE(new Activate()),
    START_SERVICE(new StartService()),
    REJOIN_GOSSIP(new RejoinGossip()),

    // These rules repair the kernel's network state.
    RECONNECT(new Reconnect()),
    REMOVE_LINK(new RemoveLink()),

    // These rules bring back managers that have dropped out of the Swarm.
    REJOIN(new Rejoin()),
    OLD_ENTRIES(new OldEntries()),

    // Unpinning comes last, because any other action may need the pins.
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
    public Duration grace(Plan.Act action, World world) {
        return rule.grace(action, world);
    }

    @Override
    public Optional<Question<Optional<Plan>>> consent(Plan.Act action, World world) {
        return rule.consent(action, world);
    }
}
