package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import dev.holdfast.lab.Router.Mode;
import dev.holdfast.peer.ClusterSecret;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Forms clusters with the commands that a user would type, and checks that no second MASTER appears on the way. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
@Order(3)
class JoinTest {
    private static final String RECEIVER = "http://" + Lab.GATEWAY + ":8000";
    private static final String FILE = "holdfast.conf";
    private static final String SECRET = "holdfast.secret";

    private static Command.Output holdfast(Host host, String arguments) {
        return host.run(
                LIMIT,
                "sh",
                "-c",
                AgentProcess.executable() + " " + arguments + " --output "
                        + host.directory().resolve(FILE));
    }

    private static AgentProcess init(Host host, String options, Lab lab) {
        holdfast(host, "init --vip " + Router.VIP + " " + options).orThrow();
        AgentProcess agent = start(host);
        lab.awaitSoleOwner(host, Router.VIP, LIMIT);
        return agent;
    }

    private static Command.Output join(Host host, String arguments, String token) {
        return holdfast(
                host, "join " + arguments + " --run-dir run --token-file - <" + host.writeSecret("token", token));
    }

    private static AgentProcess joined(Host host, String address, String token) {
        join(host, address + " --node " + host.name(), token).orThrow();
        return start(host);
    }

    private static AgentProcess start(Host host) {
        return AgentProcess.start(host, host.read(FILE));
    }

    private static void awaitCluster(AgentProcess... agents) {
        for (AgentProcess agent : agents) {
            waitFor("the members, connections and rows on " + agent.host())
                    .until(
                            () -> {
                                JsonNode peers = agent.status().path("peers");
                                return List.of(
                                        peers.path("configured").asInt(),
                                        peers.path("connected").asInt(),
                                        peers.path("agents").size());
                            },
                            equalTo(List.of(agents.length, agents.length - 1, agents.length - 1)));
        }
    }

    /**
     * Asserts that the agents have never been MASTER, after four more advertisements, which outlast a BACKUP's timeout.
     */
    private static void assertAlwaysBackup(AgentProcess... agents) {
        String received = "holdfast_vrrp_advertisements_received_total";
        double[] before =
                Stream.of(agents).mapToDouble(agent -> agent.metric(received)).toArray();
        for (int i = 0; i < agents.length; i++) {
            AgentProcess agent = agents[i];
            double enough = before[i] + 4;
            waitFor("advertisements on " + agent.host()).until(() -> agent.metric(received) >= enough);
            assertThat(agent.log()).doesNotContain("Entering MASTER");
        }
    }

    private static void assertStrangerLoses(AgentProcess master, Mode mode, Lab lab) {
        Host stranger = lab.host("x");
        AgentProcess rival = AgentProcess.start(stranger, Router.of(mode, 255).holdfast(stranger, "", ""));
        waitFor("the stranger's advertisements")
                .until(() -> master.metric("holdfast_vrrp_rejected_total", "reason", "hmac_missing") >= 3);
        assertThat(master.log().substring(master.log().indexOf("Entering MASTER")))
                .doesNotContain("Entering BACKUP");
        assertThat(master.host().holds(Router.VIP)).isTrue();
        rival.terminate();
    }

    /** The lab has no Wi-Fi, so the command runs with a /sys that imitates a wireless interface. */
    @Test
    void hostOnWifiWaitsLongerThanTheWiredHostThatItJoins(Lab lab) {
        AgentProcess a = init(lab.host("a"), "", lab);
        Host b = lab.host("b");
        String wireless = "mount -t tmpfs tmpfs /sys/class/net && mkdir -p /sys/class/net/eth0/wireless && ";
        String join = "%s join %s --node b --run-dir run --token-file %s --output %s"
                .formatted(
                        AgentProcess.executable(),
                        Router.VIP,
                        b.writeSecret("token", a.command("token")),
                        b.directory().resolve(FILE));

        b.exec("unshare", "--mount", "sh", "-c", wireless + join);

        assertThat(start(b).status().findValuesAsText("downTimerAdvertisements"))
                .containsExactly("8");
        assertThat(b.read(FILE)).containsPattern("vip-lifetime = \"?4s");
    }

