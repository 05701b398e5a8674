package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.DroppedChange.How;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the specs that change while a manager is lost, and tells after a force which of those changes are missing. Specs may hold
 * passwords: they go to {@value #FILE} and to root's {@code holdfast dropped}, and nowhere else. On a good day there is no such file. Thread-safe.
 */
public final class KeptSpecs {
    /** The file in the state folder; only its owner can read it. */
    public static final String FILE = "kept-specs.json";

    /** The leader notices a loss late, so the changes of this time before it count too. */
    private static final Duration BEFORE_LOSS = Duration.ofMinutes(2);
    /** Beyond these limits, changes are only named, and then not even that. */
    private static final int MAX_SPEC_CHARS = 1 << 20;

    private static final int MAX_CHANGES = 2_000;

    /**
     * One change.
     *
     * @param before the fingerprint; null if there was no such object
     * @param after null if it was removed
     */
    public record Change(
            DroppedChange what,
            @Nullable String before,
            @Nullable Spec after,

            Instant at) {
        private boolean isInEffect(@Nullable String fingerprint) {
            if (after == null || fingerprint == null) {
                return after == null && fingerprint == null;
            }
            // Nobody can tell whether a new secret has the same content.
            return what.kind().isSecret() ? !fingerprint.equals(before) : fingerprint.equals(after.fingerprint());
        }

        private int chars() {
            return after == null || after.json() == null
                    ? 0
                    : after.json().reveal().length();
        }
    }

    /**
     * All maps are by {@link DroppedChange#subject}.
     *
     * @param known what the last look found, without the specs
     * @param away whether a manager was lost then
     * @param noticed names the force that made {@code dropped}
     */
    private record Book(
            String clusterId,
            Map<String, Spec> known,
            boolean away,
            Map<String, Change> changes,
            Instant noticed,
            Map<String, Change> dropped) {
        static final Book EMPTY = new Book("", Map.of(), false, Map.of(), Instant.EPOCH, Map.of());
    }

    private final Ports ports;
    private @Nullable Book book;
    private @Nullable Book onDisk;

    KeptSpecs(Ports ports) {
        this.ports = ports;
    }

    /** {@return the spec of a change that is still missing} */
    public synchronized Optional<Secret> spec(String subject) {
        return Optional.ofNullable(book().dropped().get(subject))
                .map(Change::after)
                .map(Spec::json);
    }

    private Book book() {
        if (book == null) {
            onDisk = ports.folder().loadOrNull(FILE, Book.class);
            book = Objects.requireNonNullElse(onDisk, Book.EMPTY);
        }
        return book;
    }

    /** Reads all specs. {@return the missing changes, in an order in which they can be repeated} */
    synchronized ApiReply<List<DroppedChange>> look(Question.Dropped question, World world) {
        Book old = book().clusterId().equals(question.clusterId()) ? book() : Book.EMPTY;
        boolean forced = question.open() && !question.noticed().equals(old.noticed());
        boolean away = !question.lost().isEmpty();
        Look look = new Look(old, world);
        if (forced) {
            look.dropped.putAll(old.changes());
            look.changes.clear();
        } else if (!question.open() && question.noticed().equals(old.noticed())) {
            look.dropped.clear();
        }
        if (!old.away()) {
            look.changes
                    .values()
                    .removeIf(change ->
                            change.at().plus(BEFORE_LOSS).isBefore(world.now().wall()));
        }
        // An agent that starts while a manager is lost can't tell what has changed, so it keeps all.
        boolean records = !forced && (away || !old.known().isEmpty());
        return ports.administration()
                .readSpecs(spec -> look.found(spec, records))
                .map(healthy -> {
                    // With a lost manager back, this may be its copy already. That must not pass for changes.
                    if (forced || question.lost().stream().noneMatch(healthy::contains)) {
                        look.end(records);
                        keep(new Book(
                                question.clusterId(),
                                look.known,
                                away,
                                look.changes,
                                question.noticed(),
                                look.dropped));
                    }
                    return book().dropped().values().stream()
                            .map(Change::what)
                            .sorted(Comparator.comparingInt(KeptSpecs::rank)
                                    .thenComparing(DroppedChange::kind)
                                    .thenComparing(DroppedChange::name))
                            .toList();
                });
    }

    /** A removed service frees its ports for the others. What services use is removed last. */
    private static int rank(DroppedChange change) {
        if (change.how() != How.REMOVED) {
            return 0;
        }
        return change.kind() == DroppedChange.Kind.SERVICE ? -1 : 1;
    }

    private void keep(Book next) {
        book = next;
        if (next.away() || !next.dropped().isEmpty()) {
            onDisk = next.equals(onDisk) || ports.folder().trySave(FILE, next) ? next : onDisk;
        } else if (onDisk != null) {
            try {
                ports.folder().delete(FILE);
                onDisk = null;
            } catch (IOException e) {
                StateFolder.LOG.warn("Cannot delete {}: {}", ports.folder().pathOf(FILE), StateFolder.explain(e));
            }
        }
    }

    /** One pass over the specs. It holds only those that have changed. */
    private static final class Look {
        final Map<String, Spec> known = new TreeMap<>();
        final Map<String, Change> changes;
        final Map<String, Change> dropped;
        private final Book old;
        private final World world;

        Look(Book old, World world) {
            this.old = old;
            this.world = world;
            this.changes = new TreeMap<>(old.changes());
            this.dropped = new TreeMap<>(old.dropped());
        }

        void found(Spec spec, boolean records) {
            known.put(spec.subject(), spec.withoutJson());
            if (records && !spec.withoutJson().equals(old.known().get(spec.subject()))) {
                record(spec, spec);
            }
        }

        void end(boolean records) {
            if (records) {
                old.known().values().stream()
                        .filter(spec -> !known.containsKey(spec.subject()))
                        .forEach(spec -> record(spec, null));
            }
            dropped.values()
                    .removeIf(change ->
                            change.isInEffect(fingerprint(known, change.what().subject())));
        }

        private void record(Spec object, @Nullable Spec after) {
            Change earlier = changes.remove(object.subject());
            // While nobody is lost, every manager may have the earlier change.
            String before = earlier != null && old.away() && !object.kind().isSecret()
                    ? earlier.before()
                    : Optional.ofNullable(fingerprint(old.known(), object.subject()))
                            .orElse(earlier == null ? null : earlier.before());
            How how =
                    after == null ? How.REMOVED : before == null && !old.known().isEmpty() ? How.CREATED : How.CHANGED;
            Change change = new Change(
                    new DroppedChange(object.kind(), object.name(), how),
                    before,
                    after,
                    world.now().wall());
            int chars = Stream.concat(changes.values().stream(), dropped.values().stream())
                    .mapToInt(Change::chars)
                    .sum();
            if (changes.size() + dropped.size() < MAX_CHANGES) {
                changes.put(
                        object.subject(),
                        after == null || chars + change.chars() <= MAX_SPEC_CHARS
                                ? change
                                : new Change(change.what(), before, after.withoutJson(), change.at()));
            }
        }

        private static @Nullable String fingerprint(Map<String, Spec> specs, String subject) {
            Spec spec = specs.get(subject);
            return spec == null ? null : spec.fingerprint();
        }
    }
}
