package dev.holdfast.swarm.core.cluster;

import java.util.function.Function;

/**
 * The result of one request to the engine's API. Failures are values here, since each kind of failure means something
 * different for healing.
 *
 * @param <T> the body of a successful answer
 */
public sealed interface ApiReply<T> {

    /** A 2xx answer. */
    record Ok<T>(T value) implements ApiReply<T> {}

    /**
     * The engine answered with an error.
     *
     * @param status the HTTP status, 300 to 599
     * @param message the engine's error message
     */
    record Refused<T>(int status, String message) implements ApiReply<T> {}

    /** The engine gave no usable answer. */
    record Failed<T>(ConnectionFault fault, String detail) implements ApiReply<T> {}

    /** The request was not sent. */
    record NotAsked<T>(String why) implements ApiReply<T> {
        public NotAsked() {
            this("not asked");
        }
    }

    /** {@return the result of {@code next} on success, otherwise the same failure} */
    default <R> ApiReply<R> then(Function<T, ApiReply<R>> next) {
        return switch (this) {
            case Ok<T>(T value) -> next.apply(value);
            case Refused<T>(int status, String message) -> new Refused<>(status, message);
            case Failed<T>(ConnectionFault fault, String detail) -> new Failed<>(fault, detail);
            case NotAsked<T>(String why) -> new NotAsked<>(why);
        };
    }

    /** {@return the converted value on success, otherwise the same failure} */
    default <R> ApiReply<R> map(Function<T, R> convert) {
        return then(value -> new Ok<>(convert.apply(value)));
    }

    /** {@return the answer as text} */
    default String text() {
        return switch (this) {
            case Ok<T>(T value) -> String.valueOf(value);
            case Refused<T>(int status, String message) -> "the engine answered " + status + ": " + message;
            case Failed<T>(ConnectionFault fault, String detail) -> fault.label() + ": " + detail;
            case NotAsked<T>(String why) -> why;
        };
    }
}
