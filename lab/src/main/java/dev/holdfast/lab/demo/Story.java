package dev.holdfast.lab.demo;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.AlertReceiver.Message;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import dev.holdfast.lab.shop.Orders;
import dev.holdfast.lab.shop.Shop;
import dev.holdfast.lab.shop.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * The demo's script, in which the README's cluster, with default settings, loses a cable, then two hosts, and
 * then the network between its managers. Each step looks up where the VIP and the services are, because they may have moved on a busy machine. An unexpected outcome
 * throws a {@link LabException}, whereas durations are only displayed.
 */
final class Story {
    /** Only serves to end a demo that is stuck. It exceeds Holdfast's longest wait, the ten-minute {@code patience}. */
    private static final Duration LIMIT = Duration.ofMinutes(15);

    private static final int PAGE_PORT = 9651;

    /** The environment variable that marks the release of the catalog that is deployed during the partition. */
    private static final String RELEASE = "RELEASE=2";

    private final Timeline timeline;
    private final List<Message> messages = new CopyOnWriteArrayList<>();
    private final SwarmCluster cluster;
    private final List<Dockerd> engines;
    private final Machines machines;
    private final Host client;
    /** A second client, which ends up on the majority's side of the partition. */
    private final Host farClient;

    /** Sets the cluster up. */
    Story(Lab lab, Timeline timeline) {
        this.timeline = timeline;
        timeline.print(
                "Holdfast keeps a virtual IP (VIP) on a healthy host, and recovers a Docker Swarm from quorum loss.");
        timeline.print("This demo takes about seven minutes. The hosts are network namespaces, each with a real Docker"
                + " engine.");
        timeline.print("Holdfast runs with its default timeouts. Lines that start with | are its actual output.");

        timeline.chapter("1. Set up three hosts, as described in the README");
        timeline.event("Starting Docker on cube01, cube02 and cube03.");
        cluster = SwarmCluster.empty(lab, List.of("cube01", "cube02", "cube03"), List.of());
        engines = cluster.engines();
        client = lab.host("client");
        farClient = lab.host("client2");
        timeline.event("The hosts form a Swarm with three managers. Deploying a small online shop.");
        Swarm.createNetwork(engines.getFirst(), Shop.NETWORK);
        Shop.open(engines, new Shop.Layout(engines.get(1), engines.get(1), engines.getFirst()));
        timeline.event("The shop is running: web on every host, one catalog replica, and redis and postgres with a"
                + " volume each.");
        timeline.event(
                "A placement constraint pins postgres to its host. As in many stack files, redis is not" + " pinned.");

        AlertReceiver.start(cluster.gateway(), lab, message -> {
            timeline.message(message);
            messages.add(message);
        });
        timeline.command("cube01", "holdfast init --vip " + VIP + " --alerts " + AlertReceiver.URL + " --yes", "");
        timeline.command(
                "cube02, cube03", "holdfast join " + engines.getFirst().host().address(), "");
        machines = new Machines(cluster, FailoverTool.HOLDFAST, "--alerts", AlertReceiver.URL);
        timeline.event("All three agents are running. Their notifications appear here as they would on your phone.");
    }

    void play() {
        pin(engines.getFirst());
        awaitShop();
        showStatus(engines.getFirst());
        try (Orders redis = new Orders(Store.REDIS, List.of(client, farClient));
                Orders postgres = new Orders(Store.POSTGRES, List.of(client, farClient))) {
            List<Orders> orders = List.of(redis, postgres);
            orders.forEach(written -> written.awaitWrites(LIMIT));
            timeline.event("Two clients now write orders to redis and postgres through " + VIP
                    + ", and record every acknowledged write.");
            pullCable();
            bringBack(cutPower());
            reconnect(partition());

            timeline.chapter("7. Verify the deploy and the clients' orders");
            verifyDeploy();
            orders.forEach(written -> written.awaitWrites(LIMIT));
            count(Store.REDIS, redis);
            count(Store.POSTGRES, postgres);
        }
        timeline.chapter("The VIP failed over, the Swarm recovered automatically, and no deploy or acknowledged write"
                + " was lost.");
    }

