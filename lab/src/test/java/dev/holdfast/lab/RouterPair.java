package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.greaterThanOrEqualTo;

import dev.holdfast.lab.AgentProcess.LaunchOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Two hosts that share an IPv4 and an IPv6 VIP, using VRRP version 3 with an interval of 100 ms. {@code first} has the
 * higher priority, so it is MASTER of both VIPs unless there is a fault.
 */
final class RouterPair {
    static final String VIP_4 = "10.77.0.100";
    static final String VIP_6 = "fd00:77::100";
    static final List<String> VIPS = List.of(VIP_4, VIP_6);
    static final List<String> INSTANCES = List.of("VI_4", "VI_6");

    static final Duration INTERVAL = Duration.ofMillis(100);
    /** The VIPs' lifetime at this interval, which is the shortest automatic one. */
    static final Duration LIFETIME = Duration.ofSeconds(2);

    private static final int HIGH = 200;
    private static final int LOW = 100;
    /** The delay until a test records an event, on a busy machine. */
    private static final Duration NOISE = Duration.ofMillis(300);

    /** The VRRP implementation. */
    enum Program {
        HOLDFAST,
        KEEPALIVED
    }

    /** One of the two routers. */
    static final class Rival {
        private final Host host;
        private final int priority;
        private final @Nullable AgentProcess agent;
        private final @Nullable LabProcess other;

        private Rival(Host host, Program program, int priority, LaunchOptions launchOptions) {
            this.host = host;
            this.priority = priority;
            if (program == Program.HOLDFAST) {
                agent = AgentProcess.start(host, holdfast(host, priority, INTERVAL), launchOptions);
                other = null;
            } else {
                agent = null;
                other = Keepalived.start(host, keepalived(host, priority)).process();
            }
        }

        Host host() {
            return host;
        }

        boolean isHoldfast() {
            return agent != null;
        }

        /** Returns the agent, and fails if this router runs keepalived. */
        AgentProcess agent() {
            if (agent == null) {
                throw new LabException(host + " runs keepalived");
            }
            return agent;
        }

        @Override
        public String toString() {
            return host.name();
        }

        LabProcess process() {
            return agent == null ? Objects.requireNonNull(other) : agent.process();
        }

        String config() {
            return holdfast(host, priority, INTERVAL);
        }
    }

    private final Lab lab;
    private final Rival first;
    private final Rival second;
    private final Map<String, VipWatch> watches = new LinkedHashMap<>();

    private RouterPair(Lab lab, Rival first, Rival second) {
        this.lab = lab;
        this.first = first;
        this.second = second;
        VIPS.forEach(vip -> watches.put(vip, lab.watch(vip)));
    }

    /** Starts both routers, and waits until the first owns both VIPs. */
    static RouterPair start(Lab lab, Program first, Program second) {
        Host a = lab.host("a");
        return start(lab, a, first, LaunchOptions.DEFAULT, second);
    }

    /** Starts both routers, the first one on the given host and with the given launch options. */
    static RouterPair start(Lab lab, Host a, Program first, LaunchOptions launchOptions, Program second) {
        Host b = lab.host("b");
        RouterPair routers = new RouterPair(
                lab, new Rival(a, first, HIGH, launchOptions), new Rival(b, second, LOW, LaunchOptions.DEFAULT));
        routers.awaitStable();
        return routers;
    }

    Rival first() {
        return first;
    }

    Rival second() {
        return second;
    }

    Set<Rival> both() {
        return Set.of(first, second);
    }

    /** Renders holdfast.conf with one IPv4 and one IPv6 instance. */
    static String holdfast(Host host, int priority, Duration interval) {
        return """
                holdfast {
                  node = %s
                  swarm.enabled = false
                  vrrp {
                    version = 3
                    instances {
                      VI_4 { interface = eth0, virtual-router-id = 51, priority = %d, advert-interval = %dms, addresses = ["%s/24"] }
                      VI_6 { interface = eth0, virtual-router-id = 51, priority = %d, advert-interval = %dms, addresses = ["%s/64"] }
                    }
                  }
                }
                """.formatted(host.name(), priority, interval.toMillis(), VIP_4, priority, interval.toMillis(), VIP_6);
    }

