package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A small network of test hosts on this machine. Each host is a network namespace, and the switch that connects them is
 * a bridge in another namespace, so the machine's own network is never touched.
 *
 * <p>Everything is removed when the lab is closed or the JVM exits. If the JVM is killed, the next lab that starts
 * cleans up after it.
 *
 * <p>Labs can run concurrently, because their namespaces, directories and cgroups are named after a unique ID. They all
 * use the subnet 10.77.0.0/24 and the gateway 10.77.0.1.
 */
public final class Lab implements AutoCloseable {
    static final Path NAMESPACES = Path.of("/run/netns");

    /** The address of {@link #gateway()}. It is every host's default route, even if the lab has no gateway host. */
    public static final String GATEWAY = "10.77.0.1";

    private static final String DIRECTORY_PREFIX = "holdfast-lab-";
    private static final String OWNER_FILE = "owner";
    private static final String SUBNET = "10.77.0.";
    private static final int FIRST_HOST = 11;

    private final String id;
    private final Path directory;
    private final Map<String, Host> hosts = new LinkedHashMap<>();
    private final List<LabProcess> processes = new ArrayList<>();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private final AtomicInteger ports = new AtomicInteger();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Thread shutdownHook = new Thread(this::remove, "lab-shutdown");

    private Lab(String id, Path directory) {
        this.id = id;
        this.directory = directory;
    }

    /**
     * Creates a lab with a switch and no hosts.
     *
     * @throws LabException if this machine lacks prerequisites, all of which the message lists
     */
    public static Lab create() {
        return create("test");
    }

    /**
     * Creates a lab with a label, by which {@link #findJvms} can find it.
     *
     * @param purpose a single word
     */
    public static Lab create(String purpose) {
        Preflight.require();
        sweep();
        Lab lab = reserve(purpose);
        Runtime.getRuntime().addShutdownHook(lab.shutdownHook);
        try {
            lab.makeSwitch();
        } catch (RuntimeException e) {
            lab.close();
            throw e;
        }
        return lab;
    }

    /** Picks an unused four-character ID, and claims it by creating the lab's directory. */
    private static Lab reserve(String purpose) {
        Path base = base();
        while (true) {
            String id = Integer.toString(
                    ThreadLocalRandom.current().nextInt(36 * 36 * 36, 36 * 36 * 36 * 36), Character.MAX_RADIX);
            Path directory = base.resolve(DIRECTORY_PREFIX + id);
            try {
                // Write the owner file before the directory gets its final name, because sweep() removes a lab
                // directory that has no owner.
                Path staging = Files.createTempDirectory(base, ".holdfast-lab-draft");
                ProcessHandle me = ProcessHandle.current();
                Files.writeString(
                        staging.resolve(OWNER_FILE), me.pid() + " " + startTicks(me.pid()) + " " + purpose + "\n");
                // Hooks and scripts on the hosts may run as other users.
                Command.run("chmod", "755", staging.toString()).orThrow();
                Files.move(staging, directory, StandardCopyOption.ATOMIC_MOVE);
                return new Lab(id, directory);
            } catch (FileAlreadyExistsException e) {
                // Another lab has this ID, so try again with a new one.
            } catch (IOException e) {
                throw new LabException("cannot create the lab's directory in " + base, e);
            }
        }
    }

    private static Path base() {
        return Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
    }

    private void makeSwitch() {
        String namespace = switchNamespace();
        Command.run("ip", "netns", "add", namespace).orThrow();
        // Disable multicast snooping, which would withhold advertisements from ports that have not joined the group
        // yet.
        Command.run(
                        "ip",
                        "-n",
                        namespace,
                        "link",
                        "add",
                        "br0",
                        "type",
                        "bridge",
                        "stp_state",
                        "0",
                        "mcast_snooping",
                        "0",
                        "forward_delay",
                        "0")
                .orThrow();
        // Promiscuous mode lets a sniffer on the bridge also see frames that are forwarded between two ports.
        Command.run("ip", "-n", namespace, "link", "set", "br0", "up", "promisc", "on")
                .orThrow();
        // If Docker has loaded br_netfilter, every bridged frame passes through iptables, and the CPU time is charged
        // to the sender. That would distort measurements.
        Command.run(
                        "ip",
                        "netns",
                        "exec",
                        namespace,
                        "sh",
                        "-c",
                        "for f in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $f ] || echo 0 > $f; done")
                .orThrow();
    }

