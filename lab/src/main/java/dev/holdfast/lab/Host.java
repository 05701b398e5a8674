package dev.holdfast.lab;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/** A test host, which consists of a network namespace with an interface on the lab's switch, and a directory. */
public final class Host {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Lab lab;
    private final String name;
    private final String namespace;
    private final String interfaceName;
    private final String address;
    private final String cidr;
    private final Path directory;
    private volatile Link link;

    Host(Lab lab, String name, String namespace, String interfaceName, String cidr, Path directory) {
        this.lab = lab;
        this.name = name;
        this.namespace = namespace;
        this.interfaceName = interfaceName;
        this.cidr = cidr;
        this.address = cidr.substring(0, cidr.indexOf('/'));
        this.directory = directory;
        this.link = attach(interfaceName, cidr);
    }

    /**
     * Connects an additional interface to the switch, and brings it up.
     *
     * @param cidr the interface's address, such as {@code 10.77.0.50/24}
     */
    public Link attach(String newInterface, String cidr) {
        String port = lab.nextPort();
        Command.run(
                        "ip",
                        "-n",
                        namespace,
                        "link",
                        "add",
                        newInterface,
                        "type",
                        "veth",
                        "peer",
                        "name",
                        port,
                        "netns",
                        lab.switchNamespace())
                .orThrow();
        Command.run("ip", "-n", lab.switchNamespace(), "link", "set", port, "master", "br0", "up")
                .orThrow();
        Command.run("ip", "-n", namespace, "addr", "add", cidr, "dev", newInterface)
                .orThrow();
        Command.run("ip", "-n", namespace, "link", "set", newInterface, "up").orThrow();
        return new Link(lab.switchNamespace(), port);
    }

    /** Recreates the primary interface after {@link Link#remove}, with the same name and address but a new MAC. */
    public void restoreLink() {
        link = attach(interfaceName, cidr);
    }

    public String name() {
        return name;
    }

    /** Returns the name of the network namespace, as {@code ip netns} shows it. */
    public String namespace() {
        return namespace;
    }

    /** Returns the name of the primary interface. */
    public String interfaceName() {
        return interfaceName;
    }

    /** Returns the host's own IP address, without a prefix length. */
    public String address() {
        return address;
    }

    /** Returns the directory for the host's files, which is deleted when the lab is closed. */
    public Path directory() {
        return directory;
    }

    /** Returns the cable of the primary interface. */
    public Link link() {
        return link;
    }

    /** Writes a file to the host's directory. */
    public Path write(String fileName, String text) {
        try {
            return Files.writeString(directory.resolve(fileName), text);
        } catch (IOException e) {
            throw new LabException("cannot write " + fileName + " for " + name, e);
        }
    }

    /** Writes a script to the host's directory, and makes it executable for all users. */
    public Path writeScript(String fileName, String text) {
        return setPermissions(write(fileName, text), "rwxr-xr-x");
    }

    /** Writes a file to the host's directory, and makes it readable only by its owner. */
    public Path writeSecret(String fileName, String text) {
        return setPermissions(write(fileName, text), "rw-------");
    }

    private Path setPermissions(Path file, String permissions) {
        try {
            return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
        } catch (IOException e) {
            throw new LabException("cannot set " + file.getFileName() + " of " + name + " to " + permissions, e);
        }
    }

    /** Returns the contents of a file in the host's directory, or an empty string if there is no such file. */
    public String read(String fileName) {
        try {
            Path file = directory.resolve(fileName);
            return Files.exists(file) ? Files.readString(file, StandardCharsets.UTF_8) : "";
        } catch (IOException e) {
            throw new LabException("cannot read " + fileName + " of " + name, e);
        }
    }

    /**
     * Runs a command on the host to completion.
     *
     * @return its standard output
     * @throws LabException if it fails or takes longer than {@link Polling#LIMIT}
     */
    public String exec(String... command) {
        return exec(Polling.LIMIT, command);
    }

    /** Like {@link #exec(String...)}, with a custom timeout. */
    public String exec(Duration limit, String... command) {
        return Command.run(limit, inside(List.of(command)), directory).orThrow().out();
    }

    /** Runs a command on the host, and returns its result even if it fails. */
    Command.Output run(String... command) {
        return run(Polling.LIMIT, command);
    }

