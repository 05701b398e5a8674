package dev.holdfast.swarm.core.cluster;

import java.util.function.Function;

/**
 * The result of one request to the Docker API. Failures are values instead of exceptions, because self-healing treats
 * an error response, a timeout and a stopped daemon differently.
 *
 * @param <T> the parsed body of a successful response
 */
public sealed interface ApiReply<T> {

    /** Docker responded with a 2xx status. */
    record Ok<T>(T value) implements ApiReply<T> {}

    /**
     * Docker responded with an error.
     *
     * @param status the HTTP status, 300 to 599
     * @param message Docker's error message
     */
    record Refused<T>(int status, String message) implements ApiReply<T> {}

    /** No usable response arrived. */
    record Failed<T>(ConnectionFault fault, String detail) implements ApiReply<T> {}

    /** The request was not sent. */
    record NotSent<T>(String reason) implements ApiReply<T> {
        public NotSent() {
            this("the request was not sent");
        }
    }

    /** Applies {@code next} to a successful value. A failure is passed through unchanged. */
    default <R> ApiReply<R> flatMap(Function<T, ApiReply<R>> next) {
        return switch (this) {
            case Ok<T>(T value) -> next.apply(value);
            case Refused<T>(int status, String message) -> new Refused<>(status, message);
            case Failed<T>(ConnectionFault fault, String detail) -> new Failed<>(fault, detail);
            case NotSent<T>(String reason) -> new NotSent<>(reason);
        };
    }

    /** Converts a successful value. A failure is passed through unchanged. */
    default <R> ApiReply<R> map(Function<T, R> convert) {
        return flatMap(value -> new Ok<>(convert.apply(value)));
    }

    /** Describes the value or the failure, for logs and messages. */
    default String describe() {
        return switch (this) {
            case Ok<T>(T value) -> String.valueOf(value);
            case Refused<T>(int status, String message) ->
                "Docker rejected the request (HTTP " + status + "): " + message;
            case Failed<T>(ConnectionFault fault, String detail) -> fault.label() + ": " + detail;
            case NotSent<T>(String reason) -> reason;
        };
    }

    /** Returns whether Docker has rejected the request with a message that contains the text. */
    default boolean isRefusedWith(String text) {
        return this instanceof Refused<T> refused && refused.message().contains(text);
    }
}