    /** Returns the unique ID that appears in the names of the lab's namespaces, directory and cgroup. */
    public String id() {
        return id;
    }

    /** Returns the directory that contains the lab's files. */
    public Path directory() {
        return directory;
    }

    String switchNamespace() {
        return namespaceOf("switch");
    }

    private String namespaceOf(String name) {
        return "hf-" + id + "-" + name;
    }

    String nextPort() {
        return "port" + ports.incrementAndGet();
    }

    /** Creates a host with an interface {@code eth0} and the next free address, starting at 10.77.0.11. */
    public synchronized Host host(String name) {
        long ordinary = hosts.values().stream()
                .filter(host ->
                        host.address().startsWith(SUBNET) && !host.address().equals(GATEWAY))
                .count();
        return host(name, "eth0", SUBNET + (FIRST_HOST + ordinary) + "/24");
    }

    /**
     * Creates a host with a specific interface name and address.
     *
     * @param name up to 10 letters and digits
     * @param cidr the address with its prefix length
     */
    public synchronized Host host(String name, String interfaceName, String cidr) {
        String namespace = namespaceOf(name);
        Path hostDirectory = directory.resolve(name);
        try {
            Files.createDirectory(hostDirectory);
        } catch (IOException e) {
            throw new LabException("host " + name + " already exists, or its directory cannot be created", e);
        }
        Command.run("ip", "netns", "add", namespace).orThrow();
        Command.run("ip", "-n", namespace, "link", "set", "lo", "up").orThrow();
        // Disable duplicate address detection, so that IPv6 addresses are usable immediately.
        Command.run(
                        "nsenter",
                        "--net=" + NAMESPACES.resolve(namespace),
                        "sh",
                        "-c",
                        "cd /proc/sys/net/ipv6/conf && for c in all default; do echo 0 > $c/accept_dad; done || true")
                .orThrow();
        Host host = new Host(this, name, namespace, interfaceName, cidr, hostDirectory);
        if (cidr.startsWith(SUBNET) && !host.address().equals(GATEWAY)) {
            Command.run("ip", "-n", namespace, "route", "add", "default", "via", GATEWAY)
                    .orThrow();
        }
        hosts.put(name, host);
        return host;
    }

    /** Creates the host that is the default gateway of all others, and thus the agents' default witness. */
    public Host gateway() {
        return host("gw", "eth0", GATEWAY + "/24");
    }

    /** Returns all hosts, in order of creation. */
    public synchronized List<Host> hosts() {
        return List.copyOf(hosts.values());
    }

    /** Returns the hosts that currently have the address. */
    public List<Host> ownersOf(String ip) {
        return hosts().stream().filter(host -> host.holds(ip)).toList();
    }

    /**
     * Waits until the given host is the only one that has the address.
     *
     * @throws org.awaitility.core.ConditionTimeoutException on timeout
     */
    public void awaitSoleOwner(Host host, String ip, Duration limit) {
        waitFor("the owners of " + ip, limit).until(() -> ownersOf(ip), equalTo(List.of(host)));
    }

    /** Starts capturing the VRRP advertisements and ARP packets that pass through the switch. */
    public Sniffer sniff() {
        return sniff("br0");
    }

    /**
     * Starts capturing on one host's switch port. This only records frames that are actually sent to or from that host,
     * so a frame that a fault dropped elsewhere is not mistaken for one that the host received.
     */
    public Sniffer sniff(Host host) {
        return sniff(host.link().port());
    }

