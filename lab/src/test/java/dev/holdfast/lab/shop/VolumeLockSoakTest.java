package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.not;

import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.AlertReceiver.Message;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.EndToEnd;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Polling;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs PostgreSQL behind the {@code flock} wrapper from docs/how-to/database.md, through the six known ways to get two
 * tasks on one volume. The only manager and a worker each have a volume, and a local client that keeps writing. After
 * SIGTERM, PostgreSQL serves its client until the grace period ends, which makes it a server that is slow to stop.
 */
@EndToEnd
@Tag("soak")
class VolumeLockSoakTest {
    private static final String ON_WORKER = "--constraint=node.hostname==h2";
    private static final String NO_SERVER = "127.0.0.1";

    private final List<Message> messages = new CopyOnWriteArrayList<>();
    private final Map<Dockerd, Orders> orders = new HashMap<>();

    /** The largest number of containers that have run on one host at once during the current recipe. */
    private int mostContainers;

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void keepsPostgresToOneServerWithoutAFalseAlert(Lab lab) throws IOException {
        String wrapper = wrapperFromGuide();
        SwarmCluster cluster = SwarmCluster.empty(lab, List.of("h1"), List.of("h2"));
        Dockerd manager = cluster.managers().getFirst();
        Dockerd worker = cluster.workers().getFirst();
        AlertReceiver.start(cluster.gateway(), lab, message -> {
            System.out.println(message);
            messages.add(message);
        });
        Swarm.createNetwork(manager, Shop.NETWORK);
        Swarm.createConfig(
                manager,
                "entrypoint",
                "#!/bin/busybox sh\nset -e\n" + Shop.scripts(false).get("POSTGRES"));
        create(manager, "db", wrapper, ON_WORKER);
        create(manager, "local", wrapper, "--constraint=node.hostname==h1");
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST, "--alerts", AlertReceiver.URL);
        for (Dockerd engine : cluster.engines()) {
            orders.put(engine, new Orders(Store.POSTGRES, List.of(engine.host()), () -> addressOn(engine)));
            lab.closeWithLab(orders.get(engine));
        }
        orders.values().forEach(client -> client.awaitWrites(Polling.LIMIT));

        run("two deploys", List.of(worker), () -> {
            forceUpdate(manager, "db");
            letPass(4);
            forceUpdate(manager, "db");
        });
        assertThat(mostContainers).isGreaterThan(1);
        run("remove and deploy", List.of(worker), () -> {
            manager.docker("service", "rm", "db");
            create(manager, "db", wrapper, ON_WORKER);
        });
        assertThat(mostContainers).isGreaterThan(1);
        // Holdfast pauses the node in this case, so the lock is not contended.
        run("pulled cable", List.of(worker), () -> {
            worker.host().link().cut();
            await(
                    "h2 to be Down",
                    () -> Swarm.nodes(manager).stream()
                            .anyMatch(node -> node.state().equals("down")));
            letPass(8);
            worker.host().link().restore();
        });
        // Swarm does not always mark the node Down after a freeze, and then keeps its task.
        run("frozen manager", List.of(manager), () -> {
            String task = runningTask(manager, "local");
            for (int attempt = 0; attempt < 3 && task.equals(runningTask(manager, "local")); attempt++) {
                machines.suspend(manager);
                letPass(25);
                machines.resume(manager);
                letPass(10);
            }
        });
        await(
                "both nodes to be active",
                () -> manager.docker("node", "ls", "--format={{.Status}} {{.Availability}}")
                        .equals("Ready Active\nReady Active"));
        await("db to have one container", () -> containers(worker).size() == 1);
        orders.get(worker).awaitWrites(Polling.LIMIT);
        assertThat(volumeAlerts()).isEmpty();

        String restarted = containers(worker).getFirst();
        run("restart", List.of(worker), () -> {
            worker.docker("restart", restarted);
            await("the alert", () -> !volumeAlerts().isEmpty());
            worker.docker("kill", restarted);
        });
        assertThat(mostContainers).isGreaterThan(1);

        run("change to a global service", cluster.engines(), () -> {
            manager.docker("service", "rm", "db", "local");
            create(manager, "each", wrapper, "--mode=global", "--update-delay=10s");
        });
        run("global service", cluster.engines(), () -> {
            forceUpdate(manager, "each");
            letPass(2);
            List.of("h1", "h2").forEach(node -> manager.docker("node", "update", "--label-add=changed=yes", node));
        });
        assertThat(mostContainers).isGreaterThan(1);