    /** Follows the steps in docs/explanation/failover.md. */
    @Test
    void switchesToFastTimingWithoutSecondMaster(Lab lab) {
        AgentProcess a = init(lab.host("a"), "", lab);
        AgentProcess b = joined(lab.host("b"), Router.VIP, a.command("token"));
        awaitCluster(a, b);
        String fast = "\nholdfast.vrrp.instances.VI_1 { version = 3, advert-interval = 150ms, down-timer-adverts = 9 }";
        String fileOfA = a.host().read(FILE);
        String fileOfB = b.host().read(FILE);

        b.command("maintenance", "on");
        a.reload(fileOfA + fast);
        b.reload(fileOfB + fast);
        a.awaitVrrpState("VI_1", "MASTER", LIMIT);
        b.command("maintenance", "off");

        assertAlwaysBackup(b);
        assertThat(b.status().findValuesAsText("advertisementIntervalMillis")).containsExactly("150");
        lab.awaitSoleOwner(a.host(), Router.VIP, LIMIT);
    }

    @Test
    void strangerCannotWinAfterInitAndJoin(Lab lab) {
        AgentProcess a = init(lab.host("a"), "", lab);
        Host second = lab.host("b");
        String token = a.command("token");
        assertThat(token).matches("[0-9a-f]{64}\n");

        Command.Output wrong = join(second, Router.VIP, "0".repeat(64));
        assertThat(wrong.exit()).isOne();
        assertThat(wrong.err()).matches("Fetching the cluster's settings .*\nholdfast: wrong-token: .*\n");
        assertThat(second.exec("ls", "-A")).doesNotContain("holdfast");

        // Lab hosts share the machine's host name, as do hosts that were cloned from one image.
        assertThat(join(second, Router.VIP, token).orThrow().out())
                .startsWith("Joined the cluster as")
                .contains("-2, with priority 90");
        assertThat(second.exec("stat", "-c", "%a", SECRET, FILE)).isEqualTo("600\n600\n");
        AgentProcess b = start(second);
        awaitCluster(a, b);
        assertStrangerLoses(a, Mode.V2_MULTICAST, lab);
        assertThat(b.log()).doesNotContain("Entering MASTER");
        assertThat(a.log() + b.log() + a.status() + second.read(FILE)).doesNotContain(token.strip());
        a.terminate();
        lab.awaitSoleOwner(second, Router.VIP, LIMIT);
    }

    @Test
    @Tag("soak")
    void copiesHooksOnlyIfAccepted(Lab lab) {
        AgentProcess a = init(lab.host("a"), "--node a", lab);
        a.reload(a.host().read(FILE) + "holdfast.vrrp.instances.VI_1.notify.master = [/bin/true]\n");
        String token = a.command("token");
        Host b = lab.host("b");

        assertThat(join(b, Router.VIP, token).orThrow().err()).contains("/bin/true", "were not copied");
        assertThat(b.read(FILE)).doesNotContain("/bin/true");

        String atTerminal = AgentProcess.executable() + " join " + Router.VIP + " --force --output " + FILE;
        assertThat(b.exec(
                        LIMIT,
                        "sh",
                        "-c",
                        "script -qec '" + atTerminal + "' /dev/null <" + b.writeSecret("answers", token + "yes\n")))
                .containsSubsequence("/bin/true", "Copy them?", "Joined");
        assertThat(b.read(FILE)).contains("/bin/true");
    }

