package dev.holdfast.agent.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the Prometheus output of {@link AgentTimers}, for samples from before and after the registry exists. */
class AgentTimersTest {
    private static final Duration ONE_SECOND = Duration.ofSeconds(1);

    private final AgentTimers timers = new AgentTimers();

    @Test
    void exportsCountSumAndMaximumByActionAndResult() {
        timers.recordAction(Action.FORCE, Result.SUCCESS, Duration.ofSeconds(3));
        AgentMetrics metrics = createRegistry();
        timers.recordAction(Action.FORCE, Result.SUCCESS, Duration.ofSeconds(2));
        timers.recordAction(Action.FORCE, Result.FAILURE, ONE_SECOND);

        assertThat(metrics.scrape().lines())
                .contains(
                        "holdfast_swarm_action_duration_seconds_count{action=\"force\",result=\"success\"} 2",
                        "holdfast_swarm_action_duration_seconds_sum{action=\"force\",result=\"success\"} 5.0",
                        "holdfast_swarm_action_duration_seconds_max{action=\"force\",result=\"success\"} 3.0",
                        "holdfast_swarm_action_duration_seconds_count{action=\"force\",result=\"failure\"} 1");
    }

    @Test
    void distinguishesDockerErrorResponsesFromConnectionFailures() {
        timers.recordDockerRequest("GET", "/nodes", new ApiReply.Ok<>("[]"), ONE_SECOND);
        timers.recordDockerRequest("GET", "/swarm", new ApiReply.Refused<>(503, "no leader"), ONE_SECOND);
        timers.recordDockerRequest(
                "GET", "/info", new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "timeout"), ONE_SECOND);

        String count = "holdfast_docker_request_duration_seconds_count";
        assertThat(createRegistry().scrape().lines())
                .contains(
                        count + "{endpoint=\"/nodes\",method=\"GET\",result=\"success\"} 1",
                        count + "{endpoint=\"/swarm\",method=\"GET\",result=\"error\"} 1",
                        count + "{endpoint=\"/info\",method=\"GET\",result=\"failure\"} 1");
    }

    @Test
    void limitsSamplesOfEachSeriesUntilRegistryExists() {
        for (int i = 0; i < 2 * AgentTimers.MAX_BUFFERED_SAMPLES; i++) {
            timers.recordCheck(TrackerKind.SCRIPT, "web", /* success= */ true, ONE_SECOND);
        }
        timers.recordCheck(TrackerKind.SCRIPT, "web", /* success= */ false, ONE_SECOND);

        String count = "holdfast_tracker_check_duration_seconds_count";
        assertThat(createRegistry().scrape().lines())
                .contains(
                        count + "{kind=\"script\",name=\"web\",result=\"success\"} " + AgentTimers.MAX_BUFFERED_SAMPLES,
                        count + "{kind=\"script\",name=\"web\",result=\"failure\"} 1");
    }

    private AgentMetrics createRegistry() {
        return new AgentMetrics(timers, Optional::empty, Optional::empty);
    }
}