    /** Starts capturing only this host's own advertisements, which keeps the capture small during a flood. */
    Sniffer sniffAdvertisementsOf(Host host) {
        return sniff(host.link().port(), "ip proto 112 and src host " + host.address());
    }

    private Sniffer sniff(String switchInterface) {
        return sniff(switchInterface, "arp or ip proto 112 or ip6 proto 112");
    }

    private Sniffer sniff(String switchInterface, String filter) {
        return new Sniffer(start(
                "sniffer" + nextPort(),
                List.of(
                        "tcpdump",
                        "-i",
                        switchInterface,
                        "-n",
                        "-l",
                        "--immediate-mode",
                        "--time-stamp-precision=nano",
                        "-Z",
                        "root",
                        "-s",
                        "200",
                        "-e",
                        "-tttt",
                        filter)));
    }

    private LabProcess start(String processName, List<String> command) {
        List<String> inside =
                new ArrayList<>(List.of("nsenter", "--net=" + NAMESPACES.resolve(switchNamespace()), "--"));
        inside.addAll(command);
        LabProcess process = LabProcess.start(
                "switch/" + processName, inside, directory, directory.resolve(processName + ".log"), List.of());
        register(process);
        return process;
    }

    /** Starts recording which of the existing hosts owns the address, and when. */
    public VipWatch watch(String ip) {
        return new VipWatch(ip, hosts());
    }

    synchronized void register(LabProcess process) {
        processes.add(process);
    }

    /** Registers a resource to close before the hosts are removed. Resources are closed in reverse order. */
    public synchronized void closeWithLab(AutoCloseable resource) {
        resources.add(resource);
    }

    /** Returns diagnostics for a failure: each host's addresses, neighbors and rules, and the end of each log. */
    public String dump() {
        StringBuilder dump = new StringBuilder();
        for (Host host : hosts()) {
            dump.append("==== ")
                    .append(host)
                    .append(" (")
                    .append(host.namespace())
                    .append(")\n");
            dump.append(Command.run("ip", "-n", host.namespace(), "-br", "addr").out());
            dump.append(Command.run("ip", "-n", host.namespace(), "neigh").out());
            dump.append(Command.run("ip", "-n", host.namespace(), "rule").out());
        }
        List<LabProcess> printed;
        synchronized (this) {
            printed = List.copyOf(processes);
        }
        for (LabProcess process : printed) {
            // Skip the address monitors of VipWatch.
            if (process.name().contains("monitor")) {
                continue;
            }
            List<LabProcess.Line> lines = process.lines();
            dump.append("==== ").append(process.name()).append(process.isAlive() ? " (running)" : " (exited)");
            dump.append(", the last lines of ").append(lines.size()).append('\n');
            lines.stream()
                    .skip(Math.max(0, lines.size() - 120))
                    .forEach(line -> dump.append(line.at())
                            .append("  ")
                            .append(line.text())
                            .append('\n'));
        }
        return dump.toString();
    }

    /** Copies the complete logs of all processes, and the agents' state directories, into an existing directory. */
    public void copyLogs(Path target) {
        // Ignore the exit status, because a pattern may match nothing, and the agents may be replacing their files.
        Command.run(
                Polling.LIMIT,
                List.of(
                        "sh",
                        "-c",
                        "cp -r --parents */*.log */state \"$0\"",
                        target.toAbsolutePath().toString()),
                directory);
    }

