package dev.holdfast.swarm.core.cluster;

import java.lang.ref.WeakReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A pure function of an immutable value that remembers its latest result. The facts about services change rarely, but
 * every round asks for them, and deriving them takes a pass over the whole Swarm. Values are compared by identity. This
 * class is thread-safe.
 */
public final class Derived<S, T> {
    private final Function<S, T> function;
    private volatile @Nullable Result<S, T> latest;

    /** The reference is weak, so that an outdated listing can leave the heap. */
    private record Result<S, T>(WeakReference<S> source, T value) {}

    public Derived(Function<S, T> function) {
        this.function = function;
    }

    public T of(S source) {
        Result<S, T> result = latest;
        if (result == null || !result.source().refersTo(source)) {
            result = new Result<>(new WeakReference<>(source), function.apply(source));
            latest = result;
        }
        return result.value();
    }
}