    /**
     * Waits until Holdfast reports that Redis is not pinned to its volume, and fixes that with {@code holdfast pin}.
     */
    private void pin(Dockerd manager) {
        waitFor("Holdfast to find the volume of redis", LIMIT)
                .until(() -> problems(manager, "code").contains("service-not-pinned"));
        // Retry, because the command fails during an election, and skips a service that Swarm is restarting.
        String printed = waitFor("holdfast pin to pin redis to its host", LIMIT)
                .until(
                        () -> {
                            String output = Machines.holdfast(manager.host(), "pin --all --yes");
                            return manager.get("/services/redis")
                                            .at("/Spec/TaskTemplate/Placement/Constraints")
                                            .isEmpty()
                                    ? null
                                    : output;
                        },
                        notNullValue());
        timeline.command(manager.host().name(), "holdfast pin --all --yes", printed);
        waitFor("Holdfast to see the pin", LIMIT)
                .until(() -> !problems(manager, "code").contains("service-not-pinned"));
    }

    /** Unplugs the host that runs PostgreSQL, and verifies that its return does not put two tasks on one volume. */
    private void pullCable() {
        timeline.chapter("2. Unplug a network cable");
        Dockerd database = engines.getFirst();
        Host owner = database.host();
        String has = machines.awaitVipOwner().equals(owner) ? "postgres and owns the VIP" : "postgres";
        int earlier = messages.size();
        Instant pulled = owner.link().unplug();
        timeline.event("Unplugged " + owner + ", which runs " + has + ".");
        String next = awaitPage(WebPages.NAME, host -> !host.equals(owner.name()));
        timeline.event(next + " is serving " + VIP + ", " + since(pulled) + " after the cable was unplugged.");
        waitFor("a critical alert", LIMIT)
                .until(() -> messages.stream().skip(earlier).anyMatch(Message::critical));

        waitFor("Swarm to mark " + owner + " Down", LIMIT)
                .until(() -> Swarm.nodes(engines.getLast()).stream()
                        .anyMatch(node ->
                                node.name().equals(owner.name()) && node.state().equals("down")));
        timeline.event("Swarm has marked " + owner
                + " Down, but postgres is still running there. On reconnection, Swarm alone would start a second task"
                + " on the same volume.");
        int starts = Shop.starts(Store.POSTGRES, database).size();
        owner.link().plug();
        timeline.event("Plugged the cable back in.");
        waitFor("a new task of postgres", LIMIT)
                .until(() -> Shop.starts(Store.POSTGRES, database).size() > starts);
        awaitShop();
        if (cluster.forceCalls() > 0) {
            throw new LabException("a new cluster was forced, although two of three managers were left");
        }
        if (Shop.hadTwoWriters(Store.POSTGRES, database)) {
            throw new LabException("two tasks of postgres have shared its volume");
        }
        timeline.event(owner + " is back. Holdfast delayed the new postgres task until the old one had exited.");
    }

    /**
     * Powers off two hosts, and returns them. One of them runs the catalog, because Holdfast would wait ten minutes
     * before a recovery if no service were down.
     */
    private List<Dockerd> cutPower() {
        timeline.chapter("3. Cut the power to two hosts");
        String catalog = awaitPage("/" + Shop.CATALOG, _ -> true);
        Dockerd survivor = engines.stream()
                .filter(engine -> !engine.host().name().equals(catalog))
                .toList()
                .getLast();
        List<Dockerd> lost =
                engines.stream().filter(engine -> !engine.equals(survivor)).toList();
        Instant cut = Instant.now();
        machines.powerOff(lost);
        timeline.event(names(lost) + " are powered off, so the catalog is down. Without a quorum, Swarm cannot"
                + " reschedule it on "
                + survivor.host() + ".");
        survivor.awaitForceCall(LIMIT);
        awaitPage("/" + Shop.CATALOG, survivor.host().name()::equals);
        timeline.event("The quorum is restored, and the catalog is running on " + survivor.host() + ", " + since(cut)
                + " after the power failure.");
        timeline.event("A database whose host is off stays down until that host returns, instead of starting"
                + " elsewhere with an empty volume.");
        showStatus(survivor);
        return lost;
    }

