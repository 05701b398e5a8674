package dev.holdfast.lab;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.Examples.ADDRESS;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reproduces setups from public bug reports, on two hosts with the configuration that init and join write. */
@EndToEnd
@Tag("soak")
class VipCasesTest {
    private static final Duration SOON = Polling.LIMIT;
    private static final Duration WATCH = Duration.ofSeconds(8);

    private final AgentCluster joined = new AgentCluster();
    private Lab lab;
    private Host client;
    private Dockerd a;
    private Dockerd b;
    private AgentProcess first;
    private AgentProcess second;

    private void start(Lab created) {
        lab = created;
        client = lab.gateway();
        a = Dockerd.launch(lab.host("a"), lab);
        b = Dockerd.launch(lab.host("b"), lab);
        a.awaitReady();
        b.awaitReady();
        first = joined.add(a, "");
        lab.awaitSoleOwner(a.host(), VIP, SOON);
        second = joined.add(b, "");
    }

    private void startForDns(Lab created) {
        start(created);
        first.command("address", "allow", ADDRESS);
        List.of(a, b).forEach(engine -> Examples.makeImage(engine, "dnsmasq", "example-dnsmasq", ""));
    }

    private String file(String name) throws IOException {
        return Files.readString(Path.of("src/test/resources/addresses", name + ".yml"))
                .replace("10.0.0.53", ADDRESS)
                .replace("10.0.0.60", a.host().address())
                .replace("image: busybox", "image: " + Dockerd.IMAGE);
    }

    private static void up(Dockerd engine, String file) {
        engine.host().write("compose.yml", file);
        Examples.compose(engine, "up -d --force-recreate dns");
    }

    private boolean resolves() {
        return client.succeeds("busybox", "nslookup", "-type=a", "nas.home.arpa.", ADDRESS);
    }

    private void awaitStatus(String text) {
        waitFor(text + " in the status", SOON)
                .until(() -> first.cluster().toString().contains(text));
    }

    private void awaitBothReady() {
        waitFor("two ready hosts", SOON)
                .until(() -> second.metric("holdfast_service_vip_ready_hosts", "vip", ADDRESS, "service", "dns") == 2);
    }

    @Test
    void runningContainerOwnsVipWhileNoneIsHealthy(Lab lab) throws IOException {
        startForDns(lab);
        up(a, file("check_broken_everywhere"));
        up(b, file("check_broken_everywhere"));
        awaitBothReady();
        List.of(a, b)
                .forEach(engine ->
                        Examples.compose(engine, "exec -T dns busybox sh -c 'mkdir -p /tmp; touch /tmp/sick'"));
        awaitStatus("The health check of dns is failing on every host");
        holdsFor("the VIP answers", WATCH, this::resolves);

        up(a, file("both_recreated"));
        up(b, file("both_recreated"));
        lab.awaitSoleOwner(a.host(), ADDRESS, SOON);
        waitFor("the VIP to answer").until(this::resolves);
        assertThat(a.docker("ps")).contains("health: starting");
    }

    @Test
    void keepsVipOnShortFreezeAndReturningCable(Lab lab) throws IOException {
        startForDns(lab);
        up(a, file("short_freeze"));
        lab.awaitSoleOwner(a.host(), ADDRESS, SOON);
        up(b, file("short_freeze"));
        awaitBothReady();
        for (int i = 0; i < 3; i++) {
            a.host()
                    .exec(
                            "sh",
                            "-c",
                            "kill -STOP $0; sleep 1.5; kill -CONT $0",
                            Long.toString(first.process().pid()));
            holdsFor("the VIP stays", Duration.ofSeconds(2), () -> a.host().holds(ADDRESS));
        }
        assertThat(second.log()).doesNotContain("Entering MASTER");

        a.host().link().unplug();
        lab.awaitSoleOwner(b.host(), VIP, SOON);
        lab.awaitSoleOwner(b.host(), ADDRESS, SOON);
        a.host().link().plug();
        holdsFor(
                "the VIPs do not return to a",
                Duration.ofSeconds(20),
                () -> !a.host().holds(VIP) && !a.host().holds(ADDRESS));
    }

    @Test
    void onlyReachableContainerClaimsVip(Lab lab) throws IOException {
        startForDns(lab);
        up(a, file("ports_on_own_address"));
        Examples.shell(
                b, "tar -cC engine/root . | docker import -c 'LABEL holdfast.address=" + ADDRESS + "' - labeled");
        b.docker("run", "-d", "--publish=80:80", "--stop-signal=KILL", "labeled", "/bin/busybox", "httpd", "-f");
        awaitStatus("Port 53 is not published at the VIP");
        awaitStatus("is inherited from its image");
        holdsFor("no host owns the VIP", WATCH, () -> lab.ownersOf(ADDRESS).isEmpty());

        // The DNS how-to recommends this form, so that containers on the VIP's owner get their replies over UDP.
        b.host().exec("sysctl", "-w", "net.ipv4.ip_nonlocal_bind=1");
        up(
                b,
                file("container_asks_address")
                        .replace("\"53:53", "\"" + ADDRESS + ":53:53")
                        .replace("[nslookup,", "[nslookup, -type=a,"));
        lab.awaitSoleOwner(b.host(), ADDRESS, SOON);
        waitFor("the VIP to answer").until(this::resolves);
        Examples.compose(b, "run -T --rm app");
    }

