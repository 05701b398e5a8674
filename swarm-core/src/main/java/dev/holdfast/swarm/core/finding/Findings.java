package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.List;

/** All that healing finds wrong. */
public final class Findings {
    private Findings() {}

    /** {@return the findings of each area, on the host of that name} */
    public static List<Finding> of(Round round, String host) {
        World world = round.world();
        List<Finding> all = new ArrayList<>();
        all.addAll(EngineFindings.of(world, round.plan(Rules.FORCE), host));
        all.addAll(AddressFindings.of(world));
        all.addAll(ServiceFindings.of(world));
        all.addAll(DataFindings.of(world));
        all.addAll(ForceFindings.of(world));
        all.addAll(ManagerFindings.of(world));
        return all;
    }
}
