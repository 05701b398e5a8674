package dev.holdfast.vrrp.engine;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.vrrp.engine.ffi.NetworkNamespace;
import dev.holdfast.vrrp.engine.status.EngineListener;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A test network of hosts in network namespaces, connected by a bridge in a separate namespace. Host N has eth0 with
 * 10.77.0.N/24 and the MAC 02:00:0a:4d:00:N. Closing the network removes its namespaces and processes, and creating one
 * removes the namespaces that killed test runs left behind.
 */
final class TestNet implements AutoCloseable {
    private static final String PREFIX = "hfe";
    private static final AtomicInteger SERIAL = new AtomicInteger();

    private final String name = PREFIX + ProcessHandle.current().pid() + "x" + SERIAL.incrementAndGet();
    private final List<String> namespaces = new ArrayList<>();
    private final List<Process> processes = new ArrayList<>();

    /** Skips the test if network namespaces cannot be created. */
    static void assumePossible() {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root for network namespaces");
        assumeTrue(Files.isExecutable(Path.of("/usr/sbin/ip")) || Files.isExecutable(Path.of("/sbin/ip")), "needs ip");
    }

    TestNet(int... hosts) {
        removeLeftovers();
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        String bridge = namespace("sw");
        exec(bridge, "ip link add br0 type bridge forward_delay 0");
        exec(bridge, "ip link set br0 up");
        for (int host : hosts) {
            addHost(host);
        }
    }

    private void addHost(int host) {
        String namespace = namespace("h" + host);
        exec(namespace, "ip link set lo up");
        exec(namespace, "sysctl -qw net.ipv6.conf.all.disable_ipv6=1");
        plug(host);
    }

    /** Runs a task on a thread in the host's network namespace, and returns its result. */
    <T> T inside(int host, Callable<T> work) throws Exception {
        FutureTask<T> task = new FutureTask<>(work);
        threads(host).newThread(task).start();
        return task.get();
    }

    /** Adds another host to the network. */
    void plugAnother(int host) {
        addHost(host);
    }

    /** Creates a host's eth0 and connects it to the bridge. This also reverts {@link #unplug}. */
    void plug(int host) {
        String port = "p" + host;
        exec(name + "sw", "ip link add " + port + " type veth peer name eth0 netns " + name + "h" + host);
        exec(name + "sw", "ip link set " + port + " master br0 up");
        String mac = "02:00:0a:4d:00:%02x".formatted(host);
        on(host, "ip link set eth0 address " + mac);
        on(host, "ip addr add 10.77.0." + host + "/24 dev eth0");
        on(host, "ip link set eth0 up");
    }

    /** Connects two hosts directly with a veth pair. The first host's end has the MAC 02:00:0a:4e:00:HOST. */
    void wire(int host, String device, int other, String otherDevice) {
        on(host, "ip link add " + device + " type veth peer name " + otherDevice + " netns " + name + "h" + other);
        on(host, "ip link set " + device + " address 02:00:0a:4e:00:%02x".formatted(host));
        on(host, "ip link set " + device + " up");
        on(other, "ip link set " + otherDevice + " up");
    }

    /** Gives the hosts a second link on a separate bridge: eth1 with 10.78.0.N/24. */
    void addSecondLink(int... hosts) {
        exec(name + "sw", "ip link add br1 type bridge forward_delay 0");
        exec(name + "sw", "ip link set br1 up");
        for (int host : hosts) {
            String port = "q" + host;
            exec(name + "sw", "ip link add " + port + " type veth peer name eth1 netns " + name + "h" + host);
            exec(name + "sw", "ip link set " + port + " master br1 up");
            on(host, "ip addr add 10.78.0." + host + "/24 dev eth1");
            on(host, "ip link set eth1 up");
        }
    }

    /** Like {@link #carrier}, for the host's second link. */
    void secondCarrier(int host, boolean up) {
        exec(name + "sw", "ip link set q" + host + (up ? " up" : " down"));
    }

    /** Like {@link #cut}, for the host's second link. */
    void cutSecond(int host, boolean cut) {
        exec(name + "sw", "bridge link set dev q" + host + " state " + (cut ? 0 : 3));
    }