    @Test
    void leavesDeadMainPortWhileSwarmUsesOtherNetwork(Lab lab) {
        start(lab);
        a.host().attach("vpn0", "10.78.0.1/24");
        b.host().attach("vpn0", "10.78.0.2/24");
        // Both networks share the lab's switch, so each interface must answer ARP only for itself.
        List.of(a, b).forEach(engine -> engine.host().exec("sysctl", "-w", "net.ipv4.conf.all.arp_ignore=1"));
        a.docker("swarm", "init", "--advertise-addr", "10.78.0.1");
        b.docker("swarm", "join", "--token", a.docker("swarm", "join-token", "-q", "worker"), "10.78.0.1");
        WebSwarm web = new WebSwarm(List.of(a, b), client);
        web.exporterOnlyOn(a);
        lab.awaitSoleOwner(a.host(), VIP, SOON);

        web.stopListening(a);
        lab.awaitSoleOwner(b.host(), VIP, SOON);
        web.listen(a);
        web.stopListening(b);
        lab.awaitSoleOwner(a.host(), VIP, SOON);
        web.listen(b);
        a.host().exec("iptables", "-I", "DOCKER-USER", "-i", a.host().interfaceName(), "-j", "DROP");
        lab.awaitSoleOwner(b.host(), VIP, SOON);
        awaitStatus("service-unreachable");
    }

    @Test
    void suggestsWorkingInstanceForVipInOtherNetwork(Lab lab) throws IOException {
        Host host = lab.host("a");
        lab.gateway();
        AgentProcess agent = joined.add(host, "");
        host.attach("vlan5", "10.78.0.1/24");
        agent.process().awaitLine("Peers: listening", SOON);
        String line = "holdfast.vrrp.instances.VI_2 { interface = INTERFACE, virtual-router-id = FREE_ID,"
                + " priority = AS_IN_VI_1, addresses = [\"10.78.0.53\"], track.swarm = auto, preempt = false }";

        assertThat(agent.tryCommand("address", "allow", "10.78.0.53").err().strip())
                .endsWith("other-network: 10.78.0.53 is not a host address in the subnet of any configured VIP. To use"
                        + " another subnet, add an instance to the configuration of each host,"
                        + " and run sudo holdfast reload: " + line);

        Files.writeString(
                host.directory().resolve("holdfast.conf"),
                "\n"
                        + line.replace("INTERFACE", "vlan5")
                                .replace("FREE_ID", "53")
                                .replace("AS_IN_VI_1", "100"),
                StandardOpenOption.APPEND);
        agent.command("reload");
        agent.command("address", "allow", "10.78.0.53");
        agent.process().awaitLine("(VI_2) Entering MASTER", SOON);
    }

    @Test
    void probesAreInvisibleToMosquittoAndSer2net(Lab lab) throws IOException {
        start(lab);
        Swarm.ofManagers(List.of(a, b));
        deploy("mosquitto", 1883, "-c", "listener 1883\nuser root\n");
        deploy("ser2net", 20108, "-n -d -c", """
                connection: &serial
                  accepter: tcp,0.0.0.0,20108
                  connector: echo
                  options: { kickolduser: true }
                """);
        waitFor("ser2net", SOON)
                .until(() -> client.succeeds("busybox", "nc", a.host().address(), "20108", "-e", "true"));
        waitFor("Mosquitto", SOON).until(() -> mosquittoLog().contains("running"));
        try (Socket session = client.call(() -> new Socket(a.host().address(), 20108))) {
            session.setSoTimeout((int) SOON.toMillis());
            for (String port : List.of("1883", "20108")) {
                a.host().exec("iptables", "-I", "DOCKER-USER", "-p", "tcp", "--syn", "--dport", port);
            }
            waitFor("twenty probes of each port", SOON).until(() -> packetsOfRule(1) >= 20 && packetsOfRule(2) >= 20);
            session.getOutputStream().write('x');
            assertThat(session.getInputStream().read()).isEqualTo('x');
            assertThat(mosquittoLog()).doesNotContain("New connection", "Client");

            // Both programs do notice a full connection.
            try (Socket _ = client.call(() -> new Socket(a.host().address(), 20108));
                    Socket _ = client.call(() -> new Socket(a.host().address(), 1883))) {
                assertThat(session.getInputStream().read())
                        .as("the end of the first session")
                        .isEqualTo(-1);
                waitFor("Mosquitto's log line", SOON).until(() -> mosquittoLog().contains("New connection"));
            }
        }
    }

    /** Runs a Debian program as a global service, from this machine's files and those that ./dev has unpacked. */
    private void deploy(String program, int port, String arguments, String config) {
        List<String> options = new ArrayList<>(List.of(
                "--mode=global", "--stop-signal=KILL", "--publish=mode=host,published=" + port + ",target=" + port));
        Path unpacked = Examples.file("lab/target/tools/" + program).normalize();
        Stream.of(Path.of("/usr"), Path.of("/lib"), Path.of("/lib64"), unpacked)
                .filter(Files::exists)
                .forEach(directory -> options.add(
                        "--mount=type=bind,readonly,source=" + Dockerd.pathOf(directory) + ",target=" + directory));
        Swarm.createService(
                a, program, options, "sh", "-c", """
                echo "$1" >/config.yaml
                echo root:x:0:0::/: >/etc/passwd
                export PATH=$PATH:/usr/sbin:$0/usr/sbin
                export LD_LIBRARY_PATH=$(find $0 -name '*.so*' | sed 's|/[^/]*$||' | sort -u | tr '\\n' :)
                export GENSIO_LIBRARY_PATH=$(dirname "$(find $0 -name libgensio_echo.so)")
                exec %s %s /config.yaml
                """.formatted(program, arguments), unpacked.toString(), config);
    }

    private String mosquittoLog() {
        String container = a.docker("ps", "-q", "--filter=name=mosquitto").strip();
        return Command.run("docker", "-H", a.url(), "logs", container).err();
    }

    private long packetsOfRule(int number) {
        String rule = a.host().exec("iptables", "-nvxL", "DOCKER-USER", Integer.toString(number));
        return Long.parseLong(rule.strip().split(" ", 2)[0]);
    }
}