    @Test
    @Tag("soak")
    void spreadsAndAnnouncesSetting(Lab lab) {
        List<String> messages = receiveMessages(lab);
        AgentProcess a = init(lab.host("a"), "--node a --alerts " + RECEIVER + "/hush-old", lab);
        String token = a.command("token");
        AgentProcess b = joined(lab.host("b"), Router.VIP, token);
        AgentProcess c = joined(lab.host("c"), Router.VIP, token);
        awaitCluster(a, b, c);
        awaitMessage(messages, "/hush-old", "c has joined");

        c.command("maintenance", "on");
        c.terminate();
        assertThat(b.command("set", "alerts", RECEIVER + "/hush-new")).contains("c is unreachable");
        b.command("set", "policy", "observe");
        assertThat(b.tryCommand("set", "witnesses", Router.VIP).err()).contains("invalid-value");
        awaitMessage(messages, "/hush-old", "alert URL has changed");
        awaitMessage(messages, "/hush-new", "policy is now observe");

        c.restart();
        waitFor("the policy on c").until(() -> c.command("get", "policy"), equalTo("observe\n"));
        assertThat(c.command("get", "alerts")).contains("/hush-new");
        c.command("alerts", "test");
        awaitMessage(messages, "/hush-new", "Notifications from c");
        assertThat(messages)
                .filteredOn(text -> text.contains("no longer sends notifications"))
                .hasSize(1);
        assertThat(messages.toString())
                .containsOnlyOnce("Its IP address is " + b.host().address() + ".")
                .doesNotContain("a has joined");

        b.reload(b.host().read(FILE) + "holdfast.swarm.heal.policy = guarded\n");
        assertThat(b.command("get")).containsPattern("policy +guarded +local file");
        assertThat(a.command("status")).contains("guarded on b; observe on a and c");
        assertThat(a.tryCommand("doctor").out()).contains("guarded on b; observe on a and c");
        assertThat(a.log() + b.log() + a.cluster() + a.command("get")).doesNotContain("hush");

        String closedPort = "tcp:" + a.host().address() + ":9";
        assertThat(b.tryCommand("set", "witnesses", closedPort).err())
                .contains("the witness " + closedPort + " blocks automatic quorum recovery");
    }

    @Test
    @Tag("soak")
    void maintenanceSurvivesReloadAndRestart(Lab lab) {
        AgentProcess a = init(lab.host("a"), "--node a", lab);
        assertThat(a.tryCommand("maintenance", "on").err()).contains("no-failover-target");
        AgentProcess b = joined(lab.host("b"), Router.VIP, a.command("token"));
        awaitCluster(a, b);

        a.command("maintenance", "on");
        lab.awaitSoleOwner(b.host(), Router.VIP, LIMIT);
        a.command("reload");
        assertThat(a.vrrpState(Router.INSTANCE)).isEqualTo("FAULT");
        assertThat(b.command("status")).contains("to end maintenance mode").doesNotContain("warning", "error");
        a.terminate();
        assertThat(b.command("status", "--check"))
                .containsPattern(" maintenance +(?! |to end)")
                .doesNotContain("warning");

        a.restart();
        a.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        a.command("maintenance", "off");
        b.command("maintenance", "on");
        lab.awaitSoleOwner(a.host(), Router.VIP, LIMIT);
    }

    @Test
    @Tag("soak")
    void newTokenRemovesPlantedMembersAndMovesNoVip(Lab lab) {
        Host first = lab.host("a");
        AgentProcess a = init(first, "--node a --peers " + first.address(), lab);
        String old = a.command("token");
        AgentProcess b = joined(lab.host("b"), first.address(), old);
        AgentProcess intruder = joined(lab.host("x"), first.address(), old);
        awaitCluster(a, b, intruder);
        a.command("set", "policy", "observe");
        intruder.terminate();

        for (String round : List.of(
                "other-secrets = [{ file = %2$s }]",
                "secret.file = %2$s, other-secrets = [{ file = %1$s }]", "other-secrets = []")) {
            for (AgentProcess agent : List.of(a, b)) {
                Host host = agent.host();
                agent.reload(host.read(FILE) + "holdfast.peers { "
                        + round.formatted(
                                host.writeSecret("old", old), host.writeSecret("new", tokenWithAnotherKeyId(old)))
                        + " }\n");
            }
        }

        awaitCluster(a, b);
        assertAlwaysBackup(b);
        assertThat(b.command("get", "policy")).isEqualTo("observe\n");
        b.command("set", "policy", "guarded");
        waitFor("the policy on a").until(() -> a.command("get", "policy"), equalTo("guarded\n"));
    }

