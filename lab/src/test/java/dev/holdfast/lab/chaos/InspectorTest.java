package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InspectorTest {

    private static final String TABLES = """
            10.0.1.2 dev vxlan0 lladdr 02:42:0a:00:01:02 PERMANENT
            10.0.1.3 dev vxlan0 lladdr 02:42:0a:00:01:03 PERMANENT
            10.0.1.40 dev vxlan0 lladdr 02:42:0a:00:01:28 PERMANENT
            02:42:0a:00:01:02 dev vxlan0 dst 10.77.0.12 link-netnsid 0 self permanent
            02:42:0a:00:01:03 dev vxlan0 dst 10.77.0.12 link-netnsid 0 self
            02:42:0a:00:01:28 dev vxlan0 master br0
            """;

    @ParameterizedTest
    @CsvSource({"10.0.1.2, false", "10.0.1.3, true", "10.0.1.40, true", "10.0.1.4, false"})
    void findsNeighborsWithoutAPermanentForwardingEntry(String address, boolean expected) {
        assertThat(Inspector.lacksForwardingEntry(TABLES, address)).isEqualTo(expected);
    }
}
