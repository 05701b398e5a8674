package dev.holdfast.agent;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A part that is made at its first use, so that the first advert does not wait for it. */
final class Lazy<T> {
    private final Supplier<T> maker;
    private @Nullable T made;

    Lazy(Supplier<T> maker) {
        this.maker = maker;
    }

    synchronized T get() {
        if (made == null) {
            made = maker.get();
        }
        return made;
    }
}
