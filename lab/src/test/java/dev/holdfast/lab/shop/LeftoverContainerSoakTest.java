package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.AlertReceiver.Message;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.EndToEnd;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows Holdfast's advice after {@code docker restart} on the container of a stateful service that has no lock. */
@EndToEnd
@Tag("soak")
class LeftoverContainerSoakTest {
    private static final String KILL =
            "sudo docker kill %s   # on h2; do not use docker stop, because a clean shutdown can overwrite newer data";

    private final List<Message> messages = new CopyOnWriteArrayList<>();

    @Test
    void noRemedyStartsASecondWriterAndEachOverlapIsAnnouncedOnce(Lab lab) {
        SwarmCluster cluster = SwarmCluster.empty(lab, List.of("h1", "h2", "h3"), List.of());
        AlertReceiver.start(cluster.gateway(), lab, message -> {
            System.out.println(message);
            messages.add(message);
        });
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST, "--alerts", AlertReceiver.URL);
        Dockerd manager = cluster.engines().get(0);
        Dockerd home = cluster.engines().get(1);
        AgentProcess agent = machines.agent(manager);
        List.of("h1", "h3").forEach(node -> Swarm.setAvailability(manager, node, "pause"));
        createService(manager);
        String leftover = awaitContainers(home, 1).getFirst();
        List.of("h1", "h3").forEach(node -> Swarm.setAvailability(manager, node, "active"));
        awaitProblem(agent, "service-not-pinned");

        // The pause makes Swarm choose another host for the replacement, as it does in two of three cases.
        Swarm.setAvailability(manager, "h2", "pause");
        home.docker("restart", leftover);
        waitFor("the move").until(() -> status(manager).contains("without its data"));
        Swarm.setAvailability(manager, "h2", "active");
        String status = status(manager);
        System.out.println(status);
        assertThat(status).doesNotContain("service update").contains(KILL.formatted(leftover));
        assertThat(status).containsSubsequence("An old container of db is still running on h2", "without its data");
        Message alert = awaitAlert("container-left-running/db/" + leftover);
        assertThat(messages).filteredOn(Message::critical).first().isEqualTo(alert);
        assertThat(alert.title()).isEqualTo("An old container of db is still running on h2");
        assertThat(alert.text())
                .contains("Action: " + KILL.formatted(leftover) + "\nRunbook: ")
                .doesNotContain("service update");

        // Any other container on the volume also keeps the command back.
        home.docker(
                "run", "--detach", "--name=look", "--volume=db:/data", Dockerd.IMAGE, "/bin/busybox", "sleep", "9999");
        home.docker("kill", leftover);
        waitFor("the leftover to be gone").until(() -> !status(manager).contains(leftover));
        holdsFor(
                "the command to be withheld",
                Duration.ofSeconds(8),
                () -> !status(manager).contains("node.hostname==h2"));
        System.out.println(status(manager));
        home.docker("kill", "look");
        Matcher moveBack = waitFor("the command that moves db back")
                .until(
                        () -> {
                            Matcher command = Pattern.compile(
                                            "docker (service update --constraint-add node.hostname==h2 db)")
                                    .matcher(status(manager));
                            return command.find() ? command : null;
                        },
                        notNullValue());
        manager.docker(moveBack.group(1)
                .replace("update", "update --detach --no-resolve-image")
                .split(" "));
        String restarted = awaitContainers(home, 1).getFirst();
        waitFor("the problems").until(agent::problems, equalTo(List.of()));
        assertThat(home.readVolume("db", "second-writer")).isEmpty();

        // The service is pinned now, so the replacement starts beside the restarted container.
        home.docker("restart", restarted);
        alert = awaitAlert("volume-shared/db/" + restarted);
        assertThat(alert.title()).isEqualTo("Two containers of db are running on the same volume");
        // The lines in between mention that db is not running, if its last two outages add up to an alert.
        assertThat(alert.text())
                .startsWith(
                        "Swarm has replaced container " + restarted
                                + " on h2, but both it and its replacement are still running. That can corrupt the data, so verify the most recent writes afterward.\n")
                .contains("\nAction: " + KILL.formatted(restarted) + "\nRunbook: ");
        assertThat(home.readVolume("db", "second-writer")).isNotEmpty();
        home.docker("kill", restarted);
        awaitOnlyWarnings(agent);
        assertThat(agent.problems()).containsExactly("volume-shared");

        // A second overlap within the hour, which ends as soon as it has begun.
        String removed = awaitContainers(home, 1).getFirst();
        manager.docker("service", "rm", "db");
        createService(manager, "--constraint=node.hostname==h2");
        awaitContainers(home, 2);
        waitFor("the overlap to be seen").until(() -> status(manager).contains(removed));
        home.dockerSucceeds("kill", removed);
        awaitAlert("volume-shared/db/" + removed);
        awaitOnlyWarnings(agent);
        System.out.println(status(manager));
        assertThat(messages)
                .flatMap(Message::firing)
                .filteredOn(key -> key.startsWith("volume-shared"))
                .containsExactly("volume-shared/db/" + restarted, "volume-shared/db/" + removed);
    }

    /** Creates a service that ignores the stop signal, and records whether another writer is running when it starts. */
    private static void createService(Dockerd manager, String... options) {
        List<String> all = new ArrayList<>(List.of("--mount=src=db,dst=/data", "--stop-grace-period=30s"));
        all.addAll(List.of(options));
        all.addAll(Shop.mountOptions());
        Swarm.createService(
                manager,
                "db",
                all,
                "sh",
                "-c",
                "exec 8>>/data/lock; /usr/bin/flock -n 8 || date >>/data/second-writer; exec sleep 9999");
    }

    private static String status(Dockerd engine) {
        return Machines.holdfast(engine.host(), "status");
    }

    private static List<String> awaitContainers(Dockerd engine, int count) {
        return waitFor(count + " containers")
                .until(
                        () -> {
                            List<String> ids =
                                    engine.docker("ps", "--quiet").lines().toList();
                            return ids.size() == count ? ids : null;
                        },
                        notNullValue());
    }

    private static void awaitProblem(AgentProcess agent, String code) {
        waitFor(code).until(() -> agent.problems().contains(code));
    }

    private static void awaitOnlyWarnings(AgentProcess agent) {
        waitFor("no error to be left")
                .until(() -> !agent.cluster()
                        .path("problems")
                        .findValuesAsText("severity")
                        .contains("error"));
    }

    private Message awaitAlert(String key) {
        Message alert = waitFor("the alert " + key)
                .until(
                        () -> messages.stream()
                                .filter(message -> message.firing().contains(key))
                                .findFirst()
                                .orElse(null),
                        notNullValue());
        assertThat(alert.critical()).isTrue();
        return alert;
    }
}
