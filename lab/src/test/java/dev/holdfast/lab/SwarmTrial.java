package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.SwarmCluster.Contents;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The fixture for one end-to-end test of self-healing. It starts a Swarm of real Docker daemons with some services and
 * other objects, and an {@link AgentCluster} in which {@code m1} has the highest priority and owns the VIP. It then
 * runs a failure scenario, and adds the result to the {@link MatrixReport}, whether it passed or failed.
 */
final class SwarmTrial {
    /** The timeout for an outcome that does not depend on Raft. */
    static final Duration SOON = Polling.LIMIT;
    /** How long a test watches for something that must not happen. */
    static final Duration WATCH = Duration.ofSeconds(20);
    /**
     * The time allowed for Raft to notice a lost leader and to elect a new one. Each takes 10 to 20 s, or longer on a
     * busy machine.
     */
    static final Duration RAFT = Polling.LIMIT;
    /** Longer than the last host of a cold boot takes to start, but short enough for a test. */
    static final Duration BOOT_GRACE = Duration.ofSeconds(90);
    /** The time allowed for all managers to rejoin after their hosts have returned. */
    static final Duration REJOIN = Duration.ofMinutes(3);

    private static final String SECOND_VIP = "10.77.0.101";

    /**
     * The cluster that a trial starts with.
     *
     * @param recoveryDelay the value of {@code swarm.heal.hold}
     * @param proxies whether each agent reaches Docker through a {@link SwarmTrial#proxy proxy}
     * @param served whether a {@link ServiceClient} and its services run during the trial
     */
    record Setup(int managers, int workers, Duration recoveryDelay, boolean proxies, boolean served) {
        static Setup of(int managers) {
            return new Setup(managers, 0, Duration.ofSeconds(5), false, false);
        }

        Setup withWorkers(int count) {
            return new Setup(managers, count, recoveryDelay, proxies, served);
        }

        Setup withRecoveryDelay(Duration time) {
            return new Setup(managers, workers, time, proxies, served);
        }

        Setup withProxies() {
            return new Setup(managers, workers, recoveryDelay, true, served);
        }

        Setup withClient() {
            return new Setup(managers, workers, recoveryDelay, proxies, true);
        }
    }

    /** The steps and assertions of a trial. */
    @FunctionalInterface
    interface Scenario {
        void run(SwarmTrial trial) throws Exception;
    }

    private final Lab lab;
    private final Setup setup;
    private final SwarmCluster cluster;
    private final Contents before;
    private final Map<Dockerd, EngineProxy> proxies = new LinkedHashMap<>();
    private final Map<Dockerd, AgentProcess> agents = new LinkedHashMap<>();
    private final Map<String, Double> seconds = new LinkedHashMap<>();
    private final List<String> remarks = new ArrayList<>();
    private final @Nullable ServiceClient client;
    private @Nullable Dockerd secondMaster;

    private SwarmTrial(Lab lab, Setup setup) {
        this.lab = lab;
        this.setup = setup;
        this.cluster = SwarmCluster.start(lab, setup.managers(), setup.workers());
        List<String> services = new ArrayList<>(List.of("web"));
        if (setup.served()) {
            ServiceClient.createServices(cluster.managers().getFirst());
            services.addAll(0, ServiceClient.SERVICES);
        }
        this.before = waitFor("the Swarm to show all objects that were created")
                .until(
                        () -> {
                            Contents made = Contents.of(cluster.managers().getFirst());
                            return made.equals(new Contents(
                                                    made.cluster(),
                                                    services,
                                                    List.of("password"),
                                                    List.of("settings"),
                                                    List.of("backend")))
                                            && !made.cluster().isEmpty()
                                    ? made
                                    : null;
                        },
                        notNullValue());
        if (setup.proxies()) {
            cluster.engines().forEach(engine -> proxies.put(engine, EngineProxy.inFrontOf(engine, lab)));
        }
        startAgents();
        this.client = setup.served() ? ServiceClient.start(cluster) : null;
    }

    /** Runs a trial and reports its result. */
    static void run(String name, Lab lab, Setup setup, Scenario scenario) throws Exception {
        SwarmTrial trial = new SwarmTrial(lab, setup);
        String result = "ok";
        try {
            scenario.run(trial);
            trial.assertServed();
            trial.assertNoNeedlessRestart();
        } catch (Throwable e) {
            result = "FAILED: " + String.valueOf(e.getMessage()).strip();
            throw e;
        } finally {
            trial.report(name, result);
        }
    }

