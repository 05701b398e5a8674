package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Removes the VXLAN links that Docker has leaked.
 *
 * <p>To remove an overlay network, Docker moves its VXLAN link to the host's namespace and deletes it there
 * ({@code destroySandbox} in Moby's overlay driver). If the daemon exits between the two steps, the link stays until
 * the next reboot. Every task on that network then fails with "error creating vxlan interface: file exists".
 */
final class RemoveLinkRule implements Rule {

    /** Time after which a link counts as leaked. Normally it stays in the host's namespace only for milliseconds. */
    private static final Duration STALE_AFTER = Duration.ofSeconds(10);

    private static final Duration SCAN_INTERVAL = Duration.ofSeconds(30);

    /** Matches Docker's link names: the VXLAN id, then the start of the network id. */
    private static final Pattern VXLAN_LINK_NAME = Pattern.compile("vx-[0-9a-f]{6}-[0-9a-z]{5}");

    @Override
    public Plan decide(World world) {
        List<Plan.Act> actions = findCandidates(world).stream()
                .filter(removal -> isStale(removal.index(), world))
                .map(removal ->
                        new Plan.Act(removal, Reason.STALE_VXLAN, RequiredPolicy.AT_LEAST_MANUAL, removal.subject()))
                .toList();
        return Rule.firstWithinLimit(actions, world);
    }

    private static boolean isStale(int linkIndex, World world) {
        return world.queryResults()
                .get(new Query.CheckLinkDown(linkIndex))
                .filter(isDown -> isDown.value() && isDown.wasUnchangedFor(STALE_AFTER))
                .isPresent();
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (!world.persistentState().everInSwarm()) {
            return List.of();
        }
        List<PollRequest> requests =
                new ArrayList<>(List.of(new PollRequest(new Query.ListDownLinks(), SCAN_INTERVAL)));
        findCandidates(world)
                .forEach(link -> requests.add(new PollRequest(new Query.CheckLinkDown(link.index()), STALE_AFTER)));
        return List.copyOf(requests);
    }

    /** Returns a removal for each of Docker's VXLAN links that is down, ordered by interface index. */
    private static List<Operation.RemoveLink> findCandidates(World world) {
        Map<Integer, String> namesByIndex =
                world.result(new Query.ListDownLinks()).orElse(Map.of());
        if (namesByIndex.isEmpty()) {
            return List.of();
        }
        return namesByIndex.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .filter(link -> VXLAN_LINK_NAME.matcher(link.getValue()).matches())
                .map(link -> new Operation.RemoveLink(link.getValue(), link.getKey()))
                .toList();
    }
}
