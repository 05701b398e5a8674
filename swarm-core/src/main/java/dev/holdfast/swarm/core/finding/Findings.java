package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** All that healing finds wrong. */
public final class Findings {
    /** Most refusals end with the election or restart that caused them. */
    private static final Duration LASTING = Duration.ofMinutes(1);

    private Findings() {}

    /** {@return the findings of each area, on the host of that name} */
    public static List<Finding> of(Round round, String host) {
        World world = round.world();
        List<Finding> all = new ArrayList<>();
        List<Function<World, List<Finding>>> areas = List.of(
                _ -> EngineFindings.of(world, round.plan(Rules.FORCE), host),
                AddressFindings::of,
                ServiceFindings::of,
                DataFindings::of,
                ForceFindings::of,
                _ -> ForceFindings.restartPending(world, host),
                ManagerFindings::of);
        for (var area : areas) {
            try {
                all.addAll(area.apply(world));
            } catch (RuntimeException e) {
                all.add(new Finding(
                        Code.CHECK_FAILED,
                        "",
                        "Some problems may be missing here: " + Plan.failed(e).explanation(),
                        List.of()));
            }
        }
        round.plans().forEach((rule, plan) -> refusal(rule, plan, world).ifPresent(all::add));
        return all;
    }

    /** The force's refusal is part of the finding that there is no leader. */
    private static Optional<Finding> refusal(Rules rule, Plan plan, World world) {
        return Optional.ofNullable(world.timers().refusals().get(plan.reason()))
                .filter(since ->
                        rule != Rules.FORCE && plan instanceof Plan.Refuse && !since.isWithin(LASTING, world.now()))
                .map(_ -> new Finding(
                        Code.REPAIR_REFUSED,
                        rule.label(),
                        "Holdfast leaves a repair to you (" + rule.label() + "): " + plan.explanation(),
                        remedy(plan.reason(), world)));
    }

    private static List<String> remedy(Reason reason, World world) {
        if (reason != Reason.JOIN_TOKEN_ROTATED && reason != Reason.JOIN_TOKEN_MISSING) {
            return List.of(Advice.remedy(Code.REPAIR_REFUSED));
        }
        OwnNode own = world.memory().roles().own();
        return List.of(
                "docker node ls   # on another manager; go on only if it shows a Leader, and this host is not Reachable",
                "docker node demote " + own.id() + "   # there, if it is listed as Unreachable",
                "docker swarm join-token manager   # there; or worker, if you have demoted this host on purpose",
                "docker swarm leave --force   # on this host; stops its tasks",
                "docker swarm join --token TOKEN MANAGER:2377   # on this host, as printed");
    }
}
