package dev.holdfast.lab.chaos;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One step of a <em>recipe</em>, which is the script of a chaos test scenario, such as {@code cut h1; until down h1;
 * wait 8; mend h1}. An <em>episode</em> is one run of a recipe. Any faults that remain at its end are repaired
 * automatically.
 */
public record Step(Verb verb, List<String> arguments) {

    private static final String HOST = " h[1-4]";
    private static final String HOSTS = "(" + HOST + ")+";
    private static final String OPTIONAL_HOST = "(" + HOST + ")?";

    /** What a step does. Most verbs take one or more hosts. */
    public enum Verb {
        /** Cuts the power. */
        OFF(HOSTS),
        /** Shuts the host down gracefully. */
        SHUTDOWN(HOSTS),
        /** Powers the host on, without waiting for it to boot. */
        ON(HOSTS),
        /** Drops all frames, while the host keeps its carrier. */
        CUT(HOSTS),
        /** Undoes {@link #CUT}. */
        MEND(HOSTS),
        /** Pulls the cable. */
        UNPLUG(HOSTS),
        PLUG(HOSTS),
        /** Separates the hosts from the others, and leaves the witness on their side. */
        PARTITION(HOSTS),
        /** Undoes {@link #PARTITION}. */
        REUNITE(""),
        /** Acts as the operator: if Holdfast reports that the Swarm has diverged, keeps the state of this manager. */
        KEEP(HOST),
        /** Suspends the whole host, like a virtual machine. */
        PAUSE(HOSTS),
        RESUME(HOSTS),
        /** Kills only dockerd, which is then started again. */
        KILL_DOCKER(HOSTS),
        RESTART_DOCKER(HOSTS),
        /** Kills the agent, which is then started again after a second, as its systemd unit specifies. */
        KILL_AGENT(HOSTS),
        /** Stops the agent until {@code start-agent}. */
        STOP_AGENT(HOSTS),
        START_AGENT(HOSTS),
        /**
         * Disables forwarding in the ingress load balancer, on the given host or the VIP's owner. Docker still appears
         * healthy.
         */
        BREAK_MESH(OPTIONAL_HOST),
        FIX_MESH(HOSTS),
        /**
         * Removes all firewall rules, as a firewall reload does, on the given host or the VIP's owner. Docker restores
         * its rules when it restarts.
         */
        FLUSH_FIREWALL(OPTIONAL_HOST),
        /**
         * Deploys a new release of the catalog and the stateful services, through the given manager or any that has a
         * leader.
         */
        DEPLOY(OPTIONAL_HOST),
        /** Moves the catalog to the host, so that losing that host takes a service down and triggers a recovery. */
        CATALOG(HOST),
        /** Waits for the given number of seconds. */
        WAIT(" \\d{1,3}"),
        /**
         * Waits for an event: Swarm marks a node Down ({@code down}), all nodes and services have recovered
         * ({@code whole}), the checker finds no faults at all ({@code healthy}), a host without a fault serves the VIP
         * ({@code failover}), or an agent begins the named action. The episode fails if a failover or a forced recovery
         * does not happen. For any other event, the recipe continues after a timeout, because other faults may have
         * ruled it out.
         */
        UNTIL(" (down" + HOST + "|whole|healthy|failover|(force|pause|drain|restart-docker|activate)" + OPTIONAL_HOST
                + ")");

        private final String argumentPattern;

        Verb(String argumentPattern) {
            this.argumentPattern = argumentPattern;
        }

        /** Returns the verb that repairs this fault, or empty if no repair is needed. */
        Optional<Verb> repair() {
            return Optional.ofNullable(
                    switch (this) {
                        case OFF, SHUTDOWN -> ON;
                        case CUT -> MEND;
                        case PARTITION -> REUNITE;
                        case UNPLUG -> PLUG;
                        case PAUSE -> RESUME;
                        case STOP_AGENT -> START_AGENT;
                        case BREAK_MESH -> FIX_MESH;
                        case FLUSH_FIREWALL -> RESTART_DOCKER;
                        default -> null;
                    });
        }

        boolean needsMesh() {
            return this == BREAK_MESH || this == FIX_MESH || this == FLUSH_FIREWALL;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    Step(Verb verb, String... arguments) {
        this(verb, List.of(arguments));
    }

    /**
     * Parses a recipe.
     *
     * @throws IllegalArgumentException if a step is malformed; the message lists the accepted forms
     */
    public static List<Step> parse(String recipe) {
        return Stream.of(recipe.split(";"))
                .map(text -> parseStep(text.strip().replaceAll("\\s+", " ")))
                .toList();
    }

    private static Step parseStep(String text) {
        for (Verb verb : Verb.values()) {
            if (text.matches(verb + verb.argumentPattern)) {
                return new Step(verb, Stream.of(text.split(" ")).skip(1).toList());
            }
        }
        throw new IllegalArgumentException(Stream.of(Verb.values())
                .map(verb -> verb + verb.argumentPattern)
                .collect(Collectors.joining(
                        "\n  ", "'" + text + "' is not a valid step. The accepted patterns are:\n  ", "")));
    }

    static String format(List<Step> recipe) {
        return recipe.stream().map(Step::toString).collect(Collectors.joining("; "));
    }

    @Override
    public String toString() {
        return (verb + " " + String.join(" ", arguments)).strip();
    }
}
