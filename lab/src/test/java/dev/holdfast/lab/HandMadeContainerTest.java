package dev.holdfast.lab;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.ContainerImage.on;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests containers that users start with their own flags, on real Docker daemons. */
@EndToEnd
@Tag("soak")
@Tag("release")
@Timeout(value = 25, unit = TimeUnit.MINUTES)
class HandMadeContainerTest {
    private static final String SOCKET = "-v \\S+docker.sock ";

    private static Dockerd engine(Lab lab) {
        Dockerd engine =
                SwarmCluster.empty(lab, List.of("a"), List.of()).managers().getFirst();
        ContainerImage.load(engine);
        return engine;
    }

    /** Returns what a container prints, and its exit code. */
    private static String runOnce(Dockerd engine, String line) {
        return on(
                engine,
                line.replace("-d --name holdfast", "--rm").replace("--restart always", "") + " 2>&1 || echo $?");
    }

    private static String holdfast(Dockerd engine, String arguments) {
        return on(engine, "docker exec holdfast holdfast " + arguments + " 2>&1 || true");
    }

    private static void awaitDoctor(Dockerd engine, String sentence) {
        waitFor("the doctor to say: " + sentence)
                .until(() -> holdfast(engine, "doctor").contains(sentence));
    }

    @Test
    void refusesSwarmTaskAndNamesMissingFlags(Lab lab) throws IOException {
        Dockerd engine = engine(lab);
        String line = ContainerImage.readmeLine(engine);
        String works = " [container-misconfigured]\nStart the container on each host like this: "
                + ContainerImage.documentedLine();

        on(
                engine,
                "docker service create -d --no-resolve-image --name hf --mode global --restart-condition none --network host"
                        + " --cap-add NET_ADMIN --env-file holdfast.env --mount type=bind,src=${DOCKER_HOST#unix://},dst=/var/run/docker.sock holdfast");
        waitFor("the task's log")
                .until(
                        () -> on(engine, "docker ps -aq -f exited=2 | xargs -r docker logs 2>&1"),
                        equalTo(
                                "error: Holdfast cannot run as a Swarm service. A recovery stops the Swarm's tasks, which would include the agent that has to finish it. Remove the service."
                                        + works));

        for (String start : List.of(line, line.replaceFirst(SOCKET, ""))) {
            assertThat(runOnce(engine, start.replace("--network host", "")))
                    .isEqualTo(
                            "error: The container lacks --network host. Holdfast needs it to manage the host's interfaces."
                                    + works + "\n2");
        }
        assertThat(runOnce(engine, line.replace("--privileged", "")))
                .isEqualTo("error: The container lacks --privileged, or --cap-add NET_ADMIN. It must also run as root."
                        + works + "\n2");
        assertThat(runOnce(engine, line.replace("--privileged", "--privileged --read-only")))
                .isEqualTo(
                        "error: The container cannot write to /run/holdfast. If you use --read-only, also add --tmpfs /run."
                                + works + "\n2");
        for (String command : List.of("init --yes --vip ", "join --token-file - ")) {
            assertThat(runOnce(engine, "docker run --rm --network host holdfast " + command + VIP))
                    .isEqualTo(
                            "error: The container lacks -v /etc/holdfast:/etc/holdfast. Nothing was written, because the configuration would be lost when the container exits. [container-misconfigured]\n2");
        }
        assertThat(engine.host().holds(VIP)).isFalse();
    }