        // PostgreSQL checks its lock file once a minute, so the loss of writes can take that long to show.
        letPass(90);
        orders.forEach((engine, client) -> {
            String address = waitFor("the database on " + engine.host()).until(() -> addressOn(engine), not(NO_SERVER));
            Orders.Count count = client.count(Polling.LIMIT, List.of(address));
            System.out.println(engine.host() + " with Docker " + engine.version() + ": " + count);
            assertThat(count.lost()).isZero();
        });
        assertThat(volumeAlerts()).singleElement().satisfies(alert -> {
            assertThat(alert.critical()).isTrue();
            assertThat(alert.title()).isEqualTo("db cannot start, because an old container has locked its volume");
            assertThat(alert.text().replaceFirst("http://[^/]+", "")).isEqualTo("""
                    Swarm has replaced container %1$s on h2, but it is still running. Its replacement cannot serve until it gets the lock.
                    Action: sudo docker kill %1$s   # on h2; do not use docker stop, because a clean shutdown can overwrite newer data
                    Runbook: /runbooks#volume-shared""".formatted(restarted));
        });

        // Without the wrapper, the same checks must fail.
        manager.docker("service", "rm", "each");
        create(manager, "each", "exec docker-entrypoint.sh postgres", "--mode=global");
        waitFor("a second server").until(() -> Shop.hadTwoWriters(Store.POSTGRES, worker));
        waitFor("an alert about it").until(() -> volumeAlerts().size() > 1);
    }

    private static String wrapperFromGuide() throws IOException {
        String line = Files.readAllLines(Path.of("../docs/how-to/database.md")).stream()
                .filter(text -> text.contains("flock 9"))
                .findFirst()
                .orElseThrow();
        return line.substring(line.indexOf("- ") + 2);
    }

    /** Creates a service that has the volume both where the guide expects it and where the shop's script does. */
    private static void create(Dockerd manager, String name, String command, String... options) {
        List<String> all = new ArrayList<>(List.of(
                "--network=" + Shop.NETWORK,
                "--stop-grace-period=12s",
                "--restart-delay=1s",
                "--config=src=entrypoint,target=/bin/docker-entrypoint.sh,mode=0555",
                "--mount=src=postgres,dst=/var/lib/postgresql/data",
                "--mount=src=postgres,dst=/data"));
        all.addAll(Shop.mountOptions());
        all.addAll(List.of(options));
        Swarm.createService(manager, name, all, "sh", "-c", command);
    }

    private static void forceUpdate(Dockerd manager, String service) {
        manager.docker("service", "update", "--detach", "--no-resolve-image", "--force", service);
    }

    private static String runningTask(Dockerd manager, String service) {
        return manager.docker("service", "ps", "--quiet", "--filter=desired-state=running", service);
    }

    /** Runs a recipe, and waits until each of the engines has a single, new container that accepts writes. */
    private void run(String name, List<Dockerd> engines, Runnable recipe) {
        Instant start = Instant.now();
        List<String> before =
                engines.stream().flatMap(engine -> containers(engine).stream()).toList();
        mostContainers = 0;
        recipe.run();
        for (Dockerd engine : engines) {
            await("a new container after: " + name, () -> {
                List<String> now = containers(engine);
                return now.size() == 1 && Collections.disjoint(before, now);
            });
            orders.get(engine).awaitWrites(Polling.LIMIT);
        }
        assertThat(orders.keySet()).noneMatch(engine -> Shop.hadTwoWriters(Store.POSTGRES, engine));
        System.out.printf(
                "%s: %d s, up to %d containers on one volume, one server%n",
                name, Duration.between(start, Instant.now()).toSeconds(), mostContainers);
    }

    /** Waits for the condition, and keeps track of {@link #mostContainers} in the meantime. */
    private void await(String what, BooleanSupplier condition) {
        waitFor(what).until(() -> {
            orders.keySet()
                    .forEach(engine -> mostContainers =
                            Math.max(mostContainers, containers(engine).size()));
            return condition.getAsBoolean();
        });
    }

    private void letPass(int seconds) {
        holdsFor(
                "one server on each volume",
                Duration.ofSeconds(seconds),
                () -> orders.keySet().stream().noneMatch(engine -> Shop.hadTwoWriters(Store.POSTGRES, engine)));
    }

    private static List<String> containers(Dockerd engine) {
        return engine.awaitGet("/containers/json")
                .valueStream()
                .map(container -> container.path("Id").asText().substring(0, 12))
                .toList();
    }

    /**
     * Returns the address of one of the engine's containers on the host's bridge. A published host port would keep
     * Swarm from starting a second task, and the routing mesh would not tell the two hosts' servers apart.
     */
    private static String addressOn(Dockerd engine) {
        List<String> addresses = engine.get("/networks/docker_gwbridge").path("Containers").properties().stream()
                .filter(container -> !container.getKey().equals("ingress-sbox"))
                .map(container ->
                        container.getValue().path("IPv4Address").asText().replaceFirst("/.*", ""))
                .toList();
        return addresses.isEmpty()
                ? NO_SERVER
                : addresses.get(ThreadLocalRandom.current().nextInt(addresses.size()));
    }

    private List<Message> volumeAlerts() {
        return messages.stream()
                .filter(message -> message.firing().stream()
                        .anyMatch(key -> key.startsWith("volume-shared/") || key.startsWith("container-left-running/")))
                .toList();
    }
}
