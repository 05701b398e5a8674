package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Removes the VXLAN links that the engine left behind.
 *
 * <p>To remove an overlay network, the engine moves its VXLAN link to the host's namespace and deletes it there. If the
 * engine ends between the two steps, the link stays until the next reboot. Every task on that network then fails with
 * "error creating vxlan interface: file exists".
 */
final class RemoveLink implements Rule {

    /** Normally a link stays in the host's namespace only for milliseconds. */
    private static final Duration STALE_AFTER = Duration.ofSeconds(10);

    /** The engine's names: the VXLAN id, then the start of the network's id. */
    private static final Pattern NAME = Pattern.compile("vx-[0-9a-f]{6}-[0-9a-z]{5}");

    @Override
    public Plan decide(World world) {
        List<Call.RemoveLink> links = links(world);
        return links.isEmpty()
                ? Plan.allWell()
                : links.stream()
                        .filter(link -> world.answers()
                                .to(new Question.LinkDown(link.index()))
                                .filter(down -> down.value() && down.heldFor(STALE_AFTER))
                                .isPresent())
                        .min(Comparator.comparing(world::isOverLimit))
                        .<Plan>map(link -> new Plan.Act(link, Reason.STALE_VXLAN, link.subject()))
                        .orElse(Plan.allWell());
    }

    @Override
    public List<Need> needs(World world) {
        if (!world.memory().everInSwarm()) {
            return List.of();
        }
        List<Need> needs = new ArrayList<>(List.of(new Need(new Question.LinksDown(), Duration.ofSeconds(30))));
        links(world).forEach(link -> needs.add(new Need(new Question.LinkDown(link.index()), STALE_AFTER)));
        return List.copyOf(needs);
    }

    private static List<Call.RemoveLink> links(World world) {
        Map<Integer, String> down = world.answer(new Question.LinksDown()).orElse(Map.of());
        return down.isEmpty()
                ? List.of()
                : new TreeMap<>(down)
                        .entrySet().stream()
                                .filter(link -> NAME.matcher(link.getValue()).matches())
                                .map(link -> new Call.RemoveLink(link.getValue(), link.getKey()))
                                .toList();
    }
}
