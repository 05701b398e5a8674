package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * The nginx example on two managers and a worker, with a client. Its methods disrupt the service in various ways, and
 * return what the client experienced.
 */
public final class NginxSite {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final SwarmCluster cluster;
    private final Dockerd manager;
    private final ShortRequests client;

    /** Starts the Swarm, the service and the client. No host owns the VIP until a VRRP daemon is started. */
    public NginxSite(Lab lab) {
        cluster = SwarmCluster.start(lab, 2, 1);
        manager = cluster.managers().getFirst();
        manager.docker("service", "rm", "web");
        Examples.deployNginx(cluster.engines());
        client = new ShortRequests(cluster.gateway(), Examples.ADDRESS);
        lab.closeWithLab(client);
    }

    /** {@return the engines, managers first} */
    public List<Dockerd> engines() {
        return cluster.engines();
    }

    /** {@return the client} */
    public ShortRequests client() {
        return client;
    }

    /**
     * Starts an agent on each host, and allows the service VIP. The policy is {@code observe}, so that a lost quorum
     * stays lost.
     */
    public List<AgentProcess> startAgents() {
        AgentCluster joined = new AgentCluster();
        List<AgentProcess> agents = engines().stream()
                .map(engine -> joined.add(engine, "holdfast.swarm.heal.policy = observe\n"))
                .toList();
        agents.getFirst().command("address", "allow", Examples.ADDRESS);
        return agents;
    }

    /** {@return the engine whose nginx is currently serving the client} */
    public Dockerd owner() {
        return waitFor("a page", LIMIT)
                .until(
                        () -> engines().stream()
                                .filter(engine ->
                                        client.page().startsWith(engine.host().name() + " "))
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    /** Crashes the nginx that is serving the client. */
    public ShortRequests.Tally crash() {
        return client.during(() -> Examples.crash(owner(), "nginx"));
    }

    /** Replaces every task in a rolling update. */
    public ShortRequests.Tally update() {
        List<String> old = awaitHealthyContainers();
        return client.during(() -> {
            manager.docker("service", "update", "--detach", "--no-resolve-image", "--force", Examples.NGINX);
            waitFor("new tasks", LIMIT).until(() -> Collections.disjoint(old, awaitHealthyContainers()));
        });
    }

    /** Drains the node that is serving the client, and then activates it again. */
    public ShortRequests.Tally drain() {
        awaitHealthyContainers();
        return client.during(() -> {
            Dockerd drained = owner();
            Swarm.setAvailability(manager, drained.host().name(), "drain");
            waitFor("the task to end", LIMIT)
                    .until(() -> drained.awaitGet("/containers/json").isEmpty());
            Swarm.setAvailability(manager, drained.host().name(), "active");
            awaitHealthyContainers();
        });
    }

    /**
     * Reboots each host in turn. As under systemd, the VRRP daemon stops before Docker.
     *
     * @param stop stops the VRRP daemon on a host
     * @param start starts the VRRP daemon on a host
     */
    public ShortRequests.Tally reboot(Consumer<Host> stop, Consumer<Host> start) {
        awaitHealthyContainers();
        return client.during(() -> engines().forEach(engine -> {
            stop.accept(engine.host());
            engine.stop();
            // Docker has been observed to leak a VXLAN interface when it stops, which then keeps all tasks on that
            // overlay network from starting. A real reboot would remove it.
            engine.host().exec("sh", "-c", "ip -br link show type vxlan | cut -d' ' -f1 | xargs -rn1 ip link del");
            engine.relaunch(cluster.lab());
            start.accept(engine.host());
            cluster.awaitAllManagers(LIMIT);
            awaitHealthyContainers();
        }));
    }

    /** Disconnects a manager that is not serving the client, and waits until the Swarm has lost its quorum. */
    public void loseQuorum() {
        awaitHealthyContainers();
        // Order the two managers so that the last one, which is disconnected, is not the one that serves the client.
        List<Dockerd> managers = owner().equals(manager)
                ? cluster.managers()
                : cluster.managers().reversed();
        managers.getLast().host().link().cut();
        waitFor("the quorum to be lost", LIMIT)
                .until(() -> managers.getFirst()
                        .get("/info")
                        .at("/Swarm/Error")
                        .asText()
                        .contains("does not have a leader"));
    }

    /** Waits until every host has a healthy container, and returns the container IDs. */
    public List<String> awaitHealthyContainers() {
        return engines().stream().map(Examples::awaitHealthy).toList();
    }
}
