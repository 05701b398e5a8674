package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.ReadmeContainer;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.VirtualMachine;
import dev.holdfast.lab.shop.FailoverTool;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** A testbed of virtual machines. One runs the agent in the README's container, and the others use the package. */
final class MachineTestbed implements Testbed {

    /** The host whose agent runs in a container. It is a manager, so that it also has to perform forced recoveries. */
    private static final String CONTAINER_HOST = "h2";

    /** Set explicitly, because the container and {@code holdfast init} have different defaults for this ID. */
    private static final int VIRTUAL_ROUTER_ID = 51;

    private static final int PEER_PORT = 9652;

    private final Path repository;
    private final Path debianPackage;
    private final Host gateway;
    private final List<VirtualMachine> machines;

    /**
     * Boots the machines, and forms the Swarm.
     *
     * @param files the directory in which {@code ./dev} has prepared the kernel, the disk and the package
     */
    MachineTestbed(Lab lab, Path repository, Path files) {
        this.repository = repository;
        debianPackage = files.resolve("holdfast.deb");
        gateway = lab.gateway();
        int cpus = Runtime.getRuntime().availableProcessors();
        machines = IntStream.range(0, ChaosCluster.HOSTS.size())
                .mapToObj(i -> new VirtualMachine(
                        lab.host(ChaosCluster.HOSTS.get(i)), files.resolve("linux"), files.resolve("disk"), i % cpus))
                .toList();
        machines.forEach(VirtualMachine::powerOn);
        machines.forEach(VirtualMachine::awaitReady);
        machines.forEach(machine -> lab.closeWithLab(() -> saveLogs(machine)));
        machines.parallelStream().forEach(this::install);
        int managers = ChaosCluster.MANAGERS.size();
        Swarm.form(machines.subList(0, managers), machines.subList(managers, machines.size()));
    }

    private static boolean runsContainer(VirtualMachine machine) {
        return machine.host().name().equals(CONTAINER_HOST);
    }

    private void install(VirtualMachine machine) {
        String file = VirtualMachine.pathOf(debianPackage);
        if (runsContainer(machine)) {
            buildImage(machine, file);
        } else {
            machine.run("dpkg --install " + file);
        }
    }

    /** Builds the Dockerfile's last stage. The package's files stand in for the result of its build stage. */
    private void buildImage(VirtualMachine machine, String packageFile) {
        String baseImage = VirtualMachine.pathOf(ReadmeContainer.unpackBaseImage(repository));
        // The package becomes an image named after the build stage, so that COPY --from=build finds its files.
        machine.run("""
                cd $(mktemp -d -p /var/tmp)
                tar -c -C %1$s . | docker import - lab/debian
                dpkg-deb --fsys-tarfile %2$s | tar -x ./usr/lib/holdfast
                tar -c --transform 's|^usr/lib|src/agent/target|S' usr/lib/holdfast | docker import - build
                rm -r usr
                cp -r %3$s/deploy .
                sed -n '/^FROM ${BASE_IMAGE}/,$p' %3$s/Dockerfile | sed '1c FROM lab/debian' >Dockerfile
                DOCKER_BUILDKIT=0 docker build --tag holdfast .
                """.formatted(baseImage, packageFile, VirtualMachine.pathOf(repository)));
    }

    private static void saveLogs(VirtualMachine machine) {
        machine.host().write("system.log", machine.run("journalctl --no-pager --output=short-iso-precise"));
        machine.host().write("heal-journal.log", machine.run("cat /var/lib/holdfast/heal-journal.* || true"));
        if (runsContainer(machine)) {
            machine.host().write("container.log", machine.run("timeout 30 docker logs holdfast || true"));
        }
    }

    @Override
    public List<VirtualMachine> engines() {
        return machines;
    }

    @Override
    public Host gateway() {
        return gateway;
    }

    @Override
    public FailoverTool tool() {
        return FailoverTool.HOLDFAST;
    }

    @Override
    public boolean hasOwnKernels() {
        return true;
    }

