package dev.holdfast.swarm.core.world.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which agent belongs to the node n1, which has the host name "one" and the address A. The Swarm's other node is
 * n2, "two". An agent is written as its name, the node ID that it reports, and its address.
 */
class HostIdentityTest {
    private static final HostIdentity NODE = HostIdentity.ofNode("n1", Optional.of("one"), Optional.of("A"));
    private static final HostIdentity OTHER_NODE = HostIdentity.ofNode("n2", Optional.of("two"), Optional.empty());

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            another name and another network       | x n1 B            | x
            silent, under another name             | x - A             | x
            silent, on another network             | one - B           | one
            rejoined, so that n1 is its old entry  | one n3 A          | one
            unrelated                              | x n3 B            | ''
            a worker poses as a host               | w n1 B, x n1 A    | x
            a worker poses as a silent host        | w n1 B, x - A     | x
            a worker also takes the host's name    | one n1 B, x n1 A  | x
            a new node has taken over the address  | x n2 A            | ''
            a new member has done so               | two - A           | ''
            reinstalled under the old address      | x - A, one n1 B   | one
            a new host has taken over the name     | one n3 B, x n1 C  | x
            """)
    void findsTheAgentOfANode(String situation, String agents, String expected) {
        Optional<HostIdentity> found = NODE.findAgent(
                Stream.of(agents.split(", ")).map(HostIdentityTest::parse).toList(),
                agent -> agent,
                List.of(NODE, OTHER_NODE));

        assertThat(found.flatMap(HostIdentity::name).orElse("")).as(situation).isEqualTo(expected);
    }

    private static HostIdentity parse(String agent) {
        String[] words = agent.split(" ", -1);
        return HostIdentity.ofAgent(words[0], Optional.of(words[1]).filter(id -> !id.equals("-")), List.of(words[2]));
    }
}