    /** Returns the final leaders. It retries, because a returning manager may briefly leave the Swarm without one. */
    private List<Dockerd> lastLeaders() {
        List<Dockerd> leaders = SwarmCluster.leaders(cluster.managers());
        Instant end = Instant.now().plus(WATCH);
        while (leaders.isEmpty() && Instant.now().isBefore(end)) {
            pass(Duration.ofSeconds(1));
            leaders = SwarmCluster.leaders(cluster.managers());
        }
        return leaders;
    }

    /** Asserts that the services are reachable, provided that the trial has a client and ends with a single leader. */
    private void assertServed() {
        List<Dockerd> leaders = client == null ? List.of() : lastLeaders();
        if (client != null && leaders.size() == 1) {
            Instant since = Instant.now();
            client.awaitAllManagers(leaders.getFirst(), REJOIN);
            took("services", since);
        }
    }

    /** Asserts that no agent has restarted Docker, unless there was a forced recovery. */
    private void assertNoNeedlessRestart() {

        agents.forEach((engine, agent) -> agent.host()
                .read("state/heal-journal.jsonl")
                .lines()
                .filter(line -> line.contains("\"event\":\"before\"") && line.contains("restart-docker"))
                .forEach(line -> {
                    remark("restart-docker on %s: %s"
                            .formatted(
                                    engine.host().name(), line.replaceFirst(".*\"detail\":\"([^\"]{0,80}).*", "$1")));
                    assertThat(cluster.forceCalls())
                            .as("forces that explain %s", line)
                            .isPositive();
                }));
    }

    private void report(String name, String result) {
        if (System.getProperty(MatrixReport.PATH) == null) {
            return;
        }
        String without = client == null ? "-" : client.outageSummary();
        List<Dockerd> leaders = lastLeaders();
        MatrixReport.add(
                cluster.managers().getFirst().version(),
                new MatrixReport.Line(
                        name,
                        setup.managers(),
                        setup.workers(),
                        result,
                        cluster.forceCalls(),
                        SwarmCluster.hosts(leaders).stream().map(Host::name).toList(),
                        leaders.isEmpty() ? 0 : SwarmCluster.reachableManagers(leaders.getFirst()),
                        leaders.isEmpty() ? "unknown" : kept(Contents.of(leaders.getFirst())),
                        seconds,
                        without,
                        remarks));
    }

    private String kept(Contents now) {
        List<String> missing = new ArrayList<>();
        if (!now.cluster().equals(before.cluster())) {
            missing.add("the cluster's id");
        }
        missing(missing, "service", before.services(), now.services());
        missing(missing, "secret", before.secrets(), now.secrets());
        missing(missing, "config", before.configs(), now.configs());
        missing(missing, "network", before.networks(), now.networks());
        return missing.isEmpty() ? "all" : "not " + String.join(", ", missing);
    }

    private static void missing(List<String> missing, String kind, List<String> wanted, List<String> found) {
        wanted.stream().filter(name -> !found.contains(name)).forEach(name -> missing.add(kind + " " + name));
    }

    // ---- agents

    private void startAgents() {
        AgentCluster joined = new AgentCluster();
        cluster.engines().forEach(engine -> agents.put(engine, joined.add(engine.host(), config(engine, ""))));
        Dockerd first = cluster.managers().getFirst();
        lab.awaitSoleOwner(first.host(), Router.VIP, Polling.LIMIT);
        cluster.managers().forEach(engine -> agent(engine).awaitSwarmState("HAS_LEADER", Polling.LIMIT));
    }

    private String config(Dockerd engine, String swarm) {
        return """
            holdfast {
              vrrp {
                    instances.VI_1 { version = 3, advert-interval = 500ms, preempt = true }
                    %s
                  }
                  swarm {
                docker-host = "%s"
                heal { hold = %ds, boot-grace = %ds, patience = 0s, backoff.max = 5s }
                %s
                %s
              }
            }
            """.formatted(
                        secondMaster == null ? "" : secondInstance(engine),
                        setup.proxies() ? proxy(engine).url() : engine.url(),
                        setup.recoveryDelay().toSeconds(),
                        BOOT_GRACE.toSeconds(),
                        engine.restartSetting(),
                        swarm);
    }

