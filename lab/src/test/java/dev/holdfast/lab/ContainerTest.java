package dev.holdfast.lab;

import static dev.holdfast.lab.ContainerImage.on;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests the container image on real Docker daemons, using the shipped Compose file and the how-to's commands. */
@EndToEnd
@Tag("soak")
@Tag("release")
@ResourceLock("engines")
@Timeout(value = 25, unit = TimeUnit.MINUTES)
class ContainerTest {

    private static final Duration SOON = Polling.LIMIT;
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final String AGENT = "agent.Main run";
    private static final String START = "To start Holdfast, run: sudo docker compose up -d";

    private static String state(Dockerd engine, String field) {
        return engine.docker("inspect", "--format={{.State." + field + "}}", "holdfast");
    }

    private static void awaitHealth(Dockerd engine, String health) {
        waitFor("the health on " + engine.host(), LONG)
                .until(
                        () -> engine.get("/containers/holdfast/json")
                                .at("/State/Health/Status")
                                .asText(),
                        equalTo(health));
    }

    private static boolean runs(Dockerd engine, String service) {
        return engine.get("/containers/json").toString().contains("/" + service + ".");
    }

    private static String log(Dockerd engine) {
        return on(engine, "docker logs holdfast 2>&1");
    }

    private static List<ProcessHandle> processes(Dockerd engine, String commandLine) {
        return ProcessHandle.of(engine.process().pid())
                .orElseThrow()
                .descendants()
                .filter(process -> process.info().commandLine().orElse("").contains(commandLine))
                .toList();
    }

    private static void signalAgent(Dockerd engine, String signal) {
        Command.run(
                        "kill",
                        "-s",
                        signal,
                        Long.toString(processes(engine, AGENT).getFirst().pid()))
                .orThrow();
    }

    private static void formCluster(Lab lab, List<Dockerd> engines) {
        Dockerd first = engines.getFirst();
        assertThat(on(first, "docker-compose run --rm -T holdfast init --vip " + Router.VIP))
                .contains(START, "sudo docker exec -it holdfast holdfast token")
                .doesNotContain("sudo holdfast");
        on(first, "docker-compose up -d");
        lab.awaitSoleOwner(first.host(), Router.VIP, SOON);
        for (Dockerd other : engines.subList(1, engines.size())) {
            assertThat(on(
                            other,
                            "docker -H %s exec holdfast holdfast token | docker-compose run --rm -T holdfast join --token-file - %s"
                                    .formatted(first.url(), Router.VIP)))
                    .contains("Joined the cluster as " + other.host().name(), START)
                    .doesNotContain("sudo holdfast");
            on(other, "docker-compose up -d");
        }
        engines.forEach(engine -> awaitHealth(engine, "healthy"));
    }

    private static List<Dockerd> engines(Lab lab, String... names) throws IOException {
        lab.gateway();
        List<Dockerd> engines = Stream.of(names)
                .map(name -> Dockerd.launch(lab.host(name), lab))
                .toList();
        for (Dockerd engine : engines) {
            engine.awaitReady();

            ContainerImage.installCompose(engine);
        }
        return engines;
    }