    private static String keepalived(Host host, int priority) {
        StringBuilder config = new StringBuilder();
        Map<String, String> instances = new HashMap<>(Map.of("VI_4", VIP_4 + "/24", "VI_6", VIP_6 + "/64"));
        instances.forEach((name, vip) -> config.append("""
                vrrp_instance %s {
                    state BACKUP
                    interface %s
                    virtual_router_id 51
                    priority %d
                    version 3
                    advert_int 0.1
                    virtual_ipaddress {
                        %s
                    }
                }
                """.formatted(name, host.interfaceName(), priority, vip)));
        return config.toString();
    }

    // ---- VIP ownership

    /** Waits until exactly these routers own the VIP. */
    void awaitOwners(String vip, Set<Rival> expected) {
        Set<Host> hosts = hosts(expected);
        waitFor("the owners of " + vip).until(() -> Set.copyOf(lab.ownersOf(vip)), equalTo(hosts));
    }

    /** Waits until exactly these routers own both VIPs. */
    void awaitOwners(Set<Rival> expected) {
        VIPS.forEach(vip -> awaitOwners(vip, expected));
    }

    /**
     * Asserts that exactly these routers own both VIPs for the given time. An agent that a busy machine has stalled
     * releases its VIPs and claims them again. That is tolerated once, because more would point to a bug.
     */
    void assertOwnedBy(Set<Rival> expected, Duration time) {
        Instant since = Instant.now();
        Set<Host> hosts = hosts(expected);
        holdsFor("%s own the VIPs".formatted(hosts), time, () -> {
            for (String vip : VIPS) {
                Set<Host> owners = Set.copyOf(lab.ownersOf(vip));
                if (!hosts.containsAll(owners)) {
                    return false;
                }
                if (!owners.equals(hosts)) {
                    waitFor("the router that released " + vip + " to say that it slept")
                            .until(() -> hasStalled(since));
                }
            }
            return true;
        });
        assertThat(stallLines(since))
                .as("stalls, of one instance for each address")
                .hasSizeLessThanOrEqualTo(VIPS.size());
        awaitOwners(expected);
    }

    /** Returns the history of the VIP's owners. */
    List<VipWatch.Ownership> ownerships(String vip) {
        return Objects.requireNonNull(watches.get(vip)).ownerships();
    }

    private static Set<Host> hosts(Set<Rival> routers) {
        return routers.stream().map(Rival::host).collect(Collectors.toUnmodifiableSet());
    }

    /** Waits until the first router is the only owner, and both routers report the matching state. */
    void awaitStable() {
        awaitOwners(Set.of(first));
        for (String instance : INSTANCES) {
            awaitState(first, instance, "MASTER");
            awaitState(second, instance, "BACKUP");
        }
    }

    private static void awaitState(Rival rival, String instance, String state) {
        if (rival.isHoldfast()) {
            rival.agent().awaitVrrpState(instance, state, LIMIT);
        }
    }

    /**
     * Asserts that the pair has recovered. The second router yields as soon as it hears the first, the MASTER advertises,
     * the BACKUP receives, and no VIP moves for longer than its lifetime.
     */
    void assertStableSince(Instant restored) {
        if (second.isHoldfast()) {
            assertYieldsOnHearingFirst(restored);
        }
        // Retry, because a machine that stalls the MASTER for Master_Down_Interval causes a legitimate failover.
        waitFor("the VIPs to stop moving").until(this::staysStable);
    }

    /** Counts advertisements instead of time. One would do, but the agent's metrics are up to half a second old. */
    private void assertYieldsOnHearingFirst(Instant restored) {
        String received = "holdfast_vrrp_advertisements_received_total";
        Map<String, Double> before = new HashMap<>();
        INSTANCES.forEach(instance -> before.put(instance, count(second, received, instance)));
        before.forEach((instance, heard) -> waitFor("advertisements for " + instance + " to reach " + second)
                .until(() -> count(second, received, instance), greaterThanOrEqualTo(heard + 10)));
        watches.forEach((vip, watch) -> assertThat(second.host().holds(vip)
                        && watch.takenBy(second.host(), restored).isEmpty())
                .as("%s has owned %s ever since the repair: %s", second, vip, watch.ownerships())
                .isFalse());
    }

