package dev.holdfast.lab;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A real keepalived on a lab host, with files of its own so that any number run on one machine. */
public final class Keepalived implements AutoCloseable {
    /** The installed one, or the binary that the environment variable KEEPALIVED names. */
    private static final String PROGRAM = Optional.ofNullable(System.getenv("KEEPALIVED"))
            .filter(path -> !path.isBlank())
            .orElse("keepalived");

    private final LabProcess process;

    private Keepalived(LabProcess process) {
        this.process = process;
    }

    /**
     * Starts it and waits until it is BACKUP.
     *
     * @param config the text of its keepalived.conf
     */
    public static Keepalived start(Host host, String config) {
        Keepalived keepalived = launch(host, config, "--log-detail");
        keepalived.process.awaitLine("Entering BACKUP STATE", Await.LIMIT);
        return keepalived;
    }

    /**
     * Starts it and does not wait.
     *
     * @param options more of them, such as {@code --log-detail}, which costs it more than everything else it does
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
     * The command that starts it in the foreground, with its log on the console and files of its own; more options may follow.
     *
     * @param run what its files begin with
     */
    public static List<String> command(Path directory, String run) {
        List<String> command = new ArrayList<>(List.of(
                PROGRAM,
                "--dont-fork",
                "--log-console",
                "--pid=" + directory.resolve(run + ".pid"),
                "--vrrp_pid=" + directory.resolve(run + ".vrrp.pid")));
        // Only a build that can also balance load knows these.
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
     * Starts it on a Swarm's host, for the address that agents would have, and does not wait.
     *
     * @param forces whether it has the notify script that forces a new cluster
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

    /** What notify scripts of this kind do. keepalived gives it GROUP or INSTANCE, the name and the new state. */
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

    /** The version it tells, for example {@code v2.2.7}. */
    public static String version() {
        // It speaks of itself on standard error: "Keepalived v2.2.7 (01/16,2022)".
        String[] words = Command.run(PROGRAM, "--version").orThrow().err().split("\\s+", 3);
        return words.length < 2 ? "unknown" : words[1];
    }

    /** The process: its log, its signals. */
    public LabProcess process() {
        return process;
    }

    /** Ends it as an administrator would: it resigns and takes its addresses away. */
    public void stop() {
        process.signal("TERM");
        process.awaitExit(Await.LIMIT);
    }

    @Override
    public void close() {
        process.close();
    }
}
