package dev.holdfast.lab.shop;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Examples;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Keepalived;
import dev.holdfast.lab.LabProcess;
import dev.holdfast.lab.SwarmCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The hosts of a Swarm as machines: each runs an engine and a {@link FailoverTool}, and has a power switch. */
public final class Machines {
    private final SwarmCluster cluster;
    private final FailoverTool tool;
    private final Map<Dockerd, AgentProcess> agents = new HashMap<>();
    private final Map<Dockerd, LabProcess> tools = new ConcurrentHashMap<>();

    /** Starts the tools, and waits until one host has the address. The options are those of {@code holdfast init}. */
    public Machines(SwarmCluster cluster, FailoverTool tool, String... initOptions) {
        this.cluster = cluster;
        this.tool = tool;
        AgentCluster joined = new AgentCluster(initOptions);
        for (Dockerd engine : cluster.engines()) {
            if (tool == FailoverTool.HOLDFAST) {
                // All times and policies are the defaults.
                agents.put(engine, joined.add(engine, ""));
                tools.put(engine, agent(engine).process());
            } else {
                startTool(engine);
            }
        }
        awaitVipOwner();
    }

    /** Waits until exactly one host has the virtual address, and returns it. */
    public Host awaitVipOwner() {
        return Await.value("exactly one host to have " + AgentCluster.VIP, Await.LIMIT, () -> {
            List<Host> owners = cluster.lab().ownersOf(AgentCluster.VIP);
            return owners.size() == 1 ? owners.getFirst() : null;
        });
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

    /** What a {@code holdfast} command prints there, whatever its exit code. */
    public static String holdfast(Host host, String arguments) {
        return host.exec(
                "sh",
                "-c",
                "\"$0\" " + arguments + " --run-dir run 2>&1; true",
                AgentProcess.executable().toString());
    }

    /** Stops the tool in order. */
    public void stopTool(Dockerd engine) {
        toolOf(engine).signal("TERM");
        toolOf(engine).awaitExit(Await.LIMIT);
    }

    /** Suspends the host like a virtual machine. Its kernel is shared and goes on, so its frames are dropped. */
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

    /** Shuts the host down in the order of systemd. */
    public void shutDown(Dockerd engine) {
        stopTool(engine);
        engine.stop();
        powerOff(List.of(engine));
    }

    /** Cuts the power of these hosts at once. */
    public void powerOff(List<Dockerd> engines) {
        // The cables first: a host without power closes no connection.
        engines.forEach(engine -> engine.host().link().cut());
        for (Dockerd engine : engines) {
            toolOf(engine).close();
            engine.kill();
            Host host = engine.host();
            for (String address : List.of(AgentCluster.VIP, Examples.ADDRESS)) {
                host.exec("ip", "addr", "flush", "dev", host.interfaceName(), "to", address);
            }
            host.exec("rm", "-rf", "run");
        }
    }

    /** Boots these hosts, and waits until their engines and tools run. */
    public void powerOn(List<Dockerd> engines) {
        engines.forEach(engine -> engine.host().link().restore());
        engines.forEach(engine -> engine.relaunch(cluster.lab()));
        for (Dockerd engine : engines) {
            engine.awaitAnswer();
            launchTool(engine);
        }
        engines.forEach(this::awaitTool);
    }
}