    /** Removes the lab with everything in it. May be called more than once. */
    @Override
    public void close() {
        remove();
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException e) {
            // The JVM is shutting down. The hook will still run, but has nothing left to do.
        }
    }

    private void remove() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        List<AutoCloseable> closing;
        List<LabProcess> ending;
        synchronized (this) {
            closing = List.copyOf(resources).reversed();
            ending = List.copyOf(processes);
        }
        // Thaw first, because frozen processes cannot be killed under cgroup v1.
        Cgroups.thaw(cgroup());
        for (AutoCloseable resource : closing) {
            try {
                resource.close();
            } catch (Exception e) {
                // Carry on, so that the processes are still killed and the namespaces removed.
            }
        }
        ending.stream().filter(LabProcess::isAlive).forEach(LabProcess::kill);
        destroy(id, directory);
    }

    /** Removes the labs of JVMs that no longer exist. Labs of running JVMs are never touched. */
    public static void sweep() {
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(base(), DIRECTORY_PREFIX + "*")) {
            for (Path dead : directories) {
                if (owner(dead).isEmpty()) {
                    destroy(dead.getFileName().toString().substring(DIRECTORY_PREFIX.length()), dead);
                }
            }
        } catch (IOException e) {
            throw new LabException("cannot search for abandoned labs in " + base(), e);
        }
    }

    /** Returns the running JVMs that own a lab with the given purpose. */
    public static List<ProcessHandle> findJvms(String purpose) {
        List<ProcessHandle> owners = new ArrayList<>();
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(base(), DIRECTORY_PREFIX + "*")) {
            for (Path found : directories) {
                Optional<ProcessHandle> owner = owner(found);
                if (owner.isPresent() && ownerRecord(found).endsWith(" " + purpose)) {
                    owners.add(owner.get());
                }
            }
        } catch (IOException e) {
            throw new LabException("cannot search for labs in " + base(), e);
        }
        return owners;
    }

    /** Returns the JVM that created the lab, or empty if it has exited. */
    private static Optional<ProcessHandle> owner(Path labDirectory) {
        String[] words = ownerRecord(labDirectory).split(" ", -1);
        if (words.length < 3) {
            return Optional.empty();
        }
        long pid = Long.parseLong(words[0]);
        // Compare the start times, in case another process has reused the PID.
        return startTicks(pid).equals(words[1]) ? ProcessHandle.of(pid) : Optional.empty();
    }

    /** Returns the owner file's line, {@code PID START_TICKS PURPOSE}, or an empty string if it is unreadable. */
    private static String ownerRecord(Path labDirectory) {
        try {
            return Files.readString(labDirectory.resolve(OWNER_FILE)).strip();
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the start time in clock ticks since boot (field 22 in proc(5)), or "gone" if the process has exited. */
    private static String startTicks(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
            // The second field is the command name in parentheses, which may itself contain spaces and parentheses.
            return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19];
        } catch (IOException e) {
            return "gone";
        }
    }

    private static void destroy(String id, Path directory) {
        List<String> namespaces = namespacesOf(id);
        Cgroups.thaw(DIRECTORY_PREFIX + id);
        for (String namespace : namespaces) {
            killAll(namespace);
            Command.run("ip", "netns", "del", namespace);
        }
        Cgroups.remove(DIRECTORY_PREFIX + id);
        Command.run(Polling.LIMIT, List.of("rm", "-rf", "--one-file-system", directory.toString()));
    }

    private static List<String> namespacesOf(String id) {
        List<String> namespaces = new ArrayList<>();
        if (!Files.isDirectory(NAMESPACES)) {
            return namespaces;
        }
        try (DirectoryStream<Path> found = Files.newDirectoryStream(NAMESPACES, "hf-" + id + "-*")) {
            found.forEach(path -> namespaces.add(path.getFileName().toString()));
        } catch (IOException e) {
            throw new LabException("cannot list " + NAMESPACES, e);
        }
        return namespaces;
    }

    private static void killAll(String namespace) {
        for (int attempt = 0; attempt < 20; attempt++) {
            String pids = Command.run("ip", "netns", "pids", namespace).out().strip();
            if (pids.isEmpty()) {
                return;
            }
            List<String> kill = new ArrayList<>(List.of("kill", "-s", "KILL", "--"));
            pids.lines().map(String::strip).forEach(kill::add);
            Command.run(Polling.LIMIT, kill);
        }
    }

    /** Returns the name of the cgroup in which this lab's engines place their containers. */
    String cgroup() {
        return DIRECTORY_PREFIX + id;
    }
}