    @Test
    void reloadsRestartsCrashedOrHungAgentAndHandsOver(Lab lab) throws IOException {
        List<Dockerd> engines = engines(lab, "a", "b");
        Dockerd a = engines.getFirst();
        Dockerd b = engines.getLast();

        formCluster(lab, engines);
        // The log must not complain about missing privileges or an incompatible AOT cache.
        engines.forEach(
                engine -> assertThat(log(engine)).doesNotContain(" ERROR ", "not permitted", "denied", "slower"));

        String file = "host/etc/holdfast/holdfast.conf";
        String config = a.host().read(file);
        a.host().write(file, config + "\nholdfast.nonsense = 1");
        assertThat(a.dockerSucceeds("exec", "holdfast", "holdfast", "reload")).isFalse();
        // The script stands in for the helper processes that must outlive a crashed agent.
        a.host().write(file, config + """

                holdfast.vrrp.scripts.child { command = ["/bin/sleep", "987"], interval = 1000s, timeout = 999s }
                holdfast.vrrp.instances.VI_2 {
                  interface = eth0, virtual-router-id = 99, addresses = ["10.77.0.101/24"], track.scripts = [child]
                }
                """);
        a.docker("exec", "holdfast", "holdfast", "reload");
        ProcessHandle child = waitFor("the script", SOON)
                .until(() -> processes(a, "sleep 987").stream().findAny().orElse(null), notNullValue());
        a.host().write(file, config + AgentCluster.PREEMPT);

        String started = state(a, "StartedAt");
        signalAgent(a, "KILL");
        waitFor("a new agent to be MASTER", SOON).until(() -> log(a).matches("(?s).*status 137.*Entering MASTER.*"));
        lab.awaitSoleOwner(a.host(), Router.VIP, SOON);
        assertThat(processes(a, "sleep 987")).contains(child);
        assertThat(state(a, "StartedAt")).isEqualTo(started);

        signalAgent(a, "STOP");
        lab.awaitSoleOwner(b.host(), Router.VIP, SOON);
        waitFor("the watchdog", SOON).until(() -> log(a).contains("has not responded for 10 seconds"));
        lab.awaitSoleOwner(a.host(), Router.VIP, SOON);
        assertThat(processes(a, "sleep 987")).contains(child);
        assertThat(state(a, "StartedAt")).isEqualTo(started);

        // A pause of the whole container outlasts the watchdog timeout, but is not a hang.
        List<ProcessHandle> agent = processes(a, AGENT);
        a.docker("pause", "holdfast");
        long resumeAt = System.nanoTime() + Duration.ofSeconds(15).toNanos();
        lab.awaitSoleOwner(b.host(), Router.VIP, SOON);
        waitFor("the watchdog timeout to pass", SOON).until(() -> System.nanoTime() - resumeAt > 0);
        a.docker("unpause", "holdfast");
        lab.awaitSoleOwner(a.host(), Router.VIP, SOON);
        assertThat(processes(a, AGENT)).isEqualTo(agent);

        on(a, "docker-compose stop");
        lab.awaitSoleOwner(b.host(), Router.VIP, SOON);
        assertThat(state(a, "ExitCode")).isEqualTo("0");
        assertThat(log(a)).contains("stopped (" + b.host().address() + " took over");
    }

    @Test
    void lastManagerHealsSwarmEvenIfItsAgentCrashes(Lab lab) throws IOException {
        List<Dockerd> engines = engines(lab, "a", "b", "c");
        Dockerd survivor = engines.getLast();
        Swarm.ofManagers(engines);
        Swarm.setAvailability(survivor, "c", "pause");
        Swarm.createService(survivor, "web", 1);
        Swarm.createWebService(survivor, "db", List.of("--mount", "src=db,dst=/data"));
        for (String service : List.of("web", "db")) {
            waitFor(service + " to run", SOON).until(() -> engines.stream().anyMatch(engine -> runs(engine, service)));
        }
        Swarm.setAvailability(survivor, "c", "active");
        formCluster(lab, engines);
        String file = "host/etc/holdfast/holdfast.conf";
        survivor.host()
                .write(
                        file,
                        survivor.host().read(file)
                                + """

        holdfast.swarm.heal.restart-docker = ["/bin/sh", "-c", "cd %s && touch restart && kill $(cat pid) && exec sleep 60"]
        """.formatted(survivor.data().getParent()));
        survivor.docker("exec", "holdfast", "holdfast", "reload");
        String started = state(survivor, "StartedAt");

        for (Dockerd lost : engines.subList(0, 2)) {
            lost.host().link().cut();
            lost.kill();
        }

        waitFor("the VIP on the survivor", SOON).until(() -> survivor.host().holds(Router.VIP));
        survivor.awaitForceCall(LONG);
        List<ProcessHandle> crashed = processes(survivor, AGENT);
        signalAgent(survivor, "KILL");
        waitFor("a new agent", SOON).until(() -> !crashed.containsAll(processes(survivor, AGENT)));
        // Freeze the new agent while it starts, so that only the crashed agent's helper process can pin.
        signalAgent(survivor, "STOP");
        waitFor("the pin", LONG)
                .until(() -> survivor.get("/services/db").toString().contains("node.hostname"));
        signalAgent(survivor, "CONT");

        waitFor("the end of the recovery", LONG)
                .until(() -> survivor.host()
                        .read("host/var/lib/holdfast/heal-journal.jsonl")
                        .contains("quorum recovered"));
        assertThat(state(survivor, "StartedAt"))
                .as("the container's start after the restart of Docker")
                .isNotEqualTo(started);
        waitFor("a leader", LONG).until(() -> Swarm.leads(survivor));
        waitFor("the service on the survivor", LONG).until(() -> runs(survivor, "web"));
        assertThat(survivor.forceCalls()).isEqualTo(1);
        assertThat(log(survivor)).contains("the watchdog has pinned").doesNotContain("cannot read");
        assertThat(survivor.docker("volume", "ls", "--quiet")).isEmpty();
    }
}