    @Override
    public List<ChaosHost> startTool() {
        VirtualMachine first = machines.getFirst();
        first.run("holdfast init --yes --vip %s --virtual-router-id %d --alerts %s; systemctl start holdfast"
                .formatted(AgentCluster.VIP, VIRTUAL_ROUTER_ID, AlertReceiver.URL));
        waitFor("the first agent to listen for its peers")
                .until(() -> !first.run("ss --no-header --listening --tcp sport = :" + PEER_PORT)
                        .isBlank());
        String token = first.run("holdfast token").strip();
        for (VirtualMachine machine : machines.subList(1, machines.size())) {
            if (runsContainer(machine)) {
                startContainer(machine, token);
            } else {
                machine.run("echo %s | holdfast join %s --accept-commands --token-file -; systemctl start holdfast"
                        .formatted(token, first.host().address()));
            }
        }
        // Flush the installation to disk, as it would have been long before a real power failure.
        machines.forEach(machine -> machine.run("sync"));
        return machines.stream().<ChaosHost>map(MachineHost::new).toList();
    }

    private void startContainer(VirtualMachine machine, String token) {
        machine.run("""
                cd /root
                cat >holdfast.env <<END
                HOLDFAST_VIP=%s
                HOLDFAST_VIRTUAL_ROUTER_ID=%d
                HOLDFAST_TOKEN=%s
                HOLDFAST_ALERTS=%s
                END
                %s
                """.formatted(
                        AgentCluster.VIP,
                        VIRTUAL_ROUTER_ID,
                        token,
                        AlertReceiver.URL,
                        ReadmeContainer.command(repository).replace("sudo ", "")));
    }

    private record MachineHost(VirtualMachine engine) implements ChaosHost {

        private static final String SET_MESH_FORWARDING =
                "nsenter --net=/run/docker/netns/ingress_sbox sysctl -w net.ipv4.ip_forward=";

        @Override
        public void perform(Step.Verb verb) {
            boolean container = runsContainer(engine);
            switch (verb) {
                case OFF -> engine.powerOff();
                case SHUTDOWN -> engine.shutDown();
                case ON -> {
                    engine.powerOn();
                    engine.awaitBoot();
                }
                case CUT -> engine.host().link().cut();
                case MEND -> engine.host().link().restore();
                case UNPLUG -> engine.setCarrier(false);
                case PLUG -> engine.setCarrier(true);
                case PAUSE -> engine.suspend();
                case RESUME -> engine.resume();
                case KILL_DOCKER -> kill("systemctl show --value --property=MainPID docker");
                case RESTART_DOCKER -> engine.run("systemctl restart --no-block docker");
                // Inside the guest, this matches the agent's JVM in the container and in the unit alike.
                case KILL_AGENT -> kill("pgrep --oldest --full '^/usr/lib/holdfast/runtime/bin/java .* run( |$)'");
                case STOP_AGENT -> retry(container ? "docker stop holdfast" : "systemctl stop holdfast");
                case START_AGENT -> retry(container ? "docker start holdfast" : "systemctl start holdfast");
                case BREAK_MESH -> engine.run(SET_MESH_FORWARDING + 0);
                case FIX_MESH -> engine.run(SET_MESH_FORWARDING + 1);
                case FLUSH_FIREWALL -> engine.run("nft flush ruleset");
                default -> throw new IllegalArgumentException(verb + " is not supported on a virtual machine");
            }
        }

        /** Kills the process whose ID the command prints. */
        private void kill(String printPid) {
            retry("pid=$(%s) && [ $pid != 0 ] && kill -s KILL $pid".formatted(printPid));
        }

        /** Repeats a command until it succeeds, because a recovery may just be restarting Docker or the container. */
        private void retry(String command) {
            engine.run("for attempt in $(seq 120); do %s && exit; sleep 1; done; exit 1".formatted(command));
        }

        @Override
        public boolean ownsVip() {
            return !engine.run("ip -brief address show to " + AgentCluster.VIP).isBlank();
        }

        @Override
        public String readStateFile(String name) {
            return engine.read("/var/lib/holdfast/" + name);
        }

        @Override
        public boolean hasDockerLogged(String text) {
            return !engine.run("journalctl --quiet --unit=docker | grep -F '%s' || true".formatted(text))
                    .isBlank();
        }

        @Override
        public String readOverlayTables(String networkId) {
            return engine.run(ChaosHost.overlayTablesScript("/run/docker/netns", networkId));
        }

        @Override
        public String holdfast(String arguments) {
            String prefix = runsContainer(engine) ? "docker exec holdfast " : "";
            return engine.run(prefix + "holdfast " + arguments + " || true");
        }
    }
}
