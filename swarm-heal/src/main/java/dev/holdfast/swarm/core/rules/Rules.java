package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.recovery.DuplicateAddressRule;
import dev.holdfast.swarm.core.recovery.HoldRule;
import dev.holdfast.swarm.core.recovery.PinRule;
import dev.holdfast.swarm.core.recovery.RecoverRule;
import dev.holdfast.swarm.core.recovery.RejoinGossipRule;
import dev.holdfast.swarm.core.recovery.RequeueTasksRule;
import dev.holdfast.swarm.core.recovery.RestoreContainersRule;
import dev.holdfast.swarm.core.recovery.StartServiceRule;
import dev.holdfast.swarm.core.recovery.UnpinRule;
import dev.holdfast.swarm.core.rejoin.RejoinRule;
import dev.holdfast.swarm.core.rejoin.RemoveOldNodeRule;
import dev.holdfast.swarm.core.rejoin.YieldRule;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * All {@link Rule}s, in order of priority. If several rules propose an admissible action in one reconciliation
 * round, only the first action runs. Each constant gives its rule a name and delegates to it.
 */
public enum Rules implements LabeledEnum, Rule {
    // Pinning services to the hosts with their data comes first, because Swarm moves tasks within seconds of a forced
    // recovery.
    PIN(new PinRule()),

    // A forced recovery (docker swarm init --force-new-cluster) restores a lost quorum.
    FORCE(new ForceNewClusterRule(ForceConditions.ALL)),

    // These rules repair the side effects of a forced recovery.
    RECOVER(new RecoverRule()),
    RESTORE_CONTAINERS(new RestoreContainersRule()),

    // These rules keep tasks off a node during a recovery or while it is down, and afterwards restore the node, its
    // services and its overlay networks.
    HOLD(new HoldRule()),
    START_SERVICE(new StartServiceRule()),
    REQUEUE(new RequeueTasksRule()),
    REJOIN_GOSSIP(new RejoinGossipRule()),

    // While both sides of a split-brain run, they can give the same overlay address to different tasks.
    DUPLICATE_ADDRESS(new DuplicateAddressRule()),

    // These rules repair the kernel's network state.
    RECONNECT(new ReconnectRule()),
    REMOVE_LINK(new RemoveLinkRule()),

    // These rules bring back managers that have dropped out of the Swarm.
    YIELD(new YieldRule()),
    REJOIN(new RejoinRule()),
    OLD_ENTRIES(new RemoveOldNodeRule()),

    // Unpinning comes last, because any other action may need the pins.
    UNPIN(new UnpinRule());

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
    public List<PollRequest> pollRequests(World world) {
        return rule.pollRequests(world);
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        return rule.gracePeriod(action, world);
    }

    @Override
    public Optional<Query.Consent> consentQuery(Plan.Act action, World world) {
        return rule.consentQuery(action, world);
    }

    @Override
    public Optional<Plan> awaitClearance(Plan.Act action, World world) {
        return rule.awaitClearance(action, world);
    }
}
