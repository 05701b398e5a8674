package dev.holdfast.lab.demo;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.PageReader;
import dev.holdfast.lab.Preflight;
import dev.holdfast.lab.Probe;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.VipWatch;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.shop.Orders;
import dev.holdfast.lab.shop.Shop;
import dev.holdfast.lab.shop.Store;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The story of the demo: an address that moves, and a Swarm that is healed. */
final class Story {
    private static final String VIP = AgentCluster.VIP;
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Duration RAFT = Duration.ofSeconds(90);
    /** What takes less would be over before anybody has looked. */
    private static final Duration TIME_TO_WATCH = Duration.ofSeconds(3);

    private static final int HOSTS = 3;

    private final Lab lab;
    private final Timeline timeline;
    private final Style style;
    private final List<Host> hosts = new ArrayList<>();
    private final Map<Host, Dockerd> engines = new LinkedHashMap<>();
    private final Map<Host, AgentProcess> agents = new LinkedHashMap<>();
    private final List<String> results = new ArrayList<>();
    /** What happened to the page's reader, and since when. */
    private final Map<String, Instant> events = new LinkedHashMap<>();

    private boolean good = true;
    private volatile @Nullable Probe probe;

    Story(Lab lab, Timeline timeline, Style style) {
        this.lab = lab;
        this.timeline = timeline;
        this.style = style;
    }

    /** Tells all of it; false if something did not come out as it should. */
    boolean tell() {
        try {
            makeHosts();
            startAgents();
            Probe client = startProbe();
            VipWatch watch = lab.watch(VIP);
            Host first = hosts.get(0);
            Host second = hosts.get(1);
            if (engines.isEmpty()) {
                moveTheAddress(client, watch, first, second);
            } else {
                try (PageReader reader = startReader();
                        Orders redis = startOrders(Store.REDIS);
                        Orders postgres = startOrders(Store.POSTGRES)) {
                    moveTheAddress(client, watch, first, second);
                    healTheSwarm(client, first, second, hosts.get(2));
                    comeBack(first, second);
                    tellOfThePage(reader);
                    tellOfTheOrders(redis, postgres);
                }
            }
        } catch (LabException e) {
            good = false;
            timeline.event(style.bad("This did not come out as it should: " + e.getMessage()));
            results.add(style.bad(style.sign("✗", "x") + " ") + e.getMessage());
            saveDump();
        }
        Probe running = probe;
        if (running != null) {
            running.close();
        }
        return good;
    }

    private void saveDump() {
        try {
            Path dump = Files.createTempFile("holdfast-demo-", ".txt");
            Files.writeString(dump, lab.dump());
            timeline.note("What all hosts looked like and logged: " + dump);
        } catch (java.io.IOException e) {
            timeline.note("and the hosts' logs could not be saved: " + e.getMessage());
        }
    }

    // --- the hosts ------------------------------------------------------------------------------

    private void makeHosts() {
        timeline.print("");
        timeline.print(
                style.bold("Holdfast keeps a virtual IP on exactly one healthy host, and a Docker Swarm alive."));
        timeline.print(
                "Three small hosts on this machine will show it: own network, own Docker engine, one cable each.");
        timeline.chapter("1. Three hosts, one virtual IP");
        lab.gateway();
        for (int i = 0; i < HOSTS; i++) {
            Host host = lab.host("cube0" + (i + 1));
            hosts.add(host);
            timeline.event(name(host) + " has address " + host.address());
        }
        Host client = lab.host("client");
        timeline.event("a client at " + client.address() + " and a gateway at " + Lab.GATEWAY + " join them");
        startEngines();
    }

    private void startEngines() {
        List<String> missing = Preflight.missingForDocker();
        if (!missing.isEmpty()) {
            skipSwarm(String.join("; ", missing));
            return;
        }
        try {
            for (Host host : hosts) {
                engines.put(host, Dockerd.launch(host, lab));
            }
            timeline.live(() -> style.faint("           the Docker engines are starting ..."));
            engines.values().forEach(Dockerd::awaitReady);
            formTheSwarm();
        } catch (LabException e) {
            engines.clear();
            skipSwarm(e.getMessage());
        }
    }

    private void formTheSwarm() {
        Dockerd leader = engine(hosts.get(0));
        Swarm.ofManagers(List.of(leader, engine(hosts.get(1))));
        Swarm.join(leader, engine(hosts.get(2)), "worker");
        timeline.event("a real Docker engine runs on each, and they are a Swarm: " + name(hosts.get(0)) + " and "
                + name(hosts.get(1)) + " are managers, " + name(hosts.get(2)) + " is a worker");
        Swarm.createSecret(leader, "db-password", "correct horse");
        Swarm.createNetwork(leader, Shop.NETWORK);
        Dockerd worker = engine(hosts.get(2));
        Shop.open(List.copyOf(engines.values()), new Shop.Layout(worker, leader, worker));
        timeline.event("a small shop runs in it: \"web\" on each host, PostgreSQL on " + name(worker.host())
                + ", Redis on " + name(leader.host()));
        timeline.note(
                "Redis has a volume and no constraint, as in most stack files: Swarm would start it anywhere, empty.");
    }