    private void bringBack(List<Dockerd> lost) {
        timeline.chapter("4. Restore the power");
        int earlier = messages.size();
        Instant powered = Instant.now();
        timeline.event(names(lost) + " are booting. They take about a minute to rejoin the Swarm.");
        machines.powerOn(lost);
        awaitShop();
        timeline.event("All three managers are serving the shop again, " + since(powered)
                + " after power was restored. Holdfast reports the incident as resolved once the cluster is stable.");
        waitFor("every critical alert to be resolved", LIMIT)
                .until(() -> messages.stream()
                                .skip(earlier)
                                .anyMatch(message -> !message.resolved().isEmpty())
                        && findOpenAlerts().isEmpty());
        showStatus(lost.getFirst());
    }

    /**
     * Separates one manager and the gateway from the other two managers, deploys on their side, and returns the lone
     * manager. The catalog runs on the majority's side, so that the lone manager has a reason to recover at once.
     */
    private Dockerd partition() {
        timeline.chapter("5. Cut the network between the managers");
        String catalog = awaitPage("/" + Shop.CATALOG, _ -> true);
        Dockerd alone = engines.stream()
                .filter(engine -> !engine.host().name().equals(catalog))
                .findFirst()
                .orElseThrow();
        List<Dockerd> majority =
                engines.stream().filter(engine -> !engine.equals(alone)).toList();
        long forces = alone.forceCalls();
        cluster.network()
                .split(List.of(
                        List.of(alone.host(), cluster.gateway(), client),
                        List.of(majority.getFirst().host(), majority.getLast().host(), farClient)));
        timeline.event(alone.host() + " can no longer reach " + names(majority) + ", which keep their quorum. To "
                + alone.host() + ", this looks like another power failure. Each side has one client.");
        waitFor("a forced recovery on " + alone.host(), LIMIT).until(() -> alone.forceCalls() > forces);
        awaitPage("/" + Shop.CATALOG, alone.host().name()::equals);
        waitFor("a quarantine on " + alone.host(), LIMIT).until(machines.agent(alone)::hasQuarantine);
        timeline.event(alone.host() + " has forced a new cluster and serves the catalog. It has quarantined the other"
                + " managers, so that Docker cannot tell them to delete their state.");

        Dockerd leader = SwarmCluster.awaitLeader(majority, LIMIT);
        List<String> update =
                List.of("service", "update", "--detach", "--no-resolve-image", "--env-add", RELEASE, Shop.CATALOG);
        // Retry, because the update fails during an election.
        waitFor("the majority to accept a deploy", LIMIT)
                .until(() -> leader.dockerSucceeds(update.toArray(String[]::new)));
        timeline.command(leader.host().name(), "docker " + String.join(" ", update), "");
        waitFor("the new release to run", LIMIT).until(() -> runsNewRelease(leader));
        timeline.event("A new release of the catalog is running on the majority's side. The forced cluster does not"
                + " have it.");
        return alone;
    }

    private void reconnect(Dockerd alone) {
        timeline.chapter("6. Repair the network");
        Instant repaired = Instant.now();
        cluster.network().restore();
        timeline.event("The managers can reach each other again, and their agents compare the two clusters.");
        awaitShop();
        waitFor("the quarantine to end", LIMIT)
                .until(() -> !machines.agent(alone).hasQuarantine());
        timeline.event("The Swarm has one leader and three managers again, " + since(repaired)
                + " after the network was repaired.");
        waitFor("every critical alert to be resolved", LIMIT)
                .until(() -> findOpenAlerts().isEmpty());
        showStatus(alone);
    }

