package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.DroppedChange.ChangeType;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.world.Query;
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
 * Archives the specs of services, secrets, configs and networks that change while a manager is lost. If that
 * manager forces a new cluster and then reconnects, Docker replaces the Swarm's state with the manager's older
 * state and drops those changes. The archive then reports which changes are missing, so that an operator can
 * redeploy them.
 *
 * <p>Specs may contain passwords. They are written only to {@value #FILE} and shown only to root, by
 * {@code holdfast dropped}. The file does not exist in a healthy cluster. Thread-safe.
 */
public final class SpecArchive {
    /** The file in the state folder; only its owner can read it. */
    public static final String FILE = "kept-specs.json";

    /** The leader notices a loss late, so changes made up to this long before it are archived too. */
    private static final Duration LOSS_DETECTION_DELAY = Duration.ofMinutes(2);
    /** The limit on the total size of the archived specs. Beyond it, changes are recorded without their specs. */
    private static final int MAX_SPEC_CHARS = 1 << 20;

    private static final int MAX_CHANGES = 2_000;

    private static final Comparator<DroppedChange> REDEPLOY_ORDER = Comparator.comparingInt(SpecArchive::redeployRank)
            .thenComparing(DroppedChange::kind)
            .thenComparing(DroppedChange::name);

    /**
     * A change to one object.
     *
     * @param summary the object's kind and name, and how it changed
     * @param oldFingerprint the fingerprint before the change; absent if the object was not known
     * @param newSpec the spec after the change; absent if the object was removed
     */
    record Change(DroppedChange summary, Optional<String> oldFingerprint, Optional<Spec> newSpec, Instant at) {

        /** Returns whether the Swarm reflects this change, given the object's fingerprint if the object exists. */
        private boolean isInEffect(Optional<String> fingerprint) {
            if (newSpec.isEmpty() || fingerprint.isEmpty()) {
                return newSpec.isEmpty() && fingerprint.isEmpty();
            }
            if (summary.kind().isSecret()) {
                // Docker never reveals a secret's content, so any replacement of the old secret counts.
                return !fingerprint.equals(oldFingerprint);
            }
            return fingerprint.equals(newSpec.map(Spec::fingerprint));
        }

        private Optional<Secret> json() {
            return newSpec.flatMap(Spec::json);
        }

        private int jsonLength() {
            return json().map(json -> json.reveal().length()).orElse(0);
        }

        private Change withoutJson() {
            return new Change(summary, oldFingerprint, newSpec.map(Spec::withoutJson), at);
        }
    }

    /**
     * The content of the file. All maps are keyed by {@link DroppedChange#subject}.
     *
     * @param objects the objects that the last scan found, without their JSON
     * @param managerLost whether a manager was lost during the last scan
     * @param changes the changes that a future force could drop
     * @param forceNoticedAt identifies the force that {@code dropped} belongs to
     * @param dropped the changes that this force dropped and that are still missing
     */
    record State(
            String clusterId,
            Map<String, Spec> objects,
            boolean managerLost,
            Map<String, Change> changes,
            Optional<Instant> forceNoticedAt,
            Map<String, Change> dropped) {
        static final State INITIAL = new State("", Map.of(), false, Map.of(), Optional.empty(), Map.of());
    }

    private final HealEnvironment environment;
    private @Nullable State state;
    private @Nullable State onDisk;

    SpecArchive(HealEnvironment environment) {
        this.environment = environment;
    }

    /** Returns the JSON spec of a dropped change, if it was archived. */
    public synchronized Optional<Secret> findSpec(String subject) {
        return Optional.ofNullable(state().dropped().get(subject)).flatMap(Change::json);
    }

    private State state() {
        if (state == null) {
            onDisk = environment.stateFolder().tryLoad(FILE, State.class).orElse(null);
            state = Objects.requireNonNullElse(onDisk, State.INITIAL);
        }
        return state;
    }

    /** Scans all specs, updates the archive, and returns the dropped changes in an order suitable for redeploying. */
    synchronized ApiReply<List<DroppedChange>> findDroppedChanges(Query.FindDroppedChanges query, World world) {
        State previous = state().clusterId().equals(query.clusterId()) ? state() : State.INITIAL;
        Scan scan = new Scan(previous, query, world.now().wall());
        return environment.administration().readSpecs(scan::visit).map(healthyNodeIds -> {
            // If a lost manager is back, the scan may have read its older state, which must not count as changes.
            boolean lostManagerIsBack = query.lostManagerIds().stream().anyMatch(healthyNodeIds::contains);
            if (scan.newForce || !lostManagerIsBack) {
                store(scan.finish());
            }
            return state().dropped().values().stream()
                    .map(Change::summary)
                    .sorted(REDEPLOY_ORDER)
                    .toList();
        });
    }

    /** Services are removed first, which frees their ports. The objects that services use are removed last. */
    private static int redeployRank(DroppedChange change) {
        if (change.type() != ChangeType.REMOVED) {
            return 0;
        }
        return change.kind() == DroppedChange.Kind.SERVICE ? -1 : 1;
    }

    private void store(State next) {
        state = next;
        if (next.managerLost() || !next.dropped().isEmpty()) {
            if (next.equals(onDisk) || environment.stateFolder().trySave(FILE, next)) {
                onDisk = next;
            }
        } else if (onDisk != null) {
            try {
                environment.stateFolder().delete(FILE);
                onDisk = null;
            } catch (IOException e) {
                StateFolder.LOG.warn(
                        "Cannot delete {}: {}", environment.stateFolder().pathOf(FILE), StateFolder.describeError(e));
            }
        }
    }

    /** One pass over the Swarm's specs. To save memory, it retains only the JSON of specs that have changed. */
    private static final class Scan {
        private final State previous;

        private final Query.FindDroppedChanges query;
        private final Instant now;
        private final boolean newForce;
        private final boolean managerLost;
        private final boolean recordsChanges;
        private final Map<String, Spec> objects = new TreeMap<>();
        private final Map<String, Change> changes;
        private final Map<String, Change> dropped;

        Scan(State previous, Query.FindDroppedChanges query, Instant now) {
            this.previous = previous;
            this.query = query;
            this.now = now;
            this.changes = new TreeMap<>(previous.changes());
            this.dropped = new TreeMap<>(previous.dropped());
            boolean sameForce = query.forceNoticedAt().equals(previous.forceNoticedAt());
            this.newForce = query.unresolved() && !sameForce;
            this.managerLost = !query.lostManagerIds().isEmpty();
            // An agent that starts while a manager is lost has no baseline, so it records every object as changed.
            this.recordsChanges = !newForce && (managerLost || hasBaseline());

            if (newForce) {
                dropped.putAll(changes);
                changes.clear();
            } else if (sameForce && !query.unresolved()) {
                dropped.clear();
            }
            if (!previous.managerLost()) {
                changes.values()
                        .removeIf(
                                change -> change.at().plus(LOSS_DETECTION_DELAY).isBefore(now));
            }
        }

        void visit(Spec spec) {
            objects.put(spec.subject(), spec.withoutJson());
            if (recordsChanges && !spec.withoutJson().equals(previous.objects().get(spec.subject()))) {
                recordChange(spec, Optional.of(spec));
            }
        }

        /** Records the removed objects, forgets the dropped changes that were redeployed, and returns the new state. */
        State finish() {
            if (recordsChanges) {
                previous.objects().values().stream()
                        .filter(spec -> !objects.containsKey(spec.subject()))
                        .forEach(spec -> recordChange(spec, Optional.empty()));
            }
            dropped.values()
                    .removeIf(change -> change.isInEffect(
                            fingerprint(objects, change.summary().subject())));
            return new State(query.clusterId(), objects, managerLost, changes, query.forceNoticedAt(), dropped);
        }

        private void recordChange(Spec object, Optional<Spec> newSpec) {
            Optional<Change> earlier = Optional.ofNullable(changes.remove(object.subject()));
            if (changes.size() + dropped.size() >= MAX_CHANGES) {
                return;
            }
            Optional<String> oldFingerprint = baselineFingerprint(object, earlier);
            DroppedChange summary = new DroppedChange(object.kind(), object.name(), classify(oldFingerprint, newSpec));
            Change change = new Change(summary, oldFingerprint, newSpec, now);
            int usedChars = Stream.concat(changes.values().stream(), dropped.values().stream())
                    .mapToInt(Change::jsonLength)
                    .sum();
            boolean fits = usedChars + change.jsonLength() <= MAX_SPEC_CHARS;
            changes.put(object.subject(), fits ? change : change.withoutJson());
        }

        /** Returns the fingerprint that the object presumably has on a lost manager. */
        private Optional<String> baselineFingerprint(Spec object, Optional<Change> earlier) {
            if (earlier.isPresent() && previous.managerLost() && !object.kind().isSecret()) {
                return earlier.get().oldFingerprint();
            }
            // While no manager is lost, an earlier change may have reached all of them.
            return fingerprint(previous.objects(), object.subject()).or(() -> earlier.flatMap(Change::oldFingerprint));
        }

        private ChangeType classify(Optional<String> oldFingerprint, Optional<Spec> newSpec) {
            if (newSpec.isEmpty()) {
                return ChangeType.REMOVED;
            }
            return oldFingerprint.isEmpty() && hasBaseline() ? ChangeType.CREATED : ChangeType.CHANGED;
        }

        private boolean hasBaseline() {
            return !previous.objects().isEmpty();
        }

        private static Optional<String> fingerprint(Map<String, Spec> specs, String subject) {
            return Optional.ofNullable(specs.get(subject)).map(Spec::fingerprint);
        }
    }
}