    private String secondInstance(Dockerd engine) {
        return "instances.VI_2 { version = 3, interface = %s, virtual-router-id = %d, priority = %d, advert-interval = 500ms, addresses = [\"%s/24\"] }"
                .formatted(
                        engine.host().interfaceName(),
                        Router.ID + 1,
                        engine.equals(secondMaster) ? 200 : 100,
                        SECOND_VIP);
    }

    /** Adds a second VIP, and makes the given host its MASTER. */
    void shareLoadWith(Dockerd engine) {
        secondMaster = engine;
        cluster.engines().forEach(each -> configure(each, ""));
        lab.awaitSoleOwner(engine.host(), SECOND_VIP, Polling.LIMIT);
    }

    /** Replaces a host's IP address. */
    void move(Dockerd engine, String address) {
        Host host = engine.host();
        host.exec("ip", "addr", "del", host.address() + "/24", "dev", host.interfaceName());
        host.exec("ip", "addr", "add", address + "/24", "dev", host.interfaceName());
    }

    /**
     * Reloads an agent with additional settings in its {@code swarm} section, which replace those of any earlier call.
     */
    void configure(Dockerd engine, String swarm) {
        agent(engine).reload(config(engine, swarm));
    }

    /**
     * Disables Swarm tracking until the next {@link #configure}, so that a host can be MASTER although its Docker is
     * unhealthy.
     */
    void stopTracking(Dockerd engine) {
        agent(engine).reload(engine.host().read("holdfast.conf") + "holdfast.vrrp.instances.VI_1.track.swarm = off\n");
    }

    /** Returns the proxy in front of a Docker daemon. It requires {@link Setup#withProxies}. */
    EngineProxy proxy(Dockerd engine) {
        EngineProxy proxy = proxies.get(engine);
        if (proxy == null) {
            throw new LabException("there is no proxy for Docker on " + engine.host());
        }
        return proxy;
    }

    AgentProcess agent(Dockerd engine) {
        AgentProcess agent = agents.get(engine);
        if (agent == null) {
            throw new LabException("there is no agent on " + engine.host());
        }
        return agent;
    }

    /** Runs the commands that {@code status} prints for this host, as its operator would. */
    void followAdvice(Dockerd engine) {
        List<String> steps = agent(engine)
                .command("status", "localhost")
                .lines()
                .map(line -> line.strip().replaceFirst("^sudo ", ""))
                .filter(line -> line.matches("(systemctl|docker|cp|mv|rm) .*"))
                .toList();
        assertThat(steps).isNotEmpty();
        String token = "";
        for (String step : steps) {
            Dockerd where =
                    step.contains("   # on ") ? managersExcept(List.of(engine)).getFirst() : engine;
            String command = step.replaceFirst("#.*", "")
                    .strip()
                    .replace("TOKEN", token)
                    .replace("MANAGER", manager(1).host().address());
            String[] words = {"env", "DOCKER_HOST=" + where.url(), "sh", "-c", command};
            switch (command) {
                case "systemctl stop docker.socket docker" -> engine.stop();
                case "systemctl start docker" -> engine.restart(lab);
                case "docker swarm join-token manager" ->
                    token = where.host().exec(words).replaceFirst("(?s).*--token (\\S+).*", "$1");
                case String remove
                when remove.startsWith("docker node rm") ->
                    waitFor("the old entry to be down").until(() -> where.host().succeeds(words));
                default -> where.host().exec(words);
            }
        }
    }

    // ---- power

    /** Cuts the power to all hosts at once. */
    void powerOff() {
        agents.values().forEach(agent -> agent.process().kill());
        cluster.engines().forEach(engine -> engine.process().kill());
        agents.values().forEach(AgentProcess::close);
        cluster.engines().forEach(Dockerd::kill);
    }

