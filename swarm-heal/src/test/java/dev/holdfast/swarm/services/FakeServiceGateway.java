package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A {@link ServiceGateway} for a Swarm without services or containers. It ignores all changes. */
public class FakeServiceGateway implements ServiceGateway {

    @Override
    public ApiReply<List<SwarmService>> listServices() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<List<SwarmTask>> listTasks(List<SwarmService> listed) {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<List<TaskContainer>> listTaskContainers() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<String> setRequeueConstraint(String serviceId, boolean present) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<String> forceUpdate(String serviceId) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<String> pin(String serviceId, String host) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<String> unpin(String serviceId) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<List<DuplicateAddress>> listDuplicateAddresses() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public List<CheckResult> checkStandaloneContainers() {
        return List.of();
    }

    @Override
    public ApiReply<Set<String>> listGossipPeers() {
        return new ApiReply.Ok<>(Set.of());
    }

    @Override
    public ApiReply<List<LoadBalancer>> listLoadBalancers(Optional<String> nodeAddress) {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<List<StandaloneContainer>> listStandaloneContainers() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<String> clearAttachment(String containerId) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<String> start(String containerId) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<Set<String>> listUpToDateTasks(String nodeId) {
        return new ApiReply.Ok<>(Set.of());
    }

    @Override
    public ApiReply<Map<SharedVolume, Instant>> findSharedVolumes(Instant now) {
        return new ApiReply.Ok<>(Map.of());
    }

    @Override
    public ApiReply<DaemonInfo> inspectDaemon() {
        return new ApiReply.Ok<>(new DaemonInfo(Optional.empty(), List.of(), Optional.empty()));
    }

    @Override
    public ApiReply<String> stop(String containerId) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<List<Claimant>> listClaimants(List<String> proxies) {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<Optional<String>> keepVolumes(String containerId, String owner) {
        return new ApiReply.NotSent<>();
    }

    @Override
    public boolean listsEndedTasks() {
        return true;
    }

    @Override
    public ApiReply<List<OverlayNetwork>> listOverlayNetworks() {
        return new ApiReply.Ok<>(List.of());
    }

    @Override
    public ApiReply<Set<String>> listImageTags() {
        return new ApiReply.NotSent<>();
    }

    @Override
    public ApiReply<Set<String>> listStandaloneData() {
        return new ApiReply.NotSent<>();
    }
}
