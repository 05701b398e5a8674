package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Evaluates the {@link PortCheck}s of one service together. A port that refuses connections on every node is reported
 * as unused rather than failed if the service works on another port, because stack files often publish a port that the
 * program does not use yet, such as 443.
 */
final class ServicePortChecks {
    private final List<PortCheck> checks;
    private final World world;

    /** The ports that answer on at least one node. */
    private final Set<PublishedPort> answering;

    /** The ports that have not died on every node. One that worked and now fails everywhere is broken, not unused. */
    private final Set<PublishedPort> notBroken;

    private ServicePortChecks(List<PortCheck> checks, World world) {
        this.checks = checks;
        this.world = world;
        this.answering = portsWhere(check -> check.canBeProbed() && check.answers(world));
        this.notBroken = portsWhere(check -> !check.hasDied(world));
    }

    /** Evaluates every published port of every service. */
    static List<CheckResult> checkAll(World world, SwarmSnapshot snapshot, Workload workload) {
        Map<String, List<PortCheck>> byService = PortCheck.listAll(world, snapshot, workload).stream()
                .collect(Collectors.groupingBy(PortCheck::service, LinkedHashMap::new, Collectors.toList()));
        return byService.values().stream()
                .flatMap(checks -> new ServicePortChecks(checks, world).evaluate().stream())
                .toList();
    }

    private List<CheckResult> evaluate() {
        // UDP ports cannot be probed, so a service that has one may be working.
        boolean hasUdpPort = checks.stream().anyMatch(check -> !check.isTcp());
        boolean mayAnswerSoon =
                checks.stream().anyMatch(check -> check.evaluate(world).state() == State.NOT_KNOWN_YET);

        List<CheckResult> results = new ArrayList<>();
        for (PortCheck check : checks) {
            if (!seemsUnused(check)) {
                results.add(check.evaluate(world));
            } else if (!answering.isEmpty()) {
                results.add(unused(check, "refuses connections, while another port answers"));
            } else if (hasUdpPort) {
                results.add(unused(check, "refuses TCP connections, and UDP is not tested"));
            } else {
                // Postpone the verdict while another port may still come up, which would make this one merely unused.
                results.add(mayAnswerSoon ? check.unsteady() : check.evaluate(world));
            }
        }
        return results;
    }

    private boolean seemsUnused(PortCheck check) {
        return check.canBeProbed()
                && check.keepsRefusing(world)
                && !answering.contains(check.port())
                && notBroken.contains(check.port());
    }

    private static CheckResult unused(PortCheck check, String text) {
        return CheckResult.ofService(
                Kind.UNUSED_PORT, check.service(), true, "port " + check.port().port() + " " + text);
    }

    private Set<PublishedPort> portsWhere(Predicate<PortCheck> test) {
        return checks.stream().filter(test).map(PortCheck::port).collect(Collectors.toSet());
    }
}
