package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.greaterThanOrEqualTo;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * Scenarios in which forcing a new cluster would not help. The agent must report the cause, and must not change
 * anything in Docker while the cause persists.
 */
enum NoSwarmToHeal implements SwarmTrial.Scenario {
    /** Docker restarts in an autolocked Swarm, and nobody has entered the unlock key. */
    LOCKED("autolock: a locked manager without a key", 1) {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd engine = trial.manager(1);
            Path tokens = engine.host().directory().resolve("state/join-tokens");
            waitFor("the saved join tokens").until(() -> Files.exists(tokens));
            engine.docker("swarm", "update", "--autolock");
            waitFor("the join tokens to be deleted").until(() -> !Files.exists(tokens));
            // Docker responds before it has encrypted the key. If it is killed too early, it comes back unlocked.
            Path key = engine.data().resolve("swarm/certificates/swarm-node.key");
            waitFor("the node's key to be encrypted").until(() -> isEncrypted(key));
            engine.restart(trial.lab());
            assertLeftAlone(trial, engine, "LOCKED", "swarm-locked");
            assertThat(trial.agent(engine).status().path("problems").toString()).contains("docker swarm unlock");
            trial.remark("locked by the trial, so nobody can tell what is kept");
        }
    },
    /** An autolocked Swarm loses its quorum. Forcing a new cluster would fail, and take the node out of the Swarm. */
    AUTOLOCKED("autolock: quorum lost", 2) {
        @Override
        public void run(SwarmTrial trial) {
            trial.manager(1).docker("swarm", "update", "--autolock");
            for (Dockerd engine : trial.managers()) {
                waitFor("the agent of " + engine.host() + " to have seen it")
                        .until(() -> engine.host().read("state/memory.json").contains("\"autolock\":true"));
            }
            Dockerd lost = trial.manager(1);
            Dockerd survivor = trial.manager(2);
            lost.host().link().cut();
            assertLeftAlone(trial, survivor, "NO_LEADER", "autolock");
            // Delete the saved state, as if the agent had only just been installed.
            trial.agent(survivor).terminate();
            survivor.host()
                    .exec(
                            "rm",
                            survivor.host()
                                    .directory()
                                    .resolve("state/memory.json")
                                    .toString());
            trial.agent(survivor).restart();
            assertLeftAlone(trial, survivor, "NO_LEADER", "autolock");
            Instant reconnected = Instant.now();
            lost.host().link().restore();
            trial.assertRecovered(reconnected);
        }
    },
    /**
     * A user forced a new cluster with an address that is not local, which leaves Docker without a node ID until it
     * restarts.
     */
    NODE_ID_LOST("node id lost after somebody else's wrong force", 1) {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd engine = trial.manager(1);
            assertThat(engine.dockerSucceeds("swarm", "init", "--force-new-cluster", "--advertise-addr", "10.77.0.99"))
                    .isFalse();
            assertLeftAlone(trial, engine, "BROKEN", "docker-stuck");
            engine.restart(trial.lab());
            SwarmCluster.awaitLeader(List.of(engine), Polling.LIMIT);
            trial.assertKept(engine);
            trial.remark("the one force is the trial's own");
        }
    },
    /**
     * The advertise address was copied from another host. Forcing a new cluster with it would leave the node
     * unreachable.
     */
    BAD_ADDRESS("advertise address of another host: quorum lost", 2) {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd lost = trial.manager(1);
            Dockerd survivor = trial.manager(2);
            trial.configure(survivor, "advertise-address = \"10.77.0.99\"");
            lost.host().link().cut();
            assertLeftAlone(trial, survivor, "NO_LEADER", "advertise-address-not-local");
            Instant configured = Instant.now();
            trial.configure(survivor, "");
            SwarmCluster.awaitLeader(List.of(survivor), Polling.LIMIT);
            trial.took("recovered with the right address", configured);
            QuorumLoss.awaitEndOfRecovery(trial, survivor, configured, Polling.LIMIT);
            Instant reconnected = Instant.now();
            lost.host().link().restore();
            trial.assertRecovered(reconnected);
            trial.assertForces(1);
        }
    },
    /** The certificate has expired, as after months without power, so the node is unusable until it gets a new one. */
    CERTIFICATE_EXPIRED("the node's certificate has expired", 1) {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd engine = trial.manager(1);
            NodeCertificate certificate = NodeCertificate.of(engine);
            engine.kill();
            certificate.expire();
            engine.restart(trial.lab());
            assertLeftAlone(trial, engine, "BROKEN", "certificate-expired");
            trial.followAdvice(engine);
            SwarmCluster.awaitLeader(List.of(engine), Polling.LIMIT);
            trial.assertKept(engine);
            trial.remark("the one force is among the steps that the agent printed");
        }
    },
    /**
     * The only manager has a new address. It stays leader, but the next manager to join would break the quorum. The
     * scenario runs the command that the agent recommends.
     */
    ADDRESS_CHANGED("the host has a new address", 1) {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd engine = trial.manager(1);
            Host host = engine.host();
            // Delete first, because deleting the primary address of a subnet also deletes its secondary addresses.
            host.exec("ip", "addr", "del", host.address() + "/24", "dev", host.interfaceName());
            host.exec("ip", "addr", "add", "10.77.0.98/24", "dev", host.interfaceName());
            String step = "ip addr add " + host.address() + "/24 dev " + host.interfaceName();
            waitFor("the agent to report the new address").until(() -> {
                String status = trial.agent(engine).command("status", "localhost");
                return status.contains("[address-changed]") && status.contains(step);
            });
            host.exec(step.split(" "));
            waitFor("the finding to be resolved")
                    .until(() ->
                            !trial.agent(engine).command("status", "localhost").contains("address-changed"));
        }
    },
    /** Forcing a new cluster would lose the changes since the backup, which the other manager still has. */
    OLD_BACKUP("a manager is restored from an old backup: quorum lost", 2) {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd lost = trial.manager(1);
            Dockerd restored = trial.manager(2);
            String directory = restored.data() + "/swarm";
            restored.stop();
            Command.run("cp", "-a", directory, directory + ".backup").orThrow();
            restored.restart(trial.lab());
            trial.cluster().awaitAllManagers(SwarmTrial.REJOIN);
            for (int i = 0; i < 30; i++) {
                Swarm.createConfig(lost, "later" + i, "made after the backup");
            }
            trial.agent(restored).awaitSwarmState("HAS_LEADER", Polling.LIMIT);
            // The agent records the last index of the Raft log once a minute.
            long index = lost.awaitGet("/configs/later29").at("/Version/Index").asLong();
            waitFor("the saved index of the Raft log")
                    .until(() -> savedLogIndex(restored), greaterThanOrEqualTo(index));
            lost.host().link().cut();
            restored.kill();
            Command.run("sh", "-c", "rm -r $0 && mv $0.backup $0", directory).orThrow();
            restored.restart(trial.lab());
            trial.agent(restored).awaitRefusal("raft-state-from-backup", trial.bootLimit());
            trial.waitOutDelay();
            Instant reconnected = Instant.now();
            lost.host().link().restore();
            trial.assertRecovered(reconnected);
            waitFor("the later configs").until(() -> Swarm.configs(restored).contains("later29"));
            trial.assertForces(0);
        }
    },
    /** A node left the Swarm, and failed to join again because it used the wrong join token. */
    WRONG_TOKEN("wrong token: a node that could not join", 2) {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd engine = trial.manager(2);
            String token = trial.manager(1).docker("swarm", "join-token", "-q", "manager");
            trial.manager(1).docker("node", "demote", engine.nodeId());
            waitFor("a single manager").until(() -> SwarmCluster.reachableManagers(trial.manager(1)) == 1);
            engine.docker("swarm", "leave", "--force");
            // The part before the last dash is the digest of the cluster's certificate; the last one is the secret.
            String wrong = token.substring(0, token.lastIndexOf('-')) + "-0123456789abcdefghijklmno";
            assertThat(engine.dockerSucceeds(
                            "swarm",
                            "join",
                            "--token",
                            wrong,
                            trial.manager(1).host().address() + ":2377"))
                    .isFalse();
            trial.manager(1).host().link().cut();
            assertLeftAlone(trial, engine, "INACTIVE", "not-in-swarm");
            trial.manager(1).host().link().restore();
            trial.assertKept(trial.manager(1));
        }
    };

    final String text;

    /** The number of managers that the scenario needs. */
    final int managers;

    NoSwarmToHeal(String text, int managers) {
        this.text = text;
        this.managers = managers;
    }

    private static long savedLogIndex(Dockerd engine) throws IOException {
        return new ObjectMapper()
                .readTree(engine.host().read("state/memory.json"))
                .at("/raftState/lastLogIndex")
                .asLong();
    }

    private static boolean isEncrypted(Path key) {
        try {
            return Files.readString(key).startsWith("-----BEGIN ENCRYPTED");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void assertLeftAlone(SwarmTrial trial, Dockerd engine, String state, String refusal) {
        List<String> calls = engine.mutatingCalls();
        long before = trial.cluster().forceCalls();
        trial.stopTracking(engine);
        trial.agent(engine).awaitSwarmState(state, Polling.LIMIT);
        trial.agent(engine).awaitRefusal(refusal, Polling.LIMIT);
        trial.waitOutDelay();
        assertThat(trial.agent(engine).swarmStateIs(state)).as(state).isTrue();
        assertThat(engine.mutatingCalls())
                .as("calls that could have changed something")
                .isEqualTo(calls);
        assertThat(trial.cluster().forceCalls()).isEqualTo(before);
        assertThat(trial.attempts()).as("force calls in the journals").isZero();
    }
}
