package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Writes down what it is told, and answers as told. */
final class FakeAdministration implements SwarmAdministration {

    final List<String> calls = new ArrayList<>();
    Function<String, ApiReply<String>> answer = _ -> new ApiReply.Ok<>("done");
    ApiReply<JoinTokens> tokens = new ApiReply.Ok<>(Looks.tokens(Looks.TRUST_ROOT));
    ApiReply<Placements> placed = new ApiReply.NotAsked<>();
    boolean liveRestore;
    List<Attachment> attachments = List.of();
    ApiReply<SwarmObjects> inventory = new ApiReply.Ok<>(new SwarmObjects(List.of()));

    private ApiReply<String> called(String call) {
        calls.add(call);
        return answer.apply(call);
    }

    @Override
    public boolean hasLiveRestore() {
        return liveRestore;
    }

    @Override
    public ApiReply<List<Attachment>> attachments() {
        return new ApiReply.Ok<>(attachments);
    }

    @Override
    public ApiReply<String> attach(Attachment attachment) {
        return called("attach " + attachment.container() + " " + attachment.aliases());
    }

    @Override
    public ApiReply<String> leave() {
        attachments = List.of();
        return called("leave");
    }

    @Override
    public ApiReply<String> join(JoinRequest request) {
        String token = request.token().reveal();
        return called("join " + token.substring(token.lastIndexOf('-') + 1) + " " + request.managers() + " "
                + request.advertise().getHostAddress() + ":" + request.port());
    }

    @Override
    public ApiReply<JoinTokens> tokens() {
        return tokens;
    }

    @Override
    public ApiReply<SwarmObjects> inventory() {
        return inventory;
    }

    @Override
    public ApiReply<String> setRole(String nodeId, String role) {
        return called(nodeId + " " + role);
    }

    @Override
    public ApiReply<String> inherit(String from, String to) {
        return called("inherit " + from + " " + to);
    }

    @Override
    public ApiReply<Placements> placements() {
        return placed;
    }

    @Override
    public ApiReply<String> removeNode(String nodeId) {
        return called("remove " + nodeId);
    }
}