    private void verifyDeploy() {
        Dockerd leader = cluster.awaitAllManagers(LIMIT);
        JsonNode spec = waitFor("the definition of the catalog", LIMIT)
                .until(() -> leader.get("/services/" + Shop.CATALOG).get("Spec"), notNullValue());
        if (!isNewRelease(spec.path("TaskTemplate"))) {
            throw new LabException("the deploy on the majority's side has been discarded");
        }
        waitFor("the new release to run", LIMIT).until(() -> runsNewRelease(leader));
        timeline.event("The catalog is running the release that was deployed during the partition.");
    }

    private static boolean runsNewRelease(Dockerd manager) {
        return manager.get("/tasks")
                .valueStream()
                .anyMatch(
                        task -> task.at("/Status/State").asText().equals("running") && isNewRelease(task.path("Spec")));
    }

    private static boolean isNewRelease(JsonNode taskSpec) {
        return taskSpec.at("/ContainerSpec/Env")
                .valueStream()
                .map(JsonNode::asText)
                .anyMatch(RELEASE::equals);
    }

    private Set<String> findOpenAlerts() {
        Set<String> open = new HashSet<>();
        for (Message message : messages) {
            message.resolved().forEach(open::remove);
            if (message.critical()) {
                open.addAll(message.firing());
            }
        }
        return open;
    }

    private void count(Store store, Orders orders) {
        Orders.Count count = orders.count(LIMIT);
        timeline.event("%s acknowledged %d orders and lost %d."
                .formatted(store.service(), count.acknowledged(), count.lost()));
        if (count.lost() > 0) {
            throw new LabException(store.service() + " has lost acknowledged writes");
        }
    }

    /** Waits until all managers are back, every host serves the shop, no agent reports an error, and the VIP is up. */
    private void awaitShop() {
        cluster.awaitAllManagers(LIMIT);
        Shop.awaitCatalog(engines, LIMIT);
        for (Dockerd engine : engines) {
            waitFor(engine.host() + " to report no error", LIMIT)
                    .until(() -> !problems(engine, "severity").contains("error"));
        }
        machines.awaitVipOwner();
    }

    /** Waits until a host that matches the filter serves this page through the VIP, and returns the host's name. */
    private String awaitPage(String path, Predicate<String> filter) {
        return waitFor("the page http://" + VIP + path, LIMIT)
                .until(
                        () -> {
                            String host = WebPages.read(client, VIP, path);
                            return !host.isEmpty() && filter.test(host) ? host : null;
                        },
                        notNullValue());
    }

    /** Returns one field, such as {@code code}, of each problem that the agent on the engine's host reports. */
    private List<String> problems(Dockerd engine, String field) {
        return machines.agent(engine).cluster().path("problems").findValuesAsText(field);
    }

    private void showStatus(Dockerd engine) {
        timeline.command(engine.host().name(), "holdfast status", Machines.holdfast(engine.host(), "status"));
    }

    private static String names(List<Dockerd> two) {
        return two.getFirst().host() + " and " + two.getLast().host();
    }

    private static String since(Instant then) {
        return then.until(Instant.now()).toSeconds() + " s";
    }

    /** Makes the status page reachable from this machine, and prints commands for exploring the cluster. */
    void printAccessInstructions() {
        PortRelay page = new PortRelay(client, VIP, PAGE_PORT);
        cluster.lab().closeWithLab(page);
        Host owner = machines.awaitVipOwner();
        String runDir = " --run-dir " + owner.directory().resolve("run");
        timeline.chapter("The hosts are still running. The status page is at http://127.0.0.1:" + page.port() + "/");
        timeline.print("In another terminal:");
        timeline.print("  Show the status:    sudo " + AgentProcess.executable() + " status" + runDir);
        timeline.print("  Show the history:   sudo " + AgentProcess.executable() + " history" + runDir);
        timeline.print(
                "  List the services:  sudo docker -H " + engines.getFirst().url() + " service ls");
        timeline.print("  Disconnect " + owner + ":  sudo " + owner.link().cutCommand());
        timeline.print("  Reconnect " + owner + ":   sudo " + owner.link().restoreCommand());
        timeline.print("Notifications will continue to appear here. To remove everything, press Ctrl-C or run sudo"
                + " ./dev demo --clean.");
    }
}
