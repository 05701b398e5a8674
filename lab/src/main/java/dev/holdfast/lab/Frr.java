package dev.holdfast.lab;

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
 * FRR's vrrpd on a lab host, with the zebra it needs and files of its own so that any number run on one machine.
 *
 * <p>It never adds or removes an address: the virtual ones are on a macvlan with the virtual MAC all the time, and zebra
 * takes that card's carrier away ("protodown") while the virtual router is not Master. {@link Host#holds} knows that.
 */
public final class Frr implements AutoCloseable {
    /**
     * The package is only unpacked, so its user and groups are missing. The programs run as root, which they accept if
     * it is in their groups, and keep their state in folders of their own.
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
     * What it is told.
     *
     * @param id the virtual router id, 1..255
     * @param version 2 or 3
     * @param priority 1..254
     * @param intervalMillis the advertisement interval: whole seconds in version 2, tens of milliseconds in version 3
     * @param addresses the virtual addresses with prefix lengths, all of one family
     */
    public record VirtualRouter(int id, int version, int priority, int intervalMillis, List<String> addresses) {
        /** Copies the list. */
        public VirtualRouter {
            addresses = List.copyOf(addresses);
        }

        boolean isIpv6() {
            return addresses.getFirst().contains(":");
        }

        /** The MAC address that belongs to the virtual router (RFC 9568 section 7.3). */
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

    /**
     * Makes the network card it needs, as new, starts it and waits until it is Backup or Master.
     */
    public static Frr start(Host host, VirtualRouter router) {
        createMacvlan(host, router);
        String run = "frr" + System.nanoTime();
        Path directory = host.directory().resolve(run);
        try {
            Files.createDirectory(directory);
        } catch (IOException e) {
            throw new LabException("cannot make " + directory, e);
        }
        host.write(run + "/zebra.conf", "log stdout debugging\n");
        host.write(run + "/vrrpd.conf", router.config(host.interfaceName()));

        LabProcess zebra = launch(host, run, directory, "zebra");
        // A vrrpd that finds no zebra tries again after ten seconds only.
        Await.until("zebra of " + host, Await.LIMIT, () -> Files.exists(directory.resolve("zserv.api")));
        Frr frr = new Frr(host, router, directory, zebra, launch(host, run, directory, "vrrpd"));
        Await.until(
                "FRR of " + host + " to be Backup or Master",
                Await.LIMIT,
                () -> List.of("Backup", "Master").contains(frr.state()));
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

    /** The card that FRR looks for by its MAC, and that bears the virtual addresses. */
    private static void createMacvlan(Host host, VirtualRouter router) {
        String macvlan = router.macvlan();
        // The addresses of a Backup are local ones too: without this it would answer ARP for them with its own MAC.
        host.exec("sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore");
        host.succeeds("ip", "link", "del", macvlan);
        host.exec("ip", "link", "add", macvlan, "link", host.interfaceName(), "type", "macvlan", "mode", "bridge");
        host.exec("ip", "link", "set", macvlan, "address", router.mac());
        // Over IPv6 FRR sends from this card's link-local address. Derived from the MAC, as is the default, it would be
        // the same on all routers.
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

    /** What {@code show vrrp json} tells about the virtual router and its family; missing while it does not answer. */
    private JsonNode queryStatus() {
        try {
            return JSON.readTree(vty("show vrrp json")).path(0).path(router.isIpv6() ? "v6" : "v4");
        } catch (IOException e) {
            return JSON.missingNode();
        }
    }

    /** Sends commands as vtysh does, which itself needs its PAM file installed. Returns the last answer. */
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
                // An answer ends with three zeros and a status.
                in.skipNBytes(3);
            }
            return response.toString();
        }
    }

    /** What it says it is: {@code Initialize}, {@code Backup} or {@code Master}; empty while it does not answer. */
    public String state() {
        return queryStatus().path("status").asText();
    }

    /** Waits until it says it is that. */
    public void awaitState(String state, Duration limit) {
        Await.until("FRR of " + host + " to be " + state, limit, () -> state().equals(state));
    }

    /** How many adverts it has taken since its start; those it refuses it neither counts nor logs. */
    public long advertsReceived() {
        return queryStatus().path("stats").path("adverRx").asLong();
    }

    /** The process that speaks VRRP: its log, its signals. */
    public LabProcess process() {
        return vrrpd;
    }

    /**
     * Ends it as an administrator would: it resigns, and zebra takes the card's carrier away. By a signal alone vrrpd may be
     * gone before zebra has read that it should, and the address stays in use.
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
            throw new LabException("FRR of " + host + " does not answer", e);
        }
        Await.until(
                "the addresses of FRR of " + host + " to be out of use",
                Await.LIMIT,
                () -> router.addresses().stream()
                        .noneMatch(address -> host.holds(address.substring(0, address.indexOf('/')))));
        vrrpd.signal("TERM");
        vrrpd.awaitExit(Await.LIMIT);
        zebra.signal("TERM");
        zebra.awaitExit(Await.LIMIT);
    }

    /** Kills it: its card stays as it was, and a Master's address answers on. */
    public void kill() {
        vrrpd.close();
        zebra.close();
    }

    @Override
    public void close() {
        kill();
    }
}
