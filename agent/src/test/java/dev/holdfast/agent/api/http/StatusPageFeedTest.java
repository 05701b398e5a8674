package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.api.http.ServerSentEvents.Feed;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests when the status page's feed polls and publishes, with a real scheduler and a fake source. */
@Timeout(60)
class StatusPageFeedTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final FakeSource source = new FakeSource();
    private final Scheduler scheduler = new Scheduler();
    private final StatusPageFeed feed = new StatusPageFeed(source::poll, List::of, scheduler);

    /** Simulates this host, "a", and one peer, "b". */
    private static final class FakeSource {
        /** A counter that differs in every report, like the advertisement counters of a real agent. */
        private final AtomicInteger advertisements = new AtomicInteger();

        private final AtomicInteger peerPolls = new AtomicInteger();

        private volatile String state = "BACKUP";
        private volatile boolean eventLoopHangs;

        Optional<ClusterReport> poll() {
            peerPolls.incrementAndGet();
            List<ClusterReport.Agent> agents = List.of(
                    ClusterReport.Agent.local(Optional.of(status("a", state))),
                    ClusterReport.Agent.responding(
                            Optional.of("10.0.0.2"), status("b", "BACKUP"), /* clockSkewSeconds= */ 0));
            return eventLoopHangs ? Optional.empty() : Optional.of(ClusterReport.of(agents, Instant.now()));
        }

        private HostReport status(String node, String state) {
            ObjectNode status = JsonNodeFactory.instance.objectNode().put("node", node);
            status.putArray("instances")
                    .addObject()
                    .put("state", state)
                    .put("advertisementsReceived", advertisements.incrementAndGet());
            return Reports.read(Reports.withHostDefaults(status), HostReport.class);
        }
    }

    @AfterEach
    void close() {

        scheduler.close();
        feed.close();
    }

    private static JsonNode read(Optional<Feed.Version> version) throws Exception {
        return new ObjectMapper().readTree(version.orElseThrow().json());
    }

    @Test
    void publishesLocalAndPeerReports() throws Exception {
        JsonNode cluster = read(feed.next(Feed.BEFORE_FIRST_VERSION, TIMEOUT));

        assertThat(cluster.at("/agents/0/self").asBoolean()).isTrue();
        assertThat(cluster.at("/agents/0/status/node").asText()).isEqualTo("a");
        assertThat(cluster.at("/agents/1/status/node").asText()).isEqualTo("b");
    }

    @Test
    void publishesChange() throws Exception {
        Feed.Version first = feed.next(Feed.BEFORE_FIRST_VERSION, TIMEOUT).orElseThrow();
        source.state = "MASTER";
        feed.refresh();
        JsonNode cluster = read(feed.next(first.number(), TIMEOUT));
        assertThat(cluster.at("/agents/0/status/instances/0/state").asText()).isEqualTo("MASTER");
    }

    @Test
    void doesNotPublishWhenOnlyCountersChange() throws Exception {
        Feed.Version version = feed.next(Feed.BEFORE_FIRST_VERSION, TIMEOUT).orElseThrow();
        int advertisementsBefore = source.advertisements.get();
        Duration moreThanTwoPolls = Duration.ofMillis(2500);
        assertThat(feed.next(version.number(), moreThanTwoPolls)).isEmpty();
        assertThat(source.advertisements.get()).as("the source is still polled").isGreaterThan(advertisementsBefore);
        assertThat(version.json()).doesNotContain("advertisementsReceived");
    }

    @Test
    void reportsUnresponsiveLocalEventLoop() throws Exception {
        source.eventLoopHangs = true;
        JsonNode cluster = read(feed.next(Feed.BEFORE_FIRST_VERSION, TIMEOUT));
        assertThat(cluster.at("/agents/0/error").asText()).contains("event loop");
    }

    @Test
    void pollsOnlyOnDemandAndStopsWaitingWhenClosed() throws Exception {
        assertThat(source.peerPolls).hasValue(0);
        feed.next(Feed.BEFORE_FIRST_VERSION, TIMEOUT);
        assertThat(source.peerPolls.get()).isPositive();
        feed.close();
        assertThat(feed.next(Long.MAX_VALUE, TIMEOUT)).isEmpty();
    }
}
