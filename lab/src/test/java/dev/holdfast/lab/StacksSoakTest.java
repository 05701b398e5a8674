package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Recovers Swarms that run the files in {@code stacks/}. The second of two managers is lost, and a surviving worker
 * could take any task.
 */
@EndToEnd
@Tag("swarm-matrix")
@Tag("soak")
class StacksSoakTest {
    private static final Setup SETUP = Setup.of(2).withWorkers(1);

    @Test
    void healsOrdinaryStacks(Lab lab) throws Exception {
        SwarmTrial.run("ordinary stack files", lab, SETUP, trial -> {
            Dockerd recoveringManager = trial.manager(1);
            Dockerd worker = trial.cluster().workers().getFirst();
            AgentProcess agent = trial.agent(recoveringManager);
            prepare(trial);
            mountNas(trial);
            deploy(trial, trial.manager(2), List.of("shared", "tied"));
            deploy(trial, recoveringManager, List.of("cache", "grace", "paused"));
            setOthers(trial, recoveringManager, "pause");
            pauseUpdate(recoveringManager);
            setOthers(trial, recoveringManager, "active");
            awaitWarning(agent, "paused");
            assertThat(agent.status().path("problems").valueStream().toList())
                    .noneMatch(problem -> problem.path("code").asText().equals("service-not-pinned")
                            && problem.path("detail").asText().matches(".*(cache|grace|shared|tied)_it.*"));
            String volume = recoveringManager
                    .awaitGet("/containers/" + task(recoveringManager, "cache") + "/json")
                    .at("/Mounts/0/Name")
                    .asText();

            recoverAndAssertTasksStay(trial, List.of("paused"));

            for (String stack : List.of("cache", "grace", "shared")) {
                waitFor(stack + " to run", SwarmTrial.REJOIN)
                        .until(() -> !(task(recoveringManager, stack) + task(worker, stack)).isEmpty());
            }
            assertThat(task(recoveringManager, "tied") + task(worker, "tied")).isEmpty();
            assertThat(agent.status().toString()).doesNotContain("data-left-behind");
            Path starts = recoveringManager.data().resolve("volumes/" + volume + "/_data/starts");
            assertThat(starts).isNotEmptyFile();
            String tool = recoveringManager.docker("ps", "-a", "-f", "label=holdfast.kept", "--format", "{{.Names}}");
            assertThat(agent.log()).contains("docker rm -v " + tool);
            recoveringManager.docker(
                    "cp",
                    tool + ":/data/starts",
                    recoveringManager.host().directory().toString());
            recoveringManager.docker("rm", "-v", tool);
            recoveringManager.docker("volume", "rm", volume);
            assertThat(starts).doesNotExist();
        });
    }

    @RepeatedTest(10)
    void pinsHoldDespiteStartFirstAndShortRestartDelay(Lab lab) throws Exception {
        SwarmTrial.run("start-first and a short restart delay", lab, SETUP, trial -> {
            List<String> stacks = List.of("nodelay", "startfirst");
            prepare(trial);
            deploy(trial, trial.manager(1), stacks);
            stacks.forEach(stack -> awaitWarning(trial.agent(trial.manager(1)), stack));
            recoverAndAssertTasksStay(trial, stacks);
        });
    }

    @Test
    void replicasWithOwnDataBlockRecovery(Lab lab) throws Exception {
        SwarmTrial.run("replicas with their own data", lab, SETUP, trial -> {
            AgentProcess agent = trial.agent(trial.manager(1));
            prepare(trial);
            deploy(trial, "replicas");
            waitFor("the warning", SwarmTrial.RAFT)
                    .until(() -> agent.status().toString().contains("A recovery could not protect replicas_"));
            trial.manager(2).host().link().cut();
            agent.awaitRefusal("data-at-risk", SwarmTrial.REJOIN);
            trial.assertForces(0);
        });
    }

    private static void recoverAndAssertTasksStay(SwarmTrial trial, List<String> stacks) {
        Dockerd recoveringManager = trial.manager(1);
        Dockerd worker = trial.cluster().workers().getFirst();
        List<String> before =
                stacks.stream().map(stack -> task(recoveringManager, stack)).toList();
        trial.manager(2).host().link().cut();
        recoveringManager.awaitForceCall(SwarmTrial.REJOIN);
        for (String stack : stacks) {
            waitFor("a new task of " + stack, SwarmTrial.REJOIN).until(() -> {
                String now = task(recoveringManager, stack);
                return !now.isEmpty() && !before.contains(now);
            });
        }
        waitFor("the worker to be ready", SwarmTrial.REJOIN)
                .until(() -> Swarm.nodes(recoveringManager).stream()
                        .anyMatch(node ->
                                node.role().equals("worker") && node.state().equals("ready")));
        for (String stack : stacks) {
            assertThat(worker.data().resolve("volumes/" + stack + "_vol/_data/starts"))
                    .doesNotExist();
        }
    }

