package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.AlertReceiver.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Counts the notifications that a real HTTP receiver gets for typical incidents, with the configuration that init and
 * join write.
 */
@EndToEnd
@Tag("soak")
@Execution(ExecutionMode.CONCURRENT)
class IncidentsTest {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Duration OUTAGE = Duration.ofSeconds(70);

    /** Longer than a delivery retry, and longer than an error stays pending before it fires. */
    private static final Duration QUIET = Duration.ofSeconds(50);

    private static final String RESOLVED = "Resolved: ";

    private final List<Message> messages = new CopyOnWriteArrayList<>();
    private final List<AgentProcess> agents = new ArrayList<>();
    private final AgentCluster joined = new AgentCluster();

    @Test
    void sendsTwoMessagesForPulledCable(Lab lab) {
        Host master = startSwarm(lab).managers().getFirst().host();

        master.link().unplug();
        awaitMessages(1);
        assertQuiet(OUTAGE);
        master.link().plug();
        awaitResolved();

        assertThat(messages)
                .extracting(Message::title)
                .containsExactly("m1 is down", RESOLVED + "m1 is reachable again");
        assertThat(messages.getFirst().text())
                .contains(AgentCluster.VIP + " failed over to m2", "Check that m1 is up and reachable")
                .doesNotContain("quorum");
        assertThat(messages.getLast().text())
                .contains("m1 is reachable again after")
                .doesNotContain("failed over");
        // A returning manager may cause a real election, so only check the history up to its return.
        String duringTheCut = history().split("host-back", -1)[0];
        assertThat(duringTheCut).containsOnlyOnce("host-lost").doesNotContain("quorum-lost");
    }

    @Test
    void sendsNoMessageForManagerInMaintenance(Lab lab) {
        Dockerd engine = startSwarm(lab).managers().getFirst();
        AgentProcess agent = agents.getFirst();

        agent.command("maintenance", "on");
        agent.terminate();
        engine.kill();
        assertQuiet(OUTAGE);
        assertThat(agents.getLast().cluster().path("problems")).isEmpty();

        engine.relaunch(lab);
        engine.awaitReady();
        agent.restart();
        agent.awaitSwarmState("HAS_LEADER", LIMIT);
        agent.command("maintenance", "off");
        assertQuiet(QUIET);
        assertThat(messages).isEmpty();
    }

    @Test
    void sendsNoMessageForRebootDuringWhichTheOtherAgentsRestart(Lab lab) {
        Dockerd engine = startSwarm(lab).managers().getFirst();
        AgentProcess agent = agents.getFirst();

        agent.terminate();
        engine.stop();
        for (AgentProcess other : agents.subList(1, 3)) {
            other.terminate();
            other.restart();
            other.awaitSwarmState("HAS_LEADER", LIMIT);
        }
        // Longer than an agent that has just started waits for a host.
        assertQuiet(Duration.ofSeconds(150));
        assertThat(agents.getLast().command("status", "--check")).containsPattern("m1 .* offline .*expected to return");
        engine.relaunch(lab);
        engine.awaitReady();
        agent.restart();
        agent.awaitSwarmState("HAS_LEADER", LIMIT);
        assertQuiet(QUIET);

        assertThat(messages).isEmpty();
        assertThat(agents.getLast().problems()).isEmpty();
        System.out.println(history());
    }

    @Test
    void reportsRecoveryInOrder(Lab lab) {
        SwarmCluster cluster = startSwarm(lab);
        List<Dockerd> lost = cluster.managers().subList(0, 2);
        Dockerd survivor = cluster.managers().getLast();
        // Holdfast only recovers at once if a service is lost together with the hosts.
        Swarm.setAvailability(survivor, "m3", "pause");
        Swarm.createService(survivor, "app", 1);
        waitFor("the service to run", LIMIT)
                .until(() -> survivor.docker("service", "ps", "app", "--format={{.CurrentState}}")
                        .contains("Running"));
        Swarm.setAvailability(survivor, "m3", "active");
        assertQuiet(Duration.ofSeconds(15));

        lost.forEach(engine -> engine.host().link().cut());
        agents.subList(0, 2).forEach(agent -> agent.process().kill());
        lost.forEach(Dockerd::kill);
        waitFor("the message about the repair", LIMIT).until(() -> messages.size() >= 2);
        System.out.println(agents.getLast().command("status"));
        lost.forEach(engine -> engine.host().link().restore());
        lost.forEach(engine -> engine.relaunch(lab));
        lost.forEach(Dockerd::awaitReady);
        agents.subList(0, 2).forEach(AgentProcess::restart);
        awaitResolved();

        assertThat(survivor.awaitGet("/nodes").findValuesAsText("Reachability"))
                .filteredOn("reachable"::equals)
                .hasSize(3);
        assertThat(messages)
                .extracting(Message::title)
                .hasSizeLessThanOrEqualTo(4)
                .last(InstanceOfAssertFactories.STRING)
                .startsWith(RESOLVED);
        assertThat(messages.getFirst().title())
                .matches("Holdfast (is recovering|will recover) the Swarm \\(2 of 3 hosts are down\\)");
        assertThat(messages.get(1).title()).isEqualTo("m3 has recovered the Swarm");
        assertThat(messages.getFirst().text())
                .containsPattern("(forcing|and then force|forces) a new cluster|m3 is recovering the Swarm")
                .contains("Check that m1 and m2 are up and reachable");
        assertThat(messages.toString()).contains("m1 is reachable again after", "m2 is reachable again after");
    }