    /** Returns whether the first router keeps the VIPs for two lifetimes' worth of advertisements. */
    private boolean staysStable() {
        awaitStable();
        Map<String, Double> sent = new HashMap<>();
        Map<String, Double> heard = new HashMap<>();
        INSTANCES.forEach(instance -> {
            sent.put(instance, count(first, "holdfast_vrrp_advertisements_sent_total", instance));
            heard.put(instance, count(second, "holdfast_vrrp_advertisements_received_total", instance));
        });
        long advertisements = 2 * LIFETIME.toMillis() / INTERVAL.toMillis();
        // Ignore earlier events that a watch records late.
        Instant quiet = Instant.now().plus(NOISE);
        if (first.isHoldfast() || second.isHoldfast()) {
            waitFor("the first to send, and the second to receive, %d more advertisements from each family"
                            .formatted(advertisements))
                    .until(() -> INSTANCES.stream()
                            .allMatch(instance -> (!first.isHoldfast()
                                            || count(first, "holdfast_vrrp_advertisements_sent_total", instance)
                                                    >= sent.getOrDefault(instance, 0.0) + advertisements)
                                    && (!second.isHoldfast()
                                            || count(second, "holdfast_vrrp_advertisements_received_total", instance)
                                                    >= heard.getOrDefault(instance, 0.0) + advertisements)));
        }
        awaitOwners(Set.of(first));
        return watches.values().stream()
                .flatMap(watch -> watch.ownerships().stream())
                .noneMatch(ownership -> ownership.from().isAfter(quiet)
                        || ownership.to().filter(end -> end.isAfter(quiet)).isPresent());
    }

    private boolean hasStalled(Instant since) {
        return !stallLines(since).isEmpty();
    }

    private List<String> stallLines(Instant since) {
        return both().stream()
                .flatMap(rival -> rival.process().lines().stream())
                .filter(line -> line.at().isAfter(since) && line.text().contains("this host stalled"))
                .map(LabProcess.Line::text)
                .toList();
    }

    private static double count(Rival rival, String metric, String instance) {
        return rival.isHoldfast() ? rival.agent().metric(metric, "vrrp_instance", instance) : 0;
    }

    /** Asserts that only the first router has owned the VIPs since the given time. */
    void assertUnmovedSince(Instant since) {
        for (VipWatch watch : watches.values()) {
            assertThat(watch.ownerships())
                    .filteredOn(ownership -> ownership.to().orElse(Instant.MAX).isAfter(since))
                    .extracting(VipWatch.Ownership::host)
                    .containsOnly(first.host());
        }
    }

    /** Asserts that no router has acquired a VIP since the given time, not even one that it had just released. */
    void assertUninterruptedSince(Instant since) {
        assertUnmovedSince(since);
        for (VipWatch watch : watches.values()) {
            assertThat(watch.takenBy(first.host(), since)).isEmpty();
        }
    }

    /** Stops both routers with SIGTERM, checks Holdfast's log, and waits until the VIPs are gone. */
    void stop() {
        for (Rival rival : List.of(second, first)) {
            rival.process().signal("TERM");
            rival.process().awaitExit(LIMIT);
            if (rival.isHoldfast()) {
                assertNoInternalErrors(rival);
            }
        }
        awaitOwners(Set.of());
    }

    // ---- Logs

    /** Returns the number of lines that a router has logged so far, as a starting point for {@link #awaitLogged}. */
    static int logLength(Rival rival) {
        return rival.process().lines().size();
    }

    /** Waits until a router has logged a matching line after its first {@code since} lines. */
    static void awaitLogged(Rival rival, int since, String regex) {
        Pattern pattern = Pattern.compile(regex);
        waitFor("%s to log \"%s\"".formatted(rival.host(), regex))
                .until(() -> rival.process().linesFrom(since).stream()
                        .anyMatch(line -> pattern.matcher(line.text()).find()));
    }

    /** Asserts that the log contains no internal errors. */
    static void assertNoInternalErrors(Rival rival) {
        assertThat(rival.process().log())
                .as("the log of %s", rival.host())
                .doesNotContain(" ERROR ")
                .doesNotContain("Exception")
                .doesNotContain("unexpected");
    }
}
