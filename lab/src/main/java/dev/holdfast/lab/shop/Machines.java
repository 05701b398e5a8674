package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Examples;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Keepalived;
import dev.holdfast.lab.LabProcess;
import dev.holdfast.lab.Polling;
import dev.holdfast.lab.SwarmCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Treats the hosts of a Swarm as machines that can be powered off, suspended and booted. Each one runs Docker and a
 * {@link FailoverTool}.
 */
public final class Machines {
    private final SwarmCluster cluster;
    private final FailoverTool tool;
    private final AgentCluster joined;
    private final Map<Dockerd, AgentProcess> agents = new HashMap<>();
    private final Map<Dockerd, LabProcess> tools = new ConcurrentHashMap<>();

    /** Starts the tool on every host, and waits until one owns the VIP. The options go to {@code holdfast init}. */
    public Machines(SwarmCluster cluster, FailoverTool tool, String... initOptions) {
        this.cluster = cluster;
        this.tool = tool;
        this.joined = new AgentCluster(initOptions);
        for (Dockerd engine : cluster.engines()) {
            if (tool == FailoverTool.HOLDFAST) {
                install(engine);
            } else {
                startTool(engine);
            }
        }
        awaitVipOwner();
    }

    /** Runs {@code holdfast init} or {@code join} on the host, and starts its agent with the default settings. */
    public void install(Dockerd engine) {
        agents.put(engine, joined.add(engine, ""));
        tools.put(engine, agent(engine).process());
    }

    /** Waits until exactly one host owns the VIP, and returns that host. */
    public Host awaitVipOwner() {
        return waitFor("exactly one host to have " + AgentCluster.VIP)
                .until(
                        () -> {
                            List<Host> owners = cluster.lab().ownersOf(AgentCluster.VIP);
                            return owners.size() == 1 ? owners.getFirst() : null;
                        },
                        notNullValue());
    }

    /** Returns the agent on the host of this engine. */
    public AgentProcess agent(Dockerd engine) {
        return Objects.requireNonNull(agents.get(engine));
    }

    /** Returns the process of the tool on the host of this engine. */
    public LabProcess toolOf(Dockerd engine) {
        return Objects.requireNonNull(tools.get(engine));
    }

    /** Starts the tool again, and waits until it runs. */
    public void startTool(Dockerd engine) {
        launchTool(engine);
        awaitTool(engine);
    }

    private void awaitTool(Dockerd engine) {
        if (tool == FailoverTool.HOLDFAST) {
            agent(engine).awaitUp();
        }
    }

    private void launchTool(Dockerd engine) {
        if (tool == FailoverTool.HOLDFAST) {
            agent(engine).relaunch();
            tools.put(engine, agent(engine).process());
        } else {
            int priority = 100 - 10 * cluster.engines().indexOf(engine);
            tools.put(
                    engine,
                    Keepalived.launchOnSwarmHost(engine, priority, tool == FailoverTool.SCRIPT)
                            .process());
        }
    }

    /** Runs a {@code holdfast} command on the host, and returns its output regardless of its exit status. */
    public static String holdfast(Host host, String arguments) {
        return host.exec(
                "sh",
                "-c",
                "\"$0\" " + arguments + " --run-dir run 2>&1; true",
                AgentProcess.executable().toString());
    }

    /** Stops the tool gracefully. */
    public void stopTool(Dockerd engine) {
        toolOf(engine).signal("TERM");
        toolOf(engine).awaitExit(Polling.LIMIT);
    }

    /** Suspends the host like a virtual machine. Its link is cut too, because the shared kernel would still respond. */
    public void suspend(Dockerd engine) {
        engine.host().link().cut();
        toolOf(engine).signalAll("STOP");
        engine.signalWithContainers("STOP");
    }

    /** Undoes {@link #suspend}. */
    public void resume(Dockerd engine) {
        engine.host().link().restore();
        engine.signalWithContainers("CONT");
        toolOf(engine).signalAll("CONT");
    }

    /** Shuts the host down gracefully. As under systemd, the tool stops before Docker. */
    public void shutDown(Dockerd engine) {
        stopTool(engine);
        engine.stop();
        powerOff(List.of(engine));
    }

    /** Cuts the power of these hosts at once. */
    public void powerOff(List<Dockerd> engines) {
        // Cut the links first, because a host that loses power does not close its connections.
        engines.forEach(engine -> engine.host().link().cut());
        for (Dockerd engine : engines) {
            toolOf(engine).close();
            engine.kill();
            // The namespace and its files survive, so remove what a real host would lose: its VIPs, routing rules
            // and runtime files.
            Host host = engine.host();
            for (String address : List.of(AgentCluster.VIP, Examples.ADDRESS)) {
                host.exec("ip", "addr", "flush", "dev", host.interfaceName(), "to", address);
            }
            host.dropRoutingRules();
            host.exec("rm", "-rf", "run");
        }
    }

    /** Boots these hosts, and waits until their engines and tools run. */
    public void powerOn(List<Dockerd> engines) {
        powerOnWithoutTool(engines);
        for (Dockerd engine : engines) {
            // The agent starts together with Docker, both as a container and as a service.
            if (tool != FailoverTool.HOLDFAST) {
                engine.awaitAnswer();
            }
            launchTool(engine);
        }
        engines.forEach(Dockerd::awaitAnswer);
        engines.forEach(this::awaitTool);
    }

    /** Boots these hosts up to the start of Docker, without waiting for it. */
    public void powerOnWithoutTool(List<Dockerd> engines) {
        engines.forEach(engine -> engine.host().link().restore());
        if (tool == FailoverTool.HOLDFAST) {
            engines.forEach(engine -> agent(engine).restoreQuarantine());
        }
        engines.forEach(engine -> engine.relaunch(cluster.lab()));
    }

    /** Boots a host that is off with a new disk, on which only Docker is installed, and waits until Docker is ready. */
    public void powerOnWithNewDisk(Dockerd engine) {
        engine.host()
                .exec(
                        "rm",
                        "-rf",
                        "state",
                        "holdfast.conf",
                        "holdfast.secret",
                        engine.data().toString());
        powerOnWithoutTool(List.of(engine));
        engine.awaitReady();
    }
}
