package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A test fixture of real Docker daemons, each in its own network namespace and all on one bridge. Hosts are
 * numbered from 1, and host N has the address 10.98.0.N. {@link #close} removes everything.
 */
final class DockerCluster implements AutoCloseable {

    private static final String PREFIX = "hfkp" + ProcessHandle.current().pid();

    private final Path directory;
    private final List<String> namespaces = new ArrayList<>();
    private final List<DockerProcess> daemons = new ArrayList<>();
    private final Thread shutdownHook = new Thread(this::removeNamespaces);

    private DockerCluster(Path directory) {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    static DockerCluster start(int hosts, Path directory) throws IOException, InterruptedException {
        removeStaleNamespaces();
        DockerCluster cluster = new DockerCluster(directory);
        try {
            String bridge = cluster.createNamespace("s");
            DockerProcess.run("ip", "-n", bridge, "link", "add", "br0", "type", "bridge");
            DockerProcess.run("ip", "-n", bridge, "link", "set", "br0", "up");
            for (int number = 1; number <= hosts; number++) {
                String host = cluster.createNamespace(Integer.toString(number));
                String port = "p" + number;
                DockerProcess.run(
                        "ip", "-n", host, "link", "add", "eth0", "type", "veth", "peer", "name", port, "netns", bridge);
                DockerProcess.run("ip", "-n", bridge, "link", "set", port, "master", "br0", "up");
                DockerProcess.run("ip", "-n", host, "addr", "add", address(number) + "/24", "dev", "eth0");
                DockerProcess.run("ip", "-n", host, "link", "set", "lo", "up");
                DockerProcess.run("ip", "-n", host, "link", "set", "eth0", "up");
                cluster.daemons.add(DockerProcess.start(host, cluster.directoryOf(number)));
            }
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    static String address(int number) {
        return "10.98.0." + number;
    }

    private Path directoryOf(int number) {
        return directory.resolve("e" + number);
    }

    private String createNamespace(String suffix) throws IOException, InterruptedException {
        String name = PREFIX + suffix;
        DockerProcess.run("ip", "netns", "add", name);
        namespaces.add(name);
        return name;
    }

    DockerProcess daemon(int number) {
        return daemons.get(number - 1);
    }

    /** Takes the host's network link down. */
    void disconnect(int number) throws IOException, InterruptedException {
        DockerProcess.run("ip", "-n", PREFIX + number, "link", "set", "eth0", "down");
    }

    /** Brings the host's network link up again. */
    void reconnect(int number) throws IOException, InterruptedException {
        DockerProcess.run("ip", "-n", PREFIX + number, "link", "set", "eth0", "up");
    }

    /** Rejects incoming connections to the host's Raft port. Its outgoing connections still work. */
    void closeSwarmPort(int number) throws IOException, InterruptedException {
        nft(number, "add table inet closed");
        nft(number, "add chain inet closed input { type filter hook input priority 0; }");
        nft(number, "add rule inet closed input iifname eth0 tcp dport 2377 reject with tcp reset");
    }

    /** Undoes {@link #closeSwarmPort}. */
    void openSwarmPort(int number) throws IOException, InterruptedException {
        nft(number, "delete table inet closed");
    }

    private static void nft(int number, String command) throws IOException, InterruptedException {
        DockerProcess.run("ip", "netns", "exec", PREFIX + number, "nft", command);
    }

    /** Polls the host's Swarm state once. */
    SwarmSnapshot poll(int number) {
        DockerSwarmGateway gateway =
                new DockerSwarmGateway(new DockerConnection(daemon(number).uri()));
        return SwarmClassifier.classify(gateway.observe(), System.nanoTime());
    }

    @Override
    public void close() throws IOException {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        for (DockerProcess daemon : daemons) {
            daemon.close();
        }
        removeNamespaces();
    }

    private void removeNamespaces() {
        namespaces.forEach(DockerCluster::remove);
        namespaces.clear();
    }

    /** Removes the namespaces that killed test runs have left behind. Each name contains the process ID of its run. */
    private static void removeStaleNamespaces() throws IOException, InterruptedException {
        Pattern name = Pattern.compile("hfkp(\\d+?)[s1-9]");
        for (String line : DockerProcess.run("ip", "netns", "list").lines().toList()) {
            String namespace = line.strip().replaceAll(" .*", "");
            Matcher match = name.matcher(namespace);
            if (match.matches()
                    && ProcessHandle.of(Long.parseLong(match.group(1))).isEmpty()) {
                remove(namespace);
            }
        }
    }

    private static void remove(String namespace) {
        try {
            DockerProcess.run("ip", "netns", "del", namespace);
        } catch (IOException e) {
            // The namespace no longer exists.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