    /** Powers on the given hosts at the same time. */
    void powerOn(List<Dockerd> engines) {
        // Killing a host's processes leaves its routing rules in place, whereas a real host boots without them.
        engines.forEach(engine -> engine.host().dropRoutingRules());
        engines.forEach(engine -> agent(engine).restoreQuarantine());
        engines.forEach(engine -> engine.relaunch(lab));
        engines.forEach(Dockerd::awaitReady);
        engines.forEach(engine -> agent(engine).restart());
    }

    /** Returns how long a host that boots alone may take to recover the Swarm, counted from power-on. */
    Duration bootLimit() {
        // A larger margin would hide an agent that waits for the grace period twice.
        return BOOT_GRACE.multipliedBy(2).plus(recoveryDelay());
    }

    // ---- the Swarm

    Lab lab() {
        return lab;
    }

    SwarmCluster cluster() {
        return cluster;
    }

    Duration recoveryDelay() {
        return setup.recoveryDelay();
    }

    List<Dockerd> managers() {
        return cluster.managers();
    }

    /** Returns a manager by its number, starting at 1. */
    Dockerd manager(int number) {
        return cluster.managers().get(number - 1);
    }

    /** Returns all managers except the given ones. */
    List<Dockerd> managersExcept(List<Dockerd> left) {
        return cluster.managers().stream()
                .filter(engine -> !left.contains(engine))
                .toList();
    }

    // ---- timings and remarks

    /** Records the duration of a phase for the report. */
    void took(String what, Duration time) {
        seconds.put(what, Math.round(time.toMillis() / 100.0) / 10.0);
    }

    /** Records and returns the duration of a phase that ends now. */
    Duration took(String what, Instant since) {
        Duration time = Duration.between(since, Instant.now());
        took(what, time);
        return time;
    }

    void remark(String text) {
        remarks.add(text);
    }

    /** Returns when an agent first logged a matching line after the given time, or empty if it has not. */
    Optional<Instant> logged(Dockerd engine, Instant since, Predicate<String> matcher) {
        return agent(engine).process().lines().stream()
                .filter(line -> !line.at().isBefore(since) && matcher.test(line.text()))
                .map(LabProcess.Line::at)
                .findFirst();
    }

    // ---- assertions

    /** Waits for the recovery delay and a few polls, and asserts that no agent has forced a new cluster meanwhile. */
    void waitOutDelay() {
        long forces = cluster.forceCalls();
        pass(recoveryDelay().plusSeconds(6));
        assertThat(cluster.forceCalls())
                .as("force calls after the recovery delay")
                .isEqualTo(forces);
    }

    /** Lets time pass, for scenarios in which the duration itself is under test. */
    static void pass(Duration time) {
        holdsFor("time to pass", time, () -> true);
    }

    /** Asserts the number of force calls, both in the Docker daemons' logs and in the agents' journals. */
    void assertForces(long wanted) {
        assertThat(cluster.forceCalls()).as("force calls that engines received").isEqualTo(wanted);
        assertThat(attempts()).as("force calls in the journals").isEqualTo(wanted);
    }

    /** Counts the force calls in all agents' journals, except those that were canceled before they were sent. */
    long attempts() {
        return agents.values().stream()
                .mapToLong(agent -> count(agent, "\"event\":\"attempt\"") - count(agent, "\"result\":\"canceled\""))
                .sum();
    }

    private static long count(AgentProcess agent, String part) {
        return agent.host()
                .read("state/heal-journal.jsonl")
                .lines()
                .filter(line -> line.contains("\"action\":\"force\"") && line.contains(part))
                .count();
    }

    /** Waits until all managers follow one leader and no object is missing, and records how long that took. */
    void assertRecovered(Instant since) {
        Dockerd leader = cluster.awaitAllManagers(REJOIN);
        took("healthy", since);
        assertKept(leader);
    }

    /** Asserts that the Swarm still has its cluster ID and all of its original objects. */
    void assertKept(Dockerd leader) {
        waitFor("what " + leader.host() + " has left").until(() -> kept(Contents.of(leader)), equalTo("all"));
    }

    /**
     * Returns the Swarm's services. It retries, because a returning manager may start an election, during which none
     * are listed.
     */
    List<String> services() {
        return waitFor("a leader to list the services")
                .until(
                        () -> {
                            List<String> names = Swarm.services(cluster.awaitAllManagers(Polling.LIMIT));
                            return names.isEmpty() ? null : names;
                        },
                        notNullValue());
    }
}
