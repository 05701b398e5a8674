package dev.holdfast.swarm.core.address;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GossipRankingTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            # own, peer, is better
            a,     bc,   true
            a,     abc,  true
            '',    b,    true
            ab,    cde,  true
            ab,    abc,  false
            a,     b,    false
            ab,    cd,   false
            abc,   abc,  false
            ,      bc,   false
            a,     ,     false
            """)
    void prefersPeerThatReachesMoreOtherNodes(String own, String peer, boolean isBetter) {
        assertThat(GossipRanking.isBetter(nodes(peer), nodes(own))).isEqualTo(isBetter);
    }

    private static Optional<Set<String>> nodes(String letters) {
        return Optional.ofNullable(letters)
                .map(text -> text.chars().mapToObj(Character::toString).collect(Collectors.toSet()));
    }
}