    private void skipSwarm(@Nullable String why) {
        timeline.event(style.bad("No Docker engine can run here: ") + why);
        timeline.note("The demo shows the virtual IP alone and leaves the Swarm out.");
        results.add("- The Swarm part was left out: " + why);
    }

    private void startAgents() {
        AgentCluster joined = new AgentCluster();
        for (Host host : hosts) {
            String command = agents.isEmpty()
                    ? "holdfast init --vip " + VIP
                    : "holdfast join " + hosts.getFirst().address();
            agents.put(host, joined.add(host, keys(host) + AgentCluster.PREEMPT));
            timeline.event("on " + name(host) + ": " + style.bold(command));
        }
        timeline.note(
                "They share one token now. The demo adds faster adverts, preemption, shorter waits and an HTTP check.");
        lab.awaitSoleHolder(hosts.getFirst(), VIP, SOON);
        timeline.event(name(hosts.getFirst()) + " has the highest priority: it is " + style.good("MASTER")
                + " and holds the virtual IP " + style.bold(VIP));
    }

    private String keys(Host host) {
        Dockerd engine = engines.get(host);
        String swarm = engine == null
                ? "swarm.enabled = false"
                : "swarm { docker-host = \"%s\", heal { hold = 5s, patience = 0s }, %s }"
                        .formatted(engine.url(), engine.restartSetting());
        return """
            holdfast {
              vrrp {
                    instances.VI_1 {
                      version = 3
                      advert-interval = 100ms
                  %s
                }
                checks.web { http = "http://127.0.0.1/", interval = 250ms, timeout = 3s, fall = 3, weight = -50 }
              }
              %s
            }
            """.formatted(engine == null ? "" : "track.checks =" + " [web]", swarm);
    }

    private Probe startProbe() {
        Probe started = new Probe(client(), VIP, hosts);
        probe = started;
        timeline.live(this::liveLine);
        awaitAnswers(started, hosts.getFirst());
        timeline.event("the client asks " + VIP + " 1000 times a second; " + name(hosts.getFirst()) + " answers");
        timeline.letWatch(TIME_TO_WATCH);
        return started;
    }

    private Host client() {
        return lab.hosts().stream()
                .filter(host -> host.name().equals("client"))
                .findFirst()
                .orElseThrow();
    }

    // --- the address moves ----------------------------------------------------------------------

    private void moveTheAddress(Probe client, VipWatch watch, Host first, Host second) {
        timeline.chapter("2. The MASTER is cut off");
        Instant before = Instant.now();
        events.put(first + ", the MASTER, was cut off", before);
        Instant cut = first.link().cut();
        timeline.event(style.bad(style.sign("✂", "x") + " ") + "the network of " + name(first)
                + " fails, silently: no cable was pulled");
        watch.awaitTakenBy(second, cut, SOON);
        awaitAnswers(client, second);
        Probe.Gap gap = client.longestGapSince(before);
        timeline.event(name(second) + " takes " + VIP + " over; the client went without an answer for "
                + style.bold(millis(gap)));
        timeline.note(
                "It waits three missed adverts of 100 ms and a little by its priority: nobody takes over on a whim.");
        results.add(style.good(style.sign("✓", "+") + " ")
                + "The MASTER was cut off: the virtual IP was served by the next host after " + style.bold(millis(gap))
                + ".");

        timeline.letWatch(TIME_TO_WATCH);
        before = Instant.now();
        events.put(first + " came back", before);
        Instant restored = first.link().restore();
        timeline.event(style.good(style.sign("⚭", "+") + " ") + "the network of " + name(first) + " is mended");
        lab.awaitSoleHolder(first, VIP, SOON);
        awaitAnswers(client, first);
        Probe.Gap back = client.longestGapSince(before);
        Duration twice = watch.longestOverlapSince(restored);
        timeline.event(name(first) + " takes it back; two hosts held it for " + twice.toMillis()
                + " ms, the client missed " + millis(back));
        timeline.letWatch(TIME_TO_WATCH);
        results.add(style.good(style.sign("✓", "+") + " ")
                + "It was mended: the virtual IP went back, without an answer for " + millis(back) + ".");
    }

    // --- a client reads a page ------------------------------------------------------------------

    private PageReader startReader() {
        PageReader reader = new PageReader(client(), VIP, WebPages.NAME, Duration.ofMillis(100));
        Await.until("the page through " + VIP, SOON, reader::reads);
        timeline.event("and reads the page of \"web\" at http://" + VIP + "/, 10 times a second, until the end");
        return reader;
    }

