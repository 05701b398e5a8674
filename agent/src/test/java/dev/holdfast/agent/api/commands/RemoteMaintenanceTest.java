package dev.holdfast.agent.api.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.cluster.peers.SettingAuthority;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Connects the agents of two managers and two workers directly. Only m1 and m2 are at a manager's address. */
class RemoteMaintenanceTest {
    private static final JoinTokens TOKENS = new JoinTokens(new Secret("worker"), new Secret("manager"));
    private static final JoinTokens GUESSED = new JoinTokens(new Secret("worker"), new Secret("guess"));
    private static final Maintenance.Request ON = new Maintenance.Request(/* on= */ true, /* force= */ false);

    private final Map<String, RemoteMaintenance> agents = new HashMap<>();
    private final List<String> changed = new ArrayList<>();
    private final List<PeerRequest.Maintain> sent = new ArrayList<>();

    private RemoteMaintenance agent(String name) {
        return agents.computeIfAbsent(
                name, _ -> create(name, Optional.of(TOKENS).filter(_ -> name.startsWith("m"))));
    }

    private RemoteMaintenance create(String name, Optional<JoinTokens> tokens) {
        SettingAuthority.Role role = tokens.isPresent() ? SettingAuthority.Role.MANAGER : SettingAuthority.Role.WORKER;
        return new RemoteMaintenance(
                () -> name,
                () -> new SettingAuthority(role, tokens, List.of("m1")),
                sender -> sender.startsWith("m"),
                (receiver, request) -> {
                    if (request instanceof PeerRequest.Maintain order) {
                        sent.add(order);
                        return agent(receiver).obey(name, order);
                    }
                    return agent(receiver).confirm((PeerRequest.Confirm) request);
                },
                _ -> new Maintenance.Response(changed.add(name)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"m2", "w1"})
    void obeysManagerOnce(String host) throws Exception {
        agent("m1").order(new RemoteMaintenance.Request(host, ON));
        assertThat(agent(host).obey("m1", sent.getFirst())).isInstanceOf(PeerReply.Refused.class);
        assertThat(changed).containsExactly(host);
    }

    @Test
    void refusesOnWorker() {
        assertThatThrownBy(() -> agent("w1").order(new RemoteMaintenance.Request("w2", ON)))
                .hasMessageContaining("not-a-manager");
    }

    @ParameterizedTest
    @ValueSource(strings = {"m2", "w1"})
    void rejectsWorkerThatPretendsToBeManager(String host) {
        agents.put("w2", create("w2", Optional.of(GUESSED)));
        assertThatThrownBy(() -> agent("w2").order(new RemoteMaintenance.Request(host, ON)))
                .hasMessageContaining("cannot verify");
        assertThat(agent(host).obey("m1", sent.getFirst())).isInstanceOf(PeerReply.Refused.class);
        assertThat(changed).isEmpty();
    }
}
