package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.holdsFor;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Link;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A testbed of network namespaces. Its hosts start in seconds, but share one kernel and have no systemd. */
final class NamespaceTestbed implements Testbed {

    /** {@code RestartSec} in holdfast.service. */
    private static final Duration RESTART_DELAY = Duration.ofSeconds(1);

    private final SwarmCluster swarm;
    private final FailoverTool tool;
    private final List<String> initOptions = new ArrayList<>(List.of("--alerts", AlertReceiver.URL));
    private @Nullable Machines machines;

    /** Starts the engines, and forms the Swarm. The options are passed to {@code holdfast init}. */
    NamespaceTestbed(Lab lab, FailoverTool tool, String... initOptions) {
        this.swarm = SwarmCluster.empty(lab, ChaosCluster.MANAGERS, ChaosCluster.WORKERS);
        this.tool = tool;
        this.initOptions.addAll(List.of(initOptions));
    }

    Dockerd engine(String host) {
        return engines().get(ChaosCluster.HOSTS.indexOf(host));
    }

    /** Gives tests access to the agents' processes, after {@link #startTool}. */
    Machines machines() {
        return Objects.requireNonNull(machines);
    }

    @Override
    public List<Dockerd> engines() {
        return swarm.engines();
    }

    @Override
    public Host gateway() {
        return swarm.gateway();
    }

    @Override
    public FailoverTool tool() {
        return tool;
    }

    @Override
    public boolean hasOwnKernels() {
        return false;
    }

    @Override
    public List<ChaosHost> startTool() {
        machines = new Machines(swarm, tool, initOptions.toArray(String[]::new));
        return engines().stream()
                .<ChaosHost>map(engine -> new NamespaceHost(engine, machines()))
                .toList();
    }

    private record NamespaceHost(Dockerd engine, Machines machines) implements ChaosHost {

        @Override
        public void perform(Step.Verb verb) {
            Link link = engine.host().link();
            switch (verb) {
                case OFF -> machines.powerOff(List.of(engine));
                case SHUTDOWN -> machines.shutDown(engine);
                case ON -> machines.powerOn(List.of(engine));
                case CUT -> link.cut();
                case MEND -> link.restore();
                case UNPLUG -> link.unplug();
                case PLUG -> link.plug();
                case PAUSE -> machines.suspend(engine);
                case RESUME -> machines.resume(engine);
                case KILL_DOCKER -> engine.restartDaemon("KILL");
                case RESTART_DOCKER -> engine.restartDaemon("TERM");
                case KILL_AGENT -> {
                    machines.toolOf(engine).close();
                    holdsFor("time to pass", RESTART_DELAY, () -> true);
                    machines.startTool(engine);
                }
                case STOP_AGENT -> machines.stopTool(engine);
                case START_AGENT -> machines.startTool(engine);
                default -> throw new IllegalArgumentException(verb + " is not supported on a namespace host");
            }
        }

        @Override
        public boolean ownsVip() {
            return engine.host().holds(AgentCluster.VIP);
        }

        @Override
        public String readStateFile(String name) {
            return engine.host().read("state/" + name);
        }

        @Override
        public boolean hasDockerLogged(String text) {
            return engine.hasLogged(text);
        }

        @Override
        public String readOverlayTables(String networkId) {
            String directory = String.valueOf(engine.ingressNamespace().getParent());
            return engine.host().exec("sh", "-c", ChaosHost.overlayTablesScript(directory, networkId));
        }

        @Override
        public String holdfast(String arguments) {
            return Machines.holdfast(engine.host(), arguments);
        }
    }
}
