package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** Tries the published ports of other hosts, all at the same time. */
final class OpenPorts {
    /** The mesh takes turns between its tasks, and some of them may just have died. */
    private static final int TRIES = 3;
    /** The hosts share a link, and a port whose packets are dropped delays the results of all others. */
    private static final Duration TIMEOUT = Duration.ofMillis(300);

    private OpenPorts() {}

    static List<Serving.Sighting> of(Question.OpenPorts question, Ports ports) {
        return ports.threads().map(question.hosts(), host -> {
            List<Integer> answering =
                    ports.threads().filter(host.ports(), port -> answers(new Endpoint(host.address(), port), ports));
            return new Serving.Sighting(
                    host.address(),
                    answering,
                    host.ports().stream()
                            .filter(port -> !answering.contains(port))
                            .toList());
        });
    }

    private static boolean answers(Endpoint port, Ports ports) {
        return IntStream.range(0, TRIES).anyMatch(_ -> ports.managers().answersWithin(port, TIMEOUT));
    }
}