    private static void prepare(SwarmTrial trial) {
        trial.cluster().engines().forEach(engine -> shell(trial, engine, """
                cp -a engine/root app && cd app && mkdir data
                printf '#!/bin/sh\\ntrap exit TERM\\nbusybox sleep 100000 & wait\\n' >bin/app && chmod +x bin/app
                tar -c . | docker import - localhost:9/app
                tar -c . | docker import -c 'VOLUME /data' - localhost:9/app:volume
                """));
        Swarm.createNetwork(trial.manager(1), "shop_net");
    }

    /**
     * Simulates shared storage. The Docker daemons share a plain directory in their own mount namespaces, while the
     * agents see a Gluster mount without a server at the same path.
     */
    private static void mountNas(SwarmTrial trial) throws Exception {
        Path nas = Files.createDirectory(trial.lab().directory().resolve("nas"));
        Command.run(
                        "sh",
                        "-c",
                        "mount -i -t fuse.glusterfs -o fd=3,rootmode=40000,user_id=0,group_id=0 nas $0 3<>/dev/fuse",
                        nas.toString())
                .orThrow();
        trial.lab().closeWithLab(() -> Command.run("umount", "-l", nas.toString()));
    }

    private static void pauseUpdate(Dockerd manager) {
        String first = task(manager, "paused");
        manager.docker("service", "update", "-d", "--force", "--no-resolve-image", "paused_it");
        String second = awaitTaskAfter(first, manager);
        manager.docker("kill", second);
        awaitTaskAfter(second, manager);
        waitFor("the state of the update")
                .until(
                        () -> manager.get("/services/paused_it")
                                .at("/UpdateStatus/State")
                                .asText(),
                        equalTo("paused"));
    }

    private static String awaitTaskAfter(String previous, Dockerd manager) {
        waitFor("the next task", SwarmTrial.RAFT)
                .until(() -> !List.of("", previous).contains(task(manager, "paused")));
        return task(manager, "paused");
    }

    /** Starts the stacks on one host, without a constraint. */
    private static void deploy(SwarmTrial trial, Dockerd home, List<String> stacks) {
        setOthers(trial, home, "pause");
        stacks.forEach(stack -> deploy(trial, stack));
        stacks.forEach(stack -> waitFor(stack + " to run", SwarmTrial.RAFT)
                .until(() -> !task(home, stack).isEmpty()));
        setOthers(trial, home, "active");
    }

    private static void deploy(SwarmTrial trial, String stack) {
        Path file = Path.of("src/test/resources/stacks", stack + ".yml").toAbsolutePath();
        shell(trial, trial.manager(1), "docker stack deploy --resolve-image never -c '" + file + "' " + stack);
    }

    private static void setOthers(SwarmTrial trial, Dockerd home, String availability) {
        trial.cluster().engines().stream()
                .filter(engine -> !engine.equals(home))
                .forEach(other ->
                        Swarm.setAvailability(trial.manager(1), other.host().name(), availability));
    }

    private static void awaitWarning(AgentProcess agent, String stack) {
        waitFor("the warning about " + stack, SwarmTrial.RAFT)
                .until(() -> agent.status()
                        .path("problems")
                        .valueStream()
                        .anyMatch(problem -> problem.path("code").asText().equals("service-not-pinned")
                                && problem.path("detail").asText().contains(stack + "_it")));
    }

    /** {@return the id of the stack's running container on that engine; empty if there is none} */
    private static String task(Dockerd engine, String stack) {
        return engine.awaitGet("/containers/json")
                .valueStream()
                .filter(container -> container.at("/Names/0").asText().startsWith("/" + stack + "_it"))
                .map(container -> container.path("Id").asText())
                .findFirst()
                .orElse("");
    }

    private static void shell(SwarmTrial trial, Dockerd engine, String script) {
        engine.host()
                .exec(
                        SwarmTrial.RAFT,
                        "env",
                        "DOCKER_HOST=" + engine.url(),
                        "NAS=" + trial.lab().directory().resolve("nas"),
                        "sh",
                        "-ec",
                        script);
    }
}
