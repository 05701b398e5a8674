package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Swarm;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a real Swarm accumulates over the years: services that never run, a cron job with a volume, and a retired node.
 * None of it may keep Holdfast from reporting and resolving other incidents. A new instance has added nothing yet.
 */
final class Leftovers {
    static final String RETIRED_NODE = "retired";
    static final String JOB = "cron_dump";

    private static final String UNHEALTHY = "old_unhealthy";
    private static final List<String> BROKEN_SERVICES = List.of("old_image", "old_constraint", UNHEALTHY);

    /**
     * How long the alert about the unhealthy service may take. It is twice the ten minutes that Holdfast gives a
     * service to pass its first health check.
     */
    private static final Duration SLOW_START = Duration.ofMinutes(20);

    private static final String BROKEN_STACK = """
            version: "3.8"
            services:
              image:
                image: localhost:9/gone
                deploy: { endpoint_mode: %2$s }
              constraint:
                image: %1$s
                command: [sh, -c, "sleep 100000"]
                deploy: { endpoint_mode: %2$s, placement: { constraints: [node.labels.gpu==yes] } }
              unhealthy:
                image: %1$s
                command: [sh, -c, "trap 'exit 0' TERM; sleep 100000 & wait"]
                healthcheck: { test: [CMD, /bin/busybox, "false"], interval: 30s, retries: 3 }
                deploy: { endpoint_mode: %2$s }
            """;

    private static final String JOB_STACK = """
            version: "3.8"
            services:
              dump:
                image: %1$s
                command: [sh, -c, "sleep 5"]
                volumes: ["dumps:/data"]
                deploy: { endpoint_mode: %2$s, replicas: 0, restart_policy: { condition: none } }
            volumes: { dumps: {} }
            """;

    private final Testbed testbed;
    private final Host client;
    private final Set<String> services = new HashSet<>();
    private Instant addedAt = Instant.now();
    private boolean hasRetiredNode;

    Leftovers(Testbed testbed, Host client) {
        this.testbed = testbed;
        this.client = client;
    }

    /** Adds the retired node and the broken services. This must happen before Holdfast is set up. */
    void add(Lab lab) {
        Dockerd retired = Dockerd.start(lab.host(RETIRED_NODE), lab);
        Swarm.join(testbed.engines().getFirst(), retired, "worker");
        awaitRetiredNode("ready");
        retired.docker("swarm", "leave");
        retired.stop();
        awaitRetiredNode("down");
        hasRetiredNode = true;

        deploy("old", BROKEN_STACK);
        services.addAll(BROKEN_SERVICES);
        addedAt = Instant.now();
    }

    /** Adds the cron job. This must happen after {@code holdfast pin --all}, so that the job stays unpinned. */
    void addJob() {
        deploy("cron", JOB_STACK);
        services.add(JOB);
    }

    /** Runs the cron job once, if it exists, as swarm-cronjob would. Failures are ignored, as the Swarm may be down. */
    void runJob(Engine manager) {
        if (services.contains(JOB)) {
            boolean _ = docker(manager, "service update --detach --no-resolve-image --force --replicas=1 " + JOB);
        }
    }

    int countServices() {
        return services.size();
    }

    int countNodes() {
        return hasRetiredNode ? 1 : 0;
    }

    /**
     * Returns whether Docker always lists the same number of running tasks for the service in a healthy cluster. The
     * cron job comes and goes. After an election, Docker may list the unhealthy service's task as running, so only
     * Holdfast's {@linkplain #permanentAlerts alert} about that service is checked.
     */
    static boolean hasFixedTaskCount(String service) {
        return !service.equals(JOB) && !service.equals(UNHEALTHY);
    }

    /** Returns the keys of the only critical alerts that may stay open. They must never be resolved. */
    Set<String> permanentAlerts() {
        return BROKEN_SERVICES.stream()
                .filter(services::contains)
                .map(Leftovers::keyOf)
                .collect(Collectors.toSet());
    }

    /** Returns those of the {@link #permanentAlerts} that must have been sent by now. */
    Set<String> dueAlerts() {
        Set<String> due = new HashSet<>(permanentAlerts());
        if (Instant.now().isBefore(addedAt.plus(SLOW_START))) {
            due.remove(keyOf(UNHEALTHY));
        }
        return due;
    }

    private static String keyOf(String service) {
        return "service-degraded/" + service;
    }

    private void awaitRetiredNode(String state) {
        waitFor("the retired node to be " + state)
                .until(() -> Swarm.nodes(testbed.engines().getFirst()).stream()
                        .anyMatch(node ->
                                node.name().equals(RETIRED_NODE) && node.state().equals(state)));
    }

    private void deploy(String stack, String file) {
        // The default endpoint mode needs IPVS. Namespace hosts share this machine's kernel, which may lack it.
        client.write(stack + ".yml", file.formatted(Dockerd.IMAGE, testbed.hasOwnKernels() ? "vip" : "dnsrr"));
        waitFor("the stack " + stack + " to be deployed")
                .until(() -> docker(
                        testbed.engines().getFirst(),
                        "stack deploy --resolve-image=never -c " + stack + ".yml " + stack));
    }

    private boolean docker(Engine manager, String arguments) {
        return client.succeeds("sh", "-c", "timeout 30 docker -H \"$0\" " + arguments, manager.url());
    }
}