    private void tellOfThePage(PageReader reader) {
        Await.until("the page through " + VIP, RAFT, reader::reads);
        Instant end = Instant.now();
        List<Map.Entry<String, Instant>> all = List.copyOf(events.entrySet());
        Instant begin = all.getFirst().getValue();
        PageReader.Outage whole = reader.without(begin, end);
        results.add("");
        results.add(style.bold("In these " + Duration.between(begin, end).toSeconds()
                + " s the client went without the page of \"web\" for " + seconds(whole.inAll()) + ", at the longest "
                + seconds(whole.longest()) + ":"));
        for (int i = 0; i < all.size(); i++) {
            Instant next = i + 1 < all.size() ? all.get(i + 1).getValue() : end;
            results.add("%7s  %s"
                    .formatted(
                            seconds(reader.without(all.get(i).getValue(), next).inAll()),
                            all.get(i).getKey()));
        }
    }

    // --- and writes orders ----------------------------------------------------------------------

    private Orders startOrders(Store store) {
        Orders orders = new Orders(store, List.of(client()));
        orders.awaitWrites(RAFT);
        timeline.event("it writes 5 orders a second to " + store.service() + ", and notes each acknowledged one");
        return orders;
    }

    private void tellOfTheOrders(Orders redis, Orders postgres) {
        Orders.Count inRedis = redis.count(RAFT);
        Orders.Count inPostgres = postgres.count(RAFT);
        results.add("");
        check(
                inRedis.lost() + inPostgres.lost() == 0,
                style.bold("Acknowledged writes lost: %d of %d in Redis, %d of %d in PostgreSQL."
                        .formatted(
                                inRedis.lost(), inRedis.acknowledged(), inPostgres.lost(), inPostgres.acknowledged())));
    }

    // --- the Swarm is healed --------------------------------------------------------------------

    private void healTheSwarm(Probe client, Host first, Host second, Host third) {
        timeline.chapter("3. The Swarm loses one of its two managers");
        Dockerd leader = engine(first);
        Dockerd survivor = engine(second);
        agent(second).awaitSwarmState("HAS_LEADER", SOON);
        timeline.note(
                "Two managers need both for a quorum: losing one stops every change, for good, until somebody helps.");
        Instant before = Instant.now();
        events.put(first + ", the Swarm's leader, was cut off", before);
        first.link().cut();
        timeline.event(style.bad(style.sign("✂", "x") + " ") + "the network of " + name(first) + " fails again");
        awaitAnswers(client, second);
        timeline.event(name(second) + " is " + style.good("MASTER") + " after " + millis(client.longestGapSince(before))
                + ", and now watches the Swarm");
        timeline.note(
                "Docker needs some 20 s to notice that its leader is gone; Holdfast takes nothing for granted before.");
        agent(second).awaitSwarmState("NO_LEADER", RAFT);
        events.put("the Swarm was healed, which stops the containers of " + second, Instant.now());
        timeline.event("the engine of " + name(second) + " says it: the Swarm has no leader");
        timeline.note(
                "Before it acts it wants 5 s of that without a break, too few managers for a quorum, and its gateway"
                        + " to answer.");
        timeline.note("With the default patience it would wait ten minutes more for " + first
                + " first, because \"web\" still runs; the demo has none.");
        Await.until("the Swarm to be healed by " + second, RAFT, () -> Swarm.leads(survivor));
        long healedAfter = Duration.between(before, Instant.now()).toSeconds();
        timeline.event(style.good(style.sign("♥", "*") + " ") + name(second) + " has re-formed the Swarm and leads it");
        awaitAnswers(client, third);
        Instant gone = Instant.now();
        timeline.event(
                "Docker starts the containers of " + name(second) + " anew. The HTTP check in Holdfast's configuration"
                        + " misses \"web\" there, and " + name(third) + " takes over");
        agent(second).awaitSwarmState("HAS_LEADER", RAFT);
        boolean kept = Set.copyOf(Swarm.services(survivor)).equals(Set.of("web", "catalog", "redis", "postgres"))
                && Swarm.secrets(survivor).equals(List.of("db-password"));
        check(
                kept && survivor.forceCalls() == 1,
                "The Swarm lost its quorum and was healed after " + healedAfter + " s, with " + survivor.forceCalls()
                        + " force call; "
                        + (kept ? "services and secret are still there." : "a service or the secret is gone."));
        boolean held = leader.forceCalls() == 0;
        check(held, "The host that was cut off itself did not touch its Swarm.");
        Await.until(
                "the page of " + second,
                SOON,
                () -> WebPages.read(second, second, WebPages.NAME).equals(second.name()));
        timeline.event("\"web\" runs on " + name(second) + " again after "
                + Duration.between(gone, Instant.now()).toSeconds() + " s");

        Await.until("answers of " + second, RAFT, () -> client.answering().equals(Optional.of(second.name())));
        timeline.event(VIP + " is back on " + name(second));
        // Any earlier return would save the data by luck.
        Await.until(
                "Redis to wait for its host",
                RAFT,
                () -> survivor.docker("service", "ps", "--format={{.CurrentState}}", "redis")
                        .contains("Pending"));
        timeline.event("Swarm would start Redis empty now. Holdfast has pinned it to " + name(first)
                + ", so it waits for its data");
    }