    @Test
    void joinsKeepalivedAndKeepsItsIdWhenAVariableChanges(Lab lab) throws IOException {
        Dockerd engine = engine(lab);
        Host old = lab.host("old");
        Keepalived.launch(
                old,
                "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n virtual_ipaddress {\n " + VIP
                        + "/24\n }\n}\n");
        lab.awaitSoleOwner(old, VIP, Polling.LIMIT);
        String line = ContainerImage.readmeLine(engine);
        on(engine, line);
        waitFor("the agent").until(() -> holdfast(engine, "status").contains("[advertisements-unsigned]"));
        assertThat(lab.ownersOf(VIP)).containsExactly(old);

        old.link().cut();
        waitFor("the failover").until(() -> engine.host().holds(VIP));
        on(engine, "docker rm -f holdfast; echo HOLDFAST_PRIORITY=7 >>holdfast.env; " + line);
        waitFor("the new agent")
                .until(() -> on(engine, "docker logs holdfast 2>&1").contains("Entering MASTER"));
        old.link().restore();

        lab.awaitSoleOwner(old, VIP, Polling.LIMIT);
        assertThat(on(engine, "docker logs holdfast 2>&1")).doesNotContain("error: ");
    }

    @Test
    void takesInitialPolicyFromEnvironment(Lab lab) throws IOException {
        Dockerd engine = engine(lab);

        on(engine, "echo HOLDFAST_POLICY=manual >>holdfast.env; " + ContainerImage.readmeLine(engine));

        waitFor("the policy").until(() -> holdfast(engine, "get policy"), equalTo("manual"));
    }

    @Test
    void warnsWithoutSocketUnlessSwarmIsDisabled(Lab lab) {
        Dockerd engine = engine(lab);
        String flags = " --privileged --network host -v $PWD/etc:/etc/holdfast holdfast ";
        on(engine, "docker run --rm" + flags + "init --yes --vip " + VIP);
        on(engine, "docker run -d --name holdfast" + flags);
        lab.awaitSoleOwner(engine.host(), VIP, Polling.LIMIT);

        String warning = "Holdfast on a cannot recover the Swarm";
        awaitDoctor(engine, warning);
        assertThat(holdfast(engine, "status")).contains(warning);
        assertThat(holdfast(engine, "whatif --lose a")).contains(warning);

        on(engine, "echo holdfast.swarm.enabled = false >>etc/holdfast.conf; docker exec holdfast holdfast reload");
        awaitDoctor(engine, "No problems found");
    }

    @Test
    void namesRestartPolicyAndWrongTokenOnHealthyDay(Lab lab) throws IOException {
        List<Dockerd> engines =
                SwarmCluster.empty(lab, List.of("a", "b"), List.of()).engines();
        engines.forEach(ContainerImage::load);
        Dockerd a = engines.getFirst();
        Dockerd b = engines.getLast();
        on(a, ContainerImage.readmeLine(a).replace("always", "unless-stopped"));
        lab.awaitSoleOwner(a.host(), VIP, Polling.LIMIT);

        String line = ContainerImage.readmeLine(b);
        on(b, "sed -i s/secret/mistake/ holdfast.env");
        assertThat(runOnce(b, line).lines())
                .containsSubsequence(
                        "error: wrong-token: " + VIP
                                + " uses a different cluster token; to print it, run 'sudo docker exec -it holdfast holdfast token' on that host",
                        "3");
        on(b, ContainerImage.readmeLine(b));

        awaitDoctor(a, "Holdfast's container on a lacks --restart always");
        waitFor("the forecast")
                .until(() -> holdfast(a, "whatif --lose b")
                        .contains("because it cannot restart Docker there: the agent's container was not started"
                                + " with --restart always."));

        on(a, "docker update --restart always holdfast");
        waitFor("the end of the warning").until(() -> !holdfast(a, "status").contains("container-limited"));
        assertThat(holdfast(a, "whatif --lose b")).contains(" and restarts Docker there.");
        assertThat(lab.ownersOf(VIP)).containsExactly(a.host());

        a.host()
                .write(
                        "state/environment.conf",
                        a.host().read("state/environment.conf")
                                + "holdfast.alerts.command = [/bin/sh, -c, \"env >/var/lib/holdfast/env\"]\n");
        holdfast(a, "reload");
        holdfast(a, "alerts test");
        assertThat(a.host().read("state/env") + on(a, "docker logs holdfast 2>&1"))
                .contains("HOLDFAST_TITLE=")
                .doesNotContain(ContainerImage.TOKEN, AlertReceiver.URL);
    }
}
