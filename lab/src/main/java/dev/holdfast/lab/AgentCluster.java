package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.util.ArrayList;
import java.util.List;

/** Sets up a cluster as a user would, with {@code holdfast init} on the first host and {@code join} on the rest. */
public final class AgentCluster {

    /** The cluster's virtual IP. */
    public static final String VIP = "10.77.0.100";

    /** A configuration line that makes the VIP return to the host with the highest priority. */
    public static final String PREEMPT = "\nholdfast.vrrp.instances.VI_1.preempt = true\n";

    private final List<AgentProcess> agents = new ArrayList<>();
    private final List<String> init = new ArrayList<>(List.of("init", "--vip", VIP, "--yes"));
    private String token = "";

    /** Prepares a cluster. The options are added to the {@code holdfast init} command. */
    public AgentCluster(String... initOptions) {
        init.addAll(List.of(initOptions));
    }

    /**
     * Sets up a host, starts its agent, and waits until all running agents are connected to each other. Each host gets a lower
     * priority than the previous one.
     *
     * @param extraConfig lines to append to the generated configuration file
     */
    public AgentProcess add(Host host, String extraConfig) {
        // A reinstalled host takes the place of its old agent.
        agents.removeIf(agent -> agent.host().equals(host));
        if (agents.isEmpty()) {
            setUp(host, init.toArray(String[]::new));
        } else {
            Host first = agents.getFirst().host();
            if (token.isEmpty()) {
                agents.getFirst().process().awaitLine("Peers: listening", Polling.LIMIT);
                token = first.exec(AgentProcess.executable().toString(), "token", "-c", file(first));
            }
            setUp(
                    host,
                    "join",
                    first.address(),
                    "--accept-commands",
                    "--token-file",
                    host.writeSecret("token", token).toString());
        }
        AgentProcess agent = AgentProcess.startWithGeneratedConfig(host, extraConfig);
        agents.add(agent);
        List<AgentProcess> running =
                agents.stream().filter(each -> each.process().isAlive()).toList();
        running.forEach(each -> waitFor(each.host() + " to reach the other agents")
                .until(() -> each.status().at("/peers/connected").asInt() >= running.size() - 1));
        return agent;
    }

    /**
     * Like {@link #add(Host, String)}, but also tells the agent how to reach and restart the given engine. A lab engine
     * has a nonstandard socket path, and is not managed by systemd.
     */
    public AgentProcess add(Dockerd engine, String extraConfig) {
        return add(
                engine.host(),
                "holdfast.swarm.docker-host = \"" + engine.url() + "\"\nholdfast.swarm." + engine.restartSetting()
                        + "\n" + extraConfig);
    }

    /** Returns configuration lines that give every host the same cluster token, without running init or join. */
    public static String sameSecret(Host host) {
        return "\nholdfast.peers { secret.file = \"%s\", sign-adverts = always }\n"
                .formatted(host.writeSecret("peers", "a secret of more than thirty-two bytes\n"));
    }

    /** Runs {@code holdfast init} or {@code holdfast join} on the host, which generates its holdfast.conf. */
    private static void setUp(Host host, String... arguments) {
        List<String> command = new ArrayList<>(List.of(AgentProcess.executable().toString()));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--node", host.name(), "--output", file(host)));
        host.exec(command.toArray(String[]::new));
    }

    private static String file(Host host) {
        return host.directory().resolve("holdfast.conf").toString();
    }
}
