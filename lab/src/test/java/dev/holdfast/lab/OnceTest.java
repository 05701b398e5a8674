package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tasks that must not run twice, in real Swarms: each appends a line to one file twenty times a second, with its id and the time. */
@EndToEnd
@Tag("swarm-matrix")
@Order(1)
@ResourceLock("engines")
class OnceTest {
    private static final Duration SOON = Duration.ofSeconds(30);
    /** A node is given up after 15 s, its task starts 5 s later; an election comes before that at times. */
    private static final Duration REPLACED = Duration.ofSeconds(90);

    /** What one task wrote without a break by another one. Times in hundredths of a second since the machine booted. */
    private record Stretch(String task, long first, long last) {}

    /** Three managers with the service on one that does not lead, or a manager with the service on a worker. */
    private static final class Scene {
        private final AgentCluster joined = new AgentCluster();
        final Path shared;
        final List<Dockerd> engines;
        final Dockerd home;
        final AgentProcess agent;

        Scene(Lab lab) {
            this(lab, 3, 0);
        }

        Scene(Lab lab, int managers, int workers) {
            this(lab, managers, workers, false);
        }

        Scene(Lab lab, int managers, int workers, boolean onLeader) {
            lab.gateway();
            engines = Stream.of("a", "b", "c", "d", "e")
                    .limit(managers + workers)
                    .map(name -> Dockerd.launch(lab.host(name), lab))
                    .toList();
            engines.forEach(Dockerd::awaitReady);
            Swarm.ofManagers(engines.subList(0, managers));
            engines.subList(managers, engines.size())
                    .forEach(worker -> Swarm.join(engines.getFirst(), worker, "worker"));
            Dockerd leader = SwarmCluster.awaitLeader(engines, SOON);
            try {
                shared = Files.createDirectory(lab.folder().resolve("shared"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            createService(leader, onLeader);
            Await.until("the task to write", SOON, () -> !stretches().isEmpty());
            if (onLeader) {
                // Swarm keeps a task that still fits when only the placement changes.
                leader.docker(
                        "service",
                        "update",
                        "--detach",
                        "--no-resolve-image",
                        "--constraint-rm",
                        "node.id==" + leader.get("/info").at("/Swarm/NodeID").asText(),
                        "writer");
            }
            home = Await.value(
                    "an engine to list the task",
                    SOON,
                    () -> engines.stream()
                            .filter(engine -> !engine.docker("ps", "-q").isEmpty())
                            .findFirst()
                            .orElse(null));
            agent = agent(home);
            if (workers > 0) {
                agent(leader);
            }
            awaitTasks("running", 1);
        }

        private AgentProcess agent(Dockerd engine) {
            Host host = engine.host();
            return joined.add(host, SwarmStatesTest.config(host, 100, engine.url(), ""));
        }

        private void createService(Dockerd leader, boolean onLeader) {
            String leaderId = leader.get("/info").path("Swarm").path("NodeID").asText();
            leader.docker(
                    "service",
                    "create",
                    "--quiet",
                    "--detach",
                    "--no-resolve-image",
                    "--name",
                    "writer",
                    "--label",
                    "holdfast.once=true",
                    "--constraint",
                    (onLeader ? "node.id==" : "node.id!=") + leaderId,
                    "--env",
                    "TASK={{.Task.ID}}",
                    "--label",
                    "holdfast.data=movable",
                    "--mount",
                    "type=bind,source=" + shared + ",target=/shared",
                    Dockerd.IMAGE,
                    "/bin/busybox",
                    "sh",
                    "-c",
                    "while read -r up idle </proc/uptime; do echo \"$TASK $up\" >>/shared/log;"
                            + " /bin/busybox usleep 50000; done");
        }

        void awaitTasks(String state, int number) {
            Await.until(
                    number + " guarded tasks to be " + state,
                    REPLACED,
                    () -> agent.metric("holdfast_swarm_once_tasks", "state", state) == number);
        }

        /** Who wrote, in the order of the lines. */
        List<Stretch> stretches() {
            Path log = shared.resolve("log");
            List<Stretch> found = new ArrayList<>();
            try {
                for (String line : Files.exists(log) ? Files.readAllLines(log) : List.<String>of()) {
                    String[] words = line.split(" ", -1);
                    long at = Math.round(Double.parseDouble(words[1]) * 100);
                    Stretch last = found.isEmpty() ? null : found.getLast();
                    if (last != null && last.task().equals(words[0])) {
                        found.set(found.size() - 1, new Stretch(last.task(), last.first(), at));
                    } else {
                        found.add(new Stretch(words[0], at, at));
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return found;
        }

        void awaitWitnessKnown() {
            Await.until(
                    "the witness to have answered",
                    SOON,
                    () -> home.host().read("state/memory.json").contains("gateway"));
        }

        void awaitSameTask() {
            awaitTasks("running", 1);
            long last = stretches().getLast().last();
            Await.until("it to write on", SOON, () -> stretches().getLast().last() > last);
            assertThat(stretches()).hasSize(1);
        }

        void awaitReplacement() {
            Await.until("another task to write", REPLACED, () -> stretches().size() > 1);
        }

        /** Waits until the old container is gone, and whoever could still write has had its time. */
        void awaitOldGone() {
            Await.until(
                    "no task to be left on " + home.host(),
                    REPLACED,
                    () -> home.docker("ps", "-q").isEmpty());
            assertThat(stretches()).as("writers, one after the other").hasSize(2);
        }
    }

    @Test
    void aHostThatIsCutOffWhileItsAgentIsKilledWritesNoLineMore(Lab lab) {
        Scene scene = new Scene(lab);
        scene.home.host().link().cut();
        scene.agent.process().signal("KILL");
        scene.awaitReplacement();
        List<Stretch> writers = scene.stretches();
        assertThat(writers).hasSize(2);
        assertThat(writers.get(1).first() - writers.get(0).last())
                .as("hundredths of a second between the two")
                .isGreaterThan(100);
    }

    @Test
    @Tag("soak")
    void anAgentThatComesBackEndsTheFrozenTask(Lab lab) {
        Scene scene = new Scene(lab);
        scene.home.host().link().cut();
        scene.agent.process().signal("KILL");
        scene.awaitReplacement();
        scene.home.host().link().mend();
        scene.agent.restart();
        scene.awaitOldGone();
    }

    @Test
    @Tag("soak")
    void aTaskThatStartsOnlyAfterTheCutIsFrozenAtOnce(Lab lab) {
        Scene scene = new Scene(lab);
        Dockerd leader = SwarmCluster.awaitLeader(scene.engines, SOON);
        String other = scene.engines.stream()
                .filter(engine -> !List.of(leader, scene.home).contains(engine))
                .findFirst()
                .orElseThrow()
                .host()
                .name();
        // The next task stays on this host, and waits for its image.
        leader.docker("node", "update", "--availability", "pause", other);
        scene.home.host().exec("iptables", "-I", "OUTPUT", "-p", "tcp", "--dport", "9", "-j", "DROP");
        scene.home.docker("kill", scene.home.docker("ps", "-q"));
        String late = Await.value(
                "a task that waits for its image",
                SOON,
                () -> leader.get("/tasks")
                        .valueStream()
                        .filter(task -> task.path("DesiredState").asText().equals("running")
                                && task.at("/Status/State").asText().equals("preparing"))
                        .map(task -> task.path("ID").asText())
                        .findFirst()
                        .orElse(null));
        SwarmTrial.pass(Duration.ofSeconds(2));
        scene.home.host().link().cut();
        leader.docker("node", "update", "--availability", "active", other);
        SwarmTrial.pass(Duration.ofSeconds(8));
        scene.home.host().exec("iptables", "-D", "OUTPUT", "1");
        scene.awaitTasks("frozen", 1);
        LongSummaryStatistics written = scene.stretches().stream()
                .filter(stretch -> stretch.task().equals(late))
                .flatMapToLong(stretch -> LongStream.of(stretch.first(), stretch.last()))
                .summaryStatistics();
        assertThat(written.getCount() == 0 ? 0 : written.getMax() - written.getMin())
                .as("hundredths of a second for which it wrote")
                .isLessThan(100);
    }

    /** The host still hears another manager, but not a majority. */
    @Test
    @Tag("soak")
    void theSmallerSideOfAPartitionWritesNoLineMore(Lab lab) {
        Scene scene = new Scene(lab, 5, 0);
        Dockerd leader = SwarmCluster.awaitLeader(scene.engines, SOON);
        Dockerd neighbour = scene.engines.stream()
                .filter(engine -> !List.of(leader, scene.home).contains(engine))
                .findFirst()
                .orElseThrow();
        List<Host> minority = List.of(scene.home.host(), neighbour.host());
        SwitchFilter network = new SwitchFilter(lab);
        network.split(List.of(
                minority,
                lab.hosts().stream().filter(host -> !minority.contains(host)).toList()));
        scene.awaitReplacement();
        network.mend();
        scene.awaitOldGone();
    }

    /** The MASTER can't tell this from two dead managers, so it forces. The other side has a leader too. */
    @Test
    @Tag("soak")
    void aQuorumThatIsCutOffFromTheWitnessWritesNoLineMore(Lab lab) {
        Scene scene = new Scene(lab);
        Dockerd alone = scene.engines.stream()
                .filter(engine -> !engine.equals(scene.home))
                .findFirst()
                .orElseThrow();
        Dockerd leader = SwarmCluster.awaitLeader(scene.engines, SOON);
        leader.docker(
                "service",
                "update",
                "--detach",
                "--no-resolve-image",
                "--constraint-rm",
                "node.id!=" + leader.get("/info").at("/Swarm/NodeID").asText(),
                "writer");
        scene.awaitWitnessKnown();
        AgentProcess forcer = scene.agent(alone);
        forcer.awaitSwarmState("HAS_LEADER", SOON);
        List<Host> others = scene.engines.stream()
                .filter(engine -> !engine.equals(alone))
                .map(Dockerd::host)
                .toList();
        SwitchFilter network = new SwitchFilter(lab);
        network.split(List.of(
                others,
                lab.hosts().stream().filter(host -> !others.contains(host)).toList()));
        Await.until("a force", REPLACED, () -> forcer.forceCalls() == 1);
        scene.awaitReplacement();
        long first = scene.stretches().get(1).first();
        Await.until(
                "the new task to write for a second",
                SOON,
                () -> scene.stretches().getLast().last() > first + 100);
        assertThat(scene.stretches().size()).as("changes of the writer").isEqualTo(2);
        // Like a link that loses so much that no connection succeeds.
        alone.host().exec("iptables", "-I", "INPUT", "-i", "eth0", "-p", "tcp", "-j", "DROP");
        network.mend();
        Await.holdsFor(
                "the old task to stay frozen",
                Duration.ofSeconds(50),
                () -> scene.stretches().size() == 2);
        alone.host().exec("iptables", "-D", "INPUT", "1");
        Await.until(
                "no task to be left on " + scene.home.host(),
                REPLACED.multipliedBy(3),
                () -> scene.home.docker("ps", "-q").isEmpty());
        assertThat(scene.stretches().size()).as("changes of the writer").isEqualTo(2);
    }

    @Test
    @Tag("soak")
    void aTaskResumesWhenTheWitnessIsBackAndTheLostManagerIsNot(Lab lab) {
        Scene scene = new Scene(lab);
        Dockerd leader = SwarmCluster.awaitLeader(scene.engines, SOON);
        Host gateway = lab.hosts().getFirst();
        scene.awaitWitnessKnown();
        scene.engines.stream()
                .filter(engine -> !List.of(leader, scene.home).contains(engine))
                .forEach(engine -> engine.host().link().cut());
        gateway.link().cut();
        scene.awaitTasks("frozen", 1);
        gateway.link().mend();
        scene.awaitSameTask();
    }

    @Test
    @Tag("soak")
    void aShortPauseOfTheEngineEndsWithTheSameTask(Lab lab) {
        Scene scene = new Scene(lab);
        scene.home.pause();
        scene.awaitTasks("frozen", 1);
        scene.home.resume();
        scene.awaitSameTask();
    }

    @Test
    @Tag("soak")
    void aNewLeaderEndsWithTheSameTask(Lab lab) {
        Scene scene = new Scene(lab);
        SwarmCluster.awaitLeader(scene.engines, SOON).kill();
        scene.awaitTasks("frozen", 1);
        scene.awaitSameTask();
    }

    @Test
    @Tag("soak")
    void aWorkerAsksTheAgentBesideAManager(Lab lab) {
        Scene scene = new Scene(lab, 1, 1);
        scene.home.host().link().cut();
        scene.awaitTasks("frozen", 1);
        scene.home.host().link().mend();
        scene.awaitTasks("running", 1);
    }

    /** The leader lists it as ready for 15 s more. A cut at the end of that time must find the task frozen. */
    @Test
    @Tag("soak")
    void aWorkerWhoseEngineAloneIsCutOffFreezesBeforeItIsListedAsDown(Lab lab) {
        Scene scene = new Scene(lab, 1, 1);
        Dockerd leader = scene.engines.getFirst();
        BooleanSupplier down =
                () -> Swarm.nodes(leader).stream().anyMatch(node -> node.state().equals("down"));
        scene.home.host().exec("iptables", "-I", "OUTPUT", "-p", "tcp", "--dport", "2377", "-j", "DROP");
        Await.until("the worker to be listed as down", SOON, down);
        long last = scene.stretches().getLast().last();
        assertThat(Double.parseDouble(Command.run("cut", "-d ", "-f1", "/proc/uptime")
                                        .out())
                                * 100
                        - last)
                .as("hundredths of a second since the last line")
                .isGreaterThan(30);
        scene.home.host().exec("iptables", "-D", "OUTPUT", "1");
        scene.awaitTasks("running", 1);
    }

    /** A service whose only task stands still is missing, so that it does not have to wait for those who may come back. */
    @Test
    @Tag("soak")
    void aLostQuorumIsHealedForATaskThatStandsStill(Lab lab) {
        Scene scene = new Scene(lab, 2, 0);
        Host host = scene.home.host();
        scene.agent.reload(
                SwarmStatesTest.config(host, 100, scene.home.url(), "").replace("patience = 0s", "patience = 10m"));
        SwarmCluster.awaitLeader(scene.engines, SOON).kill();
        scene.awaitTasks("frozen", 1);
        Await.until(host + " to lead", REPLACED, () -> Swarm.leads(scene.home));
        scene.awaitReplacement();
        scene.awaitTasks("running", 1);
        assertThat(scene.stretches()).hasSize(2);
    }

    /** The engine wants to end what it does not know to be frozen. */
    @Test
    @Tag("soak")
    void anEngineThatComesBackWithoutAnAgentEndsTheFrozenTask(Lab lab) {
        Scene scene = new Scene(lab);
        scene.home.host().link().cut();
        scene.agent.process().signal("KILL");
        scene.awaitReplacement();
        scene.home.host().link().mend();
        scene.awaitOldGone();
    }

    @Test
    @Tag("soak")
    void aHungEngineIsNotNeeded(Lab lab) {
        Scene scene = new Scene(lab);
        scene.home.pause();
        scene.awaitReplacement();
        assertThat(scene.stretches()).hasSize(2);
        scene.home.resume();
        scene.awaitOldGone();
    }

    /** Its disk is on the network too. Raft waits for the disk and never steps down, so the engine goes on answering as the leader. */
    @Test
    @Tag("soak")
    void aLeaderThatIsCutOffWhileItsDiskHangsWritesNoLineMore(Lab lab) {
        Scene scene = new Scene(lab, 3, 0, true);
        Host host = scene.home.host();
        LabProcess disk = host.start(
                "disk",
                "strace",
                "-f",
                "-o",
                "/dev/null",
                "-e",
                "trace=fdatasync",
                "-e",
                "inject=fdatasync:delay_enter=300s",
                "-p",
                Long.toString(scene.home.pid()));
        Await.until(
                "the disk to hang",
                SOON,
                () -> disk.lines().stream().anyMatch(line -> line.text().contains("attached")));
        host.link().cut();
        host.start("change", "docker", "-H", scene.home.url(), "node", "update", "--label-add", "a=b", host.name());
        scene.awaitReplacement();
        long first = scene.stretches().get(1).first();
        Await.until(
                "the new task to write for a second",
                SOON,
                () -> scene.stretches().getLast().last() > first + 100);
        assertThat(scene.stretches()).hasSize(2);
        assertThat(scene.home.get("/nodes").toString())
                .as("the old leader's answer")
                .contains("\"Leader\":true");
    }

    /** Whoever wakes first may write a line: it is a matter of milliseconds. */
    @Test
    @Tag("soak")
    void aHostThatWakesUpStandsStillAtOnce(Lab lab) {
        Scene scene = new Scene(lab);
        String container = scene.home.docker("ps", "-q", "--no-trunc");
        String all = Command.run(
                        "sh",
                        "-c",
                        "ip netns pids \"$1\"; cat $(find /sys/fs/cgroup -type d -name \"*$2*\" | head -n 1)/cgroup.procs",
                        "sh",
                        scene.home.host().namespace(),
                        container)
                .orThrow()
                .out()
                .replace('\n', ' ');
        Command.run("sh", "-c", "kill -STOP " + all);
        scene.awaitReplacement();
        Stretch old = scene.stretches().getFirst();
        Command.run("sh", "-c", "kill -CONT " + all);
        Await.until(
                "no task to be left on " + scene.home.host(),
                REPLACED,
                () -> scene.home.docker("ps", "-q").isEmpty());
        List<Stretch> after = scene.stretches().stream()
                .skip(1)
                .filter(stretch -> stretch.task().equals(old.task()))
                .toList();
        if (!after.isEmpty()) {
            assertThat(after.getLast().last() - after.getFirst().first())
                    .as("hundredths of a second for which the old task wrote on")
                    .isLessThan(25);
        }
    }
}
