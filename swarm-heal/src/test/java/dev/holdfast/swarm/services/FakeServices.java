package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.util.List;
import java.util.Set;

/** A {@link ServiceGateway} for a Swarm without services or containers. It ignores all changes. */
public class FakeServices implements ServiceGateway {

    @Override
    public ApiReply<List<SwarmService>> services() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<List<SwarmTask>> tasks() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<List<TaskContainer>> containers() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<String> refresh(String serviceId) {
        return new ApiReply.NotAsked<>();
    }

    @Override
    public ApiReply<String> pin(String serviceId, String host) {
        return new ApiReply.NotAsked<>();
    }

    @Override
    public ApiReply<String> unpin(String serviceId) {
        return new ApiReply.NotAsked<>();
    }

    @Override
    public List<CheckResult> checkStandalone() {
        return List.of();
    }

    @Override
    public ApiReply<Set<String>> gossipPeers() {
        return new ApiReply.Ok<>(Set.of());
    }

    @Override
    public ApiReply<List<LoadBalancer>> loadBalancers(String nodeAddress) {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<List<StandaloneContainer>> standalone() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<String> start(String containerId) {
        return new ApiReply.NotAsked<>();
    }

    @Override
    public ApiReply<Daemon> daemon() {
        return new ApiReply.Ok<>(new Daemon("", null));
    }

    @Override
    public ApiReply<String> stop(String containerId) {
        return new ApiReply.NotAsked<>();
    }
}
