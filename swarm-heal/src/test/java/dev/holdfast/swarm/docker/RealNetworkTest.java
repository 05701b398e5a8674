package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.ManagerProbe.TcpManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.probe.WitnessProbe.NetworkWitnessProbe;
import java.net.InetAddress;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests {@link TcpManagerProbe} and {@link NetworkWitnessProbe} against real routes and firewall rules. Each
 * test runs a shell script in temporary network namespaces, which requires root, and gets one outcome for each
 * argument of {@code probe}.
 *
 * <p>{@code probe ADDRESS[:PORT]} probes a manager, which is HIDDEN if a firewall blocks it, and SILENT if it is
 * down.
 *
 * <p>{@code probe WITNESS@SWARM-ADDRESS} probes a witness, an outside host whose response shows that this host
 * is connected. Besides ANSWERED and SILENT, it can be ELSEWHERE (reached over another interface than the
 * Swarm's), ABSENT (there is no default gateway) or SELF (its address belongs to this host).
 */
@Tag("e2e")
@Timeout(60)
class RealNetworkTest {

    /**
     * The prelude of every script. It connects this host (10.97.0.2) to a remote one (10.97.0.1), and defines two
     * shell functions: {@code remote} runs a command on the remote host, and {@code probe} runs {@link ProbeMain}.
     */
    private static final String TWO_HOSTS = """
        mount -t tmpfs tmpfs /run
        ip netns add other
        remote() { ip netns exec other "$@"; }
        ip link add eth0 type veth peer name eth0 netns other
        configure() {
          number=$1 on_host=$2
          $on_host ip link set lo up
          $on_host ip link set eth0 addrgenmode none
          $on_host ip link set eth0 up
          $on_host ip addr add 10.97.0.$number/24 dev eth0
          $on_host ip addr add fd97::$number/64 dev eth0 nodad
          $on_host ip addr add fe80::$number/64 dev eth0 nodad
          $on_host nft add table inet t
          $on_host nft 'add chain inet t in { type filter hook input priority 0; }'
          $on_host nft 'add chain inet t out { type filter hook output priority 0; }'
        }
        configure 1 remote
        configure 2
        java=$0 classes=$1 main=$2
        probe() { "$java" -XX:-UsePerfData -XX:TieredStopAtLevel=1 -cp "$classes" "$main" "$@"; }
        """;

    @Test
    void reportsManagerBehindRejectingFirewallAsHidden() throws Exception {
        assertThat(run("""
            remote nft add rule inet t in tcp dport 1 reject with icmpx admin-prohibited
            remote nft add rule inet t in tcp dport 2 reject with icmp host-prohibited
            remote nft add rule inet t in tcp dport 3 reject with icmpx no-route
            nft add rule inet t out tcp dport 4 reject with icmpx admin-prohibited
            probe 10.97.0.1:1 10.97.0.1:2 10.97.0.1:3 10.97.0.1:4 '[fd97::1]:1' '[fd97::1]:3' '[fd97::1]:4'
            """)).hasSize(7).containsOnly("HIDDEN");
    }

    @Test
    void attributesIcmpPortUnreachableToFirewall() throws Exception {
        assertThat(run("""
                remote nft add rule inet t in tcp dport 1 reject
                nft add rule inet t out tcp dport 2 reject
                probe 10.97.0.1:1 10.97.0.1:2 '[fd97::1]:1' '[fd97::1]:2'
                """)).hasSize(4).containsOnly("HIDDEN");
    }

    @Test
    void detectsIpv6FirewallThatAlsoDropsPing() throws Exception {
        assertThat(run("""
            remote nft add rule inet t in icmpv6 type echo-request drop
            remote nft add rule inet t in meta l4proto tcp reject with icmpx admin-prohibited
            probe fd97::1
            """)).containsExactly("HIDDEN");
    }

    @Test
    void reportsClosedPortAndDeadHostAsSilent() throws Exception {
        // The kernel gives up on a dead neighbor quickly here, and reports "no route to host" like a firewall.
        assertThat(run("""
            ip ntable change name arp_cache dev eth0 retrans 50
            ip ntable change name ndisc_cache dev eth0 retrans 50
            probe 10.97.0.1 fd97::1 10.97.0.9 fd97::9
            """)).hasSize(4).containsOnly("SILENT");
    }

    @Test
    void acceptsLinkLocalGatewayOnlyOnSwarmInterface() throws Exception {
        // Docker's bridge has fe80::1 too, and a VLAN has the same link-local address as its parent.
        assertThat(run("""
            ip link add eth1 up type veth peer name eth2
            ip link set eth2 up
            for address in fe80::1 fe80::2 fd96::2; do ip addr add $address/64 dev eth1 nodad; done
            ip -6 route add default via fe80::1 dev eth0
            probe gateway@fd97::2 gateway@fd96::2 gateway@10.97.0.2
            remote ip addr del fe80::1/64 dev eth0
            probe gateway@fd97::2
            ip addr add fe80::1/64 dev eth0 nodad
            probe gateway@fd97::2
            """)).containsExactly("ANSWERED", "ELSEWHERE", "ABSENT", "SILENT", "SELF");
    }

    @Test
    void acceptsNamedWitnessOnlyOnSwarmNetwork() throws Exception {
        assertThat(run("""
            ip link add eth1 up type veth peer name eth2
            ip addr add 10.96.0.2/24 dev eth1
            hosts=$(mktemp)
            printf '%s\\n' '10.97.0.1 nas' '10.97.0.2 me' >"$hosts"
            mount --bind "$hosts" /etc/hosts
            rm "$hosts"
            remote busybox nc -ll -p 22 -e true >/dev/null 2>&1 &
            remote timeout 20 sh -c 'until ss -Hltn | grep -q :22; do sleep 0.05; done'
            probe tcp:nas:22@10.97.0.2 tcp:nas:22@10.96.0.2 tcp:me:22@10.97.0.2 tcp:nas:23@10.97.0.2
            """)).containsExactly("ANSWERED", "ELSEWHERE", "SELF", "SILENT");
    }

    /**
     * Runs the script and returns the outcomes that its probes printed. The script has its own PID namespace, so
     * the kernel ends its background processes when it exits.
     */
    private static String[] run(String script) throws Exception {
        assumeTrue(DockerProcess.canRun(), "needs root and network namespaces");
        return DockerProcess.run(
                        "unshare",
                        "--net",
                        "--mount",
                        "--pid",
                        "--mount-proc",
                        "--kill-child",
                        "sh",
                        "-ec",
                        TWO_HOSTS + script,
                        System.getProperty("java.home") + "/bin/java",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        ProbeMain.class.getName())
                .lines()
                .filter(line -> line.matches("[A-Z]+"))
                .toArray(String[]::new);
    }

    /**
     * Probes each argument and prints the outcome. An argument is a manager's endpoint or
     * {@code WITNESS@SWARM-ADDRESS}.
     */
    static final class ProbeMain {

        private ProbeMain() {}

        public static void main(String[] targets) {
            WitnessProbe witnesses = new NetworkWitnessProbe(LocalAddresses.ofThisHost(), (_, _) -> false);
            TcpManagerProbe managers = new TcpManagerProbe(host ->
                    witnesses.probe(new Witness.Host(host), Optional.empty()).outcome() == Witness.Outcome.ANSWERED);
            for (String target : targets) {
                String[] parts = target.split("@", -1);
                if (parts.length == 2) {
                    Witness witness = Witness.parse(parts[0]).orElseThrow();
                    System.out.println(witnesses
                            .probe(witness, Optional.of(InetAddress.ofLiteral(parts[1])))
                            .outcome());
                } else {
                    System.out.println(managers.probe(
                            Endpoint.parse(target, Endpoint.SWARM_PORT).orElseThrow()));
                }
            }
        }
    }
}