    /** Enables IPv6 on the hosts, with fd00:77::N/64 and a link-local address that are usable on return. */
    void enableIpv6(int... hosts) {
        for (int host : hosts) {
            on(host, "sysctl -qw net.ipv6.conf.all.accept_dad=0 net.ipv6.conf.eth0.accept_dad=0");
            on(host, "sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.eth0.disable_ipv6=0");
            on(host, "ip addr add fd00:77::" + host + "/64 dev eth0 nodad");
        }
        // The kernel adds the link-local address in the background.
        for (int host : hosts) {
            await().until(() ->
                    on(host, "ip -6 addr show dev eth0 scope link -tentative").contains("fe80:"));
        }
    }

    boolean hasIpv6Address(int host, String address) {
        return on(host, "ip -o -6 addr show dev eth0").contains(" " + address + "/");
    }

    /** Deletes a host's eth0. */
    void unplug(int host) {
        on(host, "ip link del eth0");
    }

    /** Blocks or unblocks a host's frames at the switch, while its link stays up. */
    void cut(int host, boolean cut) {
        exec(name + "sw", "bridge link set dev p" + host + " state " + (cut ? 0 : 3));
    }

    /** Makes the switch send a host's multicast back to it. */
    void reflect(int host) {
        exec(name + "sw", "bridge link set dev p" + host + " hairpin on");
    }

    /** Sets the host's switch port up or down, so that the host gains or loses its carrier. */
    void carrier(int host, boolean up) {
        exec(name + "sw", "ip link set p" + host + (up ? " up" : " down"));
    }

    /** Returns the host on whose port the switch last saw the MAC, or 0 if the switch has no entry for it. */
    int hostWithMac(String mac) {
        return exec(name + "sw", "bridge fdb show br br0")
                .lines()
                .filter(line -> line.startsWith(mac + " dev p"))
                .mapToInt(line -> Integer.parseInt(line.replaceFirst(".* dev p(\\d+) .*", "$1")))
                .findFirst()
                .orElse(0);
    }

    ThreadFactory threads(int host) {
        return NetworkNamespace.threadsIn(name + "h" + host);
    }

    /**
     * Starts an engine on a host. As in the agent, it uses real-time scheduling if permitted, so that a busy machine
     * does not delay its advertisements.
     */
    VrrpEngine engine(int host, EngineListener listener) {
        VrrpEngine engine = new VrrpEngine(listener, threads(host));
        engine.realTime(true).join();
        return engine;
    }

    /** Runs a command on a host and returns its output. Throws if the command fails. */
    String on(int host, String command) {
        return exec(name + "h" + host, command);
    }

    /** Starts a process on a host. {@link #close} kills it if it is still running. */
    Process start(int host, Path output, String... command) throws IOException {
        List<String> line = new ArrayList<>(List.of("nsenter", "--net=/run/netns/" + name + "h" + host));
        line.addAll(List.of(command));
        Process process = new ProcessBuilder(line)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        processes.add(process);
        return process;
    }

    boolean hasAddress(int host, String address) {
        return on(host, "ip -o -4 addr show").contains(" " + address + "/");
    }

    private String namespace(String suffix) {
        String namespace = name + suffix;
        run("ip netns add " + namespace);
        namespaces.add(namespace);
        return namespace;
    }

    private static String exec(String namespace, String command) {
        return run("nsenter --net=/run/netns/" + namespace + " " + command);
    }

    static String run(String command) {
        try {
            Process process = new ProcessBuilder(List.of(command.split(" ", -1)))
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() != 0) {
                throw new IllegalStateException(command + ": " + output);
            }
            return output;
        } catch (IOException e) {
            throw new IllegalStateException(command, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(command, e);
        }
    }

    private static synchronized void removeLeftovers() {
        for (String line : run("ip netns list").lines().toList()) {
            String namespace = line.replaceFirst(" .*", "");
            if (namespace.matches(PREFIX + "\\d+x\\d+(sw|h\\d+)")) {
                long pid = Long.parseLong(namespace.substring(PREFIX.length(), namespace.indexOf('x')));
                if (ProcessHandle.of(pid).isEmpty()) {
                    run("ip netns del " + namespace);
                }
            }
        }
    }

    @Override
    public synchronized void close() {
        for (Process process : processes) {
            List<ProcessHandle> all = new ArrayList<>(process.descendants().toList());
            all.add(process.toHandle());
            all.forEach(ProcessHandle::destroyForcibly);
            try {
                process.waitFor(5, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        processes.clear();
        for (String namespace : namespaces) {
            try {
                run("ip netns del " + namespace);
            } catch (IllegalStateException e) {
                System.err.println("left behind: " + e.getMessage());
            }
        }
        namespaces.clear();
    }
}
