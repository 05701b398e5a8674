package dev.holdfast.lab;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A real keepalived on a lab host. Each instance has its own files, so that several can run on one machine. */
public final class Keepalived implements AutoCloseable {
    /** The binary that the environment variable {@code KEEPALIVED} specifies, or else the installed one. */
    private static final String PROGRAM = Optional.ofNullable(System.getenv("KEEPALIVED"))
            .filter(path -> !path.isBlank())
            .orElse("keepalived");

    private final LabProcess process;

    private Keepalived(LabProcess process) {
        this.process = process;
    }

    /**
     * Starts keepalived, and waits until it is BACKUP.
     *
     * @param config the contents of keepalived.conf
     */
    public static Keepalived start(Host host, String config) {
        Keepalived keepalived = launch(host, config, "--log-detail");
        keepalived.process.awaitLine("Entering BACKUP STATE", Polling.LIMIT);
        return keepalived;
    }

    /**
     * Starts keepalived without waiting for it.
     *
     * @param options additional options. Benchmarks should avoid {@code --log-detail}, which uses more CPU time than
     *     everything else that keepalived does
     */
    public static Keepalived launch(Host host, String config, String... options) {
        String run = "keepalived" + System.nanoTime();
        Path file = host.write(run + ".conf", config);
        List<String> command = command(host.directory(), run);
        command.add("--use-file=" + file);
        command.addAll(List.of(options));
        return new Keepalived(host.start(run, command, List.of()));
    }

    /**
     * Returns the command that runs keepalived in the foreground and logs to the console. Callers may add options.
     *
     * @param run the prefix for the names of its PID files
     */
    public static List<String> command(Path directory, String run) {
        List<String> command = new ArrayList<>(List.of(
                PROGRAM,
                "--dont-fork",
                "--log-console",
                "--pid=" + directory.resolve(run + ".pid"),
                "--vrrp_pid=" + directory.resolve(run + ".vrrp.pid")));
        // These options only exist in builds with load-balancing support.
        String help = Command.run(PROGRAM, "--help").err();
        if (help.contains("--vrrp ")) {
            command.add("--vrrp");
        }
        if (help.contains("--checkers_pid")) {
            command.add("--checkers_pid=" + directory.resolve(run + ".checkers.pid"));
        }
        return command;
    }

    /**
     * Starts keepalived on a Swarm host with {@link AgentCluster#VIP}, without waiting for it.
     *
     * @param forces whether to add a notify script that forces a new cluster
     */
    public static Keepalived launchOnSwarmHost(Dockerd engine, int priority, boolean forces) {
        Host host = engine.host();
        String config = """
                global_defs {
                    script_user root
                }
                vrrp_instance VI_1 {
                    state BACKUP
                    interface %s
                    virtual_router_id 51
                    priority %d
                    advert_int 1
                    %s
                    virtual_ipaddress {
                        %s/24
                    }
                }
                """.formatted(
                host.interfaceName(), priority, forces ? "notify \"" + script(engine) + "\"" : "", AgentCluster.VIP);
        return launch(host, config);
    }

    /** Writes a typical recovery script. keepalived passes it GROUP or INSTANCE, the name, and the new state. */
    private static Path script(Dockerd engine) {
        return engine.host().writeScript("notify.sh", """
                        #!/bin/sh
                        [ "$3" = MASTER ] || exit 0
                        export DOCKER_HOST=%s
                        docker node ls | grep Leader && exit 0
                        until docker swarm init --force-new-cluster --advertise-addr %s; do sleep 1; done
                        """.formatted(
                        engine.url(), engine.host().address()));
    }

    /** Returns keepalived's version, such as {@code v2.2.7}. */
    public static String version() {
        // keepalived prints its version to stderr, as in "Keepalived v2.2.7 (01/16,2022)".
        String[] words = Command.run(PROGRAM, "--version").orThrow().err().split("\\s+", 3);
        return words.length < 2 ? "unknown" : words[1];
    }

    /** Returns the process, to read its log or send it signals. */
    public LabProcess process() {
        return process;
    }

    /** Stops keepalived gracefully, so that it resigns and removes its VIPs. */
    public void stop() {
        process.signal("TERM");
        process.awaitExit(Polling.LIMIT);
    }

    @Override
    public void close() {
        process.close();
    }
}
