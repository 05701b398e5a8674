package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.world.Question;
import java.util.List;
import java.util.stream.IntStream;

/** Tries the published ports of other hosts, all at the same time. */
final class OpenPorts {
    private OpenPorts() {}

    static List<Serving.Sighting> of(Question.OpenPorts question, Ports ports) {
        return ports.threads().map(question.hosts(), host -> {
            List<Endpoint> endpoints = host.ports().stream()
                    .map(port -> new Endpoint(host.address(), port))
                    .toList();
            // The mesh takes turns between its tasks, and one of them may just have died.
            List<Boolean> open = ports.threads()
                    .map(
                            endpoints,
                            endpoint -> IntStream.range(0, 2)
                                    .anyMatch(_ -> ports.managers().answers(endpoint)));
            List<Integer> answering = host.ports().stream()
                    .filter(port -> open.get(host.ports().indexOf(port)))
                    .toList();
            return new Serving.Sighting(
                    host.agent(),
                    answering,
                    host.ports().stream()
                            .filter(port -> !answering.contains(port))
                            .toList());
        });
    }
}
