package dev.holdfast.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Simulates the Docker API of a Swarm that is too large to run for real. Every host is a manager, and the first one is
 * the leader. The mock changes nothing on request, and only records that it was asked to.
 */
public final class MockSwarm {
    private static final String SETTINGS = """
            {"ID":"cluster","Version":{"Index":10},"Spec":{},"JoinTokens":{"Worker":"none","Manager":"none"}}""";

    private static final String NO_LEADER = "rpc error: code = Unknown desc = The swarm does not have a leader."
            + " It's possible that too few managers are online.";

    /** The size of the Swarm. {@code history} is the number of tasks that each replica has, including the running one. */
    public record Size(int services, int replicas, int history) {}

    private final List<Host> hosts;
    private final List<String> changes = new CopyOnWriteArrayList<>();

    /** Caches responses, so that the mock leaves the CPU to the agents. */
    private final Map<List<?>, String> largeLists = new ConcurrentHashMap<>();

    private volatile Size size;
    private volatile int readyHosts;

    public MockSwarm(List<Host> hosts, Size size) {
        this.hosts = hosts;
        this.size = size;
        this.readyHosts = hosts.size();
    }

    void resize(Size newSize) {
        size = newSize;
    }

    /** Lists all but the first {@code count} hosts as down. Without a majority, the Swarm has no leader. */
    void setReadyHosts(int count) {
        readyHosts = count;
    }

    /** Returns the method and path of each request that would have changed something. */
    List<String> changes() {
        return changes;
    }

    /** Starts an agent that uses this Swarm. Earlier hosts have higher priorities. */
    public AgentProcess startAgent(Host host, Lab lab) {
        String config = """
                holdfast {
                  node = %s
                  vrrp.instances.VI_1 { interface = eth0, virtual-router-id = 51, priority = %d, addresses = ["%s/24"] }
                  swarm { docker-host = "%s", heal.restart-docker = ["/bin/false"] }
                }""".formatted(host.name(), 200 - 10 * hosts.indexOf(host), AgentCluster.VIP, serve(host, lab));
        return AgentProcess.start(host, config + AgentCluster.sameSecret(host));
    }

    /** Serves the host's Docker socket until the lab is closed, and returns the value for {@code docker-host}. */
    private String serve(Host host, Lab lab) {
        Path socket = host.directory().resolve("mock.sock");
        try {
            ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            lab.closeWithLab(server);
            server.bind(UnixDomainSocketAddress.of(socket));
            Thread.ofPlatform().daemon().start(() -> accept(server, host));
            lab.closeWithLab(host.call(MockSwarm::openGossipPort));
            return "unix://" + socket;
        } catch (IOException e) {
            throw new LabException("cannot listen on " + socket, e);
        }
    }

