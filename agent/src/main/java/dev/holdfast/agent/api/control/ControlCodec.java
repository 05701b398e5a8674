package dev.holdfast.agent.api.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.JsonCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Encodes and decodes the one-line JSON messages between {@link ControlClient} and {@link ControlServer}. A
 * request is a flat object that holds the command's name and its arguments:
 * {@code {"command":"forget","host":"a"}}.
 */
final class ControlCodec {

    record Success(boolean ok, Object result) {}

    record Failure(boolean ok, String error) {}

    private ControlCodec() {}

    static String encodeRequest(String command, Record arguments) {
        return ((ObjectNode) JsonCodec.toTree(arguments)).put("command", command) + "\n";
    }

    static String decodeCommand(String request) throws ControlException {
        try {
            return JsonCodec.parse(request).path("command").asText();
        } catch (IOException e) {
            throw new ControlException("the request is not valid JSON");
        }
    }

    static <T> T decodeArguments(String request, Class<T> type) throws ControlException {
        try {
            return JsonCodec.read(request, type);
        } catch (IOException e) {
            throw new ControlException("the request has invalid arguments for its command");
        }
    }

    static byte[] encodeResult(Object result) {
        return encodeLine(new Success(true, result));
    }

    static byte[] encodeError(String error) {
        return encodeLine(new Failure(false, error));
    }

    private static byte[] encodeLine(Record response) {
        return (JsonCodec.write(response) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns the result in a response.
     *
     * @throws ControlException if the response reports an error
     * @throws IOException if the response is malformed
     */
    static <R> R decodeResult(String line, Class<R> type) throws IOException, ControlException {
        JsonNode response = JsonCodec.parse(line);
        if (!response.path("ok").asBoolean()) {
            throw new ControlException(
                    response.path("error").asText("the agent closed the connection without a response"));
        }
        return JsonCodec.read(response.path("result"), type);
    }
}