    /** Like {@link #run(String...)}, with a custom timeout. */
    Command.Output run(Duration limit, String... command) {
        return Command.run(limit, inside(List.of(command)), directory);
    }

    /** Runs a command on the host, and returns whether it succeeded. */
    public boolean succeeds(String... command) {
        return Command.run(Polling.LIMIT, inside(List.of(command)), directory).ok();
    }

    /**
     * Starts a process on the host. It is killed when the lab is closed.
     *
     * @param processName names the process in its log file and in dumps, and must be unique on this host
     */
    public LabProcess start(String processName, String... command) {
        return start(processName, List.of(command), List.of());
    }

    /** Like {@link #start(String, String...)}, with additional environment variables as {@code NAME=value}. */
    public LabProcess start(String processName, List<String> command, List<String> environment) {
        LabProcess process = LabProcess.start(
                name + "/" + processName,
                inside(command),
                directory,
                directory.resolve(processName + ".log"),
                environment);
        lab.register(process);
        return process;
    }

    /** Runs a task on a new thread in the host's network namespace, so that its sockets belong to this host. */
    public <T> T call(Callable<T> task) {
        return NetNs.call(namespacePath(), task);
    }

    Path namespacePath() {
        return Lab.NAMESPACES.resolve(namespace);
    }

    private List<String> inside(List<String> command) {
        // Avoid "ip netns exec", because it remounts /sys, which hides the cgroups from Docker.
        List<String> full = new ArrayList<>(List.of("nsenter", "--net=" + namespacePath(), "--"));
        if (Files.exists(Path.of("/run/docker.sock"))) {
            // Hide this machine's Docker socket. An agent would otherwise connect to it, and might modify a real Swarm.
            full.addAll(List.of(
                    "unshare",
                    "--mount",
                    "--propagation=slave",
                    "sh",
                    "-c",
                    "mount -t tmpfs tmpfs /run && exec \"$@\"",
                    "sh"));
        }
        full.addAll(command);
        return full;
    }

    /** Returns the host's IPv4 routing rules, except for the three that the kernel starts with. */
    public List<String> routingRules() {
        return routingRules("-4");
    }

    private List<String> routingRules(String family) {
        return run("ip", family, "rule", "show")
                .out()
                .lines()
                .filter(rule -> !rule.matches("\\d+:\\s+from all lookup (local|main|default)\\s*"))
                .toList();
    }

    /** Deletes the routing rules that were added since the host was created, as a loss of power does. */
    public void dropRoutingRules() {
        for (String family : List.of("-4", "-6")) {
            routingRules(family)
                    .forEach(rule -> exec("ip", family, "rule", "del", "pref", rule.substring(0, rule.indexOf(':'))));
        }
    }

    /** Returns whether the address is currently assigned to one of the host's interfaces. */
    public boolean holds(String ip) {
        return addresses().contains(ip);
    }

    /**
     * Returns the host's addresses without prefix lengths. Interfaces that are protodown are skipped, because
     * {@link Frr} uses that flag to disable a VIP that stays assigned while its router is not MASTER.
     */
    public List<String> addresses() {
        List<String> addresses = new ArrayList<>();
        for (JsonNode device : json("addr", "show")) {
            if (device.path("proto_down").asBoolean()) {
                continue;
            }
            for (JsonNode info : device.path("addr_info")) {
                addresses.add(info.path("local").asText());
            }
        }
        return addresses;
    }

    /** Returns the MAC address of the primary interface, in lowercase with colons. */
    public String mac() {
        return json("link", "show", "dev", interfaceName)
                .path(0)
                .path("address")
                .asText();
    }

    /** Returns the MAC address for the given IP in this host's neighbor table, if there is a usable entry. */
    public Optional<String> neighbor(String ip) {
        String mac = json("neigh", "show", ip).path(0).path("lladdr").asText("");
        return mac.isEmpty() ? Optional.empty() : Optional.of(mac);
    }

    private JsonNode json(String... ipArguments) {
        List<String> command = new ArrayList<>(List.of("ip", "-j", "-n", namespace));
        command.addAll(List.of(ipArguments));
        String out = Command.run(Polling.LIMIT, command).orThrow().out();
        try {
            return JSON.readTree(out.isBlank() ? "[]" : out);
        } catch (JsonProcessingException e) {
            throw new LabException("invalid JSON from " + command + ": " + out, e);
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
