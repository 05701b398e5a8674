package dev.holdfast.agent.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.text.JsonCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** The lines of the control socket. A request's arguments stand beside its {@code command}. */
final class ControlCodec {

    record Done(boolean ok, Object result) {}

    record Refused(boolean ok, String error) {}

    private ControlCodec() {}

    static String request(String command, Record arguments) {
        return ((ObjectNode) JsonCodec.tree(arguments)).put("command", command) + "\n";
    }

    static String command(String request) throws ControlException {
        try {
            return JsonCodec.parse(request).path("command").asText();
        } catch (IOException e) {
            throw new ControlException("the request is not JSON");
        }
    }

    static <Q> Q arguments(String request, Class<Q> type) throws ControlException {
        try {
            return JsonCodec.read(request, type);
        } catch (IOException e) {
            throw new ControlException("the request's arguments do not fit its command");
        }
    }

    static byte[] answer(Object result) {
        return line(new Done(true, result));
    }

    static byte[] refusal(String error) {
        return line(new Refused(false, error));
    }

    private static byte[] line(Record answer) {
        return (JsonCodec.write(answer) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    static <R> R result(String line, Class<R> type) throws IOException, ControlException {
        JsonNode answer = JsonCodec.parse(line);
        if (!answer.path("ok").asBoolean()) {
            throw new ControlException(answer.path("error").asText("the agent gave no answer"));
        }
        return JsonCodec.read(answer.path("result"), type);
    }
}