    private void comeBack(Host first, Host second) {
        timeline.chapter("4. The lost host comes back");
        events.put(first + " came back, and into the Swarm", Instant.now());
        first.link().restore();
        timeline.event(style.good(style.sign("⚭", "+") + " ") + "the network of " + name(first) + " is mended");
        timeline.note(
                "Docker lets it rejoin by itself, which takes about a minute. Holdfast waits and forces nothing.");
        Await.until(
                "two reachable managers",
                Duration.ofMinutes(2),
                () -> SwarmCluster.reachableManagers(engine(second)) == 2);
        timeline.event(name(first) + " is a manager again: the Swarm has its two managers back");
        lab.awaitSoleHolder(first, VIP, RAFT);
        timeline.event(name(first) + " serves the page and holds " + VIP + ", as in the beginning");
        long forces = engines.values().stream().mapToLong(Dockerd::forceCalls).sum();
        check(forces == 1, "The lost host came back as a manager by itself; force calls in all: " + forces + ".");
    }

    private void check(boolean holds, String result) {
        good &= holds;
        results.add((holds ? style.good(style.sign("✓", "+") + " ") : style.bad(style.sign("✗", "x") + " ")) + result);
    }

    // --- telling --------------------------------------------------------------------------------

    private static void awaitAnswers(Probe client, Host from) {
        Await.until("answers of " + from, SOON, () -> client.answering().equals(Optional.of(from.name())));
    }

    private Dockerd engine(Host host) {
        Dockerd engine = engines.get(host);
        if (engine == null) {
            throw new LabException("no engine on " + host);
        }
        return engine;
    }

    private AgentProcess agent(Host host) {
        AgentProcess agent = agents.get(host);
        if (agent == null) {
            throw new LabException("no agent on " + host);
        }
        return agent;
    }

    private String name(Host host) {
        return style.host(hosts.indexOf(host), host.name());
    }

    private static String millis(Probe.Gap gap) {
        return gap.length().toMillis() + " ms";
    }

    private static String seconds(Duration time) {
        return String.format(Locale.ROOT, "%.1f s", time.toMillis() / 1000.0);
    }

    /** Who answered the client lately, one mark a quarter of a second. */
    private String liveLine() {
        Probe running = probe;
        if (running == null) {
            return "";
        }
        int marks = Math.max(8, Math.min(60, style.columns() - 40));
        StringBuilder line = new StringBuilder("           " + VIP + " answers ");
        for (Optional<String> who : running.recently(marks, Duration.ofMillis(250))) {
            line.append(who.map(this::mark).orElse(style.bad(style.sign("×", "."))));
        }
        return line.append(' ').append(running.answering().orElse("nobody")).toString();
    }

    private String mark(String hostName) {
        for (int i = 0; i < hosts.size(); i++) {
            if (hosts.get(i).name().equals(hostName)) {
                return style.host(i, Integer.toString(i + 1));
            }
        }
        return "?";
    }

    /** What was seen, for somebody who looked away. */
    void summary() {
        timeline.chapter("What you have seen, in " + timeline.seconds() + " s");
        results.forEach(result -> timeline.print(result.isEmpty() ? "" : "  " + result));
        timeline.print("");
    }

    /** Commands to look around with. */
    void howToLookAround() {
        Host first = hosts.getFirst();
        timeline.print(style.bold("The hosts are still running. In another terminal, as root:"));
        timeline.print("  on a host        ip netns exec " + first.namespace() + " bash");
        timeline.print("  its status       ip netns exec " + first.namespace()
                + " curl -s http://127.0.0.1:9651/api/v1/status");
        timeline.print("  the same, short  " + AgentProcess.executable() + " status --run-dir "
                + first.folder().resolve("run"));
        timeline.print("  its log          tail -f " + first.folder().resolve("holdfast.log"));
        if (!engines.isEmpty()) {
            timeline.print("  its Swarm        docker -H " + engine(first).url() + " node ls");
        }
        timeline.print("  cut it off       " + first.link().cutCommand());
        timeline.print("  mend it          " + first.link().restoreCommand());
        timeline.print("The other hosts: "
                + String.join(", ", hosts.stream().skip(1).map(Host::namespace).toList()) + ".");
        timeline.print("Remove all of it with Ctrl-C here, or with ./dev demo --clean.");
    }
}