    /** Without this port, the agent would report that the overlay networks are broken. */
    private static ServerSocketChannel openGossipPort() throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress(7946));
        Thread.ofPlatform().daemon().start(() -> {
            while (server.isOpen()) {
                try {
                    server.accept().close();
                } catch (IOException e) {
                    // The server was closed, which ends the loop.
                }
            }
        });
        return server;
    }

    private void accept(ServerSocketChannel server, Host host) {
        while (server.isOpen()) {
            try {
                SocketChannel client = server.accept();
                Thread.ofPlatform().daemon().start(() -> respond(client, host));
            } catch (IOException e) {
                // The server was closed, which ends the loop.
            }
        }
    }

    private void respond(SocketChannel client, Host host) {
        try (client;
                BufferedReader in = new BufferedReader(Channels.newReader(client, US_ASCII));
                Writer out = new BufferedWriter(Channels.newWriter(client, US_ASCII))) {
            List<String> head = in.lines().takeWhile(line -> !line.isEmpty()).toList();
            if (head.isEmpty()) {
                return;
            }
            String[] request = head.getFirst().split(" ", -1);
            String target = request[1].replaceFirst("^/v[\\d.]+", "");
            String path = target.replaceFirst("\\?.*", "");
            if (!request[0].equals("GET")) {
                changes.add(request[0] + " " + path);
                out.write(head(501) + "{\"message\":\"not simulated\"}");
            } else if (!hasLeader() && path.matches("/(swarm|nodes|services|tasks).*")) {
                out.write(head(503) + "{\"message\":\"" + NO_LEADER + "\"}");
            } else if (path.equals("/events") && !target.contains("until=")) {
                out.append(head(200)).flush();
                // The stream stays open until the agent closes it.
                in.transferTo(Writer.nullWriter());
            } else {
                writeBody(path, target.contains("desired-state"), host, out.append(head(200)));
            }
        } catch (IOException e) {
            // The agent has closed the connection, as it does in the middle of a list that is too long.
        }
    }

    private static String head(int status) {
        return "HTTP/1.1 " + status + " Mock\r\nApi-Version: 1.45\r\nConnection: close\r\n\r\n";
    }

    private boolean hasLeader() {
        return 2 * readyHosts > hosts.size();
    }

    private void writeBody(String path, boolean onlyRunning, Host host, Writer out) throws IOException {
        Size now = size;
        int tasks = now.services() * now.replicas() * (onlyRunning ? 1 : now.history());
        switch (path) {
            case "/info" -> out.write(info(host));
            case "/swarm" -> out.write(SETTINGS);
            case "/version" -> out.write("{\"ApiVersion\":\"1.45\"}");
            case "/volumes" -> out.write("{\"Volumes\":[]}");
            case "/events" -> {}
            case "/nodes" -> out.write(list(hosts.size(), this::node));
            case "/services" ->
                out.write(largeLists.computeIfAbsent(
                        List.of(path, now), _ -> list(now.services(), i -> """
            {"ID":"%s","Version":{"Index":13},
             "Spec":{"Name":"customer-%s_database","Mode":{"Replicated":{"Replicas":%d}},
              "TaskTemplate":{"ContainerSpec":{"Image":"db:1","Mounts":[{"Type":"volume","Source":"data-%2$s","Target":"/data"}]},
               "Placement":{"Constraints":["node.role==manager"],"Platforms":[{"Architecture":"amd64","OS":"linux"}]}}}}""".formatted(id(i), i, now.replicas()))));
            case "/tasks" ->
                out.write(largeLists.computeIfAbsent(List.of(path, now, tasks), _ -> list(tasks, i -> task(i, now))));
            default -> out.write("[]");
        }
    }

    private static String list(int count, IntFunction<String> element) {
        return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(",", "[", "]"));
    }

    private String info(Host host) {
        String managers = hosts.stream()
                .map(each -> "{\"NodeID\":\"%s\",\"Addr\":\"%s:2377\"}".formatted(nodeId(each), each.address()))
                .collect(Collectors.joining(","));
        return """
            {"ServerVersion":"26.1.5","DockerRootDir":"/nonexistent",
             "Swarm":{"NodeID":"%s","NodeAddr":"%s","LocalNodeState":"active","ControlAvailable":true,"Error":"%s",
              "RemoteManagers":[%s],"Cluster":{"ID":"cluster"}}}""".formatted(nodeId(host), host.address(), hasLeader() ? "" : NO_LEADER, managers);
    }

    private String node(int index) {
        Host host = hosts.get(index);
        boolean ready = index < readyHosts;
        return """
            {"ID":"%s","Version":{"Index":11},"Spec":{"Role":"manager","Availability":"active"},
             "Description":{"Hostname":"%s","Platform":{"Architecture":"x86_64","OS":"linux"}},
             "Status":{"State":"%s","Addr":"%s"},"ManagerStatus":{"Leader":%b,"Reachability":"%s","Addr":"%4$s:2377"}}""".formatted(
                        nodeId(host),
                        host.name(),
                        ready ? "ready" : "down",
                        host.address(),
                        index == 0,
                        ready ? "reachable" : "unreachable");
    }

    /** The running tasks come first. All tasks of a service are on the same host. */
    private String task(int index, Size now) {
        int service = index % now.services();
        int slot = index / now.services() % now.replicas() + 1;
        int age = index / (now.services() * now.replicas());
        String node = nodeId(hosts.get(service % hosts.size()));
        return """
            {"ID":"%s","ServiceID":"%s","Slot":%d,"NodeID":"%s","DesiredState":"%s","CreatedAt":"2020-01-0%6$dT10:00:00.1Z",
             "Status":{"Timestamp":"2020-01-0%6$dT10:00:01.1Z","State":"%5$s"},"Spec":{"ContainerSpec":{"Image":"db:1"}}}""".formatted(id(index), id(service), slot, node, age == 0 ? "running" : "shutdown", 9 - age);
    }

    private String nodeId(Host host) {
        return id(hosts.indexOf(host));
    }

    /** Returns an ID with the length of Swarm's. */
    private static String id(int number) {
        String digits = Integer.toString(number);
        return "x".repeat(25 - digits.length()) + digits;
    }
}
