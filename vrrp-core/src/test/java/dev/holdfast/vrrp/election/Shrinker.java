package dev.holdfast.vrrp.election;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Minimizes a failing list by delta debugging (Zeller and Hildebrandt, 2002). */
final class Shrinker {
    private Shrinker() {}

    /**
     * Returns a sublist that still fails, and from which no single element can be removed.
     *
     * @param failing a list that fails
     * @param fails a pure function that tests whether a subsequence of the list also fails
     */
    static <T> List<T> shrink(List<T> failing, Predicate<List<T>> fails) {
        List<T> rest = failing;
        int pieces = 2;
        while (!rest.isEmpty()) {
            int size = (rest.size() + pieces - 1) / pieces;
            List<T> smaller = withoutOnePiece(rest, size, fails);
            if (smaller.size() < rest.size()) {
                rest = smaller;
                pieces = Math.max(2, pieces - 1);
            } else if (size == 1) {
                return rest;
            } else {
                pieces = Math.min(rest.size(), pieces * 2);
            }
        }
        return rest;
    }

    private static <T> List<T> withoutOnePiece(List<T> list, int size, Predicate<List<T>> fails) {
        for (int from = 0; from < list.size(); from += size) {
            List<T> rest = new ArrayList<>(list.subList(0, from));
            rest.addAll(list.subList(Math.min(list.size(), from + size), list.size()));
            if (fails.test(rest)) {
                return rest;
            }
        }
        return list;
    }
}
