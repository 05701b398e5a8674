package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DuplicateAddressesTest {
    private static final String LOCAL_ID = "l".repeat(25);
    private static final String REMOTE_ID = "r".repeat(25);
    private static final String LOCAL = "db.1." + LOCAL_ID;
    private static final String REMOTE = "web.1." + REMOTE_ID;

    @Test
    void findsNothingAmongServicesWithoutVipAndEndpointsThatAreListedTwice() throws Exception {
        assertThat(find("10.0.1.4", "<nil>")).isEmpty();
    }

    @Test
    void findsTwoTasks() throws Exception {
        assertThat(find("10.0.1.3", "<nil>"))
                .containsExactly(new DuplicateAddress(
                        "net", "10.0.1.3", List.of(LOCAL, REMOTE), Map.of(LOCAL_ID, "db", REMOTE_ID, "web")));
    }

    @Test
    void findsRemoteTaskAtAddressOfLocalLoadBalancer() throws Exception {
        assertThat(find("10.0.1.6", "<nil>"))
                .containsExactly(new DuplicateAddress(
                        "net", "10.0.1.6", List.of("net-endpoint", REMOTE), Map.of(REMOTE_ID, "web")));
    }

    @Test
    void findsTaskAtVipOfService() throws Exception {
        assertThat(find("10.0.1.4", "10.0.1.3"))
                .containsExactly(new DuplicateAddress(
                        "net", "10.0.1.3", List.of(LOCAL, "the service web"), Map.of(LOCAL_ID, "db")));
    }

    @Test
    void findsTwoServicesWithOneVip() throws Exception {
        assertThat(find("10.0.1.4", "10.0.1.2"))
                .containsExactly(new DuplicateAddress(
                        "net", "10.0.1.2", List.of("the service shop", "the service web"), Map.of()));
    }

    private static List<DuplicateAddress> find(String remoteAddress, String webVip) throws Exception {
        return DuplicateAddresses.find(DockerJson.JSON.readTree("""
                {"Name":"net","Driver":"overlay",
                 "Containers":{"c1":{"Name":"%1$s","EndpointID":"e1","IPv4Address":"10.0.1.3/24"},
                   "lb-net":{"Name":"net-endpoint","EndpointID":"e6","IPv4Address":"10.0.1.6/24"}},
                 "Services":{
                   "db":{"VIP":"<nil>","Tasks":[{"Name":"%1$s","EndpointID":"e1","EndpointIP":"10.0.1.3"}]},
                   "shop":{"VIP":"10.0.1.2","Tasks":[]},
                   "web":{"VIP":"%4$s","Tasks":[{"Name":"%2$s","EndpointID":"e2","EndpointIP":"%3$s"}]}}}
                """.formatted(LOCAL, REMOTE, remoteAddress, webVip)));
    }
}
