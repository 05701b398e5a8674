package dev.holdfast.agent.findings;

import com.typesafe.config.Config;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The recommended steps for each {@link Reason} that blocks a repair, from the resource {@code advice.conf}. They
 * contain no values, so they are safe to paste whichever host has reported the reason.
 */
public final class Advice {
    private static final Config FILE = Catalog.read("advice.conf");

    /** What to do on a host that delays or refuses a forced recovery. */
    static final Advice FORCE = new Advice("force");

    /** What to do about any other repair that Holdfast refuses. */
    public static final Advice REPAIR = new Advice("repair");

    private final Map<Reason, List<Step>> stepsByReason = new EnumMap<>(Reason.class);

    private Advice(String kind) {
        for (Config advice : FILE.getConfigList(kind)) {
            List<Step> steps = new Wording(advice).steps(_ -> List.of(), _ -> List.of());
            for (String label : advice.getStringList("reasons")) {
                stepsByReason.put(LabeledEnum.parse(Reason.class, label).orElseThrow(), steps);
            }
        }
    }

    /** Returns no steps if the reason clears by itself, or has a finding of its own. */
    public List<Step> stepsFor(Reason reason) {
        return stepsByReason.getOrDefault(reason, List.of());
    }

    /** Returns the {@link #FORCE} advice as lines of text, if the reason has any. */
    public static Optional<String> forForce(Reason reason) {
        return FORCE.stepsFor(reason).stream().map(Step::line).reduce((first, next) -> first + "\n" + next);
    }
}
