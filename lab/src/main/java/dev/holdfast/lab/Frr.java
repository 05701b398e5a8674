package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * FRR's VRRP daemon on a lab host, together with the zebra daemon that it needs. Each instance has its own files, so
 * that several can run on one machine.
 *
 * <p>Unlike Holdfast and keepalived, FRR never adds or removes a VIP. The VIPs stay on a macvlan interface with the
 * virtual MAC address, which zebra sets to "protodown" unless the virtual router is Master. {@link Host#holds} takes
 * that into account.
 */
public final class Frr implements AutoCloseable {
    /**
     * A wrapper that runs an FRR daemon as root, with private state directories. The package is unpacked rather than
     * installed, so its user and groups do not exist. FRR accepts root as long as it is a member of {@code frrvty}.
     */
    private static final String AS_ROOT = """
            printf 'root:x:0:\\nfrrvty:x:1:root\\n' >"$0/group" && mount --bind "$0/group" /etc/group &&
            for own in /run /var/lib /var/tmp; do
              case $0:$(command -v "$1") in *$own/*) ;; *) mount -t tmpfs tmpfs $own ;; esac
            done && exec "$@" --user=root --group=root
            """;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Host host;
    private final VirtualRouter router;
    private final Path directory;
    private final LabProcess zebra;
    private final LabProcess vrrpd;

    /**
     * The configuration of a virtual router.
     *
     * @param id the virtual router ID, from 1 to 255
     * @param version 2 or 3
     * @param priority from 1 to 254
     * @param intervalMillis the advertisement interval, in whole seconds for version 2 and in multiples of 10 ms for
     *     version 3
     * @param addresses the VIPs with their prefix lengths, all of the same address family
     */
    public record VirtualRouter(int id, int version, int priority, int intervalMillis, List<String> addresses) {
        public VirtualRouter {
            addresses = List.copyOf(addresses);
        }

        boolean isIpv6() {
            return addresses.getFirst().contains(":");
        }

        /** Returns the virtual router's MAC address (RFC 9568, section 7.3). */
        public String mac() {
            return String.format(Locale.ROOT, "00:00:5e:00:%02x:%02x", isIpv6() ? 2 : 1, id);
        }

        private String macvlan() {
            return "vrrp" + id;
        }

        private String config(String interfaceName) {
            StringBuilder config =
                    new StringBuilder("""
                    log stdout debugging
                    interface %1$s
                     vrrp %2$d version %3$d
                     vrrp %2$d priority %4$d
                     vrrp %2$d advertisement-interval %5$d
                    """.formatted(interfaceName, id, version, priority, intervalMillis));
            for (String address : addresses) {
                config.append(" vrrp %d %s %s%n"
                        .formatted(id, isIpv6() ? "ipv6" : "ip", address.substring(0, address.indexOf('/'))));
            }
            return config.toString();
        }
    }

    private Frr(Host host, VirtualRouter router, Path directory, LabProcess zebra, LabProcess vrrpd) {
        this.host = host;
        this.router = router;
        this.directory = directory;
        this.zebra = zebra;
        this.vrrpd = vrrpd;
    }

    /** Recreates the macvlan interface, starts FRR, and waits until it is Backup or Master. */
    public static Frr start(Host host, VirtualRouter router) {
        createMacvlan(host, router);
        String run = "frr" + System.nanoTime();
        Path directory = host.directory().resolve(run);
        try {
            Files.createDirectory(directory);
        } catch (IOException e) {
            throw new LabException("cannot create " + directory, e);
        }
        host.write(run + "/zebra.conf", "log stdout debugging\n");
        host.write(run + "/vrrpd.conf", router.config(host.interfaceName()));

        LabProcess zebra = launch(host, run, directory, "zebra");
        // Start vrrpd only once zebra is listening, because it would otherwise wait ten seconds to reconnect.
        waitFor("zebra of " + host).until(() -> Files.exists(directory.resolve("zserv.api")));
        Frr frr = new Frr(host, router, directory, zebra, launch(host, run, directory, "vrrpd"));
        waitFor("FRR of " + host + " to be Backup or Master")
                .until(() -> List.of("Backup", "Master").contains(frr.state()));
        return frr;
    }

    private static LabProcess launch(Host host, String run, Path directory, String program) {
        return host.start(
                run + "-" + program,
                "unshare",
                "--mount",
                "sh",
                "-c",
                AS_ROOT,
                directory.toString(),
                program,
                "--config_file=" + directory.resolve(program + ".conf"),
                "--pid_file=" + directory.resolve(program + ".pid"),
                "--vty_socket=" + directory,
                "--socket=" + directory.resolve("zserv.api"),
                "--vty_port=0",
                "--log=stdout");
    }

    /** Creates the interface that carries the VIPs. FRR finds it by its MAC address. */
    private static void createMacvlan(Host host, VirtualRouter router) {
        String macvlan = router.macvlan();
        // The VIPs are local addresses even on a Backup, which would otherwise answer ARP requests for them.
        host.exec("sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore");
        host.succeeds("ip", "link", "del", macvlan);
        host.exec("ip", "link", "add", macvlan, "link", host.interfaceName(), "type", "macvlan", "mode", "bridge");
        host.exec("ip", "link", "set", macvlan, "address", router.mac());
        // For IPv6, FRR sends from this interface's link-local address. By default, that address is derived from the
        // virtual MAC address, and would be the same on all routers.
        host.exec("ip", "link", "set", macvlan, "addrgenmode", router.isIpv6() ? "random" : "none");
        for (String address : router.addresses()) {
            List<String> add = new ArrayList<>(List.of("ip", "addr", "add", address, "dev", macvlan));
            if (router.isIpv6()) {
                add.add("nodad");
            }
            host.exec(add.toArray(String[]::new));
        }
        host.exec("ip", "link", "set", macvlan, "up");
    }

    /** Returns the router's part of {@code show vrrp json}, or a missing node if vrrpd does not respond. */
    private JsonNode queryStatus() {
        try {
            return JSON.readTree(vty("show vrrp json")).path(0).path(router.isIpv6() ? "v6" : "v4");
        } catch (IOException e) {
            return JSON.missingNode();
        }
    }

    /**
     * Sends commands to vrrpd's VTY socket, and returns the last response. This replaces vtysh, which only works if its
     * PAM configuration is installed.
     */
    private String vty(String... commands) throws IOException {
        try (SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve("vrrpd.vty")))) {
            InputStream in = new BufferedInputStream(Channels.newInputStream(socket));
            StringBuilder response = new StringBuilder();
            for (String command : commands) {
                socket.write(StandardCharsets.UTF_8.encode(command + "\0"));
                response.setLength(0);
                for (int next = in.read(); next > 0; next = in.read()) {
                    response.append((char) next);
                }
                // A response ends with three zero bytes and a status byte. The loop has consumed the first zero.
                in.skipNBytes(3);
            }
            return response.toString();
        }
    }

    /** Returns {@code Initialize}, {@code Backup} or {@code Master}, or an empty string if vrrpd does not respond. */
    public String state() {
        return queryStatus().path("status").asText();
    }

    /** Waits until FRR reports the given state. */
    public void awaitState(String state, Duration limit) {
        waitFor("FRR of " + host + " to be " + state, limit).until(() -> state(), equalTo(state));
    }

    /** Returns how many advertisements FRR has accepted. It neither counts nor logs those that it rejects. */
    public long advertisementsReceived() {
        return queryStatus().path("stats").path("adverRx").asLong();
    }

    /** Returns the vrrpd process. */
    public LabProcess process() {
        return vrrpd;
    }

    /**
     * Stops FRR gracefully, so that it resigns and zebra sets the interface to protodown. A signal alone is not enough,
     * because vrrpd may exit before zebra has read that request, which would leave the VIPs in use.
     */
    public void stop() {
        try {
            vty(
                    "enable",
                    "configure terminal",
                    "interface " + host.interfaceName(),
                    "vrrp " + router.id() + " shutdown",
                    "end");
        } catch (IOException e) {
            throw new LabException("FRR of " + host + " does not respond", e);
        }
        waitFor("the addresses of FRR of " + host + " to be released")
                .until(() -> router.addresses().stream()
                        .noneMatch(address -> host.holds(address.substring(0, address.indexOf('/')))));
        vrrpd.signal("TERM");
        vrrpd.awaitExit(Polling.LIMIT);
        zebra.signal("TERM");
        zebra.awaitExit(Polling.LIMIT);
    }

    /** Kills FRR. The interface keeps its state, so a Master's VIPs remain reachable. */
    public void kill() {
        vrrpd.close();
        zebra.close();
    }

    @Override
    public void close() {
        kill();
    }
}
