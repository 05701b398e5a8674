package dev.holdfast.lab.shop;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Examples;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Keepalived;
import dev.holdfast.lab.LabProcess;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The hosts of a Swarm as machines: each runs an engine and a {@link Keeper}, and has a power switch. */
final class Machines {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final SwarmCluster cluster;
    private final Keeper keeper;
    private final Map<Dockerd, AgentProcess> agents = new HashMap<>();
    private final Map<Dockerd, LabProcess> keepers = new HashMap<>();

    /** Starts the keepers. The keys are appended to what {@code init} and {@code join} write. */
    Machines(SwarmCluster cluster, Keeper keeper, String keys) {
        this.cluster = cluster;
        this.keeper = keeper;
        AgentCluster joined = new AgentCluster();
        for (Dockerd engine : cluster.engines()) {
            if (keeper == Keeper.HOLDFAST) {
                // All times and policies are the defaults.
                agents.put(engine, joined.add(engine, keys));
                keepers.put(engine, agent(engine).process());
            } else {
                startKeeper(engine);
            }
        }
        cluster.lab().awaitSoleHolder(cluster.managers().getFirst().host(), AgentCluster.VIP, LIMIT);
    }

    AgentProcess agent(Dockerd engine) {
        return Objects.requireNonNull(agents.get(engine));
    }

    LabProcess keeperOf(Dockerd engine) {
        return Objects.requireNonNull(keepers.get(engine));
    }

    void startKeeper(Dockerd engine) {
        launchKeeper(engine);
        awaitKeeper(engine);
    }

    private void awaitKeeper(Dockerd engine) {
        if (keeper == Keeper.HOLDFAST) {
            agent(engine).awaitUp();
        }
    }

    private void launchKeeper(Dockerd engine) {
        if (keeper == Keeper.HOLDFAST) {
            agent(engine).relaunch();
            keepers.put(engine, agent(engine).process());
        } else {
            int priority = 100 - 10 * cluster.engines().indexOf(engine);
            keepers.put(
                    engine,
                    Keepalived.launchBeside(engine, priority, keeper == Keeper.SCRIPT)
                            .process());
        }
    }

    /** What {@code holdfast status} prints there, whatever its exit code. */
    static String status(Host host) {
        return host.exec(
                LIMIT,
                "sh",
                "-c",
                "\"$0\" status --run-dir run 2>&1; true",
                AgentProcess.executable().toString());
    }

    /** In the order of systemd. */
    void shutDown(Dockerd engine) {
        keeperOf(engine).signal("TERM");
        keeperOf(engine).awaitExit(LIMIT);
        engine.stop();
        powerOff(List.of(engine));
    }

    void powerOff(List<Dockerd> engines) {
        // The cables first: a host without power closes no connection.
        engines.forEach(engine -> engine.host().link().cut());
        for (Dockerd engine : engines) {
            keeperOf(engine).close();
            engine.kill();
            Host host = engine.host();
            for (String address : List.of(AgentCluster.VIP, Examples.ADDRESS)) {
                host.exec("ip", "addr", "flush", "dev", host.interfaceName(), "to", address);
            }
            host.exec("rm", "-rf", "run");
        }
    }

    void powerOn(List<Dockerd> engines) {
        engines.forEach(engine -> engine.host().link().mend());
        engines.forEach(engine -> engine.relaunch(cluster.lab()));
        for (Dockerd engine : engines) {
            engine.awaitAnswer();
            launchKeeper(engine);
        }
        engines.forEach(this::awaitKeeper);
    }
}
