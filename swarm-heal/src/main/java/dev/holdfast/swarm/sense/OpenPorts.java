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
            List<Integer> answering =
                    ports.threads().filter(host.ports(), port -> answers(new Endpoint(host.address(), port), ports));
            return new Serving.Sighting(
                    host.agent(),
                    answering,
                    host.ports().stream()
                            .filter(port -> !answering.contains(port))
                            .toList());
        });
    }

    /** Tries twice: the mesh takes turns between its tasks, and one of them may just have died. */
    private static boolean answers(Endpoint port, Ports ports) {
        return IntStream.range(0, 2).anyMatch(_ -> ports.managers().answers(port));
    }
}
