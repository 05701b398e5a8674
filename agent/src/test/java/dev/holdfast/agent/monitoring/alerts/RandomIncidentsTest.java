package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.alerts.ScriptedCluster.Host;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs seeded series of overlapping faults, and checks each notification against the cluster and against what its
 * recipient has read before. {@code -Dincidents.seeds=N} runs more seeds, and
 * {@code -Dincidents.print=true} prints the notifications.
 */
class RandomIncidentsTest {

    private static final int EPISODES = 4;
    private static final String LOST_QUORUM = "swarm-no-leader/swarm";
    private static final String HOST = "host-unreachable/";
    private static final String SERVICE = "service-degraded/";

    private final ScriptedCluster cluster = new ScriptedCluster();
    private final ScriptedSwarm.Service web = cluster.swarm().deploy("web", "cube01");
    private final List<String> violations = new ArrayList<>();

    /** The keys that the recipient takes to be open. */
    private final Set<String> open = new HashSet<>();

    private enum Fault {
        POWER(Host::losePower, Host::boot),
        CABLE(host -> host.setPlugged(false), host -> host.setPlugged(true)),
        SWITCH_PORT(host -> host.setConnected(false), host -> host.setConnected(true)),
        DOCKER(host -> host.setDocker(false), host -> host.setDocker(true)),
        REBOOT(Host::shutDown, Host::boot),
        AGENT(Host::killAgent, host -> host.startAgent(false));

        // The functions are stateless.
        @SuppressWarnings("ImmutableEnumChecker")
        private final Consumer<Host> begin;

        @SuppressWarnings("ImmutableEnumChecker")
        private final Consumer<Host> end;

        Fault(Consumer<Host> begin, Consumer<Host> end) {
            this.begin = begin;
            this.end = end;
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("incidents.seeds", 7));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noNotificationIsFalseOrRepeated(int seed) {
        cluster.swarm().deploy("db", "cube02").withData().pinnedTo("cube02");
        cluster.hosts().forEach(Host::join);
        cluster.hosts().forEach(host -> host.startAgent(false));
        cluster.onDelivery(this::check);
        cluster.run(180);

        Random random = new Random(seed * 7_919L);
        for (int episode = 0; episode < EPISODES; episode++) {
            runEpisode(random);
        }
        cluster.run(600);

        if (Boolean.getBoolean("incidents.print")) {
            System.out.println("Seed " + seed + "\n" + cluster.transcript());
        }
        assertThat(violations).as(cluster.transcript()).isEmpty();
        assertThat(open).as(cluster.transcript()).noneMatch(key -> key.startsWith(HOST) || key.startsWith(SERVICE));
        assertThat(open).as(cluster.transcript()).doesNotContain(LOST_QUORUM);
    }

    private void runEpisode(Random random) {
        int first = random.nextInt(3);
        List<Runnable> repairs = new ArrayList<>();
        for (int count = 1 + random.nextInt(2); count > 0; count--) {
            Host host = cluster.hosts().get((first + count) % 3);
            Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
            step(fault + " fault on " + host.name(), () -> fault.begin.accept(host));
            repairs.add(() -> step(host.name() + " is repaired", () -> fault.end.accept(host)));
            cluster.run(random.nextInt(15));
        }
        if (random.nextInt(5) == 0) {
            step("web crashes", () -> web.setCrashing(true));
            repairs.add(() -> step("web is repaired", () -> web.setCrashing(false)));
        }
        cluster.run(random.nextInt(random.nextBoolean() ? 50 : 240));
        for (Runnable repair : repairs) {
            repair.run();
            cluster.run(random.nextInt(40));
        }
        cluster.run(30 + random.nextInt(200));
    }

    private void step(String what, Runnable action) {
        cluster.write("--- " + what, "");
        action.run();
    }

    private void check(AlertMessage message, Host sender) {
        ClusterReport report = sender.status();
        String text = message.titleAndText();
        for (String key : message.problems()) {
            require(!isOver(key, sender, report), message, "lists " + key + " as open");
        }
        for (String key : message.resolved()) {
            boolean isChecked = key.startsWith(HOST) || key.equals(LOST_QUORUM);
            require(!isChecked || isOver(key, sender, report) || isAbout(key, sender), message, "resolves " + key);
            open.remove(key);
        }
        for (String key : message.firing()) {
            // A service is announced again when it goes from degraded to down.
            require(open.add(key) || key.startsWith(SERVICE), message, "repeats " + key);
        }
        if (text.contains("is recovering") || text.contains("is now forcing")) {
            require(cluster.hosts().stream().anyMatch(Host::hasForced), message, "announces a recovery too early");
        }
        if (message.title().contains("has recovered")) {
            require(!report.isLeaderless(), message, "announces a recovery without a leader");
        }
        if (text.contains("Running containers are not affected")
                && report.describeStoppedServices().isPresent()) {
            require(text.contains("Not running: "), message, "omits the stopped services");
        }
    }

    private boolean isOver(String key, Host sender, ClusterReport report) {
        if (key.equals(LOST_QUORUM)) {
            return !report.isLeaderless();
        }
        if (key.startsWith(HOST)) {
            return cluster.hosts().stream()
                    .anyMatch(host -> isAbout(key, host) && !host.equals(sender) && sender.reaches(host));
        }
        return report.findings().noneMatch(finding -> key.equals(SERVICE + finding.subject()))
                && report.serviceList().stream()
                        .flatMap(list -> list.services().stream())
                        .anyMatch(service ->
                                key.equals(SERVICE + service.name()) && service.state() == ServiceList.State.RUNNING);
    }

    private static boolean isAbout(String key, Host host) {
        return key.equals(HOST + host.name());
    }

    private void require(boolean condition, AlertMessage message, String violation) {
        if (!condition) {
            violations.add(message.at() + " " + violation);
        }
    }
}