    @Test
    void sendsOneMessageAfterSwitchOutage(Lab lab) {
        List<Host> hosts = SwarmCluster.hosts(startSwarm(lab).managers());

        hosts.forEach(host -> host.link().cut());
        assertQuiet(OUTAGE);
        hosts.forEach(host -> host.link().restore());
        awaitResolved();

        assertThat(messages).hasSize(1);
        assertThat(messages.getFirst().text())
                .contains(
                        "m1 is reachable again after 1 min",
                        "m2 is reachable again after 1 min",
                        "m3 is reachable again after 1 min");
    }

    @Test
    void twoDeadDnsContainersRaiseCriticalAlert(Lab lab) {
        AlertReceiver.start(lab.gateway(), lab, messages::add);
        List<Dockerd> engines = List.of(Dockerd.start(lab.host("a"), lab), Dockerd.start(lab.host("b"), lab));
        engines.forEach(engine -> agents.add(joined.add(engine, AlertReceiver.CONFIG)));
        awaitSetUp();
        assertQuiet(Duration.ofSeconds(15));
        agents.getFirst().command("address", "allow", Examples.ADDRESS);
        holdsFor(
                "a new service VIP is not reported as an error",
                Duration.ofSeconds(5),
                () -> agents.getFirst().tryCommand("status", "--check").ok());
        engines.forEach(Examples::composeDnsmasq);
        Map<Dockerd, String> containers =
                engines.stream().collect(Collectors.toMap(engine -> engine, Examples::awaitHealthy));
        awaitHealthy();
        assertThat(agents.getFirst().command("status", "--check")).doesNotContain("Swarm");

        containers.forEach((engine, id) -> engine.docker("kill", id));
        awaitMessages(1);
        assertThat(agents.getLast().tryCommand("status", "--check").exit()).isOne();
        containers.forEach((engine, id) -> engine.docker("start", id));
        awaitResolved();

        assertThat(messages).extracting(Message::critical).containsExactly(true, false);
        assertThat(messages.getFirst().title()).isEqualTo("No container is ready to serve VIP " + Examples.ADDRESS);
        assertThat(messages.getLast().text()).contains("Resolved", Examples.ADDRESS);
    }

    @Test
    void sendsOneMessageForStrayAdvertisementsFromManySenders(Lab lab) {
        AlertReceiver.start(lab.gateway(), lab, messages::add);
        Stream.of("a", "b", "c").forEach(name -> agents.add(joined.add(lab.host(name), AlertReceiver.CONFIG)));
        awaitSetUp();
        JsonNode instance = agents.getFirst().status().at("/instances/0");
        List<Runnable> senders = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            Host stranger = lab.host("s" + i);
            RawVrrp raw = RawVrrp.open(stranger);
            lab.closeWithLab(raw);
            senders.add(() -> raw.send(UnauthenticatedDeviceTest.advertisement(stranger, instance, 250), 255));
        }

        AtomicInteger sent = new AtomicInteger();
        try (ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor()) {
            var _ = timer.scheduleAtFixedRate(
                    () -> senders.get(sent.getAndIncrement() % senders.size()).run(), 0, 250, TimeUnit.MILLISECONDS);
            waitFor("four minutes of advertisements", LIMIT).until(() -> sent.get() >= 4 * 240);
        }

        assertThat(messages).hasSize(1);
        assertThat(agents.getFirst().cluster().path("history").findValuesAsText("kind"))
                .filteredOn("error"::equals)
                .hasSizeBetween(1, agents.size());
    }

    private SwarmCluster startSwarm(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 3, 0);
        AlertReceiver.start(cluster.gateway(), lab, messages::add);
        Dockerd first = cluster.managers().getFirst();
        first.docker("service", "rm", "web");
        Swarm.createWebService(first, "page", Swarm.AT_PORT_80_OF_EACH_HOST);
        for (Dockerd engine : cluster.engines()) {
            agents.add(joined.add(engine, AlertReceiver.CONFIG + "holdfast.swarm." + engine.restartSetting() + "\n"));
        }
        lab.awaitSoleOwner(first.host(), AgentCluster.VIP, LIMIT);
        awaitSetUp();
        return cluster;
    }

    private void awaitHealthy() {

        agents.forEach(agent -> waitFor("the problems", LIMIT)
                .until(() -> agent.cluster().path("problems").toString(), equalTo("[]")));
    }

    /** Waits for a healthy cluster, and discards the notices of its joins. */
    private void awaitSetUp() {
        awaitHealthy();
        agents.stream()
                .skip(1)
                .forEach(agent -> waitFor("the notice of a join", LIMIT)
                        .until(() -> messages.toString().contains(agent.host().name() + " has joined")));
        assertThat(messages).allMatch(message -> message.title().endsWith("has joined the cluster"));
        messages.clear();
    }

    private void awaitMessages(int count) {
        waitFor(count + " messages", LIMIT).until(() -> messages.size() >= count);
    }

    private void awaitResolved() {
        waitFor("the last message", LIMIT)
                .until(() ->
                        messages.stream().anyMatch(message -> message.title().startsWith(RESOLVED)));
        assertQuiet(QUIET);
        System.out.println(history());
        assertThat(agents.getFirst().cluster().path("problems")).isEmpty();
    }

    private void assertQuiet(Duration time) {
        int count = messages.size();
        holdsFor("no further message", time, () -> messages.size() == count);
    }

    private String history() {
        return agents.getFirst().command("history");
    }
}