    private static String tokenWithAnotherKeyId(String old) {
        int taken = ClusterSecret.parse(old.strip()).advertisementKeyId();
        return Stream.of("1", "2", "3")
                .map(digit -> digit.repeat(64))
                .filter(token -> ClusterSecret.parse(token).advertisementKeyId() != taken)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the path and body of each message that arrives. */
    private static List<String> receiveMessages(Lab lab) {
        List<String> messages = new CopyOnWriteArrayList<>();
        HttpServer server = lab.gateway()
                .call(() -> HttpServer.create(new InetSocketAddress(8000), 0, "/", exchange -> {
                    try (exchange) {
                        messages.add(exchange.getRequestURI()
                                + new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
                        exchange.sendResponseHeaders(200, -1);
                    }
                }));
        server.start();
        lab.closeWithLab(() -> server.stop(0));
        return messages;
    }

    private static void awaitMessage(List<String> messages, String path, String text) {
        waitFor(text + " at " + path)
                .until(() -> messages.stream().anyMatch(each -> each.startsWith(path) && each.contains(text)));
    }

    @Test
    @Tag("soak")
    void reportsClonedHostButNotMovedOne(Lab lab) {
        AgentProcess a = init(lab.host("a"), "--node a", lab);
        String token = a.command("token");
        AgentProcess b = joined(lab.host("b"), a.host().address(), token);
        AgentProcess c = joined(lab.host("c"), a.host().address(), token);
        awaitCluster(a, b, c);

        AgentProcess cloneOfA = startClone(a, lab.host("d"));
        awaitProblems(List.of(duplicateName(a, cloneOfA)), a, b, c, cloneOfA);
        assertThat(c.cluster().path("agents").findValuesAsText("state")).contains("MASTER");
        cloneOfA.terminate();
        awaitProblems(List.of(), a, b, c);

        b.process().kill();
        AgentProcess cloneOfB = startClone(b, lab.host("e"));
        waitFor("b to be known at its new address").until(() -> {
            JsonNode status = c.status();
            assertThat(status.toString()).doesNotContain("duplicate-name");
            return status.at("/peers/connected").asInt() == 2
                    && status.at("/peers/agents")
                            .toString()
                            .contains(cloneOfB.host().address() + ":");
        });
        awaitProblems(List.of(), a, c);

        // This time the original connects after its clone, and has to reclaim its membership.
        b.restart();
        awaitProblems(List.of(duplicateName(b, cloneOfB)), a, c);
        cloneOfB.terminate();
        awaitProblems(List.of(), a, b, c);
    }

    private static AgentProcess startClone(AgentProcess original, Host host) {
        original.host().exec("cp", "-a", "state", SECRET, host.directory().toString());
        return AgentProcess.start(
                host, original.host().read(FILE).replace(original.host().interfaceName(), host.interfaceName()));
    }

    private static String duplicateName(AgentProcess original, AgentProcess clone) {
        return "The hosts at %s and %s are both named %s"
                .formatted(
                        original.host().address(),
                        clone.host().address(),
                        original.host().name());
    }

    private static void awaitProblems(List<String> texts, AgentProcess... agents) {
        for (AgentProcess agent : agents) {
            waitFor("the problems on " + agent.host())
                    .until(
                            () -> agent.cluster()
                                    .path("problems")
                                    .valueStream()
                                    .map(problem -> problem.path("title").asText())
                                    .toList(),
                            equalTo(texts));
        }
    }

    @Test
    void maintenanceWorksOnReadOnlyDisk(Lab lab) {
        Host host = lab.host("a");
        holdfast(host, "init --vip " + Router.VIP).orThrow();
        AgentProcess agent = AgentProcess.start(
                host, host.read(FILE), new AgentProcess.LaunchOptions(List.of("unshare", "--mount"), List.of()));
        lab.awaitSoleOwner(host, Router.VIP, LIMIT);
        String state = host.directory().resolve("state").toString();
        host.exec("nsenter", "--mount", "--target=" + agent.process().pid(), "mount", "-o", "bind,ro", state, state);

        assertThat(agent.tryCommand("maintenance", "on", "--force")
                        .orThrow()
                        .err()
                        .strip())
                .endsWith(
                        "warning: the state directory is not writable, so this change will be lost when Holdfast restarts");
        waitFor("the VIP to be removed").until(() -> !host.holds(Router.VIP));

        assertThat(agent.tryCommand("maintenance", "off").orThrow().err()).doesNotContain("warning");
        lab.awaitSoleOwner(host, Router.VIP, LIMIT);
    }

    @Test
    void namesClosedPortAndWritesNothing(Lab lab) {
        Host b = lab.host("b");
        Command.Output closed = join(b, lab.host("a").address(), "0".repeat(64));
        assertThat(closed.exit()).isOne();
        assertThat(closed.err()).contains("unreachable", "9652");
        assertThat(b.exec("ls", "-A")).doesNotContain("holdfast");
    }

    @Test
    @Tag("soak")
    void addsReinstallsAndRemovesUnicastHost(Lab lab) {
        Host first = lab.host("a");
        Host third = lab.host("c");
        AgentProcess a = init(first, "--node a --nodes a,b,c,never --peers " + first.address(), lab);
        String token = a.command("token");
        AgentProcess b = joined(lab.host("b"), first.address(), token);
        awaitCluster(a, b);
        AgentProcess c = joined(third, b.host().address(), token);
        awaitCluster(a, b, c);
        assertAlwaysBackup(b, c);
        assertThat(a.tryCommand("forget", "c").err()).contains("host-running");
        assertThat(join(lab.host("d"), Router.VIP + " --node b", token).err()).contains("name-taken");

        c.terminate();
        third.exec("rm", "-r", "state", FILE, SECRET);
        assertThat(join(third, Router.VIP + " --node c", token).orThrow().out()).contains("priority 80");
        c.restart();
        awaitCluster(a, b, c);

        a.terminate();
        lab.awaitSoleOwner(b.host(), Router.VIP, LIMIT);
        assertAlwaysBackup(c);
        c.command("forget", "a");
        awaitCluster(b, c);

        // A forgotten host that comes back must become a member again.
        a.restart();
        awaitCluster(a, b, c);
        waitFor("one owner").until(() -> lab.ownersOf(Router.VIP).size() == 1);

        // The priorities in the first host's configuration still list both "c" and "never".
        c.terminate();
        a.command("forget", "never");
        waitFor("c to be forgotten")
                .until(() -> b.tryCommand("forget", third.address()).exit() == 0);
        waitFor("the hosts in a's status")
                .until(() -> a.cluster().path("agents").size(), equalTo(2));
    }

    @ParameterizedTest
    @ValueSource(strings = {Router.VIP, "fd77::100/64"})
    @Tag("soak")
    void hostsWithSameFileAndSecretFindEachOther(String vip, Lab lab) {
        List<Host> hosts = List.of(lab.host("a"), lab.host("b"), lab.host("c"));
        hosts.forEach(Router::giveIpv6);
        holdfast(hosts.getFirst(), "init --nodes a,b,c --vip " + vip).orThrow();
        String file = hosts.getFirst().read(FILE);
        awaitCluster(hosts.stream()
                .map(host -> AgentProcess.start(host, file + "holdfast.node = " + host.name()))
                .toArray(AgentProcess[]::new));
    }

    @Test
    @Tag("soak")
    void mergesSeparatelyInitializedHosts(Lab lab) {
        Host second = lab.host("b");
        holdfast(second, "init --node b --nodes b=90 --vip " + Router.VIP).orThrow();
        AgentProcess a = init(lab.host("a"), "--node a", lab);
        AgentProcess b = start(second);
        waitFor("the advice").until(() -> b.status().path("problems").toString().contains("holdfast join"));
        join(second, a.host().address(), a.command("token")).orThrow();
        awaitCluster(a, b);
        lab.awaitSoleOwner(a.host(), Router.VIP, LIMIT);
    }

    @Test
    @Tag("soak")
    void migratesFromKeepalivedAndSignsDespiteWrongClock(Lab lab) {
        Host first = lab.host("a");
        Host second = lab.host("b");
        Host third = lab.host("c");
        Keepalived keepalived =
                Keepalived.start(third, Router.of(Mode.V2_PASS, 200).keepalived(third));
        lab.awaitSoleOwner(third, Router.VIP, LIMIT);
        AgentProcess a = AgentProcess.start(first, imported(first, 150));
        AgentProcess b = AgentProcess.start(second, imported(second, 100), FakeClock.around(second));
        FakeClock.set(second, Duration.ofDays(-400));
        String token = a.command("token");
        assertThat(a.command("token")).isEqualTo(token);
        assertThat(join(second, first.address(), token).orThrow().out())
                .contains("priority 100. Kept", "Configuration reloaded");
        assertAlwaysBackup(a, b);
        assertThat(a.tryCommand("status").out()).contains("advertisements-unsigned", "holdfast sign");
        assertThat(a.tryCommand("sign", "--yes").err()).contains("not-joined: " + third.address());

        keepalived.stop();
        lab.awaitSoleOwner(first, Router.VIP, LIMIT);
        AgentProcess c = AgentProcess.start(third, imported(third, 50));
        join(third, Router.VIP, token).orThrow();
        awaitCluster(a, b, c);
        assertThat(a.tryCommand("sign").exit()).isOne();
        a.command("sign", "--yes");
        for (AgentProcess agent : List.of(a, b, c)) {
            waitFor("signed advertisements")
                    .until(() -> !agent.status().toString().contains("advertisements-unsigned"));
        }
        assertAlwaysBackup(b, c);
        assertThat(a.log()).containsOnlyOnce("Entering MASTER");

        // Signing must stay enabled after a restart, even if no peer is running.
        List.of(c, b, a).forEach(AgentProcess::terminate);
        a.restart();
        lab.awaitSoleOwner(first, Router.VIP, LIMIT);
        assertStrangerLoses(a, Mode.V2_PASS, lab);
    }

    @Test
    @Tag("soak")
    void signsAndFindsClusterAfterStateLoss(Lab lab) {
        Host first = lab.host("a");
        Host second = lab.host("b");
        AgentProcess a = AgentProcess.start(first, imported(first, 150));
        AgentProcess b = AgentProcess.start(second, imported(second, 100));
        String token = a.command("token");
        waitFor("the join").until(() -> join(second, first.address(), token).exit() == 0);
        awaitCluster(a, b);
        a.command("sign", "--yes");
        waitFor("signed advertisements").until(() -> !b.status().toString().contains("advertisements-unsigned"));

        a.terminate();
        lab.awaitSoleOwner(second, Router.VIP, LIMIT);
        first.exec("rm", "-r", "state");
        a.restart();

        lab.awaitSoleOwner(first, Router.VIP, LIMIT);
        awaitCluster(a, b);
    }

    private static String imported(Host host, int priority) {
        Path file = host.write("old.conf", Router.of(Mode.V2_PASS, priority).keepalived(host));
        return host.exec(AgentProcess.executable().toString(), "import", file.toString()) + "\nholdfast.node = "
                + host.name() + "\n";
    }
}
